//! The watches that are waiting for a change.
//!
//! They're sorted by what they watch, so a write costs a few lookups however many there are.

use std::collections::BTreeMap;
use std::mem::replace;
use std::ops::Bound;
use std::time::{Duration, Instant};

use kvorum_api::{Watch, WatchTarget};
use kvorum_raft::store::{Key, Revision, Store, Value};

use super::changes::RecentChanges;
use super::responder::Responder;
use crate::live_run::Requester;

/// How often to discard the watches whose clients have disconnected.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(1);

/// Identifies a watch, and sorts by the end of its wait.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct WatchId {
    deadline: Instant,
    number: u64,
}

/// The clients that are watching the same key or prefix.
type Group = BTreeMap<WatchId, Requester>;

#[derive(Default)]
pub(super) struct Watchers {
    /// The latest state that clients may see. It has no news for any of the waiting watches.
    shown: Store,
    /// The [timeline](RecentChanges::timeline) that `shown` belongs to.
    timeline: u64,
    by_key: BTreeMap<Key, Group>,
    by_prefix: BTreeMap<String, Group>,
    by_deadline: BTreeMap<WatchId, WatchTarget>,
    watch_count: u64,
    next_cleanup: Option<Instant>,
    responder: Responder,
}

impl Watchers {
    /// Whether any watches are waiting, and `changes` has seen a later state than they have.
    pub(super) fn are_behind(&self, changes: &RecentChanges) -> bool {
        let is_current = self.timeline == changes.timeline()
            && self.shown.revision() == changes.store().revision();
        !is_current && !self.by_deadline.is_empty()
    }

    /// Responds to a watch if there's news for it, and otherwise lets it wait.
    pub(super) fn add(&mut self, watch: Watch, requester: Requester, changes: &RecentChanges) {
        let Watch { target, seen, wait } = watch;
        let has_news = seen.is_some_and(|seen| match &target {
            WatchTarget::Key(key) => self.shown.revision_of(key) != seen,
            WatchTarget::Prefix(prefix) => {
                changes.may_have_missed(&prefix.text, seen, self.shown.revision())
            }
        });
        let wait = Duration::from_micros(wait.as_micros());
        if has_news || wait.is_zero() {
            return self.responder.send(target, &self.shown, requester);
        }

        self.watch_count += 1;
        let id = WatchId { deadline: Instant::now() + wait, number: self.watch_count };
        let group = match &target {
            WatchTarget::Key(key) => self.by_key.entry(key.clone()).or_default(),
            WatchTarget::Prefix(prefix) => self.by_prefix.entry(prefix.text.clone()).or_default(),
        };
        group.insert(id, requester);
        self.by_deadline.insert(id, target);
    }

    /// Moves on to a new state, and responds to the watches for which it has news.
    pub(super) fn advance_to(&mut self, store: Store, changes: &RecentChanges) {
        let previous = replace(&mut self.shown, store);
        let is_same_timeline = replace(&mut self.timeline, changes.timeline()) == self.timeline;
        if !is_same_timeline || previous.revision() != self.shown.revision() {
            self.responder.forget();
        }
        if self.by_deadline.is_empty() {
            return;
        }

        match changes.between(previous.revision(), self.shown.revision()) {
            Some(changed_keys) if is_same_timeline => {
                for key in changed_keys {
                    self.wake_watchers_of_key(key, &previous);
                    self.wake_watchers_of_prefixes(key);
                }
            }
            _ => self.check_every_target(&previous, is_same_timeline),
        }
    }

    fn wake_watchers_of_key(&mut self, key: &Key, previous: &Store) {
        // Most keys have no watchers, so skip the two lookups in the stores.
        if !self.by_key.contains_key(key) {
            return;
        }

        // A key that was created and deleted again still has the revision that its watchers know.
        let has_news = state_of(key, previous) != state_of(key, &self.shown);
        if has_news && let Some(group) = self.by_key.remove(key) {
            self.wake(group);
        }
    }

