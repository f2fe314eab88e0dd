//! Notices when the user kills a node in the middle of a write, expecting that write to be lost.

use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{FactKind, Fault, Hop, Operation, RequestId};

/// The most recent write, provided that its client retries when there's no response.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LatestWrite {
    id: RequestId,
    /// The node to which the client sent it last, or `None` once it has ended.
    target: Option<NodeId>,
    /// The node that was killed while the write was in progress, unless another fault followed.
    killed_node: Option<NodeId>,
    /// Whether the write depended on `killed_node`.
    pub(crate) is_interrupted: bool,
}

impl LatestWrite {
    pub(crate) fn update(latest: &mut Option<Self>, fact: &FactKind) {
        if let FactKind::Request { id, client, operation: Operation::Write(_), hop, .. } = fact
            && matches!(hop, Hop::Sent { attempt: 1, .. })
            && latest.is_none_or(|write| write.id != *id)
        {
            let write = Self { id: *id, target: None, killed_node: None, is_interrupted: false };
            *latest = (*client != ClientId::ONCE).then_some(write);
        }

        if let Some(write) = latest {
            write.record(fact);
        }
    }

    fn record(&mut self, fact: &FactKind) {
        match fact {
            FactKind::Request { id, hop, .. } if *id == self.id => match hop {
                Hop::Sent { to, .. } => self.target = Some(*to),
                Hop::Answered { .. } | Hop::GaveUp => self.target = None,
                _ => {}
            },
            FactKind::Fault(fault) => {
                self.is_interrupted = false;
                self.killed_node = match fault {
                    Fault::Killed { node, .. } if self.target.is_some() => Some(*node),
                    _ => None,
                };
            }
            _ => {}
        }

        // A follower may redirect the client to the killed leader later, so check after every hop.
        if self.killed_node.is_some() && self.killed_node == self.target {
            self.is_interrupted = true;
        }
    }
}
