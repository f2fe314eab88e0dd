//! The rows of a card: each key with its applied value, and the value that waits in the node's log.
//!
//! All cards show the same keys in the same rows, so that people can compare them. The keys of
//! manual requests come first. Free rows go to those on which the nodes differ, and then to those
//! that changed last.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::projection::keys::CardKeys;
use kvorum_playground::view::{
    CommittedData, EntryView, MAX_EXCERPT_CHARS, NodeView, Part, RequestTraceView, Safety, Status,
    excerpt,
};
use kvorum_raft::store::Key;

use super::write::{Write, word};
use crate::geometry::layout::{Layout, MAX_ONE_ROW_HEIGHT};

/// How an applied value compares with the committed one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Staleness {
    #[default]
    Current,
    /// Another node has applied a later write of the key.
    OutOfDate,
    /// A node that has applied as many entries has another value. In Raft, only a broken rule leads
    /// to that.
    Differs,
}

/// Why a row has no applied value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Absence {
    #[default]
    NoValue,
    Deleted,
    /// The view has too little of the store to tell.
    Unknown,
}

impl Absence {
    pub fn words(self) -> &'static str {
        match self {
            Self::NoValue => "no value",
            Self::Deleted => "deleted",
            Self::Unknown => "not seen",
        }
    }
}

/// A key on a card.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyRow {
    pub key: String,
    /// `None` if the node's store lacks the key.
    pub applied: Option<String>,
    pub absence: Absence,
    pub staleness: Staleness,
    /// Whether the last manual request was about this key.
    pub is_latest: bool,
    /// The last entry for the key that the node has not applied, as its index and term, and its
    /// value: `None` for a delete. A compare-and-set that will fail doesn't count.
    pub waiting: Option<((u64, u64), Option<String>)>,
    /// Whether that entry isn't on disk yet.
    pub is_waiting_in_memory: bool,
}

/// The part of a node's store that its card shows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoreRows {
    pub rows: Vec<KeyRow>,
    /// The number of keys without a row, applied or waiting.
    pub more: usize,
}

/// The number of rows on the cards of a layout. The styles of the page leave room for as many.
pub fn row_count(layout: &Layout) -> usize {
    let height = layout.nodes.values().next().map_or(0.0, |card| card.height);
    rows_in(height)
}

/// The number of rows on a card of this height.
pub fn rows_in(height: f64) -> usize {
    const ROW_HEIGHT: f64 = 25.0;
    // A negative number becomes 0.
    1 + ((height - MAX_ONE_ROW_HEIGHT) / ROW_HEIGHT).ceil() as usize
}

/// The keys for a stage that has only a view, as in an export.
#[inline(never)]
pub fn keys_of_requests(requests: &[RequestTraceView]) -> CardKeys {
    let key = |request: &RequestTraceView| {
        let (verb, rest) = word(&request.operation)?;
        Key::new(word(rest)?.0).ok().filter(|_| verb == "get" || request.is_write())
    };
    let mut keys = CardKeys::default();
    requests.iter().rev().filter_map(key).for_each(|key| keys.recent.record(&key));
    keys
}

/// The digits of the highest term in the end of a node's log, which set the width of its squares.
pub fn term_digits(node: &NodeView) -> u32 {
    node.log.iter().map(|entry| entry.term).max().unwrap_or(1).max(1).ilog10() + 1
}

/// The text on a card without rows.
pub fn empty_store_words(node: &NodeView) -> String {
    match node.status {
        _ if !node.has(Part::Store) => String::new(),
        Status::Down if node.process.is_some() => String::new(),
        Status::Down if node.log_len == 0 => "Offline".to_string(),
        Status::Down => "Log kept on disk".to_string(),
        _ if node.store_len > 0 => counted(node.store_len as u64, "other key", "other keys"),
        _ if node.process.is_some() => "No keys seen".to_string(),
        Status::Running | Status::Paused => "No keys yet".to_string(),
    }
}

