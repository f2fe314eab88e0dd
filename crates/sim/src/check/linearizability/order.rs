//! Recording the orders, of which the judge itself keeps only the ends.

use kvorum_determinism::sorted::SortedMap;
use kvorum_raft::store::Key;

use super::Linearizability;
use crate::cluster::RequestId;

/// Receives the operations that the judge drops from its orders: `()` ignores them, and
/// [`Linearization`] keeps them.
pub trait Trail: Clone + Default {
    fn record(&mut self, key: &Key, id: RequestId);
}

impl Trail for () {
    fn record(&mut self, _key: &Key, _id: RequestId) {}
}

/// Operations in the order in which they took effect.
#[derive(Clone, Debug, Default)]
pub struct Linearization {
    dropped: Vec<(Key, RequestId)>,
    /// The operations that were in an order when the recording began, and whether each was pending
    /// then.
    earlier: SortedMap<RequestId, bool>,
}

impl Trail for Linearization {
    fn record(&mut self, key: &Key, id: RequestId) {
        self.dropped.push((key.clone(), id));
    }
}

impl Linearizability {
    /// A judge in the same state that records orders from here on.
    pub fn with_orders(&self) -> Linearizability<Linearization> {
        let Self { keys, inherited, key_of, answers, undecided, trail: () } = self.clone();
        let ordered = keys.values().flat_map(|history| history.order());
        let earlier = ordered.map(|id| (id, key_of.contains_key(&id))).collect();
        let trail = Linearization { dropped: Vec::new(), earlier };
        Linearizability { keys, inherited, key_of, answers, undecided, trail }
    }
}

impl Linearizability<Linearization> {
    /// For each key, an order of the operations since orders are recorded, without those that need
    /// not have taken effect yet; `None` if the key is undecided.
    pub fn orders(&self) -> impl Iterator<Item = (&Key, Option<Vec<RequestId>>)> {
        let Linearization { dropped, earlier } = &self.trail;
        self.keys.iter().map(move |(key, history)| {
            let dropped = dropped.iter().filter(|(of, _)| of == key).map(|(_, id)| *id);
            // A write that was pending may have moved behind newer operations.
            let order = dropped.chain(history.order()).skip_while(|id| earlier.contains_key(id));
            let order = order.filter(|id| earlier.get(id) != Some(&false));
            (key, (!history.is_undecided()).then(|| order.collect()))
        })
    }
}
