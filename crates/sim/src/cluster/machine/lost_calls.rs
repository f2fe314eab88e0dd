//! Tells a Go lab that one of its calls gets no reply. The lab's own network does that too, and
//! programs rely on its timing.

use kvorum_program::ProgramValue;
use kvorum_program::module::{CallLoss, Rpc, is_interruptible, loss_notice, rpc_of};
use kvorum_raft::NodeId;

use super::server::{InboxItem, Server, Status};
use crate::cluster::{Body, Cluster, Endpoint, Flight, Loss, TouchedNodes};

impl Server {
    /// Notes a message that has reached this node, if it is a call.
    pub(in crate::cluster) fn open_call(&mut self, flight: &Flight) {
        if let (Body::Program(message), Some(hosted)) = (&flight.body, &mut self.hosted)
            && is_interruptible(message)
            && let Some(Rpc::Call(id)) = rpc_of(message)
        {
            hosted.open_calls.push((id, flight.clone()));
        }
    }

    /// Notes a message that leaves this node, if it is a reply.
    pub(super) fn close_call(&mut self, caller: NodeId, message: &ProgramValue) {
        if let (Some(Rpc::Reply(answered)), Some(hosted)) = (rpc_of(message), &mut self.hosted) {
            hosted
                .open_calls
                .retain(|(id, call)| (*id, call.from.node()) != (answered, Some(caller)));
        }
    }
}

impl Cluster {
    /// Ends a node's process, and with it the calls that the node has not answered.
    pub(in crate::cluster) fn end_process_and_calls(&mut self, node: NodeId, torn: bool) {
        let hosted = self.servers.get(&node).and_then(|server| server.hosted.as_ref());
        let open_calls = hosted.map(|hosted| hosted.open_calls.clone()).unwrap_or_default();
        self.end_process(node, torn);
        for (_, call) in open_calls {
            self.notify_caller(call, CallLoss::Interrupted);
        }
    }

    /// Reports a lost message. Returns the node that has handled the loss, if any.
    pub(in crate::cluster) fn lose(&mut self, flight: Flight) -> Option<NodeId> {
        self.env.report_lost(&flight);
        let Body::Program(message) = &flight.body else { return None };
        let loss = match (flight.lost?, rpc_of(message)?) {
            (Loss::Chance | Loss::Dropped, _) => CallLoss::Dropped,
            (_, Rpc::Call(_)) => CallLoss::Unreachable,
            (_, Rpc::Reply(_)) => CallLoss::Interrupted,
        };
        self.notify_caller(flight, loss)
    }

    fn notify_caller(&mut self, flight: Flight, loss: CallLoss) -> Option<NodeId> {
        let Body::Program(message) = &flight.body else { return None };
        let (caller, peer, notice) = match loss_notice(message, loss)? {
            (Rpc::Call(_), notice) => (flight.from, flight.to, notice),
            (Rpc::Reply(_), notice) => (flight.to, flight.from, notice),
        };
        let Endpoint::Node(id) = caller else { return None };
        let server = self.servers.get_mut(&id).filter(|server| server.status() != Status::Down)?;
        if self.timers.touched != TouchedNodes::Anybody {
            self.timers.touched = TouchedNodes::Server(id);
        }
        let body = Body::Program(notice);
        if server.queues_inputs() {
            let notice = Flight { from: peer, to: caller, body, lost: None, ..flight };
            server.enqueue(InboxItem::Mail(notice), &mut self.env);
            return None;
        }
        self.receive_by_program(id, peer, body)
    }
}
