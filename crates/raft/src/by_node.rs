//! A map keyed by node id, optimized for the several lookups that each event makes.

use std::ops::{Deref, DerefMut, Index};

use kvorum_determinism::sorted::SortedMap;

use super::ids::NodeId;

/// A [`SortedMap`] with faster lookups by node id. Ids start at 1 and most clusters have no gaps,
/// so node `n` is usually the `n`th entry, and never a later one.
#[derive(Clone, Debug)]
pub struct ByNode<V>(SortedMap<NodeId, V>);

impl<V> ByNode<V> {
    pub const fn new() -> Self {
        Self(SortedMap::new())
    }

    pub fn get(&self, id: &NodeId) -> Option<&V> {
        self.0.get_before(id.0 as usize, id)
    }

    pub fn get_mut(&mut self, id: &NodeId) -> Option<&mut V> {
        self.0.get_mut_before(id.0 as usize, id)
    }

    /// The node's value, after inserting the default if it is missing.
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
    fn a_server_is_found_wherever_it_stands() {
        let mut servers = ByNode::new();
        for present in [&[1, 2, 3][..], &[2, 3], &[1, 3, 4, 9], &[7, 8, 9], &[40], &[]] {
            servers.clear();
            servers.extend(present.iter().map(|number| (NodeId(*number), *number)));
            for number in 0..50 {
                let found = present.contains(&number).then_some(number);
                assert_eq!(servers.get(&NodeId(number)).copied(), found, "among {present:?}");
                assert_eq!(servers.get_mut(&NodeId(number)).copied(), found);
            }
        }
    }
}
