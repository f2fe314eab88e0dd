//! Changes of the membership: each is a request to the cluster, and starts the machines that it needs.
//!
//! Node ids are never reused: a vote or an acknowledgment of the earlier node may still be in the network.

use kvorum_raft::{Change, Config, NodeId};

use super::action::ActionError;
use crate::cluster::{Cluster, FactKind, MAX_NODES, Operation, RequestId, TouchedNodes, YOU};

/// The highest number that a node may have in its name.
const MAX_NODE_ID: NodeId = NodeId(9_999);

impl Cluster {
    pub(super) fn add(&mut self, change: Change) -> Result<RequestId, ActionError> {
        for node in change.wanted() {
            // An existing learner is promoted, and needs no new machine.
            let learns = self.committed_config.1.is_learner(*node);
            if !(learns && matches!(change, Change::Add(_))) {
                self.start_blank(*node)?;
            }
        }
        Ok(self.begin_request(YOU, Operation::Change(change), None))
    }

    #[inline(never)]
    pub(super) fn change_voters(&mut self, nodes: &[NodeId]) -> Result<RequestId, ActionError> {
        let mut new: Vec<NodeId> =
            nodes.iter().copied().filter(|node| !self.servers.contains_key(node)).collect();
        tiny_sort::unstable::sort(&mut new);
        new.dedup();
        self.check_new(&new)?;
        for node in new {
            self.start_blank(node)?;
        }
        let change = Change::Members(Config::new(nodes.iter().copied()).voters().to_vec());
        Ok(self.begin_request(YOU, Operation::Change(change), None))
    }

    /// Checks that nodes with these ids can be added.
    fn check_new(&self, nodes: &[NodeId]) -> Result<(), ActionError> {
        for node in nodes {
            if self.servers.contains_key(node) {
                return Err(ActionError::Exists(*node));
            }
            if *node > MAX_NODE_ID {
                return Err(ActionError::HighName(*node));
            }
            if *node <= self.last_name {
                return Err(ActionError::UsedName(*node));
            }
        }
        if self.servers.len() + nodes.len() > MAX_NODES { Err(ActionError::Full) } else { Ok(()) }
    }

    /// Puts a machine with an empty disk into the world and starts it.
    fn start_blank(&mut self, node: NodeId) -> Result<(), ActionError> {
        self.check_new(&[node])?;
        self.last_name = node;
        self.install(node, Config::default());
        self.boot(node);
        self.report(FactKind::Started(node));
        // During a partition, the new node joins the last group.
        if let Some((own, others)) = self.sides.split_last_mut() {
            for other in others.iter().flatten() {
                self.network.cut(*other, node);
                self.network.cut(node, *other);
            }
            own.push(node);
        }
        Ok(())
    }

    pub(super) fn remove(&mut self, node: NodeId) -> Result<RequestId, ActionError> {
        self.known(node)?;
        if self.servers.len() == 1 {
            return Err(ActionError::Last(node));
        }
        Ok(self.begin_request(YOU, Operation::Change(Change::Remove(node)), None))
    }

    pub(super) fn demote(&mut self, node: NodeId) -> Result<RequestId, ActionError> {
        self.known(node)?;
        Ok(self.begin_request(YOU, Operation::Change(Change::Demote(node)), None))
    }

    /// Takes a machine out of the world for good.
    pub(in crate::cluster) fn switch_off(&mut self, node: NodeId) {
        if self.servers.remove(&node).is_some() {
            self.touched = TouchedNodes::Anybody;
            self.report(FactKind::SwitchedOff(node));
        }
    }
}