    /// A change to `jobs/1` is news for the watchers of both `jobs/` and `j`. Each round removes
    /// the longest watched prefix, so that the next round finds a shorter one.
    fn wake_watchers_of_prefixes(&mut self, key: &Key) {
        while let Some(prefix) = self.longest_watched_prefix(key.as_str())
            && let Some(group) = self.by_prefix.remove(&prefix)
        {
            self.wake(group);
        }
    }

    /// Finds a watched prefix of `text` without trying each length. If the nearest watched string
    /// before `text` isn't one, then any that is must also be a prefix of the part they share.
    fn longest_watched_prefix(&self, mut text: &str) -> Option<String> {
        loop {
            let up_to_text = (Bound::Unbounded, Bound::Included(text));
            let (nearest, _) = self.by_prefix.range::<str, _>(up_to_text).next_back()?;
            if text.starts_with(nearest) {
                return Some(nearest.clone());
            }

            let shared = text.chars().zip(nearest.chars()).take_while(|(a, b)| a == b);
            text = &text[..shared.map(|(letter, _)| letter.len_utf8()).sum::<usize>()];
        }
    }

    /// Compares the two states, for when it isn't known which keys have changed.
    fn check_every_target(&mut self, previous: &Store, is_same_timeline: bool) {
        let shown = &self.shown;
        let keys =
            self.by_key.extract_if(.., |key, _| state_of(key, previous) != state_of(key, shown));
        // On another timeline, the revision that a prefix's watchers know no longer means anything.
        let prefixes = self.by_prefix.extract_if(.., |prefix, _| {
            !is_same_timeline || !states_under(prefix, previous).eq(states_under(prefix, shown))
        });

        let groups = keys.map(|(_, group)| group).chain(prefixes.map(|(_, group)| group));
        for group in Vec::from_iter(groups) {
            self.wake(group);
        }
    }

    /// Responds to the watches in a group that has just been removed.
    fn wake(&mut self, group: Group) {
        for (id, requester) in group {
            if let Some(target) = self.by_deadline.remove(&id) {
                self.responder.send(target, &self.shown, requester);
            }
        }
    }

    /// Responds to the watches whose wait is over, and discards those that nobody is waiting for.
    pub(super) fn end_waits(&mut self) {
        let now = Instant::now();

        while let Some(first) = self.by_deadline.first_entry()
            && first.key().deadline <= now
        {
            let (id, target) = first.remove_entry();
            let requester = match &target {
                WatchTarget::Key(key) => remove_watch(&mut self.by_key, key, id),
                WatchTarget::Prefix(prefix) => remove_watch(&mut self.by_prefix, &prefix.text, id),
            };
            if let Some(requester) = requester {
                self.responder.send(target, &self.shown, requester);
            }
        }
        // In an idle store, nothing else would free the responses.
        self.responder.forget();

        if self.next_cleanup.is_none_or(|time| time <= now) {
            self.next_cleanup = Some(now + CLEANUP_INTERVAL);
            self.discard_abandoned();
        }
    }

    fn discard_abandoned(&mut self) {
        let mut keep_waiting = |group: &mut Group| {
            for (id, _) in group.extract_if(.., |_, requester| requester.is_closed()) {
                self.by_deadline.remove(&id);
            }
            !group.is_empty()
        };
        self.by_key.retain(|_, group| keep_waiting(group));
        self.by_prefix.retain(|_, group| keep_waiting(group));
    }
}

fn remove_watch<K: Ord>(
    groups: &mut BTreeMap<K, Group>,
    key: &K,
    id: WatchId,
) -> Option<Requester> {
    let group = groups.get_mut(key)?;
    let requester = group.remove(&id);
    if group.is_empty() {
        groups.remove(key);
    }
    requester
}

/// What a watcher sees of a key. In another cluster, the same revision can have another value.
fn state_of<'a>(key: &Key, store: &'a Store) -> Option<(Revision, &'a Value)> {
    store.stored(key).map(|stored| (stored.revision, &stored.value))
}

fn states_under<'a>(
    prefix: &'a str,
    store: &'a Store,
) -> impl Iterator<Item = (&'a Key, Revision, &'a Value)> {
    let entries = store.stored_from(prefix);
    let entries = entries.take_while(move |(key, _)| key.as_str().starts_with(prefix));
    entries.map(|(key, stored)| (key, stored.revision, &stored.value))
}
