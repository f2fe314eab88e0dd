//! Tracks clients' requests along the observed part of their path.

use std::collections::{BTreeMap, VecDeque};

use kvorum_raft::{NodeId, Position};
use kvorum_sim::cluster::{Answer, CallEvent, FactKind, Hop, Operation, RequestTrace};

use super::event_facts::Journal;
use super::visible_writes::{VisibleWrites, Write};
use crate::format::message::brief;

/// How many ended requests are kept.
const MAX_ENDED: usize = 8;

/// The id of the message with a client's request. It is far above those of the messages between
/// nodes.
pub(crate) fn request_flight(request: u64) -> u64 {
    (1 << 48) + 2 * request
}

pub(crate) fn answer_flight(request: u64) -> u64 {
    request_flight(request) + 1
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Requests {
    pub(crate) pending: BTreeMap<u64, Request>,
    /// The latest, the newest first.
    pub(crate) ended: VecDeque<RequestTrace>,
    /// The requests that began or ended with the last event.
    pub(crate) calls: Vec<CallEvent>,
    pub(crate) visible_writes: VisibleWrites,
}

#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) trace: RequestTrace,
    pub(crate) to: NodeId,
    /// The number of the event with which it began.
    began: usize,
    /// Where the leader has put it into its log.
    position: Option<Position>,
    is_committed: bool,
}

impl Request {
    pub(crate) fn new(trace: RequestTrace, to: NodeId, began: usize) -> Self {
        Self { trace, to, began, position: None, is_committed: false }
    }

    /// The request as a write without an answer; `None` if it is no write.
    pub(crate) fn as_write(&self) -> Option<Write> {
        let RequestTrace { id, client, operation: Operation::Write(command), .. } = &self.trace
        else {
            return None;
        };
        let (to, began, command) = (self.to, self.began, command.clone());
        Some(Write { request: id.0, client: *client, to, command, began, succeeded: None })
    }
}

impl Requests {
    /// Assigns a leader's new entry to the oldest pending request with the same content.
    pub(crate) fn mark_appended(
        &mut self,
        leader: NodeId,
        position: Position,
        what: &str,
        journal: &mut Journal,
    ) {
        let is_meant = |request: &&mut Request| {
            let writes = matches!(request.trace.operation, Operation::Write(_));
            writes && request.position.is_none() && same(&request.trace.operation, what)
        };
        let Some(request) = self.pending.values_mut().find(is_meant) else { return };
        request.position = Some(position);
        let number = request.trace.id.0;
        self.hop(number, Hop::Appended { by: leader, position }, journal);
    }

    /// Marks the requests up to the leader's commit index as committed.
    pub(crate) fn mark_committed(
        &mut self,
        leader: NodeId,
        commit_index: u64,
        journal: &mut Journal,
    ) {
        let commit = |request: &mut Request| {
            let position =
                request.position.filter(|position| position.index.get() <= commit_index)?;
            let was_committed = std::mem::replace(&mut request.is_committed, true);
            (!was_committed).then_some((request.trace.id.0, position))
        };
        let committed: Vec<_> = self.pending.values_mut().filter_map(commit).collect();
        for (number, position) in committed {
            self.hop(number, Hop::Committed { by: leader, position }, journal);
        }
    }

    pub(crate) fn hop(&mut self, number: u64, hop: Hop, journal: &mut Journal) {
        let Some(request) = self.pending.get_mut(&number) else { return };
        let trace = &mut request.trace;
        trace.hops.push((journal.now, hop));
        let (id, client, operation) = (trace.id, trace.client, trace.operation.clone());
        journal.add(FactKind::Request { id, client, operation, hop });
    }

    /// Keeps the trace of a request that has ended, and reports its answer.
    pub(crate) fn finish(
        &mut self,
        mut trace: RequestTrace,
        answer: Answer,
        journal: &mut Journal,
    ) {
        let (id, client, operation) = (trace.id, trace.client, trace.operation.clone());
        trace.answer = Some((journal.now, answer.clone()));
        self.ended.push_front(trace);
        self.ended.truncate(MAX_ENDED);
        journal.add(FactKind::Answered { id, client, operation, answer });
    }
}

/// Whether an entry is what this operation proposes. A compare-and-set is a transaction, which
/// names its key alone.
fn same(operation: &Operation, what: &str) -> bool {
    let key = operation.key().map(|key| format!("transaction on {key}"));
    brief(operation.to_string()) == what || key.map(brief).as_deref() == Some(what)
}
