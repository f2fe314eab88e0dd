//! Applies the trace events about messages between nodes and about clients' requests.

use kvorum_determinism::time::Time;
use kvorum_playground::view::MessageEnd;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{
    Answer, CallEvent, Endpoint, FactKind, Hop, Loss, MessageAction, RequestId, RequestTrace,
};

use super::in_flight::{Body, Flight, HELD, MAX_FLIGHTS};
use super::inference::Inference;
use super::requests::{Request, parse_request, request_flight_id, response_flight_id};
use super::visible_writes::VisibleWrites;
use super::{Cluster, RELEASE_DELAY};
use crate::format::{Fate, SentMessage};

/// Messages between nodes.
impl Cluster {
    /// Checks a message that a node has sent, infers the sender's state, and puts it in flight.
    pub(super) fn send_message(&mut self, sent: &SentMessage) {
        let from = NodeId(sent.from);
        let to = NodeId(sent.to);
        self.checkers.record_message(self.event_stamp(), from, to, &sent.message);
        self.inference().on_send(from, to, &sent.message);
        self.add_flight(Flight::from_message(sent, self.event_facts.now));
    }

    /// Puts a copy of the message `id` in flight, with the new ID `copy_id`.
    pub(super) fn duplicate_message(&mut self, id: u64, copy_id: u64, arrives_at: Time) {
        let Some(original) = self.flights.get(&id).cloned() else { return };
        let sent_at = self.event_facts.now;
        self.add_flight(Flight { id: copy_id, sent_at, arrives_at, is_held: false, ..original });
    }

    /// Puts a message in flight. If there are too many, the one with the lowest ID is forgotten.
    fn add_flight(&mut self, flight: Flight) {
        if self.flights.len() >= MAX_FLIGHTS {
            self.flights.pop_first();
        }
        self.flights.insert(flight.id, flight);
    }

    /// Records that the user delayed, delivered, duplicated, or dropped a message.
    pub(super) fn apply_message_action(&mut self, id: u64, handling: MessageAction) {
        let Some(flight) = self.flights.get_mut(&id) else { return };
        let kind = flight.kind();
        let from = to_endpoint(flight.from);
        let to = to_endpoint(flight.to);

        match handling {
            MessageAction::Deliver => {
                flight.is_held = false;
                flight.arrives_at = self.event_facts.now;
            }
            MessageAction::Delay(delay) => {
                // The app uses these delays to hold and release a message that the user is only
                // looking at, which doesn't belong in the event log.
                if [HELD, RELEASE_DELAY, self.glance()].contains(&delay) {
                    return;
                }
            }
            // `end_message` reports the drop.
            MessageAction::Drop => return,
            MessageAction::Duplicate => {}
        }
        self.event_facts.add(FactKind::Handled { kind, from, to, handling });
    }

    /// Takes a message out of flight, and either delivers it or reports how it was lost.
    pub(super) fn end_message(&mut self, id: u64, fate: Fate) {
        let Some(flight) = self.flights.remove(&id) else { return };
        if let Some((from, to, message)) = flight.between_nodes() {
            let lost = |loss| FactKind::Lost {
                kind: flight.kind(),
                from: Endpoint::Node(from),
                to: Endpoint::Node(to),
                loss,
            };
            match fate {
                Fate::Arrived => self.inference().on_arrival(from, to, message),
                Fate::Dropped => self.event_facts.add(lost(Loss::Dropped)),
                Fate::Cut => self.event_facts.add(lost(Loss::Cut)),
                Fate::Unreachable => self.event_facts.add(lost(Loss::Unreachable)),
                Fate::Unknown => {}
            }
        }
        self.ended_flight = Some((flight, fate));
    }

    /// Borrows the parts of the cluster that are needed to infer state from a message.
    fn inference(&mut self) -> Inference<'_> {
        let knows_voters = self.knows_voters();
        let Self { system_info, voters, members, requests, event_facts, .. } = self;
        Inference { system_info, voters, knows_voters, members, requests, event_facts }
    }
}

