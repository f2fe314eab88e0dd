//! Traces clients' requests and the responses to them.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use kvorum_determinism::bounded::push_bounded;
use kvorum_raft::store::{ClientId, Seq, SessionId};
use kvorum_raft::{NodeId, Term};
use kvorum_script::recording::RunPosition;
use kvorum_sim::cluster::{
    ActorName, Answer, CallEvent, ClientAnswer, Endpoint, FactKind, Hop, Operation, Reply,
    RequestId,
};

use super::event::{ReplayEvent, Trigger};
use super::graph::{CausalDetail, CauseRef};
use super::node_causes::NodeCauses;
use super::past::MAX_PAST_EVENTS;

/// The pending requests, and the most recent ones that were answered or rejected.
#[derive(Clone, Debug, Default)]
pub(crate) struct RequestCauses {
    pub(crate) pending: BTreeMap<RequestId, PendingRequest>,
    pub(crate) answered: VecDeque<AnsweredRequest>,
    pub(crate) rejected: VecDeque<RejectedRequest>,
}

/// A request whose client is waiting for a response.
#[derive(Clone, Debug)]
pub(crate) struct PendingRequest {
    pub(crate) operation: Operation,
    pub(crate) started_at: RunPosition,
    /// The event in which the client last sent the request.
    pub(crate) last_attempt: Option<CauseRef>,
}

/// A request that has ended with a response or a timeout.
#[derive(Clone, Debug)]
pub(crate) struct AnsweredRequest {
    pub(crate) id: RequestId,
    pub(crate) operation: Operation,
    pub(crate) answer: Answer,
    /// The session and sequence number that identify the request, if it was a write.
    pub(crate) write_id: Option<(SessionId, Seq)>,
    pub(crate) started_at: RunPosition,
    /// The event that ended the request.
    pub(crate) cause: CauseRef,
}

/// A request that a leader has rejected.
#[derive(Clone, Debug)]
pub(crate) struct RejectedRequest {
    pub(crate) id: RequestId,
    pub(crate) leader: NodeId,
    pub(crate) term: Term,
    pub(crate) operation: Operation,
    /// The event in which the leader rejected it.
    pub(crate) cause: CauseRef,
}

impl RequestCauses {
    /// Starts tracking the requests that clients began at `position`.
    pub(super) fn track_new_requests(&mut self, calls: &[CallEvent], position: RunPosition) {
        for call in calls {
            if let CallEvent::Began { id, operation, .. } = call {
                let request = PendingRequest {
                    operation: operation.clone(),
                    started_at: position,
                    last_attempt: None,
                };
                self.pending.insert(*id, request);
            }
        }
    }

    /// Records that a client is sending a request to a node. A retry is caused by the attempt
    /// before it. Returns `None` if the request is no longer pending.
    pub(super) fn trace_attempt(
        &mut self,
        event: &ReplayEvent,
        id: RequestId,
        (client, actor_name): (ClientId, Option<ActorName>),
        attempt_number: u32,
        to: NodeId,
    ) -> Option<CauseRef> {
        let pending = self.pending.get_mut(&id)?;
        let fact = FactKind::Request {
            id,
            client,
            actor_name,
            operation: pending.operation.clone(),
            hop: Hop::Sent { to, attempt: attempt_number },
        };

        let previous_attempt = pending.last_attempt.take();
        let attempt = event.record_fact(fact, Vec::from_iter(previous_attempt));
        pending.last_attempt = Some(Rc::clone(&attempt));
        Some(attempt)
    }

    /// Records that a leader has rejected a pending request.
    pub(super) fn trace_rejection(
        &mut self,
        event: &ReplayEvent,
        leader: NodeId,
        term: Term,
        id: RequestId,
    ) {
        let Some(request) = self.pending.get(&id) else { return };
        let operation = request.operation.clone();

        let detail = CausalDetail::Refuses { by: leader, operation: operation.clone() };
        let cause = event.record(detail, event.trigger_causes());

        let rejected = RejectedRequest { id, leader, term, operation, cause };
        push_bounded(&mut self.rejected, rejected, MAX_PAST_EVENTS);
    }

