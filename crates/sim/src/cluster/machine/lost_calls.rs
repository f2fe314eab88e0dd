//! Tells a Go lab that one of its calls gets no reply. The lab's own network does that too, and programs rely on its timing.

use kvorum_raft::NodeId;

use super::server::{InboxItem, Status};
use crate::cluster::{Body, Cluster, Endpoint, Flight, Loss, TouchedNodes};
use crate::program::module::{Rpc, loss_notice};

impl Cluster {
    /// Reports a lost message. Returns the node that has handled the loss, if any.
    pub(in crate::cluster) fn lose(&mut self, flight: Flight) -> Option<NodeId> {
        self.env.report_lost(&flight);
        let Body::Program(message) = &flight.body else { return None };
        let is_dropped = matches!(flight.lost?, Loss::Chance | Loss::Dropped);
        let (caller, peer, notice) = match loss_notice(message, is_dropped)? {
            (Rpc::Call(_), notice) => (flight.from, flight.to, notice),
            (Rpc::Reply(_), notice) => (flight.to, flight.from, notice),
        };
        let Endpoint::Node(id) = caller else { return None };
        let server = self.servers.get_mut(&id).filter(|it| it.status() != Status::Down)?;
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
