//! Follows each client's request from the moment it's sent until it ends.
//!
//! A trace doesn't say which log entry belongs to which request, so we match them by their text.
//! When a leader sends a new entry `set color blue`, we assign it to the oldest pending
//! `set color blue` that has no entry yet. The request is committed once that entry is.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use kvorum_raft::store::ClientId;
use kvorum_raft::{NodeId, Position};
use kvorum_sim::cluster::{Action, Answer, CallEvent, FactKind, Hop, Operation, RequestTrace};

use super::event_facts::EventFacts;
use super::events::parse_action;
use super::visible_writes::{VisibleWrites, Write};
use crate::format::message::truncate_entry_text;

/// We keep this many finished requests for display.
const MAX_FINISHED: usize = 8;

/// The IDs for requests and responses start here, far above those of messages between nodes.
const FIRST_CLIENT_FLIGHT_ID: u64 = 1 << 48;

/// The most clients that a trace can name. Their IDs have to stay below [`ClientId::ONCE`].
pub const MAX_CLIENTS: u32 = 1_000_000;

/// Parses a request such as `as c7 set x 1`. This is the syntax of a script, except that a script's
/// clients end at `c100`, and a real system may have many more.
pub fn parse_request(line: &str) -> Option<(ClientId, Operation)> {
    let parse_script_line = |line: &str| match parse_action(line)? {
        Action::Request { client, operation, .. } => Some((client, operation)),
        _ => None,
    };
    let Some((number, request)) = line.strip_prefix("as c").and_then(|rest| rest.split_once(' '))
    else {
        return parse_script_line(line);
    };

    let number = number.parse().ok().filter(|number| (1..=MAX_CLIENTS).contains(number))?;
    let (_, operation) = parse_script_line(&format!("as c1 {request}"))?;
    Some((ClientId(ClientId::LAST_OF_WORKLOADS + number), operation))
}

/// The ID of the message that carries a request. Each request also reserves the next ID for its
/// response.
pub(crate) fn request_flight_id(request: u64) -> u64 {
    FIRST_CLIENT_FLIGHT_ID + 2 * request
}

pub(crate) fn response_flight_id(request: u64) -> u64 {
    request_flight_id(request) + 1
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Requests {
    /// Change this only with [`Self::add`] and [`Self::remove`], which update the two indexes.
    pub(crate) pending: BTreeMap<u64, Request>,
    /// The numbers of the pending writes that have no entry yet, by each text that it could have.
    unappended: BTreeSet<(String, u64)>,
    /// The numbers of the pending writes whose entries aren't committed yet, by log index.
    uncommitted: BTreeSet<(u64, u64)>,
    /// The most recently finished requests, newest first.
    pub(crate) finished: VecDeque<RequestTrace>,
    /// The requests that began or ended with the last event.
    pub(crate) calls: Vec<CallEvent>,
    pub(crate) visible_writes: VisibleWrites,
}

#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) trace: RequestTrace,
    pub(crate) to: NodeId,
    /// The number of the trace event that started the request.
    start_event: usize,
    /// The position of the request's entry in the leader's log, once we've seen it.
    position: Option<Position>,
}

impl Request {
    pub(crate) fn new(trace: RequestTrace, to: NodeId, start_event: usize) -> Self {
        Self { trace, to, start_event, position: None }
    }

    /// Describes this request as a write whose outcome is unknown, or returns `None` if it isn't a
    /// write.
    pub(crate) fn as_write(&self) -> Option<Write> {
        let RequestTrace { id, client, operation: Operation::Write(command), .. } = &self.trace
        else {
            return None;
        };
        Some(Write {
            request: id.0,
            client: *client,
            to: self.to,
            command: command.clone(),
            start_event: self.start_event,
            success_event: None,
        })
    }
}

impl Requests {
    /// Adds a pending request, replacing any other that has the same number.
    pub(crate) fn add(&mut self, request: Request) {
        let number = request.trace.id.0;
        self.remove(number);

        for text in entry_texts(&request.trace.operation) {
            self.unappended.insert((text, number));
        }
        self.pending.insert(number, request);
    }

    pub(crate) fn remove(&mut self, number: u64) -> Option<Request> {
        let request = self.pending.remove(&number)?;
        if let Some(position) = request.position {
            self.uncommitted.remove(&(position.index.get(), number));
        } else {
            for text in entry_texts(&request.trace.operation) {
                self.unappended.remove(&(text, number));
            }
        }
        Some(request)
    }

    /// Assigns a leader's new entry to the oldest pending write that matches its text and doesn't
    /// have an entry yet.
    pub(crate) fn mark_appended(
        &mut self,
        leader: NodeId,
        position: Position,
        entry_text: &str,
        event_facts: &mut EventFacts,
    ) {
        let matching = (entry_text.to_string(), 0)..=(entry_text.to_string(), u64::MAX);
        let Some(&(_, number)) = self.unappended.range(matching).next() else { return };
        let Some(request) = self.remove(number) else { return };

        self.pending.insert(number, Request { position: Some(position), ..request });
        self.uncommitted.insert((position.index.get(), number));
        self.record_hop(number, Hop::Appended { by: leader, position }, event_facts);
    }

    /// Marks the pending requests whose entries are at or below `commit_index` as committed.
    pub(crate) fn mark_committed(
        &mut self,
        leader: NodeId,
        commit_index: u64,
        event_facts: &mut EventFacts,
    ) {
        while let Some(&(index, number)) = self.uncommitted.first()
            && index <= commit_index
        {
            self.uncommitted.pop_first();
            if let Some(position) = self.pending.get(&number).and_then(|request| request.position) {
                self.record_hop(number, Hop::Committed { by: leader, position }, event_facts);
            }
        }
    }

    /// Adds a step to the path of the pending request `number`, and reports it in the event log.
    pub(crate) fn record_hop(&mut self, number: u64, hop: Hop, event_facts: &mut EventFacts) {
        let Some(request) = self.pending.get_mut(&number) else { return };
        let trace = &mut request.trace;
        trace.hops.push((event_facts.now, hop));

        let operation = trace.operation.clone();
        event_facts.add(FactKind::Request {
            id: trace.id,
            client: trace.client,
            actor_name: None,
            operation,
            hop,
        });
    }

    /// Reports a request's result, and keeps its path among the recently finished requests.
    pub(crate) fn finish(
        &mut self,
        mut trace: RequestTrace,
        answer: Answer,
        event_facts: &mut EventFacts,
    ) {
        trace.answer = Some((event_facts.now, answer.clone()));
        let operation = trace.operation.clone();
        event_facts.add(FactKind::Answered {
            id: trace.id,
            client: trace.client,
            actor_name: None,
            operation,
            answer,
        });

        self.finished.push_front(trace);
        self.finished.truncate(MAX_FINISHED);
    }
}

/// Lists the texts that could describe the log entry of `operation`, if it's a write.
fn entry_texts(operation: &Operation) -> Vec<String> {
    if !matches!(operation, Operation::Write(_)) {
        return Vec::new();
    }

    // A compare-and-set appears in the log as a transaction, which names only its key.
    let as_transaction = operation.key().map(|key| format!("transaction on {key}"));
    [operation.to_string()].into_iter().chain(as_transaction).map(truncate_entry_text).collect()
}
