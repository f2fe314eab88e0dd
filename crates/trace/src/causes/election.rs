//! Records why each node has its term, its vote, and its role.
//!
//! For each node, we keep the last known value of all three, together with its cause. When the
//! node's inferred state no longer matches, we explain the difference from what was seen earlier.
//! For example, a node that's now the leader is explained by its candidacy and the votes that
//! reached it. If those fall short of a majority, the gap is recorded as an unseen cause.
//!
//! This file holds the recorded causes, and `election_update.rs` explains the differences.

use kvorum_determinism::sorted::SortedMap;
use kvorum_playground::jobs::causality::graph::CauseRef;
use kvorum_raft::{NodeId, Note};

use super::election_update::NodeUpdate;
use super::faults::Faults;
use super::{Arrival, Event, note_detail};
use crate::bounded::keep_highest;
use crate::cluster::member::Member;
use crate::format::Role;
use crate::format::message::Kind;
use crate::leadership::Leadership;

/// How many candidacies are remembered for each node.
const MAX_CANDIDACIES: usize = 32;

#[derive(Clone, Debug, Default)]
pub(super) struct Elections {
    nodes: SortedMap<NodeId, ElectionState>,
}

/// A node's last known election state, with the cause of each part.
#[derive(Clone, Debug, Default)]
pub(super) struct ElectionState {
    pub(super) term: Option<(u64, CauseRef)>,
    pub(super) role: Option<(Role, CauseRef)>,
    pub(super) last_vote: Option<Vote>,
    /// The node's recent votes for itself, by term. Older ones are needed because a voter may
    /// respond after the candidate has moved on.
    candidacies: SortedMap<u64, CauseRef>,
    /// The votes or pre-votes that the node has received in its current role, by voter.
    pub(super) votes_received: SortedMap<NodeId, CauseRef>,
    pub(super) highest_term_received: Option<ReceivedTerm>,
    /// The last leader that the node heard from, and the number of the event that sent the message.
    pub(super) last_leader_contact: Option<(NodeId, u64)>,
    /// A leader's request that this node start an election.
    pub(super) transfer_request: Option<CauseRef>,
}

#[derive(Clone, Debug)]
pub(super) struct Vote {
    pub(super) term: u64,
    pub(super) candidate: NodeId,
    pub(super) cause: CauseRef,
}

#[derive(Clone, Debug)]
pub(super) struct ReceivedTerm {
    term: u64,
    pub(super) sender: NodeId,
    /// Why the sender was in that term.
    pub(super) cause: CauseRef,
}

impl Elections {
    /// Records a cause for every term, vote, and role that `event` changed.
    pub(super) fn record_event(
        &mut self,
        event: &Event<'_>,
        arrival: Option<&Arrival<'_>>,
        faults: &Faults,
        leadership: &Leadership,
    ) {
        if let Some(arrival) = arrival {
            self.nodes.or_default(arrival.to).record_arrival(event, arrival);
        }

        for (&id, member) in &event.cluster.members {
            let state = self.nodes.or_default(id);

            // A status can reveal a new leader even though we saw no message from it.
            if let Some(leader) = member.leader
                && state.last_leader_contact.is_none_or(|(known, _)| known != leader)
            {
                state.last_leader_contact = Some((leader, event.position.instant.events));
            }
            if state.is_up_to_date(member) && event.notes(id).next().is_none() {
                continue;
            }

            // Move the state out, so that the update can change it while reading the other nodes'.
            let state = std::mem::take(state);
            let update = NodeUpdate { id, member, state, event, others: self, faults, leadership };
            let mut state = update.explain_changes();

            // Keep recent candidacies, because other nodes' votes and terms may refer to them
            // later.
            if let Some(vote) = &state.last_vote
                && vote.candidate == id
            {
                state.candidacies.insert(vote.term, vote.cause.clone());
                keep_highest(&mut state.candidacies, MAX_CANDIDACIES);
            }
            self.nodes.insert(id, state);
        }
    }

    pub(super) fn term_cause(&self, node: NodeId) -> Option<CauseRef> {
        let (_, cause) = self.nodes.get(&node)?.term.as_ref()?;
        Some(cause.clone())
    }

    pub(super) fn role_cause(&self, node: NodeId) -> Option<CauseRef> {
        let (_, cause) = self.nodes.get(&node)?.role.as_ref()?;
        Some(cause.clone())
    }

    /// Returns the event in which `node` last voted, if that was in `term`.
    pub(super) fn vote_cause(&self, node: NodeId, term: u64) -> Option<CauseRef> {
        let vote = self.nodes.get(&node)?.last_vote.as_ref()?;
        (vote.term == term).then(|| vote.cause.clone())
    }

