//! Records the complete order of each key's operations. On its own, the checker only keeps the most
//! recent part.

use kvorum_determinism::sorted::SortedMap;
use kvorum_raft::store::Key;

use super::{History, Linearizability};
use crate::cluster::RequestId;

/// Receives the operations that the checker drops from the start of its orders. `()` ignores them,
/// and [`Linearization`] keeps them.
pub trait Trail: Clone + Default {
    fn record(&mut self, key: &Key, id: RequestId);
}

impl Trail for () {
    fn record(&mut self, _key: &Key, _id: RequestId) {}
}

/// A record of operations in the order in which they took effect.
#[derive(Clone, Debug, Default)]
pub struct Linearization {
    dropped: Vec<(Key, RequestId)>,
    /// The operations that were already in an order when recording began. The value says whether
    /// the operation was still pending at that time.
    preexisting: SortedMap<RequestId, bool>,
}

impl Trail for Linearization {
    fn record(&mut self, key: &Key, id: RequestId) {
        self.dropped.push((key.clone(), id));
    }
}

impl Linearization {
    /// Joins the dropped operations on `key` with those that are still in its `history`, leaving
    /// out the ones that took effect before recording began.
    fn full_order(&self, key: &Key, history: &History) -> Vec<RequestId> {
        let dropped = self.dropped.iter().filter(|(dropped_key, _)| dropped_key == key);
        let all_ids = dropped.map(|(_, id)| *id).chain(history.order());

        // A write that was pending when recording began may have moved behind newer operations
        // since then. In that case, it belongs in the result.
        let had_ended = |id: &RequestId| self.preexisting.get(id).is_some_and(|pending| !pending);
        all_ids
            .skip_while(|id| self.preexisting.contains_key(id))
            .filter(|id| !had_ended(id))
            .collect()
    }
}

impl Linearizability {
    /// Returns a copy of this checker that records the orders it finds from now on.
    pub fn with_orders(&self) -> Linearizability<Linearization> {
        let Self { keys, inherited, pending_keys, checked_responses, undecided_keys, trail: () } =
            self.clone();

        let ordered_ids = keys.values().flat_map(|history| history.order());
        let preexisting = ordered_ids.map(|id| (id, pending_keys.contains_key(&id))).collect();
        let trail = Linearization { dropped: Vec::new(), preexisting };

        Linearizability { keys, inherited, pending_keys, checked_responses, undecided_keys, trail }
    }
}

impl Linearizability<Linearization> {
    /// For each key, returns a valid order of the operations since recording began, or `None` if
    /// the key is undecided. Operations that don't need to have taken effect yet are left out.
    pub fn orders(&self) -> impl Iterator<Item = (&Key, Option<Vec<RequestId>>)> {
        self.keys.iter().map(|(key, history)| {
            if history.is_undecided() {
                return (key, None);
            }
            (key, Some(self.trail.full_order(key, history)))
        })
    }
}
