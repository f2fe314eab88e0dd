//! Tracks clients' requests along the observed part of their path.

use std::collections::{BTreeMap, VecDeque};

use kvorum_determinism::time::Time;
use kvorum_playground::view::MessageEnd;
use kvorum_raft::{NodeId, Position};
use kvorum_sim::cluster::{
    Action, Answer, CallEvent, FactKind, Hop, Operation, RequestId, RequestTrace,
};

use super::cluster::{Cluster, action_of};
use super::flight::{Body, Flight};
use super::message::brief;
use super::visible_writes::{VisibleWrites, Write};

/// How many ended requests are kept.
const MAX_ENDED: usize = 8;

/// The id of the message with a client's request. It is far above those of the messages between nodes.
pub(super) fn request_flight(request: u64) -> u64 {
    (1 << 48) + 2 * request
}

pub(super) fn answer_flight(request: u64) -> u64 {
    request_flight(request) + 1
}

#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    pub(super) pending: BTreeMap<u64, Request>,
    /// The latest, the newest first.
    pub(super) ended: VecDeque<RequestTrace>,
    /// The requests that began or ended with the last event.
    pub(super) calls: Vec<CallEvent>,
    pub(super) visible_writes: VisibleWrites,
}

#[derive(Clone, Debug)]
pub(super) struct Request {
    pub(super) trace: RequestTrace,
    to: NodeId,
    /// The number of the event with which it began.
    began: usize,
    /// Where the leader has put it into its log.
    position: Option<Position>,
    is_committed: bool,
}

impl Request {
    /// The request as a write without an answer; `None` if it is no write.
    pub(super) fn as_write(&self) -> Option<Write> {
        let RequestTrace { id, client, operation: Operation::Write(command), .. } = &self.trace
        else {
            return None;
        };
        let (to, began, command) = (self.to, self.began, command.clone());
        Some(Write { request: id.0, client: *client, to, command, began, succeeded: None })
    }
}

impl Cluster {
    pub(super) fn asked(&mut self, number: u64, line: &str, to: NodeId, arrives_at: Time) {
        let Some(Action::Request { client, operation, .. }) = action_of(line) else { return };
        let id = RequestId(number);
        let ends = (client.into(), MessageEnd::Node(to));
        let body = Body::Request(operation.to_string());
        let flight = Flight::new(request_flight(number), ends, (self.now, arrives_at), body);
        self.flights.insert(flight.id, flight);
        if self.sees_all_clients() {
            self.requests.calls.push(CallEvent::Began { id, client, operation: operation.clone() });
            self.judges.linearizability.began(id, &operation);
            if self.about.has_old_data {
                self.judges.may_find_old_data(id, operation.key());
            }
        }
        let hops = Vec::new();
        let trace = RequestTrace { id, client, operation, hops, answer: None };
        let request = Request { trace, to, began: self.taken, position: None, is_committed: false };
        self.requests.pending.insert(number, request);
        self.hop(number, Hop::Sent { to, attempt: 1 });
    }

    /// Records a node's reply, which implies that the request has arrived.
    pub(super) fn replied(&mut self, number: u64, arrives_at: Time) {
        self.take_flight(request_flight(number));
        let Some(request) = self.requests.pending.get(&number) else { return };
        let (by, client) = (request.to, request.trace.client);
        let ends = (MessageEnd::Node(by), client.into());
        let body = Body::Answer(request.trace.operation.to_string());
        let flight = Flight::new(answer_flight(number), ends, (self.now, arrives_at), body);
        self.flights.insert(flight.id, flight);
        self.hop(number, Hop::Answered { by });
    }

    pub(super) fn answered(&mut self, number: u64, answer: &Answer) {
        self.take_flight(request_flight(number));
        self.take_flight(answer_flight(number));
        if !answer.has_come() {
            self.hop(number, Hop::GaveUp);
        }
        let Some(mut request) = self.requests.pending.remove(&number) else { return };
        let (id, client, answer) = (request.trace.id, request.trace.client, answer.clone());
        if self.sees_all_clients() {
            let judged = self.judges.linearizability.ended(id, &answer);
            let operation = request.trace.operation.to_string();
            let (when, about) = (self.when(), (request.trace.operation.key(), operation.as_str()));
            self.judges.answered(when, id, about, &answer, judged.is_ok());
            self.requests.calls.push(CallEvent::Ended { id, answer: answer.clone(), wrote: None });
            if let Some(write) = request.as_write() {
                self.requests.visible_writes.ended(write, &answer, self.taken);
            }
        }
        let operation = request.trace.operation.clone();
        request.trace.answer = Some((self.now, answer.clone()));
        self.requests.ended.push_front(request.trace);
        self.requests.ended.truncate(MAX_ENDED);
        self.add_fact(FactKind::Answered { id, client, operation, answer });
    }

    /// Whether linearizability can be checked. A cluster that Kvorum did not start has older data and other clients.
    fn sees_all_clients(&self) -> bool {
        !self.system().is_endpoints()
    }

    /// Assigns a leader's new entry to the oldest pending request with the same content.
    pub(super) fn mark_appended(&mut self, leader: NodeId, position: Position, what: &str) {
        let is_meant = |request: &&mut Request| {
            let writes = matches!(request.trace.operation, Operation::Write(_));
            writes && request.position.is_none() && same(&request.trace.operation, what)
        };
        let Some(request) = self.requests.pending.values_mut().find(is_meant) else { return };
        request.position = Some(position);
        let number = request.trace.id.0;
        self.hop(number, Hop::Appended { by: leader, position });
    }

    /// Marks the requests up to the leader's commit index as committed.
    pub(super) fn mark_committed(&mut self, leader: NodeId, commit_index: u64) {
        let commit = |request: &mut Request| {
            let position = request.position.filter(|it| it.index.get() <= commit_index)?;
            let was_committed = std::mem::replace(&mut request.is_committed, true);
            (!was_committed).then_some((request.trace.id.0, position))
        };
        let committed: Vec<_> = self.requests.pending.values_mut().filter_map(commit).collect();
        for (number, position) in committed {
            self.hop(number, Hop::Committed { by: leader, position });
        }
    }

    fn hop(&mut self, number: u64, hop: Hop) {
        let now = self.now;
        let Some(request) = self.requests.pending.get_mut(&number) else { return };
        let trace = &mut request.trace;
        trace.hops.push((now, hop));
        let (id, client, operation) = (trace.id, trace.client, trace.operation.clone());
        self.add_fact(FactKind::Request { id, client, operation, hop });
    }
}

/// Whether an entry is what this operation proposes. A compare-and-set is a transaction, which names its key alone.
fn same(operation: &Operation, what: &str) -> bool {
    let key = operation.key().map(|key| format!("transaction on {key}"));
    brief(operation.to_string()) == what || key.map(brief).as_deref() == Some(what)
}
