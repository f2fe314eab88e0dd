//! Remembers the writes that the server acknowledges before the first tab connects.
//!
//! After a server restart, that tab may bring a run that contains all the earlier data. The server
//! can't know this in advance, so it responds to requests right away, and later replays its writes
//! in the tab's run. They're replayed one key at a time, but no client sees half a transaction,
//! because requests and watches wait until all of them are back.

use std::collections::BTreeMap;

use kvorum_raft::store::{Command, Key, KeyChange, Store};

/// The maximum number of keys to replay. Each write needs its own client, and the tab animates it.
pub(super) const MAX_KEYS: usize = 100;

/// The latest write to each key.
#[derive(Clone, Debug, Default)]
pub(super) struct EarlyWrites(BTreeMap<Key, Command>);

impl EarlyWrites {
    /// Adds an acknowledged write, without its conditions, which may no longer hold. `store` is the
    /// state after it, if that's known. Returns `None` if there are now too many to replay.
    pub(super) fn with(mut self, write: &Command, store: Option<&Store>) -> Option<Self> {
        let changes = match write.txn() {
            Some(txn) => txn.changes().to_vec(),
            None => Vec::from_iter(write.changes().map(|(key, value)| KeyChange {
                key: key.clone(),
                value: value.cloned(),
                ttl: None,
            })),
        };

        // An expiry leaves a key alone if it was renewed or overwritten in time.
        let is_expiry = !write.expiries().is_empty();
        let is_gone = |key: &Key| store.is_some_and(|store| store.get(key).is_none());
        for change in changes {
            if !is_expiry || is_gone(&change.key) {
                self.0.insert(change.key.clone(), Command::single(change, Vec::new()));
            }
        }
        (self.0.len() <= MAX_KEYS).then_some(self)
    }

    pub(super) fn remove(&mut self, key: &Key) {
        self.0.remove(key);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn to_vec(&self) -> Vec<Command> {
        self.0.values().cloned().collect()
    }
}
