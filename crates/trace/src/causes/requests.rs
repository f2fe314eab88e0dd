//! The causes of the answers to clients.
//!
//! Some messages have no content that can be judged: a forwarded request, or a message of a
//! protocol other than Raft. We only know that they happened before an answer. So each node has a
//! *trail*: the last such message that it received, the last one that the sender had received
//! before that, and so on.

use std::collections::BTreeMap;
use std::rc::Rc;

use kvorum_determinism::bounded::keep_last;
use kvorum_playground::jobs::causality::graph::{CausalDetail, CausalEvent, CauseRef};
use kvorum_playground::view::CauseKind;
use kvorum_raft::NodeId;
use kvorum_raft::store::Command;
use kvorum_sim::cluster::{FactKind, Hop, Operation, RequestId};

use super::election::Elections;
use super::faults::Faults;
use super::log::Entries;
use super::{Arrival, Event, unseen};
use crate::cluster::in_flight::Flight;
use crate::format::message::Kind;

const MAX_TRAIL_LEN: usize = 6;

/// How many of the latest unanswered requests are tracked.
const MAX_PENDING: usize = 1_000;

/// Message arrivals with their senders, oldest first. They are stored without causes, so that they
/// don't keep older arrivals alive.
pub(super) type Trail = Vec<(NodeId, CauseRef)>;

/// The requests without an answer, and the last answer.
#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    pending: BTreeMap<RequestId, Request>,
    trails: BTreeMap<NodeId, Trail>,
    answered: Option<CauseRef>,
}

#[derive(Clone, Debug)]
struct Request {
    operation: Operation,
    to: NodeId,
    sent: CauseRef,
    /// The leader that has appended it, and the index.
    entry: Option<(NodeId, u64)>,
    replied: Option<CauseRef>,
}

impl Requests {
    pub(super) fn take(
        &mut self,
        event: &Event<'_>,
        elections: &Elections,
        entries: &Entries,
        faults: &Faults,
    ) {
        for fact in event.cluster.facts() {
            let add =
                |causes: Vec<CauseRef>| event.add(CausalDetail::Told(fact.what.clone()), causes);
            let causes = |request: &Request, node: NodeId| {
                let mut causes = request.in_log(event, node, entries);
                let (reached, senders) = self.path_to(request, node);
                causes.push(reached);
                if matches!(request.operation, Operation::Read { .. }) {
                    let term = event.cluster.members.get(&node).map(|member| member.term);
                    causes.extend(term.and_then(|term| elections.leadership(node, term)));
                }
                let restarts =
                    senders.into_iter().chain([node]).filter_map(|node| faults.restart(node));
                causes.into_iter().chain(restarts).chain(faults.isolation(node)).collect::<Vec<_>>()
            };
            match &fact.what {
                FactKind::Request { id, operation, hop: Hop::Sent { to, .. }, .. } => {
                    let (operation, to, sent) = (operation.clone(), *to, add(Vec::new()));
                    self.pending
                        .insert(*id, Request { operation, to, sent, entry: None, replied: None });
                    keep_last(&mut self.pending, MAX_PENDING);
                }
                FactKind::Request { id, hop: Hop::Answered { by }, .. } => {
                    let replied = self.pending.get(id).map(|request| {
                        let detail = CausalDetail::Told(fact.what.clone());
                        event.add_as(CauseKind::Server, detail, causes(request, *by))
                    });
                    self.pending.entry(*id).and_modify(|request| request.replied = replied);
                }
                FactKind::Answered { id, .. } => {
                    let causes = self.pending.get(id).map(|request| match &request.replied {
                        Some(replied) => vec![replied.clone()],
                        None => causes(request, request.to),
                    });
                    self.answered = Some(add(causes.unwrap_or_default()));
                    self.pending.remove(id);
                }
                _ => {}
            }
        }
    }

    pub(super) fn last_answer(&self) -> Option<CauseRef> {
        self.answered.clone()
    }

    pub(super) fn trail(&self, node: NodeId) -> Trail {
        self.trails.get(&node).filter(|_| !self.pending.is_empty()).cloned().unwrap_or_default()
    }

    pub(super) fn arrived(&mut self, event: &Event<'_>, arrival: &Arrival<'_>, flight: &Flight) {
        let Arrival { from, to, message, carried } = arrival;
        let is_followed = matches!(
            message.kind,
            Kind::Prop | Kind::ReadIndex | Kind::ReadIndexResp | Kind::Other
        );
        if !is_followed || self.pending.is_empty() {
            return;
        }
        let words = match flight.detail().title() {
            title if title == Kind::Other.name() => format!("{to} gets a message from {from}."),
            title => format!("{to} gets `{title}` from {from}."),
        };
        let why = event.add(CausalDetail::Observed { node: Some(*to), words }, []);
        let earlier =
            carried.trail.iter().skip((carried.trail.len() + 1).saturating_sub(MAX_TRAIL_LEN));
        self.trails.insert(*to, earlier.cloned().chain([(*from, why)]).collect());
    }

    /// The request that a leader has appended at this index with this event: how it was sent, and
    /// its write.
    pub(super) fn appended(
        &mut self,
        event: &Event<'_>,
        leader: NodeId,
        index: u64,
    ) -> Option<(CauseRef, Option<Rc<Command>>)> {
        let id = event.cluster.facts().iter().find_map(|fact| match &fact.what {
            FactKind::Request { id, hop: Hop::Appended { position, .. }, .. } => {
                (position.index.get() == index).then_some(id)
            }
            _ => None,
        })?;
        self.pending.get_mut(id)?.entry = Some((leader, index));
        let request = self.pending.get(id)?;
        let command = match &request.operation {
            Operation::Write(command) => Some(Rc::new(command.clone())),
            Operation::Read { .. } | Operation::Change(_) => None,
        };
        let reached = if request.to == leader {
            request.sent.clone()
        } else {
            self.path_to(request, leader).0
        };
        Some((reached, command))
    }

    /// Follows a request to a node along the node's trail. Returns the last event of the path, and
    /// the senders.
    fn path_to(&self, request: &Request, node: NodeId) -> (CauseRef, Vec<NodeId>) {
        let trail = self.trails.get(&node).into_iter().flatten();
        let later = trail.filter(|(_, arrival)| arrival.number > request.sent.number);
        // Only messages from the node that received the request can result from it.
        let later = later.skip_while(|(from, _)| *from != request.to);
        let (mut last, mut senders) = (request.sent.clone(), Vec::new());
        for (from, arrival) in later {
            let CausalEvent { number, position, kind, ref detail, .. } = **arrival;
            let detail = CausalDetail::Observed { node: detail.node(), words: detail.to_string() };
            last = Rc::new(CausalEvent { number, position, detail, kind, causes: vec![last] });
            senders.push(*from);
        }
        (last, senders)
    }
}

impl Request {
    /// The log entries and commits that explain this node's answer.
    fn in_log(&self, event: &Event<'_>, node: NodeId, entries: &Entries) -> Vec<CauseRef> {
        let found = match (self.entry, &self.operation) {
            (Some((leader, index)), _) => Some(match entries.commit(leader, index) {
                Some(commit) => entries.entry(leader, index).into_iter().chain([commit]).collect(),
                None => entries.copies(event, leader, index),
            }),
            (None, Operation::Read { key, .. }) => entries.last_write(node, key).map(Vec::from),
            (None, _) => None,
        };
        let operation = &self.operation;
        found.unwrap_or_else(|| {
            vec![unseen(format!("how {node} came to its answer to `{operation}`"))]
        })
    }
}
