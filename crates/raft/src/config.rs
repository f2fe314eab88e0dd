//! Cluster configurations, which say who votes and who only receives the log (paper, section 6;
//! thesis, chapter 4).
//!
//! Nodes don't all switch to a new configuration at the same moment. If several voters changed at
//! once, the old and new voters could each form a majority and elect a leader. To prevent that, the
//! cluster passes through a *joint* configuration, in which every decision needs a majority of both
//! the old and the new voters.
//!
//! *Learners* receive the log but don't count toward a majority, so a new node can catch up without
//! holding up commits.

use std::fmt;
use std::sync::Arc;

use kvorum_determinism::digest::Digester;

use super::ids::NodeId;

/// The cluster's voters and learners. A configuration is immutable and cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Config(Arc<Lists>);

/// Each list is sorted and free of duplicates, so equal configurations compare equal.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Lists {
    voters: Vec<NodeId>,
    outgoing: Vec<NodeId>,
    learners: Vec<NodeId>,
}

impl Config {
    /// Creates a configuration with the given voters and no learners.
    pub fn new(voters: impl IntoIterator<Item = NodeId>) -> Self {
        Self::from_lists(Lists { voters: sorted_unique(voters), ..Lists::default() })
    }

    /// Rebuilds a configuration from its three lists, such as those saved on disk or in a snapshot.
    pub fn with_all(
        voters: impl IntoIterator<Item = NodeId>,
        outgoing: impl IntoIterator<Item = NodeId>,
        learners: impl IntoIterator<Item = NodeId>,
    ) -> Self {
        Self::from_lists(Lists {
            voters: sorted_unique(voters),
            outgoing: sorted_unique(outgoing),
            learners: sorted_unique(learners),
        })
    }

    /// Creates a configuration from sorted lists. A node can't be both a voter and a learner, so
    /// any node that votes is dropped from the learners.
    fn from_lists(mut lists: Lists) -> Self {
        let Lists { voters, outgoing, learners } = &mut lists;
        learners.retain(|id| !voters.contains(id) && !outgoing.contains(id));
        Self(Arc::new(lists))
    }

    /// Returns the voters. In a joint configuration, these are the new voters.
    pub fn voters(&self) -> &[NodeId] {
        &self.0.voters
    }

    /// Returns the old voters of a joint configuration, or an empty slice if it isn't joint.
    pub fn outgoing(&self) -> &[NodeId] {
        &self.0.outgoing
    }

    /// Returns the members that receive the log but don't vote (thesis, section 4.2.1).
    pub fn learners(&self) -> &[NodeId] {
        &self.0.learners
    }

    /// Whether decisions need a majority of both the old and the new voters.
    pub fn is_joint(&self) -> bool {
        !self.0.outgoing.is_empty()
    }

    /// Returns each set of voters whose majority is needed for a decision. A joint configuration
    /// has two such sets, the new one followed by the old one, and any other configuration has one.
    pub fn halves(&self) -> impl Iterator<Item = &[NodeId]> {
        let old_voters = if self.is_joint() { Some(self.outgoing()) } else { None };
        std::iter::once(self.voters()).chain(old_voters)
    }

    /// Returns every voter once, including the old voters of a joint configuration.
    pub fn all_voters(&self) -> impl Iterator<Item = NodeId> {
        let leaving = self.outgoing().iter().filter(|id| !self.voters().contains(id));
        self.voters().iter().chain(leaving).copied()
    }

    /// Returns every member once: first the voters, then the outgoing voters, then the learners.
    pub fn members(&self) -> impl Iterator<Item = NodeId> {
        self.all_voters().chain(self.learners().iter().copied())
    }

    /// Whether the node is a voter. In a joint configuration, both old and new voters count.
    pub fn is_voter(&self, id: NodeId) -> bool {
        self.voters().contains(&id) || self.outgoing().contains(&id)
    }

    pub fn is_learner(&self, id: NodeId) -> bool {
        self.learners().contains(&id)
    }

    /// Whether the node is a voter or a learner.
    pub fn contains(&self, id: NodeId) -> bool {
        self.is_voter(id) || self.is_learner(id)
    }

    /// Returns a copy with the given nodes added as learners. Existing voters remain voters.
    pub fn with_learners(&self, ids: impl IntoIterator<Item = NodeId>) -> Self {
        let mut lists = Lists::clone(&self.0);
        lists.learners = sorted_unique(lists.learners.iter().copied().chain(ids));
        Self::from_lists(lists)
    }

    /// Returns a copy with `id` added as a voter. If the node was a learner, this promotes it.
    pub fn with_voter(&self, id: NodeId) -> Self {
        let mut lists = Lists::clone(&self.0);
        lists.voters = sorted_unique(lists.voters.iter().copied().chain([id]));
        Self::from_lists(lists)
    }

