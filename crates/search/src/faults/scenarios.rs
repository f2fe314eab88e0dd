//! Combinations of faults that are shared by searches, exercises, and fault-injection runs on real
//! processes. Each function returns actions to perform at a single instant.
//!
//! Choosing that instant is left to the caller, for two reasons. A trial can step through events
//! and force a timeout, whereas a fault-injection run can only watch and hold back messages. Also,
//! the random numbers that a trial or an exercise draws are part of its recorded results.

use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, Status};

/// Kills all of `nodes` at once, so that only the data on their disks survives.
pub fn power_failure(nodes: &[NodeId]) -> Vec<Action> {
    nodes.iter().copied().map(Action::Kill).collect()
}

/// Kills all of `nodes` at once, and then restarts them immediately.
pub fn reboot(nodes: &[NodeId]) -> Vec<Action> {
    let mut actions = power_failure(nodes);
    actions.extend(nodes.iter().copied().map(Action::Restart));
    actions
}

/// Cuts the links from `senders` to the node `to`, which can still send messages to them.
pub fn deafen(to: NodeId, senders: &[NodeId]) -> Vec<Action> {
    senders.iter().filter(|from| **from != to).map(|&from| Action::Cut { from, to }).collect()
}

/// Cuts the links from the node `from` to `receivers`. It can still receive their messages.
pub fn mute(from: NodeId, receivers: &[NodeId]) -> Vec<Action> {
    receivers.iter().filter(|to| **to != from).map(|&to| Action::Cut { from, to }).collect()
}

/// Returns the action that gets a node running again, or `None` if it's already running.
pub fn revive(node: NodeId, status: Status) -> Option<Action> {
    match status {
        Status::Down => Some(Action::Restart(node)),
        Status::Paused => Some(Action::Resume(node)),
        Status::Running => None,
    }
}
