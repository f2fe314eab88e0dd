//! Fills the rows of a card. Each row shows a key, its applied value, and any newer value that's
//! waiting in the node's log.
//!
//! All cards show the same keys in the same rows, so that people can compare them. The keys that
//! a lesson's step is about and those of manual requests come first. `fill_free_rows` chooses the
//! rest.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::projection::keys::CardKeys;
use kvorum_playground::projection::values::readable_value;
use kvorum_playground::view::{
    CommittedData, EntryView, NodeView, Part, RequestTraceView, Safety, Status,
};
use kvorum_raft::store::{Key, ShownKey};

use super::is_built_in;
use super::waiting::{Known, waiting_writes};
use super::write::Write;
use crate::geometry::layout::{Layout, MAX_ONE_ROW_HEIGHT};

/// How an applied value compares with the committed one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Staleness {
    #[default]
    Current,
    /// Another node has applied a later write to the key.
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
    /// The view doesn't include this part of the store.
    Unknown,
}

impl Absence {
    pub fn label(self) -> &'static str {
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
    /// Whether a lesson's step is about this key.
    pub is_discussed: bool,
    /// The key's last unapplied entry, as `((index, term), value)`. The value is `None` for a
    /// delete. A write whose condition will fail doesn't count.
    pub waiting: Option<((u64, u64), Option<String>)>,
    /// Whether that entry isn't on disk yet.
    pub is_waiting_in_memory: bool,
    /// The revision of the applied value, if the key expires. That's a lock's fencing token.
    pub expiring_revision: Option<u64>,
}

impl KeyRow {
    /// The key as the card shows it.
    pub fn shown_key(&self) -> String {
        ShownKey(&self.key).to_string()
    }
}

/// The part of a node's store that its card shows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoreRows {
    pub rows: Vec<KeyRow>,
    /// The number of keys that didn't get a row, whether they're applied or still waiting.
    pub more: usize,
}

/// The number of rows on the cards of a layout. The app's styles leave room for the same number.
pub fn row_count(layout: &Layout) -> usize {
    let height = layout.nodes.values().next().map_or(0.0, |card| card.height);
    rows_for_height(height)
}

/// The number of rows on a card of this height.
pub fn rows_for_height(height: f64) -> usize {
    const ROW_HEIGHT: f64 = 25.0;

    // The cast turns a negative number into 0, so even the lowest card gets one row.
    1 + ((height - MAX_ONE_ROW_HEIGHT) / ROW_HEIGHT).ceil() as usize
}

/// Finds the recently requested keys when only a view is available, as in an export.
#[inline(never)]
pub fn keys_of_requests(requests: &[RequestTraceView]) -> CardKeys {
    let mut keys = CardKeys::default();
    for key in requests.iter().rev().filter_map(|request| request.operation.key()) {
        keys.recent.record(key);
    }
    keys
}

/// The number of digits in the highest term among a node's recent entries, which determines how
/// wide their squares are.
pub fn term_digits(node: &NodeView) -> u32 {
    node.log.iter().map(|entry| entry.term).max().unwrap_or(1).max(1).ilog10() + 1
}

