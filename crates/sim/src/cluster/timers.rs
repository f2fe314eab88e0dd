//! Finds the earliest timer of all nodes, usually by asking only the node that the last event
//! touched.

use kvorum_determinism::time::Time;
use kvorum_raft::{ByNode, NodeId};

use super::machine::server::Server;

/// The nodes whose state an event may have changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TouchedNodes {
    /// No server.
    Nobody,
    /// This server's state may have changed.
    Server(NodeId),
    /// The state of any server may have changed, and servers may have come or gone.
    Anybody,
}

/// Caches the earliest timer of all nodes.
#[derive(Clone, Debug)]
pub(super) struct TimerCache {
    first: Option<(Time, NodeId)>,
    /// The nodes touched since `first` was computed.
    pub(super) touched: TouchedNodes,
}

impl TimerCache {
    pub(super) const EMPTY: Self = Self { first: None, touched: TouchedNodes::Anybody };

    pub(super) fn earliest(&mut self, servers: &ByNode<Server>) -> Option<(Time, NodeId)> {
        let all = || servers.values().filter_map(Server::next_timer).min();
        self.first = match (self.touched, self.first) {
            (TouchedNodes::Nobody, first) => first,
            (TouchedNodes::Server(node), Some(first)) => {
                let own = servers.get(&node).and_then(Server::next_timer);
                match own {
                    Some(own) if own <= first => Some(own),
                    _ if first.1 != node => Some(first),
                    _ => all(),
                }
            }
            _ => all(),
        };
        self.touched = TouchedNodes::Nobody;
        debug_assert_eq!(self.first, all(), "no other node was touched");
        self.first
    }
}
