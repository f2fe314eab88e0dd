//! Saves and restores a node's volatile state, so that a host can checkpoint a running cluster and
//! resume it without an election.

use kvorum_determinism::time::Time;
use serde::{Deserialize, Serialize};

use super::{Leader, Node, Role};
use crate::{Change, Index, NodeId};

/// The state that a node would otherwise forget when it restarts. Votes received aren't included,
/// so a candidate resumes as a follower.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VolatileState {
    commit_index: Option<Index>,
    leader: Option<NodeId>,
    /// A leader's unfinished membership changes.
    goals: Vec<Change>,
}

impl VolatileState {
    /// Captures the volatile state of a running node.
    pub fn of(node: &Node) -> Self {
        Self {
            commit_index: node.commit_index,
            leader: node.leader(),
            goals: node.goals().to_vec(),
        }
    }

    /// Restores this state to a node that has just started.
    ///
    /// A leader resumes its term, which is safe only under two conditions. It must have started
    /// with its whole log, including entries that weren't durable yet, or it could create two
    /// different entries with the same index and term. And no earlier message may still arrive,
    /// because its heartbeat round numbers start over.
    pub fn restore(&self, node: &mut Node, now: Time) {
        // The commit index must neither point past the end of the log nor move backward.
        let last_index = node.log.last_index();
        let saved_commit_index = self.commit_index.min(last_index);
        node.commit_index = node.commit_index.max(saved_commit_index);

        node.role = if self.leader == Some(node.id) {
            let heartbeat_due = now;
            let mut leader = Leader::new(now, heartbeat_due);
            leader.track_members(now, node.id, node.config(), Index::after(last_index));
            leader.pending_changes.clone_from(&self.goals);
            Role::Leader(leader)
        } else {
            Role::Follower { leader: self.leader }
        };

        node.refresh_quorum_ack();
        node.refresh_deadline();
    }
}
