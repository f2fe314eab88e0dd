//! Records why each client got the response that it did.
//!
//! A response is explained by the log entries behind it and by the path that the request took. We
//! can't interpret every message on that path, such as a forwarded request or a message from a
//! protocol other than Raft, so we go by their order. Each node has a *trail*: the last such
//! message that it received, the last one that its sender had received before that, and so on. If a
//! client sends a request to n1, and n2's trail has a later message from n1, we assume that this
//! message carried the request.

use std::rc::Rc;

use kvorum_determinism::sorted::SortedMap;
use kvorum_playground::jobs::causality::graph::{CausalDetail, CausalEvent, CauseRef};
use kvorum_playground::view::CauseKind;
use kvorum_raft::NodeId;
use kvorum_raft::store::Command;
use kvorum_sim::cluster::{FactKind, Hop, Operation, RequestId};

use super::election::Elections;
use super::faults::Faults;
use super::log::Entries;
use super::{Arrival, Event, unseen_cause};
use crate::bounded::keep_highest;
use crate::cluster::in_flight::Flight;
use crate::format::message::Kind;

const MAX_TRAIL_LEN: usize = 6;

/// How many of the latest unanswered requests are tracked.
const MAX_PENDING: usize = 1_000;

/// Message arrivals with their senders, oldest first. They are stored without causes, so that they
/// don't keep older arrivals alive.
pub(super) type Trail = Vec<(NodeId, CauseRef)>;

/// The requests that are waiting for a response, and the most recent response.
#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    pending: SortedMap<RequestId, Request>,
    trails: SortedMap<NodeId, Trail>,
    last_response: Option<CauseRef>,
}

#[derive(Clone, Debug)]
struct Request {
    operation: Operation,
    /// The node that the client contacted.
    to: NodeId,
    sent: CauseRef,
    /// The leader that appended the request to its log, and the entry's index.
    entry: Option<(NodeId, u64)>,
    /// The event in which a node sent the response, if we saw it.
    replied: Option<CauseRef>,
}

impl Requests {
    pub(super) fn record_event(
        &mut self,
        event: &Event<'_>,
        elections: &Elections,
        entries: &Entries,
        faults: &Faults,
    ) {
        for fact in event.cluster.facts() {
            let detail = || CausalDetail::Fact(fact.what.clone());
            let response_causes = |request: &Request, responder: NodeId| {
                self.response_causes(event, request, responder, elections, entries, faults)
            };
            match &fact.what {
                FactKind::Request { id, operation, hop: Hop::Sent { to, .. }, .. } => {
                    let operation = operation.clone();
                    let sent = event.add(detail(), Vec::new());
                    let request = Request { operation, to: *to, sent, entry: None, replied: None };
                    self.pending.insert(*id, request);
                    keep_highest(&mut self.pending, MAX_PENDING);
                }
                // A node sent its response.
                FactKind::Request { id, hop: Hop::Answered { by }, .. } => {
                    let Some(request) = self.pending.get(id) else { continue };
                    let causes = response_causes(request, *by);
                    let replied = event.add_as(CauseKind::Server, detail(), causes);
                    if let Some(request) = self.pending.get_mut(id) {
                        request.replied = Some(replied);
                    }
                }
                // The client received the response, or gave up waiting.
                FactKind::Answered { id, .. } => {
                    let causes = match self.pending.get(id) {
                        Some(Request { replied: Some(replied), .. }) => vec![replied.clone()],
                        Some(request) => response_causes(request, request.to),
                        None => Vec::new(),
                    };
                    self.last_response = Some(event.add(detail(), causes));
                    self.pending.remove(id);
                }
                _ => {}
            }
        }
    }

    /// Explains the response of `responder` to `request` with its log, the request's path, and the
    /// faults along that path. A read also depends on the responder's leadership, if it has any.
    fn response_causes(
        &self,
        event: &Event<'_>,
        request: &Request,
        responder: NodeId,
        elections: &Elections,
        entries: &Entries,
        faults: &Faults,
    ) -> Vec<CauseRef> {
        let mut causes = request.log_causes(event, responder, entries);
        let (arrival, forwarders) = self.path_to(request, responder);
        causes.push(arrival);

        if matches!(request.operation, Operation::Read { .. })
            && let Some(member) = event.cluster.members.get(&responder)
        {
            causes.extend(elections.leadership_cause(responder, member.term));
        }

        causes.extend(forwarders.into_iter().filter_map(|node| faults.last_restart(node)));
        causes.extend(faults.last_restart(responder));
        causes.extend(faults.cuts_affecting(responder));
        causes
    }

