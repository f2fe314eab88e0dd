//! Changes of the membership: each is a request to the cluster, and starts the machines that it needs.
//!
//! Node ids are never reused: a vote or an acknowledgment of the earlier node may still be in the network.

use kvorum_raft::{Change, Config, NodeId};

use super::super::clients::client::{Operation, RequestId};
use super::super::facts::fact::What;
use super::super::{Cluster, MAX_NODES, Touched, YOU};
use super::action::Refused;

/// The highest number that a node may have in its name.
const HIGHEST_NAME: NodeId = NodeId(9_999);

impl Cluster {
    pub(super) fn add(&mut self, change: Change) -> Result<RequestId, Refused> {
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
    pub(super) fn go_over_to(&mut self, nodes: &[NodeId]) -> Result<RequestId, Refused> {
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
    fn check_new(&self, nodes: &[NodeId]) -> Result<(), Refused> {
        for node in nodes {
            if self.servers.contains_key(node) {
                return Err(Refused::Exists(*node));
            }
            if *node > HIGHEST_NAME {
                return Err(Refused::HighName(*node));
            }
            if *node <= self.last_name {
                return Err(Refused::UsedName(*node));
            }
        }
        if self.servers.len() + nodes.len() > MAX_NODES { Err(Refused::Full) } else { Ok(()) }
    }

    /// Puts a machine with an empty disk into the world and starts it.
    fn start_blank(&mut self, node: NodeId) -> Result<(), Refused> {
        self.check_new(&[node])?;
        self.last_name = node;
        self.install(node, Config::default());
        self.boot(node);
        self.tell(What::Started(node));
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

    pub(super) fn remove(&mut self, node: NodeId) -> Result<RequestId, Refused> {
        self.known(node)?;
        if self.servers.len() == 1 {
            return Err(Refused::Last(node));
        }
        Ok(self.begin_request(YOU, Operation::Change(Change::Remove(node)), None))
    }

    pub(super) fn demote(&mut self, node: NodeId) -> Result<RequestId, Refused> {
        self.known(node)?;
        Ok(self.begin_request(YOU, Operation::Change(Change::Demote(node)), None))
    }

    /// Takes a machine out of the world for good.
    pub(in crate::cluster) fn switch_off(&mut self, node: NodeId) {
        if self.servers.remove(&node).is_some() {
            self.touched = Touched::Anybody;
            self.tell(What::SwitchedOff(node));
        }
    }
}
