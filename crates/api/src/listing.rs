//! Builds the responses for `/keys` and `/dump`.

use kvorum_determinism::time::Duration;
use kvorum_raft::Index;
use kvorum_raft::store::{Key, Revision, Store, Stored, Ttl};
use kvorum_sim::cluster::{Cluster, Machine};
use serde::{Deserialize, Serialize};

use super::response::to_json;
use super::{ApiResponse, ResponseBody};

/// A request to list the store's keys, sorted by their bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Listing {
    /// Lists the keys that start with `prefix` and sort after `after`. It skips the first `offset`
    /// of them, and returns at most `limit`.
    Keys {
        prefix: String,
        after: String,
        offset: usize,
        limit: usize,
        /// Whether to list each key's value and revision too.
        with_values: bool,
    },
    /// Lists every key with its value, as one JSON object per line.
    Dump,
}

/// One key in a listing.
#[derive(Clone, Copy, Debug)]
pub struct ListedEntry<'a> {
    pub key: &'a str,
    pub value: &'a str,
    pub revision: Revision,
    /// The full lifetime of a key that expires. Only a dump shows it.
    pub ttl: Option<Duration>,
}

impl<'a> ListedEntry<'a> {
    pub fn of((key, stored): (&'a Key, &'a Stored)) -> Self {
        Self {
            key: key.as_str(),
            value: stored.value.as_str(),
            revision: stored.revision,
            ttl: stored.ttl().map(Ttl::duration),
        }
    }

