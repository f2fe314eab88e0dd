//! Requests to change the cluster's membership (paper, section 6; thesis, chapter 4).
//!
//! A [`Change`] describes a goal. The leader may need several configuration entries to reach it,
//! and `node/membership.rs` works out those steps.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::config::Config;
use super::ids::{NodeId, Position};

/// A membership change that a client asks the leader to make.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// Adds the node as a learner, and promotes it to a voter once it has caught up.
    Add(NodeId),
    /// Adds the node as a learner that isn't promoted automatically.
    Learn(NodeId),
    /// Removes a voter or learner from the cluster.
    Remove(NodeId),
    /// Turns a voter into a learner that isn't promoted automatically.
    Demote(NodeId),
    /// Replaces the set of voters.
    Members(Vec<NodeId>),
}

impl Change {
    /// Whether `config` already reflects this change.
    pub fn is_done(&self, config: &Config) -> bool {
        // A joint configuration is only the halfway point of a change.
        if config.is_joint() {
            return false;
        }

        match self {
            Self::Add(id) => config.is_voter(*id),
            Self::Learn(id) => config.contains(*id),
            Self::Demote(id) => config.is_learner(*id),
            Self::Remove(id) => !config.contains(*id),
            // Building a `Config` sorts the requested voters and removes duplicates.
            Self::Members(voters) => config.voters() == Config::new(voters.clone()).voters(),
        }
    }

    /// Returns the nodes that this change adds to the cluster if they aren't already members.
    pub fn wanted(&self) -> &[NodeId] {
        match self {
            Self::Add(id) | Self::Learn(id) => std::slice::from_ref(id),
            Self::Remove(_) | Self::Demote(_) => &[],
            Self::Members(voters) => voters,
        }
    }

    /// Returns every node that this change mentions, whether it's joining, staying, or leaving.
    pub fn named(&self) -> &[NodeId] {
        match self {
            Self::Add(id) | Self::Learn(id) | Self::Remove(id) | Self::Demote(id) => {
                std::slice::from_ref(id)
            }
            Self::Members(voters) => voters,
        }
    }

    /// Whether this change makes `id` a voter (`true`) or a non-voter (`false`). Returns `None` if
    /// the change doesn't care whether that node votes.
    pub(super) fn makes_voter(&self, id: NodeId) -> Option<bool> {
        match self {
            Self::Add(target) if *target == id => Some(true),
            Self::Remove(target) | Self::Demote(target) if *target == id => Some(false),
            Self::Members(voters) => Some(voters.contains(&id)),
            Self::Add(_) | Self::Learn(_) | Self::Remove(_) | Self::Demote(_) => None,
        }
    }

    /// Whether the two changes disagree about whether some node should be a voter. A leader that
    /// pursued both could undo the newer one by finishing the older one.
    pub(super) fn contradicts(&self, other: &Self) -> bool {
        let mut mentioned_nodes = self.named().iter().chain(other.named());
        mentioned_nodes.any(|id| match (self.makes_voter(*id), other.makes_voter(*id)) {
            (Some(is_voter_here), Some(is_voter_there)) => is_voter_here != is_voter_there,
            _ => false,
        })
    }
}

/// Formats the change as a script command, such as `add n4 learner`.
impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Add(node) => write!(f, "add {node}"),
            Self::Learn(node) => write!(f, "add {node} learner"),
            Self::Remove(node) => write!(f, "remove {node}"),
            Self::Demote(node) => write!(f, "demote {node}"),
            Self::Members(voters) => {
                write!(f, "members")?;
                voters.iter().try_for_each(|voter| write!(f, " {voter}"))
            }
        }
    }
}

/// How far the leader got when it accepted a change. Neither variant means that the change is done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeProgress {
    /// The change's first step, which may be its only one, is in the leader's log at this position
    /// but isn't committed yet.
    Proposed(Position),
    /// The leader will propose the next step once this learner has caught up (thesis, section
    /// 4.2.1).
    CatchingUp(NodeId),
}
