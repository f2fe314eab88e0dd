//! The volatile state with which a host can move a running node, so that the cluster needs no
//! election afterwards.

use kvorum_determinism::time::Time;
use serde::{Deserialize, Serialize};

use super::{Leader, Node, Role};
use crate::{Change, Index, NodeId};

/// The knowledge that a restart would take from a node. A candidate continues as a follower.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VolatileState {
    commit_index: Option<Index>,
    leader: Option<NodeId>,
    /// A leader's unfinished membership changes.
    goals: Vec<Change>,
}

impl VolatileState {
    pub fn of(node: &Node) -> Self {
        Self {
            commit_index: node.commit_index,
            leader: node.leader(),
            goals: node.goals().to_vec(),
        }
    }

    /// Gives this state to a node that has just started.
    ///
    /// A leader continues its term. That is safe only if it has started with its whole log, also
    /// the entries that were not durable yet, and if no earlier message arrives anymore, since its
    /// rounds are numbered again.
    pub fn restore(&self, node: &mut Node, now: Time) {
        let last_index = node.log.last_index();
        node.commit_index = node.commit_index.max(self.commit_index.min(last_index));
        node.role = if self.leader == Some(node.id) {
            let mut leader = Leader::new(now, now);
            leader.track_members(now, node.id, node.config(), Index::after(last_index));
            leader.goals.clone_from(&self.goals);
            Role::Leader(leader)
        } else {
            Role::Follower { leader: self.leader }
        };
        node.refresh_quorum_ack();
        node.deadline = node.find_deadline();
    }
}