    /// Returns the event in which `voter` voted for `candidate` in `term`, if it's still known.
    pub(super) fn vote_for(&self, voter: NodeId, candidate: NodeId, term: u64) -> Option<CauseRef> {
        let state = self.nodes.get(&voter)?;
        if voter == candidate {
            return state.candidacies.get(&term).cloned();
        }
        if state.has_voted(term, candidate) { self.vote_cause(voter, term) } else { None }
    }

    /// Returns the event that made `node` the leader, if it's currently the leader of `term`.
    pub(super) fn leadership_cause(&self, node: NodeId, term: u64) -> Option<CauseRef> {
        let state = self.nodes.get(&node).filter(|state| state.term() == Some(term))?;
        state.cause_of_role(Role::Leader)
    }

    /// Adds the PreVote response that `voter` sends in this event to the graph.
    pub(super) fn record_pre_vote(
        &self,
        event: &Event<'_>,
        voter: NodeId,
        candidate: NodeId,
    ) -> Option<CauseRef> {
        let note = event.notes(voter).find(|note| matches!(note, Note::AnsweredPreVote { .. }))?;
        let request =
            self.nodes.get(&candidate).and_then(|state| state.cause_of_role(Role::PreCandidate));
        Some(event.add(note_detail(voter, note), request))
    }

    /// Adds the TimeoutNow request that `leader` sends in this event to the graph.
    pub(super) fn record_transfer(&self, event: &Event<'_>, leader: NodeId) -> Option<CauseRef> {
        let note = event.notes(leader).find(|note| matches!(note, Note::AskedToStand { .. }))?;
        Some(event.add(note_detail(leader, note), self.role_cause(leader)))
    }
}

impl ElectionState {
    pub(super) fn term(&self) -> Option<u64> {
        self.term.as_ref().map(|(term, _)| *term)
    }

    pub(super) fn role(&self) -> Option<Role> {
        self.role.as_ref().map(|(role, _)| *role)
    }

    /// Returns the event that gave the node its current role, if that role is `expected`.
    pub(super) fn cause_of_role(&self, expected: Role) -> Option<CauseRef> {
        let (role, cause) = self.role.as_ref()?;
        (*role == expected).then(|| cause.clone())
    }

    /// Returns the message that told the node about `term`, if that's the highest term it received.
    pub(super) fn source_of_term(&self, term: u64) -> Option<ReceivedTerm> {
        self.highest_term_received.as_ref().filter(|received| received.term == term).cloned()
    }

    pub(super) fn has_voted(&self, term: u64, candidate: NodeId) -> bool {
        self.last_vote.as_ref().is_some_and(|vote| vote.term == term && vote.candidate == candidate)
    }

    /// Whether the term, role, and vote that were inferred for `member` already have causes.
    fn is_up_to_date(&self, member: &Member) -> bool {
        self.term() == Some(member.term)
            && self.role() == member.role
            && member.voted_for.is_none_or(|candidate| self.has_voted(member.term, candidate))
    }

    /// Remembers the parts of an incoming message that may explain a later change of term or role.
    fn record_arrival(&mut self, event: &Event<'_>, arrival: &Arrival<'_>) {
        let &Arrival { from, to, message, ref causes } = arrival;

        // The node reveals its new term only later, in a message of its own.
        if let Some(term) = message.term_of_sender()
            && let Some(cause) = &causes.term
            && self.highest_term_received.as_ref().is_none_or(|highest| highest.term < term)
        {
            self.highest_term_received =
                Some(ReceivedTerm { term, sender: from, cause: cause.clone() });
        }

        let is_from_current_leader =
            message.kind.is_leader_only() && Some(message.term) >= self.term();
        if is_from_current_leader {
            self.last_leader_contact = Some((from, causes.sent_in_event));
        }

        // These messages may later explain a win or the start of an election.
        let counted_vote = event.notes(to).find(|note| matches!(note, Note::CountedVote { .. }));
        let is_granted_pre_vote = message.kind == Kind::PreVoteResp && !message.reject;
        if let Some(note) = counted_vote {
            let vote = event.add(note_detail(to, note), causes.content.clone());
            self.votes_received.insert(from, vote);
        } else if is_granted_pre_vote && self.role() == Some(Role::PreCandidate) {
            self.votes_received.extend(causes.content.clone().map(|pre_vote| (from, pre_vote)));
        } else if message.kind == Kind::TimeoutNow {
            self.transfer_request.clone_from(&causes.content);
        }
    }
}