/// Clients' requests, which are identified by their `number` in the trace.
impl Cluster {
    /// Starts tracking a request that a client has sent, which `line` describes in script syntax.
    pub(super) fn begin_request(&mut self, number: u64, line: &str, to: NodeId, arrives_at: Time) {
        let Some((client, operation)) = parse_request(line) else { return };
        let id = RequestId(number);

        let flight = Flight {
            id: request_flight_id(number),
            from: client.into(),
            to: MessageEnd::Node(to),
            sent_at: self.event_facts.now,
            arrives_at,
            is_held: false,
            body: Body::Request(operation.to_string()),
        };
        self.flights.insert(flight.id, flight);

        // An etcd cluster may run for months, so stop checking linearizability before the history
        // takes up too much memory.
        if self.system().is_etcd() && self.requests.visible_writes.is_too_large() {
            self.checkers.stop_checking_clients();
            self.requests.visible_writes = VisibleWrites::default();
        }

        if self.checks_linearizability() {
            if let Some(key) = operation.key() {
                self.requests.visible_writes.record_key(key);
            }
            self.requests.calls.push(CallEvent::Began { id, client, operation: operation.clone() });
            if self.checkers.can_check(&operation) {
                self.checkers.linearizability.began(id, &operation);
            }
            if self.system_info.has_old_data {
                self.checkers.record_request_with_old_data(id, operation.key());
            }
        }

        let trace = RequestTrace {
            revision: None,
            id,
            client,
            actor_name: None,
            operation,
            hops: Vec::new(),
            answer: None,
        };
        let request = Request::new(trace, to, self.events_applied);
        self.stop_checking_keys_of(&request);
        self.requests.add(request);
        self.requests.record_hop(number, Hop::Sent { to, attempt: 1 }, &mut self.event_facts);
    }

    /// Stops checking the keys that `request` changes, if it's a general write.
    fn stop_checking_keys_of(&mut self, request: &Request) {
        if self.checks_linearizability()
            && let Some(write) = request.as_write()
            && write.command.txn().is_some_and(|txn| self.checkers.stop_checking_keys_of(txn))
        {
            let visible_writes = &mut self.requests.visible_writes;
            write.command.keys().for_each(|key| visible_writes.record_key(key));
            // A write without a result stays in every summary, so the keys stay unchecked there
            // too.
            visible_writes.record_answer(write, &Answer::Unknown, self.events_applied);
        }
    }

    /// Puts a node's response in flight. The response implies that the request has arrived.
    pub(super) fn send_response(&mut self, number: u64, arrives_at: Time) {
        self.mark_arrived(request_flight_id(number));
        let Some(request) = self.requests.pending.get(&number) else { return };
        let node = request.to;

        let flight = Flight {
            id: response_flight_id(number),
            from: MessageEnd::Node(node),
            to: request.trace.client.into(),
            sent_at: self.event_facts.now,
            arrives_at,
            is_held: false,
            body: Body::Answer(request.trace.operation.to_string()),
        };
        self.flights.insert(flight.id, flight);
        self.requests.record_hop(number, Hop::Answered { by: node }, &mut self.event_facts);
    }

    /// Ends a request whose client has received a response or given up, and checks the result.
    pub(super) fn finish_request(&mut self, number: u64, answer: &Answer) {
        self.mark_arrived(request_flight_id(number));
        self.mark_arrived(response_flight_id(number));
        if !answer.has_come() {
            self.requests.record_hop(number, Hop::GaveUp, &mut self.event_facts);
        }

        let Some(request) = self.requests.remove(number) else { return };
        if self.checks_linearizability() {
            self.check_response(&request, answer);
        }
        self.requests.finish(request.trace, answer.clone(), &mut self.event_facts);
    }

    /// Checks that a request's result is linearizable, and adds it to the clients' history.
    fn check_response(&mut self, request: &Request, answer: &Answer) {
        let id = request.trace.id;
        let is_linearizable = self.checkers.linearizability.ended(id, answer).is_ok();

        let when = self.event_stamp();
        let key = request.trace.operation.key();
        let description = request.trace.operation.to_string();
        self.checkers.record_response(when, id, key, &description, answer, is_linearizable);

        self.requests.calls.push(CallEvent::Ended {
            id,
            answer: answer.clone(),
            revision: None,
            wrote: None,
        });
        if let Some(write) = request.as_write()
            && write.command.basic().is_some()
        {
            self.requests.visible_writes.record_answer(write, answer, self.events_applied);
        }
    }

    /// Records that a request or response has arrived, if it was still in flight.
    fn mark_arrived(&mut self, flight_id: u64) {
        if let Some(flight) = self.flights.remove(&flight_id) {
            self.ended_flight = Some((flight, Fate::Arrived));
        }
    }

    /// Whether the clients' history is being checked. That's impossible for a cluster that Kvorum
    /// didn't start, which has older data and other clients, and it stops if the history gets too
    /// large.
    fn checks_linearizability(&self) -> bool {
        !self.system().is_endpoints() && !self.checkers.has_stopped_checking_clients
    }
}

fn to_endpoint(end: MessageEnd) -> Endpoint {
    match end {
        MessageEnd::Node(node) => Endpoint::Node(node),
        MessageEnd::You => Endpoint::Client(ClientId::YOU),
        MessageEnd::Timer => Endpoint::Client(ClientId::TIMER),
        MessageEnd::Named(client) | MessageEnd::Client(client) => {
            Endpoint::Client(ClientId(client))
        }
    }
}