/// The text on a card without rows.
pub fn empty_store_text(node: &NodeView) -> String {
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

/// Returns the rows of each node's card. The cards share the same keys, up to `max_rows` of them.
#[inline(never)]
pub fn store_rows(
    nodes: &[&NodeView],
    committed: Option<&CommittedData>,
    requested: &CardKeys,
    max_rows: usize,
) -> Vec<StoreRows> {
    let stores: Vec<NodeStore> = nodes.iter().map(|node| NodeStore::of(node, requested)).collect();
    let committed = CommittedStore::new(committed, &stores);

    let latest_key = requested.recent.latest().map(Key::to_string);
    let mut keys: Vec<String> = requested.recent.in_rows(max_rows).map(Key::to_string).collect();
    add_discussed_keys(&mut keys, &requested.discussed, max_rows);
    fill_free_rows(&mut keys, &stores, committed, max_rows);

    stores.iter().map(|store| store.rows(&keys, latest_key.as_ref(), committed)).collect()
}

/// Gives each discussed key a row, as far as they fit. If no row is free, it takes the last one
/// that has another key, so that the remaining rows stay in place.
fn add_discussed_keys(keys: &mut Vec<String>, discussed: &[String], max_rows: usize) {
    for key in discussed {
        if keys.contains(key) {
            continue;
        }
        if keys.len() < max_rows {
            keys.push(key.clone());
        } else if let Some(row) = keys.iter_mut().rfind(|other| !discussed.contains(other)) {
            row.clone_from(key);
        }
    }
}

/// Adds the most interesting keys until there are `max_rows`, and sorts the added ones.
fn fill_free_rows(
    keys: &mut Vec<String>,
    stores: &[NodeStore],
    committed: CommittedStore,
    max_rows: usize,
) {
    let shown_stores = || stores.iter().filter(|store| store.is_shown);
    let (committed_head, committed_len) =
        committed.data.map_or((&[][..], 0), |data| (&data.entries[..], data.len));

    // Start with the most up-to-date log, so that an isolated node can't hide the latest write.
    let mut newest_first: Vec<&NodeStore> = shown_stores().collect();
    tiny_sort::stable::sort_by_key(&mut newest_first, |store| {
        std::cmp::Reverse(store.node.log.last().map(|entry| (entry.term, entry.index)))
    });
    let newest = newest_first.first().copied().or(committed.source);
    let recent_keys = newest.map(|store| store.recent_keys(max_rows)).unwrap_or_default();

    let requested_count = keys.len();
    let mut add = |candidates: &mut dyn Iterator<Item = String>| {
        while keys.len() < max_rows
            && let Some(key) = candidates.next()
        {
            if !keys.contains(&key) {
                keys.push(key);
            }
        }
    };

    // The latest write comes first, followed by the writes that some node hasn't applied yet.
    add(&mut recent_keys.iter().take(1).cloned());
    for store in &newest_first {
        add(&mut store.waiting.iter().map(|(_, write)| write.key.clone()));
    }

    // Next come the keys for which a node is known not to have the committed value.
    for store in shown_stores().filter(|store| *store.node.store != *committed_head) {
        let head = &store.node.store;
        let differs = |(key, _): &&(String, String)| {
            let own_value = lookup(head, store.node.store_len, key);
            let committed_value = lookup(committed_head, committed_len, key);
            own_value.zip(committed_value).is_some_and(|(a, b)| a != b)
        };
        let pairs = committed_head.iter().chain(head.iter());
        add(&mut pairs.filter(differs).map(|(key, _)| key.clone()));
    }

    // Any remaining rows go to other recent writes, and then to the first keys in the store.
    add(&mut recent_keys.into_iter());
    add(&mut committed_head.iter().map(|(key, _)| key.clone()));

    tiny_sort::unstable::sort(&mut keys[requested_count..]);
}

/// Looks up a key in a store that has `len` keys, of which `head` holds the first few in order.
/// Returns `Some(None)` if the store lacks the key, and `None` if it may come after `head`.
fn lookup(head: &[(String, String)], len: usize, key: &str) -> Option<Option<String>> {
    let value = head.iter().find(|(known, _)| known == key).map(|(_, value)| value.clone());
    let is_covered = head.len() >= len || head.last().is_some_and(|(last, _)| last.as_str() > key);
    if value.is_some() || is_covered { Some(value) } else { None }
}

/// The committed data, which each card's values are compared with.
#[derive(Clone, Copy)]
struct CommittedStore<'a> {
    data: Option<&'a CommittedData>,
    /// Of the nodes whose stores match `data`, the one that has applied the most entries. It may
    /// know about keys that `data` leaves out.
    source: Option<&'a NodeStore<'a>>,
}

impl<'a> CommittedStore<'a> {
    fn new(data: Option<&'a CommittedData>, stores: &'a [NodeStore<'a>]) -> Self {
        let source = stores
            .iter()
            .filter(|store| store.is_shown)
            .filter(|store| data.is_some_and(|data| data.entries == store.node.store))
            .max_by_key(|store| store.node.last_applied);
        Self { data, source }
    }

    /// A key's committed value. Returns `Some(None)` if it has none, and `None` if that's unknown.
    fn value(self, key: &str) -> Option<Option<String>> {
        let data = self.data?;
        lookup(&data.entries, data.len, key).or_else(|| self.source?.applied_value(key))
    }

    /// Compares the value that `node` has applied for `key` with the committed one.
    fn staleness(self, node: &NodeView, key: &str, applied: &Option<String>) -> Staleness {
        if self.value(key).is_none_or(|committed| committed == *applied) {
            Staleness::Current
        } else if self.data.is_some_and(|data| data.differing.contains(&node.id)) {
            Staleness::Differs
        } else {
            Staleness::OutOfDate
        }
    }
}

/// A node's store, and the writes in its log that it hasn't applied yet.
struct NodeStore<'a> {
    node: &'a NodeView,
    requested: &'a CardKeys,
    /// False if the node is down or doesn't report a store.
    is_shown: bool,
    /// The unapplied writes, newest first.
    waiting: Vec<(&'a EntryView, Write)>,
}

impl<'a> NodeStore<'a> {
    fn of(node: &'a NodeView, requested: &'a CardKeys) -> Self {
        let is_shown = node.status != Status::Down && node.has(Part::Store);
        let mut store = Self { node, requested, is_shown, waiting: Vec::new() };
        if is_shown {
            let stored =
                |key: &Key| Known { value: store.value_in_view(key.as_str()), revision: None };
            let writes = waiting_writes(node, &stored).into_iter().rev();
            store.waiting = writes.map(|(entry, write)| (entry, write.shortened())).collect();
        }
        store
    }

    /// Builds a row for each of `keys`, and counts the node's other keys.
    fn rows(
        &self,
        keys: &[String],
        latest_key: Option<&String>,
        committed: CommittedStore,
    ) -> StoreRows {
        if !self.is_shown {
            return StoreRows { rows: Vec::new(), more: self.node.store_len };
        }

        let rows: Vec<KeyRow> =
            keys.iter().map(|key| self.row(key, Some(key) == latest_key, committed)).collect();

        let shown_applied = rows.iter().filter(|row| row.applied.is_some()).count();
        let hidden_applied = self.node.store_len.saturating_sub(shown_applied);
        let hidden_waiting = self.new_keys().filter(|key| !keys.contains(key)).count();
        StoreRows { rows, more: hidden_applied + hidden_waiting }
    }