/// For each node, at most `max` rows.
#[inline(never)]
pub fn store_rows(
    nodes: &[&NodeView],
    committed: Option<&CommittedData>,
    requested: &CardKeys,
    max: usize,
) -> Vec<StoreRows> {
    let stores: Vec<NodeStore> = nodes.iter().map(|node| NodeStore::of(node, requested)).collect();
    let is_ahead = |store: &&NodeStore| {
        committed.is_some_and(|committed| committed.entries == store.node.store)
    };
    let running = || stores.iter().filter(|store| store.is_shown);
    let ahead = running().filter(is_ahead).max_by_key(|store| store.node.last_applied);
    // The value that is committed; `None` if that is unknown.
    let truth = |key: &str| {
        let committed = committed?;
        lookup(&committed.entries, committed.len, key).or_else(|| ahead?.applied(key))
    };
    let cut = |key: &Key| excerpt(&key.as_str(), MAX_EXCERPT_CHARS);
    let latest = requested.recent.latest().map(cut);
    let mut keys: Vec<String> = requested.recent.in_rows(max).map(cut).collect();
    fill_rows(&mut keys, &stores, ahead, committed, max);
    let rows_of = |store: &NodeStore| {
        let differs =
            committed.is_some_and(|committed| committed.differing.contains(&store.node.id));
        let row = |key: &String| {
            let (known, waiting) = (store.applied(key), store.waiting(key));
            let staleness = match (&known, truth(key)) {
                (Some(own), Some(truth)) if *own != truth && differs => Staleness::Differs,
                (Some(own), Some(truth)) if *own != truth => Staleness::OutOfDate,
                _ => Staleness::Current,
            };
            let absence = match &known {
                None => Absence::Unknown,
                Some(None) if store.last_write(key) == Some(None) => Absence::Deleted,
                Some(_) => Absence::NoValue,
            };
            let (applied, is_latest) = (known.flatten(), Some(key) == latest.as_ref());
            let is_waiting_in_memory = waiting.as_ref().is_some_and(|((index, _), _)| {
                let mut entries = store.waiting.iter();
                entries.any(|(entry, _)| entry.index == *index && entry.safety == Safety::InMemory)
            });
            KeyRow {
                key: key.clone(),
                applied,
                absence,
                staleness,
                is_latest,
                waiting,
                is_waiting_in_memory,
            }
        };
        let rows: Vec<KeyRow> = keys.iter().filter(|_| store.is_shown).map(row).collect();
        let applied = rows.iter().filter(|row| row.applied.is_some()).count();
        let coming = store.new_keys().filter(|key| !keys.contains(key)).count();
        StoreRows { more: store.node.store_len.saturating_sub(applied) + coming, rows }
    };
    stores.iter().map(rows_of).collect()
}

/// Adds keys for the rows that are still free, sorted.
fn fill_rows(
    keys: &mut Vec<String>,
    stores: &[NodeStore],
    ahead: Option<&NodeStore>,
    committed: Option<&CommittedData>,
    max: usize,
) {
    let shown = || stores.iter().filter(|store| store.is_shown);
    let (truth, len) =
        committed.map_or((&[][..], 0), |committed| (&committed.entries[..], committed.len));
    let taken = keys.len();
    let mut take = |candidates: &mut dyn Iterator<Item = String>| {
        while keys.len() < max
            && let Some(key) = candidates.next()
        {
            if !keys.contains(&key) {
                keys.push(key);
            }
        }
    };
    // The longest logs first: a node that is cut off must not hide the latest write.
    let mut latest: Vec<&NodeStore> = shown().collect();
    tiny_sort::stable::sort_by_key(&mut latest, |store| {
        std::cmp::Reverse(store.node.log.last().map(|entry| (entry.term, entry.index)))
    });
    let changed = |store: &NodeStore<'_>| {
        store.writes(|_| true).map(|(_, write)| write.key).take(max).collect::<Vec<_>>()
    };
    let recent = latest.first().copied().or(ahead).map(changed).unwrap_or_default();
    take(&mut recent.iter().take(1).cloned());
    for store in &latest {
        take(&mut store.waiting.iter().map(|(_, write)| write.key.clone()));
    }
    for store in shown().filter(|store| *store.node.store != *truth) {
        let (own, own_len) = (&store.node.store, store.node.store_len);
        let differs = |(key, _): &&(String, String)| {
            lookup(own, own_len, key).zip(lookup(truth, len, key)).is_some_and(|(a, b)| a != b)
        };
        take(&mut truth.iter().chain(own.iter()).filter(differs).map(|(key, _)| key.clone()));
    }
    take(&mut recent.into_iter());
    take(&mut truth.iter().map(|(key, _)| key.clone()));
    tiny_sort::unstable::sort(&mut keys[taken..]);
}