    /// The entry's line in a dump, including the newline. Revisions are indexes in one cluster's
    /// log, so a dump leaves them out.
    pub fn to_dump_line(self) -> String {
        let ttl = self.ttl.map(|ttl| format!(r#","ttl":"{ttl}""#)).unwrap_or_default();
        format!("{{\"key\":{},\"value\":{}{ttl}}}\n", to_json(self.key), to_json(self.value))
    }
}

pub(super) fn entry_json(key: &str, value: Option<&str>, revision: Revision) -> String {
    format!(r#"{{"key":{},"value":{},"revision":{revision}}}"#, to_json(key), to_json(&value))
}

/// A piece of a listing's text. The last piece ends with a newline.
pub struct ListingPart {
    pub text: String,
    /// `None` if this is the last part.
    pub next: Option<ListingCursor>,
}

/// Where a [`ListingPart`] starts.
pub struct ListingCursor {
    last_key: String,
    listed_count: usize,
}

impl Listing {
    pub fn of_store(&self, store: &Store) -> ApiResponse {
        ApiResponse::listed(self.part_of_store(store, None, usize::MAX).text)
    }

    /// Builds the response from the entries of a store that's at `revision`. They must be sorted by
    /// key.
    pub fn of<'a>(
        &self,
        revision: Revision,
        entries: impl Iterator<Item = ListedEntry<'a>>,
    ) -> ApiResponse {
        ApiResponse::listed(self.part_of(revision, entries, None, usize::MAX).text)
    }

    /// Formats the part of the response that starts at `cursor`, or else the first one. It ends
    /// with the entry that takes it to `min_bytes`.
    pub fn part_of_store(
        &self,
        store: &Store,
        cursor: Option<&ListingCursor>,
        min_bytes: usize,
    ) -> ListingPart {
        // No earlier key can be in the part, so don't scan from the start of the store.
        let first_key = match (cursor, self) {
            (Some(cursor), _) => &cursor.last_key,
            (None, Self::Keys { prefix, after, .. }) => prefix.max(after),
            (None, Self::Dump) => "",
        };
        let entries = store.stored_from(first_key).map(ListedEntry::of);
        self.part_of(store.revision(), entries, cursor, min_bytes)
    }

    fn part_of<'a>(
        &self,
        revision: Revision,
        entries: impl Iterator<Item = ListedEntry<'a>>,
        cursor: Option<&ListingCursor>,
        min_bytes: usize,
    ) -> ListingPart {
        let (prefix, after, offset, limit) = match self {
            Self::Keys { prefix, after, offset, limit, .. } => {
                (prefix.as_str(), after.as_str(), *offset, *limit)
            }
            Self::Dump => ("", "", 0, usize::MAX),
        };
        let (mut text, after, offset, mut listed_count) = match cursor {
            Some(cursor) => (String::new(), cursor.last_key.as_str(), 0, cursor.listed_count),
            None => (self.opening(revision), after, offset, 0),
        };

        let mut entries = entries
            .skip_while(|entry| entry.key < prefix || entry.key <= after)
            .take_while(|entry| entry.key.starts_with(prefix))
            .skip(offset);
        for entry in entries.by_ref().take(limit - listed_count) {
            if listed_count > 0 && *self != Self::Dump {
                text.push(',');
            }
            text += &self.item(entry);
            listed_count += 1;

            if text.len() >= min_bytes {
                let cursor = ListingCursor { last_key: entry.key.to_string(), listed_count };
                return ListingPart { text, next: Some(cursor) };
            }
        }

        text += match (self, entries.next()) {
            (Self::Keys { .. }, Some(_)) => "],\"more\":true}\n",
            (Self::Keys { .. }, None) => "]}\n",
            (Self::Dump, _) => "",
        };
        ListingPart { text, next: None }
    }

    fn opening(&self, revision: Revision) -> String {
        match self {
            Self::Keys { with_values: true, .. } => {
                format!(r#"{{"revision":{revision},"entries":["#)
            }
            Self::Keys { with_values: false, .. } => r#"{"keys":["#.to_string(),
            Self::Dump => String::new(),
        }
    }

    fn item(&self, entry: ListedEntry<'_>) -> String {
        match self {
            Self::Keys { with_values: true, .. } => {
                entry_json(entry.key, Some(entry.value), entry.revision)
            }
            Self::Keys { with_values: false, .. } => to_json(entry.key),
            Self::Dump => entry.to_dump_line(),
        }
    }
}

impl ApiResponse {
    /// The response whose body is the `text` of all of a listing's parts.
    pub fn listed(mut text: String) -> Self {
        // The server adds the final newline, as it does for every response.
        text.pop();
        ResponseBody::Formatted(text.into()).into()
    }
}

/// Returns the store whose values a read would see, along with its last applied index.
///
/// In standard Raft, that's the store that has applied the most entries. But if disks were wiped or
/// a rule was turned off, the cluster may have lost those entries and continued without them.
pub fn served_store(cluster: &Cluster) -> Option<(Index, &Store)> {
    if !cluster.is_modified() {
        return cluster.latest_store();
    }

    // A leader serves reads from its own store once it has applied an entry from its current term.
    if let Some(leader) = cluster.leader().and_then(|id| cluster.machine(id))
        && let Some(node) = leader.node()
        && let Some((last_applied, store)) = applied_store(leader)
        && node.log().term_at(last_applied) == Some(node.current_term())
    {
        return Some((last_applied, store));
    }

    // Otherwise, trust the latest store only if the log on some disk still reaches that far.
    let durable_logs = cluster.machines().map(|machine| &machine.disk().durable().log);
    let last_durable_index = durable_logs.filter_map(|log| log.last_index()).max();
    if let Some((last_applied, store)) = cluster.latest_store()
        && Some(last_applied) <= last_durable_index
    {
        return Some((last_applied, store));
    }

    // Fall back on the most advanced node that's still up.
    cluster.machines().filter_map(applied_store).max_by_key(|(last_applied, _)| *last_applied)
}

/// A cheap copy of the [`served_store`], which is empty if nothing has been committed yet.
pub fn copy_served_store(cluster: &Cluster) -> Store {
    served_store(cluster).map(|(_, store)| store.clone()).unwrap_or_default()
}

/// Returns the server's last applied index and its store, if it's up and has applied any entries.
fn applied_store(machine: &Machine) -> Option<(Index, &Store)> {
    machine.node()?.last_applied().zip(machine.store())
}