    /// Builds the row for `key`. `is_latest` says whether the last manual request was about it.
    fn row(&self, key: &str, is_latest: bool, committed: CommittedStore) -> KeyRow {
        let applied = self.applied_value(key);
        let staleness = match &applied {
            Some(value) => committed.staleness(self.node, key, value),
            None => Staleness::Current,
        };
        let absence = match &applied {
            None => Absence::Unknown,
            Some(None) if self.value_from_log(key) == Some(None) => Absence::Deleted,
            Some(_) => Absence::NoValue,
        };

        let waiting = self.last_waiting_write(key);
        let is_waiting_in_memory = waiting.as_ref().is_some_and(|((index, _), _)| {
            let mut entries = self.waiting.iter();
            entries.any(|(entry, _)| entry.index == *index && entry.safety == Safety::InMemory)
        });

        let mut expiring = self.requested.expiring.iter();
        let expiring = expiring.find(|(node, known, _)| *node == self.node.id && known == key);

        let readable = |value: String| readable_value(&value).to_string();
        KeyRow {
            key: key.to_string(),
            expiring_revision: expiring.map(|(.., revision)| *revision),
            applied: applied.flatten().map(readable),
            absence,
            staleness,
            is_latest,
            is_discussed: self.requested.discussed.iter().any(|discussed| discussed == key),
            waiting: waiting.map(|(entry, value)| (entry, value.map(readable))),
            is_waiting_in_memory,
        }
    }

    /// The writes in those of the node's recent entries that pass `is_wanted`, newest first.
    fn writes<Filter: Fn(&EntryView) -> bool>(
        &self,
        is_wanted: Filter,
    ) -> impl Iterator<Item = (&'a EntryView, Write)> + use<'a, Filter> {
        let entries = self.node.log.iter().rev().filter(move |entry| is_wanted(entry));
        entries.flat_map(|entry| {
            let writes = Write::all_in_entry(&entry.what).into_iter();
            writes.map(move |write| (entry, write.shortened()))
        })
    }

    /// The keys of the last `count` writes in the log, newest first.
    fn recent_keys(&self, count: usize) -> Vec<String> {
        self.writes(|_| true).map(|(_, write)| write.key).take(count).collect()
    }

    /// A key's value in the store. Returns `Some(None)` if it has none, and `None` if that's
    /// unknown. A view includes only the first few keys, so this also checks the recently requested
    /// keys and the log.
    fn applied_value(&self, key: &str) -> Option<Option<String>> {
        self.value_in_view(key).or_else(|| self.value_from_log(key))
    }

    /// Like [`Self::applied_value`], but without searching the log.
    fn value_in_view(&self, key: &str) -> Option<Option<String>> {
        let mut values = self.requested.values.iter();
        let requested = values.find(|(node, known, _)| *node == self.node.id && known == key);
        requested
            .map(|(.., value)| value.clone())
            .or_else(|| lookup(&self.node.store, self.node.store_len, key))
    }

    /// The value that the last applied write to `key` left, which is `Some(None)` after a delete.
    /// Returns `None` if the node's recent entries don't reveal it.
    fn value_from_log(&self, key: &str) -> Option<Option<String>> {
        let mut applied = self.writes(|entry| is_applied(self.node, entry));
        let (_, write) = applied.find(|(_, write)| write.key == key)?;

        // The log doesn't record whether a conditional write succeeded.
        if write.is_conditional { None } else { Some(write.value) }
    }

    /// The keys that the waiting writes would add to the store, without duplicates.
    fn new_keys(&self) -> impl Iterator<Item = &String> {
        let is_last_for_key = move |(position, write): &(usize, &Write)| {
            !self.waiting[..*position].iter().any(|(_, later)| later.key == write.key)
        };
        let adds_key = |write: &&Write| self.applied_value(&write.key) == Some(None);

        let writes = self.waiting.iter().map(|(_, write)| write);
        let sets = writes.enumerate().filter(|(_, write)| write.value.is_some());
        let last_writes = sets.filter(is_last_for_key).map(|(_, write)| write);
        last_writes.filter(adds_key).map(|write| &write.key)
    }

    /// The last unapplied write to `key`, as `((index, term), value)`. This skips any
    /// compare-and-set that's known to fail.
    fn last_waiting_write(&self, key: &str) -> Option<((u64, u64), Option<String>)> {
        let mut known_value = self.applied_value(key);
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

/// Whether a node has applied an entry. A program or a real process may not report `last_applied`,
/// in which case its committed entries count as applied.
pub(super) fn is_applied(node: &NodeView, entry: &EntryView) -> bool {
    if is_built_in(node) || node.last_applied > 0 {
        entry.index <= node.last_applied
    } else {
        entry.safety == Safety::Committed
    }
}
