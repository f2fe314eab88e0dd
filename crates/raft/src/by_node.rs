//! A map keyed by node ID. Every simulated event looks up several nodes, so lookups must be fast.

use std::ops::{Deref, DerefMut, Index};

use kvorum_determinism::sorted::SortedMap;

use super::ids::NodeId;

/// A [`SortedMap`] with faster lookups by node ID.
///
/// IDs start at 1, so node `n` must be among the first `n` entries. Most clusters have no gaps in
/// their IDs, so searching backward from the `n`th entry usually finds the node right away.
#[derive(Clone, Debug)]
pub struct ByNode<V>(SortedMap<NodeId, V>);

impl<V> ByNode<V> {
    pub const fn new() -> Self {
        Self(SortedMap::new())
    }

    /// Returns the node's value, or `None` if the node isn't in the map.
    pub fn get(&self, id: &NodeId) -> Option<&V> {
        // IDs start at 1 and are sorted, so node `n` can only be among the first `n` entries.
        let search_end = id.0 as usize;
        self.0.get_before(search_end, id)
    }

    /// Like [`Self::get`], but returns a mutable reference.
    pub fn get_mut(&mut self, id: &NodeId) -> Option<&mut V> {
        let search_end = id.0 as usize;
        self.0.get_mut_before(search_end, id)
    }

    /// Returns the node's value, first inserting a default value if there isn't one.
    pub fn or_default(&mut self, id: NodeId) -> &mut V
    where
        V: Default,
    {
        if self.get(&id).is_none() {
            self.0.insert(id, V::default());
        }
        self.get_mut(&id).expect("it is there")
    }
}

impl<V> Deref for ByNode<V> {
    type Target = SortedMap<NodeId, V>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<V> DerefMut for ByNode<V> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl<V> Default for ByNode<V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<V> Index<&NodeId> for ByNode<V> {
    type Output = V;

    /// Panics if the node is missing.
    fn index(&self, id: &NodeId) -> &V {
        &self.0[id]
    }
}

impl<'a, V> IntoIterator for &'a ByNode<V> {
    type Item = (&'a NodeId, &'a V);
    type IntoIter = kvorum_determinism::sorted::Iter<'a, NodeId, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lookups_work_with_or_without_gaps_in_the_ids() {
        let clusters: [&[u32]; 6] = [&[1, 2, 3], &[2, 3], &[1, 3, 4, 9], &[7, 8, 9], &[40], &[]];
        let mut map = ByNode::new();

        for members in clusters {
            map.clear();
            map.extend(members.iter().map(|id| (NodeId(*id), *id)));

            for id in 0..50 {
                let expected = members.contains(&id).then_some(id);
                assert_eq!(map.get(&NodeId(id)).copied(), expected, "among {members:?}");
                assert_eq!(map.get_mut(&NodeId(id)).copied(), expected);
            }
        }
    }
}
