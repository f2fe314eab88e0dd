//! Checks that the clients' history of requests and responses is linearizable.
//!
//! A history is linearizable if it could have come from a single store that executes one operation
//! at a time. Each operation must appear to take effect at some instant between its start and its
//! end (Herlihy and Wing, 1990). If a client gives up on a write, that write may take effect at any
//! later time, or not at all. Reads that ask for weaker consistency are ignored.
//!
//! The checker works incrementally. For each key, [`history`] maintains one ordering of the
//! operations that explains all the responses so far. Most new responses fit that ordering. When
//! one doesn't, [`search`] looks for a different ordering, and if none exists, the history isn't
//! linearizable.
//!
//! Because the problem is NP-complete, each search has a limit. If the checker reaches that limit,
//! it reports the key as undecided and continues with the operations that start afterward.
//!
//! Two more modules help explain the result. [`order`] can record the orderings that were found,
//! and [`conflict`] narrows down a violation by removing operations that aren't needed to reproduce
//! it.

mod call;
mod conflict;
mod history;
mod order;
mod search;

use std::sync::Arc;

use call::{Effect, KeyOperation};
pub use conflict::conflict;
use history::History;
use kvorum_determinism::sorted::SortedMap;
use kvorum_raft::store::Key;
pub use order::Linearization;
use order::Trail;
use rpds::RedBlackTreeMapSync;

use crate::cluster::{Answer, InheritedData, Operation, RequestId};

/// The judge's state. `T` records the orders, if that is wanted.
#[derive(Clone, Debug, Default)]
pub struct Linearizability<T = ()> {
    /// A playground copies the judge every few operations, and the copies share this map.
    keys: RedBlackTreeMapSync<Key, History>,
    /// `None` if the run begins with an empty store.
    inherited: Option<Arc<InheritedData>>,
    /// The keys of the pending operations.
    key_of: SortedMap<RequestId, Key>,
    answers: u64,
    undecided: u64,
    trail: T,
}

impl<T: Trail> Linearizability<T> {
    pub(super) fn inheriting(data: InheritedData) -> Self {
        Self { inherited: Some(Arc::new(data)), ..Self::default() }
    }

    /// A client has invoked an operation.
    pub fn began(&mut self, id: RequestId, operation: &Operation) {
        let Some(key) = operation.ordered_key() else { return };
        if let Some(history) = self.keys.get_mut(key) {
            history.begin(id, KeyOperation::of(operation));
        } else {
            let inherited = self.inherited.as_ref().map(|data| History::inheriting(data, key));
            let mut history = inherited.unwrap_or_default();
            history.begin(id, KeyOperation::of(operation));
            self.keys.insert_mut(key.clone(), history);
        }
        self.key_of.insert(id, key.clone());
    }

    /// Records that an operation was answered or given up.
    ///
    /// Fails with the key if its history is no longer linearizable. The judge then continues as if
    /// this client had given up.
    pub fn ended(&mut self, id: RequestId, answer: &Answer) -> Result<(), Key> {
        let Some(key) = self.key_of.remove(&id) else { return Ok(()) };
        let Some(history) = self.keys.get_mut(&key) else { return Ok(()) };
        let Some(effect) = Effect::of(answer) else {
            history.give_up(id);
            return Ok(());
        };
        self.answers += u64::from(effect != Effect::Never);
        let was_undecided = history.is_undecided();
        let has_order = history.end(id, &effect);
        self.undecided += u64::from(history.is_undecided() && !was_undecided);
        history.trim(&mut |id| self.trail.record(&key, id));
        if has_order { Ok(()) } else { Err(key) }
    }

    /// The number of answers that were checked. Errors don't count, since they say nothing about a
    /// value.
    pub fn answers(&self) -> u64 {
        self.answers
    }

    /// The number of keys with a stretch that was left undecided.
    pub fn undecided(&self) -> u64 {
        self.undecided
    }
}

#[cfg(test)]
mod random_tests;
#[cfg(test)]
mod tests;
