//! A change of the membership, as a client asks for it (paper, section 6; thesis, chapter 4).

use std::fmt;

use serde::{Deserialize, Serialize};

use super::config::Config;
use super::ids::{NodeId, Position};

/// A change of the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// Adds the node as a learner, then promotes it to voter.
    Add(NodeId),
    /// Adds the node as a permanent learner.
    Learn(NodeId),
    /// Removes the node.
    Remove(NodeId),
    /// Turns a voter into a permanent learner.
    Demote(NodeId),
    /// Replaces the set of voters.
    Members(Vec<NodeId>),
}

impl Change {
    /// Whether `config` already reflects the change.
    pub fn is_done(&self, config: &Config) -> bool {
        !config.is_joint()
            && match self {
                Self::Add(id) => config.is_voter(*id),
                Self::Learn(id) => config.contains(*id),
                Self::Demote(id) => config.is_learner(*id),
                Self::Remove(id) => !config.contains(*id),
                Self::Members(voters) => *config.voters() == *Config::new(voters.clone()).voters(),
            }
    }

    /// The nodes that the change adds, unless they are members already.
    pub fn wanted(&self) -> &[NodeId] {
        match self {
            Self::Add(id) | Self::Learn(id) => std::slice::from_ref(id),
            Self::Remove(_) | Self::Demote(_) => &[],
            Self::Members(voters) => voters,
        }
    }

    /// The nodes that the change mentions.
    pub fn named(&self) -> &[NodeId] {
        match self {
            Self::Add(id) | Self::Learn(id) | Self::Remove(id) | Self::Demote(id) => {
                std::slice::from_ref(id)
            }
            Self::Members(voters) => voters,
        }
    }

    /// Whether the node is a voter after the change; `None` if the change doesn't affect that.
    pub(super) fn wants_vote_of(&self, id: NodeId) -> Option<bool> {
        match self {
            Self::Add(own) => (*own == id).then_some(true),
            Self::Learn(_) => None,
            Self::Remove(own) | Self::Demote(own) => (*own == id).then_some(false),
            Self::Members(voters) => Some(voters.contains(&id)),
        }
    }

    /// Whether no configuration can satisfy both changes.
    pub(super) fn contradicts(&self, other: &Self) -> bool {
        let differs = |id: &NodeId| {
            let wanted = (self.wants_vote_of(*id), other.wants_vote_of(*id));
            matches!(wanted, (Some(one), Some(other)) if one != other)
        };
        self.named().iter().chain(other.named()).any(differs)
    }
}

/// As the script language writes it.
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

/// How the leader has accepted a change. Neither variant means that the change is done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeProgress {
    /// Its first step, which may be the only one, is in the leader's log at this position. It is
    /// not committed yet.
    Proposed(Position),
    /// Its next step is proposed as soon as this server has learned the log (thesis, section
    /// 4.2.1).
    CatchingUp(NodeId),
}
