//! Delivers messages and disk completions to a process.
//!
//! A paused or slow process queues them, and handles them later in order of arrival.

use kvorum_determinism::time::Duration;
use kvorum_raft::{Input, NodeId};

use super::disk::{DiskState, FsyncResult};
use super::server::{InboxItem, Status};
use crate::cluster::event::Event;
use crate::cluster::{Body, Cluster, Endpoint, FactKind, Fault, Flight, Loss, TouchedNodes};

impl Cluster {
    /// Delivers a message that is due, or reports its loss.
    pub(in crate::cluster) fn deliver(&mut self, flight: Flight) -> Option<NodeId> {
        if flight.lost.is_some() {
            self.report_lost(&flight);
            return None;
        }
        match flight.to {
            Endpoint::Client(_) => {
                if let Body::Answer(answer) = flight.body {
                    self.on_answer(answer);
                }
                None
            }
            Endpoint::Node(to) => {
                self.touched = TouchedNodes::Server(to);
                let Some(server) =
                    self.servers.get_mut(&to).filter(|server| server.status() != Status::Down)
                else {
                    self.report_lost(&Flight { lost: Some(Loss::Unreachable), ..flight });
                    return None;
                };
                if server.paused || server.cpu > Duration::ZERO {
                    self.enqueue(to, InboxItem::Mail(flight));
                    return None;
                }
                self.receive(to, flight.from, flight.body)
            }
        }
    }

    fn receive(&mut self, to: NodeId, from: Endpoint, body: Body) -> Option<NodeId> {
        match body {
            Body::Raft(_) if self.is_mixed() && self.runs_program(to) => {
                self.receive_by_program(to, from, body)
            }
            Body::Raft(envelope) => self.step_node(to, Input::Receive(envelope)),
            Body::Program(_) | Body::Request(_) if self.runs_program(to) => {
                self.receive_by_program(to, from, body)
            }
            Body::Request(request) => self.serve(to, request),
            Body::Program(_) | Body::Answer(_) => None,
        }
    }

    pub(in crate::cluster) fn report_lost(&mut self, flight: &Flight) {
        let loss = flight.lost.unwrap_or(Loss::Chance);
        let kind = flight.body.kind();
        self.report(FactKind::Lost { kind, from: flight.from, to: flight.to, loss });
    }

    pub(in crate::cluster) fn finish_fsync(&mut self, id: NodeId) -> Option<NodeId> {
        let server = self.servers.get_mut(&id)?;
        let item = match server.disk.complete(self.now) {
            FsyncResult::Done { last, next } => {
                if next {
                    server.schedule_fsync(self.now, &mut self.queue);
                }
                InboxItem::Durable(last?)
            }
            FsyncResult::Refused => InboxItem::Refused,
        };
        if server.paused || server.cpu > Duration::ZERO {
            self.enqueue(id, item);
            return None;
        }
        self.handle_input(id, item)
    }

    /// Hands one input to a process.
    fn handle_input(&mut self, id: NodeId, item: InboxItem) -> Option<NodeId> {
        match item {
            InboxItem::Mail(flight) => self.receive(id, flight.from, flight.body),
            InboxItem::Durable(ticket) if self.runs_program(id) => self.on_saved(id, ticket),
            InboxItem::Durable(ticket) => self.step_node(id, Input::Durable(ticket)),
            InboxItem::Refused => Some(self.stop_for_disk(id)),
        }
    }

    /// Stops a node whose write failed, as etcd and databases do: it can't keep its promises, and doesn't know how much
    /// of the write is on disk.
    fn stop_for_disk(&mut self, id: NodeId) -> NodeId {
        let state = self.servers.get(&id).map_or(DiskState::Good, |server| server.disk.state());
        self.report(FactKind::Fault(Fault::Stopped { node: id, state }));
        self.end_process(id, false);
        id
    }

    /// Queues an input for a paused or slow process. A slow one handles it after all earlier inputs.
    fn enqueue(&mut self, id: NodeId, item: InboxItem) {
        let Some(server) = self.servers.get_mut(&id) else { return };
        server.inbox.push_back(item);
        if !server.paused {
            server.busy_until = server.busy_until.max(self.now) + server.cpu;
            self.queue.push(server.busy_until, Event::Inbox(id, server.incarnation));
        }
    }

    pub(in crate::cluster) fn open_inbox(&mut self, id: NodeId) -> Option<NodeId> {
        let item = self.servers.get_mut(&id)?.inbox.pop_front()?;
        self.handle_input(id, item)
    }
}