    /// Records the outcome of a request and moves it from `pending` to `answered`. Returns `None`
    /// if `fact` isn't a [`FactKind::Answered`].
    pub(super) fn trace_outcome(
        &mut self,
        event: &ReplayEvent,
        fact: FactKind,
        calls: &[CallEvent],
    ) -> Option<CauseRef> {
        let FactKind::Answered { id, ref operation, ref answer, .. } = fact else { return None };
        let operation = operation.clone();
        let answer = answer.clone();

        let request = self.pending.remove(&id);
        let started_at = request.as_ref().map_or(event.position, |request| request.started_at);
        let write_id = calls.iter().find_map(|call| match call {
            CallEvent::Ended { id: ended_id, wrote, .. } if *ended_id == id => *wrote,
            _ => None,
        });

        // If there's no response, as after a timeout, the last attempt is the cause.
        let response = event.incoming_causes(|message| &message.sending).pop();
        let cause = response.or_else(|| request?.last_attempt);
        let outcome = event.record_fact(fact, Vec::from_iter(cause));

        let cause = Rc::clone(&outcome);
        let answered = AnsweredRequest { id, operation, answer, write_id, started_at, cause };
        push_bounded(&mut self.answered, answered, MAX_PAST_EVENTS);
        Some(outcome)
    }

    /// Traces a response that a node has just sent to a client, and returns the event that the
    /// response should be attributed to, if there is one.
    pub(super) fn trace_response(
        &self,
        event: &ReplayEvent,
        nodes: &mut BTreeMap<NodeId, NodeCauses>,
        from: Endpoint,
        response: ClientAnswer,
    ) -> Option<CauseRef> {
        // A response that doesn't end the request, such as a redirect, gets no event of its own.
        let Reply::Done(answer, _) = response.reply else {
            return event.trigger_causes().into_iter().next();
        };
        let request = self.pending.get(&response.id)?;
        let operation = request.operation.clone();

        // A custom program's causes were stored when it took the step that replied.
        if let Some(responder) = from.node()
            && let Some(node_causes) = nodes.get_mut(&responder)
            && let Some(causes) = node_causes.program.replies.remove(&response.id)
        {
            let detail = CausalDetail::Answers { by: responder, operation, answer };
            return Some(event.record(detail, causes));
        }

        // There's nothing to explain if the request's result is unknown.
        if !answer.has_come() {
            return None;
        }

        let responder = active_node(event)?;
        let causes = response_causes(event, request, nodes.get(&responder)?);
        Some(event.record(CausalDetail::Answers { by: responder, operation, answer }, causes))
    }
}

/// The node that an event is happening on. If the trigger doesn't say, we go by the last fact.
fn active_node(event: &ReplayEvent) -> Option<NodeId> {
    match event.trigger {
        Trigger::Message { to: Endpoint::Node(node), .. } | Trigger::Fsync(node) => Some(node),
        _ => event.last_fact.as_ref()?.detail.node(),
    }
}

/// The causes of the built-in Raft's response to `request`.
fn response_causes(
    event: &ReplayEvent,
    request: &PendingRequest,
    responder: &NodeCauses,
) -> Vec<CauseRef> {
    let mut causes = Vec::new();
    match &request.operation {
        Operation::Write(command) => {
            let applied_entries = event.applied_entries.iter();
            causes.extend(applied_entries.filter(|entry| entry.is_execution_of(command)).cloned());
        }
        Operation::Read { key, .. } | Operation::Watch { key, .. } => {
            // A read depends on the request, the write that it sees, and whatever allowed the node
            // to respond now.
            causes.extend(request.last_attempt.clone());
            causes.extend(responder.key_cause(key).cloned());
            causes.extend(event.last_fact.clone());
        }
        Operation::Change(_) => causes.extend(event.last_fact.clone()),
    }

    causes.dedup_by_key(|cause| cause.number);
    causes
}
