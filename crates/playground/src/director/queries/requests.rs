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

pub(crate) fn has_entry(server: &Server, entry: Position) -> bool {
    log_of(server).get(entry.index).is_some_and(|found| found.term == entry.term)
}

/// The log in a node's memory, or the one on its disk if the node is down.
pub(crate) fn log_of(server: &Server) -> &Log {
    server.node().map_or(&server.disk().durable().log, Node::log)
}
