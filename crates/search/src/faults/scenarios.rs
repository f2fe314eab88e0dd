//! The scenarios that searches, exercises and storms share. Each is a list of actions for one
//! instant.
//!
//! The nemesis chooses that instant, because the engines reach it in different ways: a trial steps
//! through events and makes a node time out, while a storm can only watch and hold messages.
//!
//! The timing must also stay apart because the random numbers that a trial or an exercise draws are
//! part of its recorded results.

use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, Status};

/// The nodes crash together, so that only their disks survive.
pub fn power_failure(nodes: &[NodeId]) -> Vec<Action> {
    nodes.iter().copied().map(Action::Kill).collect()
}

/// The nodes crash together, and start again at once.
pub fn reboot(nodes: &[NodeId]) -> Vec<Action> {
    let mut actions = power_failure(nodes);
    actions.extend(nodes.iter().copied().map(Action::Restart));
    actions
}

/// A node receives nothing from the senders, but still reaches them.
pub fn deafen(to: NodeId, senders: &[NodeId]) -> Vec<Action> {
    senders.iter().filter(|from| **from != to).map(|&from| Action::Cut { from, to }).collect()
}

/// A node reaches none of the receivers, but still hears them.
pub fn mute(from: NodeId, receivers: &[NodeId]) -> Vec<Action> {
    receivers.iter().filter(|to| **to != from).map(|&to| Action::Cut { from, to }).collect()
}

/// Restarts or resumes a node; `None` if it is running.
pub fn revive(node: NodeId, status: Status) -> Option<Action> {
    match status {
        Status::Down => Some(Action::Restart(node)),
        Status::Paused => Some(Action::Resume(node)),
        Status::Running => None,
    }
}