/// The value of a key in a store that has `len` keys and begins with `head`; `None` if `head` does
/// not tell.
fn lookup(head: &[(String, String)], len: usize, key: &str) -> Option<Option<String>> {
    let found = head.iter().find(|(known, _)| known == key).map(|(_, value)| value.clone());
    let is_covered = head.len() >= len || head.last().is_some_and(|(last, _)| last.as_str() > key);
    (found.is_some() || is_covered).then_some(found)
}

/// A node's store, and the writes that wait for it.
struct NodeStore<'a> {
    node: &'a NodeView,
    requested: &'a CardKeys,
    /// Whether the node has a store now.
    is_shown: bool,
    /// The latest first.
    waiting: Vec<(&'a EntryView, Write)>,
}

impl<'a> NodeStore<'a> {
    fn of(node: &'a NodeView, requested: &'a CardKeys) -> Self {
        let is_shown = node.status != Status::Down && node.has(Part::Store);
        let mut store = Self { node, requested, is_shown, waiting: Vec::new() };
        if is_shown {
            store.waiting = store.writes(|entry| !is_applied(node, entry)).collect();
        }
        store
    }

    /// The writes in some entries at the end of the log, the latest first.
    fn writes<Filter: Fn(&EntryView) -> bool>(
        &self,
        is_wanted: Filter,
    ) -> impl Iterator<Item = (&'a EntryView, Write)> + use<'a, Filter> {
        let entries = self.node.log.iter().rev().filter(move |entry| is_wanted(entry));
        entries.filter_map(|entry| Some((entry, Write::in_entry(&entry.what)?.cut())))
    }

    /// The applied value; `None` if that is unknown. A view has only the first keys of a store, so
    /// the log tells the others.
    fn applied(&self, key: &str) -> Option<Option<String>> {
        let mut values = self.requested.values.iter();
        let told = values.find(|(node, known, _)| *node == self.node.id && known == key);
        told.map(|(.., value)| value.clone())
            .or_else(|| lookup(&self.node.store, self.node.store_len, key))
            .or_else(|| self.last_write(key))
    }

    /// The value that the last applied entry for a key has left, if the end of the log tells.
    fn last_write(&self, key: &str) -> Option<Option<String>> {
        let mut applied = self.writes(|entry| is_applied(self.node, entry));
        let (_, write) = applied.find(|(_, write)| write.key == key)?;
        write.expected.is_none().then_some(write.value)
    }

    /// The keys that wait in the log and are not in the store, each once.
    fn new_keys(&self) -> impl Iterator<Item = &String> {
        let writes = self.waiting.iter().map(|(_, write)| write);
        let is_latest = move |(place, write): &(usize, &Write)| {
            !self.waiting[..*place].iter().any(|(_, later)| later.key == write.key)
        };
        let latest = writes.enumerate().filter(is_latest).map(|(_, write)| write);
        let is_new =
            |write: &&Write| write.value.is_some() && self.applied(&write.key) == Some(None);
        latest.filter(is_new).map(|write| &write.key)
    }

    /// The last unapplied write to the key, skipping any compare-and-set that will fail.
    fn waiting(&self, key: &str) -> Option<((u64, u64), Option<String>)> {
        let mut known_value = self.applied(key);
        let mut latest = None;

        for (entry, write) in self.waiting.iter().rev().filter(|(_, write)| write.key == key) {
            if known_value.as_ref().is_none_or(|value| write.succeeds_on(value.as_deref())) {
                known_value = Some(write.value.clone());
                latest = Some(((entry.index, entry.term), write.value.clone()));
            }
        }
        latest
    }
}

/// A program or a real process need not tell how far it has applied its log. Then its committed
/// entries count as applied.
pub(super) fn is_applied(node: &NodeView, entry: &EntryView) -> bool {
    let is_own = node.program.is_none() && node.process.is_none();
    if is_own || node.last_applied > 0 {
        entry.index <= node.last_applied
    } else {
        entry.safety == Safety::Committed
    }
}