    /// Returns a copy with `id` removed from the voters and learners. The outgoing voters of a
    /// joint configuration are left as they are.
    pub fn without(&self, id: NodeId) -> Self {
        let mut lists = Lists::clone(&self.0);
        lists.voters.retain(|voter| *voter != id);
        lists.learners.retain(|learner| *learner != id);
        Self::from_lists(lists)
    }

    /// Returns a copy in which `id` is a learner instead of a voter.
    pub fn demoted(&self, id: NodeId) -> Self {
        self.without(id).with_learners([id])
    }

    /// Returns the joint configuration for moving from the current voters to `voters`. The paper
    /// calls this C-old,new.
    pub fn joint_with(&self, voters: impl IntoIterator<Item = NodeId>) -> Self {
        let mut lists = Lists::clone(&self.0);
        lists.outgoing = std::mem::replace(&mut lists.voters, sorted_unique(voters));
        Self::from_lists(lists)
    }

    /// Returns the configuration that follows a joint one, in which only the new voters remain. The
    /// paper calls this C-new.
    pub fn after_joint(&self) -> Self {
        let mut lists = Lists::clone(&self.0);
        lists.outgoing.clear();
        Self::from_lists(lists)
    }

    /// Adds the configuration to a digest.
    pub fn digest_into(&self, digester: &mut Digester) {
        for list in [self.voters(), self.outgoing(), self.learners()] {
            // Without the lengths, moving a node to the next list might not change the digest.
            digester.number(list.len() as u64);
            for id in list {
                digester.number(id.0.into());
            }
        }
    }
}

fn sorted_unique(ids: impl IntoIterator<Item = NodeId>) -> Vec<NodeId> {
    let mut ids: Vec<NodeId> = ids.into_iter().collect();
    tiny_sort::unstable::sort(&mut ids);
    ids.dedup();
    ids
}

/// Lists the voters, followed by any outgoing voters and learners. For example, `n1 n2 n3, together
/// with n4 n5, learning n6`.
impl fmt::Display for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_list(f, self.voters())?;
        if self.is_joint() {
            write!(f, ", together with ")?;
            write_list(f, self.outgoing())?;
        }
        if !self.learners().is_empty() {
            write!(f, ", learning ")?;
            write_list(f, self.learners())?;
        }
        Ok(())
    }
}

/// Writes the node IDs separated by spaces.
fn write_list(f: &mut fmt::Formatter<'_>, ids: &[NodeId]) -> fmt::Result {
    for (i, id) in ids.iter().enumerate() {
        let separator = if i == 0 { "" } else { " " };
        write!(f, "{separator}{id}")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ids(numbers: &[u32]) -> Vec<NodeId> {
        numbers.iter().copied().map(NodeId).collect()
    }

    #[test]
    fn a_joint_configuration_includes_both_old_and_new_voters() {
        let old = Config::new(ids(&[1, 2, 3])).with_learners(ids(&[4]));

        let joint = old.joint_with(ids(&[3, 4, 5]));
        assert!(joint.is_joint());
        assert_eq!(joint.halves().map(<[_]>::len).collect::<Vec<_>>(), [3, 3]);
        assert_eq!(joint.to_string(), "n3 n4 n5, together with n1 n2 n3");

        // n4 has been promoted.
        assert!(joint.is_voter(NodeId(4)));
        assert!(!joint.is_learner(NodeId(4)));

        // n3 is both an old and a new voter, but it's listed only once.
        assert_eq!(joint.members().collect::<Vec<_>>(), ids(&[3, 4, 5, 1, 2]));

        // When the change is complete, only the new voters remain.
        assert_eq!(joint.after_joint(), Config::new(ids(&[3, 4, 5])));
    }

    #[test]
    fn members_can_be_promoted_removed_and_demoted() {
        // Duplicates are dropped, and n1 stays a voter even though it's also added as a learner.
        let config = Config::new(ids(&[2, 1, 1])).with_learners(ids(&[3, 1]));
        assert_eq!(config.voters(), ids(&[1, 2]));
        assert_eq!(config.learners(), ids(&[3]));

        let promoted = config.with_voter(NodeId(3));
        assert_eq!(promoted.voters().len(), 3);
        assert_eq!(promoted.learners().len(), 0);

        let without_learner = config.without(NodeId(3));
        assert!(!without_learner.contains(NodeId(3)));

        let without_voter = config.without(NodeId(1));
        assert_eq!(without_voter.voters(), ids(&[2]));

        let demoted = config.demoted(NodeId(1));
        assert_eq!(demoted.voters(), ids(&[2]));
        assert_eq!(demoted.learners(), ids(&[1, 3]));
    }
}
