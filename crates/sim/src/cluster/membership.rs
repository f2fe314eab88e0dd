//! The membership as the simulation knows it: which machines may be added, and which are to be
//! switched off.
//!
//! A machine that is no longer a member is switched off only when a node that knows of the removal
//! can reach it. If the simulation did this at once, it would hide the problem that Ongaro's
//! correction of 2015 solves.

use kvorum_determinism::sorted::SortedSet;
use kvorum_raft::{ByNode, Config, Index, Node, NodeId};

use super::{ActionError, MAX_NODES, Network, Server};

/// The highest number that a node may have in its name.
const MAX_NODE_ID: NodeId = NodeId(9_999);

#[derive(Clone, Debug)]
pub(super) struct Membership {
    /// The latest configuration that any node has applied.
    pub(super) config: Config,
    /// The index of its entry; `None` for the founding configuration.
    pub(super) index: Option<Index>,
    /// The highest node id so far. Ids are never reused: a vote or an acknowledgment of an earlier
    /// node may still be in the network.
    pub(super) last_name: NodeId,
    /// Removed nodes that still run, because no node that knows of the removal can reach them.
    pub(super) retired: SortedSet<NodeId>,
}

impl Membership {
    pub(super) fn new(config: Config, last_name: NodeId) -> Self {
        Self { config, index: None, last_name, retired: SortedSet::new() }
    }

    /// Checks that nodes with these ids can be added.
    pub(super) fn check_new(
        &self,
        nodes: &[NodeId],
        servers: &ByNode<Server>,
    ) -> Result<(), ActionError> {
        for node in nodes {
            if servers.contains_key(node) {
                return Err(ActionError::Exists(*node));
            }
            if *node > MAX_NODE_ID {
                return Err(ActionError::HighName(*node));
            }
            if *node <= self.last_name {
                return Err(ActionError::UsedName(*node));
            }
        }
        if servers.len() + nodes.len() > MAX_NODES { Err(ActionError::Full) } else { Ok(()) }
    }

    /// Records a configuration that a node has applied, and retires the machines that are no longer
    /// members.
    pub(super) fn commit(&mut self, index: Index, config: Config) {
        if Some(index) > self.index {
            self.retired.extend(self.config.members().filter(|gone| !config.contains(*gone)));
            // A machine that became a member again before it learned of its removal keeps running.
            self.retired.retain(|gone| !config.contains(*gone));
            (self.index, self.config) = (Some(index), config);
        }
    }

    /// Retires a node whose removal was acknowledged to a client. This covers nodes that never
    /// appeared in a configuration. The node may have become a member while the answer was in
    /// flight.
    pub(super) fn retire(&mut self, node: NodeId) {
        if !self.config.contains(node) {
            self.retired.insert(node);
        }
    }

    /// Takes each retired node that can be reached by a running node that knows of the removal. A
    /// blank node, which has no configuration, doesn't count as knowing. A node in the leader's
    /// configuration keeps running, because it is about to rejoin.
    pub(super) fn take_reachable(
        &mut self,
        leader: Option<&Server>,
        servers: &ByNode<Server>,
        network: &Network,
    ) -> Vec<NodeId> {
        let reached = |gone: &NodeId| {
            let comes_back = leader.is_some_and(|leader| leader.counts_on(*gone));
            !comes_back
                && servers.values().any(|server| {
                    let config = server.node().map(Node::config);
                    let knows = config.is_some_and(|config| {
                        config.members().next().is_some() && !config.contains(*gone)
                    });
                    server.id != *gone
                        && !server.paused
                        && knows
                        && !network.is_cut(server.id, *gone)
                })
        };
        let reached: Vec<NodeId> = self.retired.iter().copied().filter(reached).collect();
        for gone in &reached {
            self.retired.remove(gone);
        }
        reached
    }
}
