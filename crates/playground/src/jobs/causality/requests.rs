//! The causes of the clients' requests and of their answers.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use kvorum_determinism::bounded::push_bounded;
use kvorum_raft::store::{ClientId, Seq, SessionId};
use kvorum_raft::{NodeId, Term};
use kvorum_script::recording::RunPosition;
use kvorum_sim::cluster::{
    Answer, CallEvent, ClientAnswer, Endpoint, FactKind, Hop, Operation, Reply, RequestId,
};

use super::event::{Event, Trigger};
use super::graph::{CausalDetail, CauseRef};
use super::node_causes::NodeCauses;
use super::past::MAX_PAST_EVENTS;

/// The pending requests, and the latest ones that were answered or refused.
#[derive(Clone, Debug, Default)]
pub(crate) struct RequestCauses {
    pub(crate) pending: BTreeMap<RequestId, PendingRequest>,
    pub(crate) answered: VecDeque<AnsweredRequest>,
    pub(crate) refused: VecDeque<RefusedRequest>,
}

/// A request whose client waits for the answer.
#[derive(Clone, Debug)]
pub(crate) struct PendingRequest {
    pub(crate) operation: Operation,
    pub(crate) began: RunPosition,
    /// The event that last sent it.
    pub(crate) sent: Option<CauseRef>,
}

/// A request that has ended.
#[derive(Clone, Debug)]
pub(crate) struct AnsweredRequest {
    pub(crate) id: RequestId,
    pub(crate) operation: Operation,
    pub(crate) answer: Answer,
    /// The session and the number of a write.
    pub(crate) wrote: Option<(SessionId, Seq)>,
    pub(crate) began: RunPosition,
    pub(crate) why: CauseRef,
}

/// A request that a leader has refused.
#[derive(Clone, Debug)]
pub(crate) struct RefusedRequest {
    pub(crate) id: RequestId,
    pub(crate) by: NodeId,
    pub(crate) term: Term,
    pub(crate) operation: Operation,
    pub(crate) why: CauseRef,
}

impl RequestCauses {
    /// Adds the requests that begin among these calls.
    pub(super) fn add_calls(&mut self, calls: &[CallEvent], began: RunPosition) {
        for call in calls {
            if let CallEvent::Began { id, operation, .. } = call {
                let operation = operation.clone();
                self.pending.insert(*id, PendingRequest { operation, began, sent: None });
            }
        }
    }

    /// Adds the sending of a request by a client, for the first time or again.
    pub(super) fn add_sending(
        &mut self,
        event: &Event,
        (id, client, attempt): (RequestId, ClientId, u32),
        to: NodeId,
    ) -> Option<CauseRef> {
        let request = self.pending.get_mut(&id)?;
        let operation = request.operation.clone();
        let fact = FactKind::Request { id, client, operation, hop: Hop::Sent { to, attempt } };
        request.sent = Some(event.record_fact(fact, Vec::from_iter(request.sent.take())));
        request.sent.clone()
    }

    pub(super) fn add_refusal(&mut self, event: &Event, by: NodeId, term: Term, id: RequestId) {
        let Some(request) = self.pending.get(&id) else { return };
        let operation = request.operation.clone();
        let detail = CausalDetail::Refuses { by, operation: operation.clone() };
        let why = event.record(detail, event.causes());
        let refused = RefusedRequest { id, by, term, operation, why };
        push_bounded(&mut self.refused, refused, MAX_PAST_EVENTS);
    }

    /// Ends a request with the `fact` that its client has the answer.
    pub(super) fn add_answer(
        &mut self,
        event: &Event,
        fact: FactKind,
        (id, operation, answer): (RequestId, Operation, Answer),
        calls: &[CallEvent],
    ) -> CauseRef {
        let request = self.pending.remove(&id);
        let began = request.as_ref().map_or(event.position, |request| request.began);
        let cause = event.carried(|sent| &sent.main).pop().or_else(|| request?.sent);
        let why = event.record_fact(fact, Vec::from_iter(cause));
        let wrote = calls.iter().find_map(|call| match call {
            CallEvent::Ended { id: ended, wrote, .. } if *ended == id => *wrote,
            _ => None,
        });
        let ended = AnsweredRequest { id, operation, answer, wrote, began, why: Rc::clone(&why) };
        push_bounded(&mut self.answered, ended, MAX_PAST_EVENTS);
        why
    }

    /// The cause of a reply that a node has just sent.
    pub(super) fn cause_of_reply(
        &self,
        event: &Event,
        servers: &mut BTreeMap<NodeId, NodeCauses>,
        from: Endpoint,
        answer: ClientAnswer,
    ) -> Option<CauseRef> {
        let ClientAnswer { id, reply, .. } = answer;
        let Reply::Done(answer) = reply else { return event.causes().into_iter().next() };
        let PendingRequest { operation, sent, .. } = self.pending.get(&id)?.clone();
        if let Some(by) = from.node()
            && let Some(notes) = servers.get_mut(&by)
            && let Some(causes) = notes.program.replies.remove(&id)
        {
            let detail = CausalDetail::Answers { by, operation, answer };
            return Some(event.record(detail, causes));
        }
        let by = match (&event.trigger, &event.last) {
            (Trigger::Mail { to: Endpoint::Node(by), .. }, _) | (Trigger::Fsync(by), _) => *by,
            (_, last) => last.as_ref().and_then(|why| why.detail.node())?,
        };
        let notes = servers.get(&by)?;
        let mut causes: Vec<CauseRef> = match &operation {
            Operation::Write(command) => {
                event.executed.iter().filter(|why| why.executes(command)).cloned().collect()
            }
            Operation::Read { key, .. } => {
                let key = notes.keys.get(key).map(|note| Rc::clone(&note.why));
                sent.into_iter().chain(key).chain(event.last.clone()).collect()
            }
            Operation::Change(_) => event.last.iter().cloned().collect(),
        };
        causes.dedup_by_key(|why| why.number);
        answer
            .has_come()
            .then(|| event.record(CausalDetail::Answers { by, operation, answer }, causes))
    }
}