    pub(super) fn last_response(&self) -> Option<CauseRef> {
        self.last_response.clone()
    }

    /// Returns the chain of messages that last reached `node`, or nothing if no request is pending.
    pub(super) fn trail(&self, node: NodeId) -> Trail {
        if self.pending.is_empty() {
            return Trail::new();
        }
        self.trails.get(&node).cloned().unwrap_or_default()
    }

    /// If a message may be forwarding a client's request, remembers the chain of messages that led
    /// to it (its trail): those that reached the sender, followed by this one.
    pub(super) fn record_arrival(
        &mut self,
        event: &Event<'_>,
        arrival: &Arrival<'_>,
        flight: &Flight,
    ) {
        let Arrival { from, to, message, causes } = arrival;
        let may_carry_request = matches!(
            message.kind,
            Kind::Prop | Kind::ReadIndex | Kind::ReadIndexResp | Kind::Other
        );
        if !may_carry_request || self.pending.is_empty() {
            return;
        }

        let words = match flight.detail().title() {
            title if title == Kind::Other.name() => format!("{to} gets a message from {from}."),
            title => format!("{to} gets `{title}` from {from}."),
        };
        let received = event.add(CausalDetail::Observed { node: Some(*to), words }, []);

        let hops_to_drop = (causes.trail.len() + 1).saturating_sub(MAX_TRAIL_LEN);
        let earlier_arrivals = causes.trail.iter().skip(hops_to_drop).cloned();
        self.trails.insert(*to, earlier_arrivals.chain([(*from, received)]).collect());
    }

    /// Links the entry that `leader` appended at `index` in this event to its pending request.
    /// Returns the event that brought the request to the leader, and its command if it's a write.
    pub(super) fn record_append(
        &mut self,
        event: &Event<'_>,
        leader: NodeId,
        index: u64,
    ) -> Option<(CauseRef, Option<Rc<Command>>)> {
        let id = event.cluster.facts().iter().find_map(|fact| match &fact.what {
            FactKind::Request { id, hop: Hop::Appended { position, .. }, .. }
                if position.index.get() == index =>
            {
                Some(id)
            }
            _ => None,
        })?;
        self.pending.get_mut(id)?.entry = Some((leader, index));

        let request = self.pending.get(id)?;
        let command = request.operation.command().cloned().map(Rc::new);

        if request.to == leader {
            return Some((request.sent.clone(), command));
        }
        let (arrival, _forwarders) = self.path_to(request, leader);
        Some((arrival, command))
    }

    /// Guesses how `request` was forwarded to `node`, from the chain of messages that last reached
    /// it. Returns the last arrival on that path, and the nodes that forwarded the request.
    fn path_to(&self, request: &Request, node: NodeId) -> (CauseRef, Vec<NodeId>) {
        // The path must begin after the request was sent, at the node that the client contacted.
        let trail = self.trails.get(&node).into_iter().flatten();
        let hops = trail
            .filter(|(_, arrival)| arrival.number > request.sent.number)
            .skip_while(|(from, _)| *from != request.to);

        // A trail stores arrivals without causes, so copy each one and link it to the previous hop.
        let mut last_hop = request.sent.clone();
        let mut forwarders = Vec::new();
        for (from, arrival) in hops {
            let CausalEvent { number, position, kind, ref detail, .. } = **arrival;
            let detail = CausalDetail::Observed { node: detail.node(), words: detail.to_string() };
            let causes = vec![last_hop];
            last_hop = Rc::new(CausalEvent { number, position, detail, kind, causes });
            forwarders.push(*from);
        }
        (last_hop, forwarders)
    }
}

impl Request {
    /// Returns the log entries and commits that explain the response from `node`.
    fn log_causes(&self, event: &Event<'_>, node: NodeId, entries: &Entries) -> Vec<CauseRef> {
        if let Some((leader, index)) = self.entry {
            // If we haven't seen the entry commit, show how far it was replicated instead.
            let Some(commit) = entries.commit_cause(leader, index) else {
                return entries.known_copies(event, leader, index);
            };
            return entries.entry_cause(leader, index).into_iter().chain([commit]).collect();
        }

        if let Operation::Read { key, .. } = &self.operation
            && let Some(write_and_commit) = entries.last_committed_write(node, key)
        {
            return Vec::from(write_and_commit);
        }
        vec![unseen_cause(format!("what determined {node}'s response to `{}`", self.operation))]
    }
}
