//! Finds the node that a request was sent to, and checks whether a node has its entry.

use kvorum_determinism::time::Time;
use kvorum_raft::{Log, Node, NodeId, Position};
use kvorum_sim::cluster::{Hop, RequestTrace, Server};

/// The node to which the client has sent its latest attempt.
pub(crate) fn target(request: &RequestTrace) -> Option<NodeId> {
    last_target(&request.hops)
}

/// The node to which the last attempt among these hops was sent.
pub(crate) fn last_target(hops: &[(Time, Hop)]) -> Option<NodeId> {
    hops.iter().rev().find_map(|(_, hop)| match hop {
        Hop::Sent { to, .. } => Some(*to),
        _ => None,
    })
}

/// The request's hops, except for redirects from nodes that the client has stopped waiting for. An
/// old leader sends those when it steps down, and the client ignores them.
pub(crate) fn hops_without_late_redirects(request: &RequestTrace) -> Vec<(Time, Hop)> {
    let mut hops = Vec::new();
    for &(at, hop) in &request.hops {
        let is_late = matches!(hop, Hop::Redirected { by, .. } if last_target(&hops) != Some(by));
        if !is_late {
            hops.push((at, hop));
        }
    }
    hops
}

pub(crate) fn has_entry(server: &Server, entry: Position) -> bool {
    log_of(server).get(entry.index).is_some_and(|found| found.term == entry.term)
}

/// The log in a node's memory, or the one on its disk if the node is down.
pub(crate) fn log_of(server: &Server) -> &Log {
    server.node().map_or(&server.disk().durable().log, Node::log)
}
