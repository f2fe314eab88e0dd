//! Infers the state of a cluster's members from the messages that they exchange.
//!
//! Kvorum can't look inside a real process, but a Raft message says a lot about its sender. For
//! example, starting with no knowledge of n1 and n2:
//!
//! | Observed message | Inference |
//! |---|---|
//! | n1 requests a vote for term 3 | n1 is a candidate in term 3 and has voted for itself. |
//! | n2 grants the vote | n2 is a follower in term 3 and has voted for n1. |
//! | n1 sends entry 8 | n1 is the leader, and its log contains entry 8. |
//! | n2 acknowledges index 8 | n2's log matches n1's up to entry 8. |
//!
//! Most inferences are made when a message is sent (`on_send`), since a receiver's reaction only
//! becomes visible in its response. When a message arrives (`on_arrival`), we only update what the
//! receiver doesn't announce right away, such as its vote count and its commit index.
//!
//! # How much to assume
//!
//! A member has several connections, so its messages can be observed out of order. A message from
//! one of the sender's earlier terms is therefore ignored.
//!
//! We know how etcd behaves, so we can fill in details that its messages leave out. Any other
//! program may have bugs, so the event log explains a change (with a `Note`) only if the reason was
//! observed. Otherwise, it just reports that the change happened (with a `RaftChange`).
//!
//! `election.rs` handles votes and role changes, and `replication.rs` handles logs and commits.

mod election;
mod replication;

use kvorum_determinism::sorted::SortedMap;
use kvorum_raft::{Agreement, NodeId, Note, QuorumCount, StepDown, Term, majority};
use kvorum_sim::cluster::Status;

use super::event_facts::EventFacts;
use super::member::{HigherTerm, Member};
use super::requests::Requests;
use crate::format::message::{Kind, RaftMessage};
use crate::format::{Role, System, SystemInfo};

/// The parts of a cluster that a message between members can change, and the parts needed to
/// interpret it.
pub(crate) struct Inference<'a> {
    pub(crate) system_info: &'a SystemInfo,
    pub(crate) voters: &'a [NodeId],
    pub(crate) knows_voters: bool,
    pub(crate) members: &'a mut SortedMap<NodeId, Member>,
    pub(crate) requests: &'a mut Requests,
    pub(crate) event_facts: &'a mut EventFacts,
}

impl Inference<'_> {
    /// Updates the sender's term, role, and log with whatever its message reveals about them.
    pub(crate) fn on_send(&mut self, from: NodeId, to: NodeId, message: &RaftMessage) {
        let now = self.event_facts.now;
        let sender = self.members.or_insert_with(from, || Member::new(now));

        // Unlike etcd, another program may send messages that say nothing about its Raft state, or
        // restart without its saved state.
        if !self.system_info.system.is_etcd() {
            if message.kind == Kind::Other || sender.status == Status::Down || from == to {
                return;
            }
            // The term in a pre-vote needn't be the sender's own.
            let is_pre_vote = matches!(message.kind, Kind::PreVote | Kind::PreVoteResp);
            if !is_pre_vote {
                reset_if_state_was_lost(sender, message.term);
                let omits_term = message.term == 0 && sender.term > 0;
                if omits_term {
                    return;
                }
            }
        }

        if let Some(term) = message.term_of_sender() {
            // A message that's observed late says nothing about the sender's current state.
            if term < sender.term {
                return;
            }
            if term > sender.term {
                self.enter_term(from, term, message.kind);
            }
        }

        match message.kind {
            Kind::PreVote => self.on_pre_vote_request_sent(from, message),
            Kind::PreVoteResp => self.on_pre_vote_response_sent(from, to, message),
            Kind::Vote => self.on_vote_request_sent(from, message),
            Kind::VoteResp => self.on_vote_response_sent(from, to, message),
            Kind::AppResp | Kind::HeartbeatResp => self.on_follower_message_sent(from, to, message),
            kind if kind.is_leader_only() => self.on_leader_message_sent(from, to, message),
            _ => {}
        }

        // A candidate or leader would have revealed its role by now, so assume that any other
        // sender is a follower. That doesn't hold for log files, which may omit messages.
        if self.system_info.system != System::Logs
            && let Some(sender) = self.members.get_mut(&from)
            && sender.role.is_none()
        {
            sender.role = Some(Role::Follower);
        }
    }

    /// Moves `node` to a higher `term`, which it revealed by sending a message of `sent_kind`. If
    /// that ends its leadership or its candidacy, this reports that it stepped down.
    fn enter_term(&mut self, node: NodeId, term: u64, sent_kind: Kind) {
        let Some(member) = self.members.get_mut(&node) else { return };
        let old_role = member.role.take();
        member.term = term;
        member.voted_for = None;
        member.leader = None;
        member.votes.clear();

        // Work out where it learned about the term. If we didn't see a message bring the news,
        // guess that it came from a member that has already reached the term.
        let term_source = match member.higher_term_seen {
            Some(seen) if seen.term >= term => Some(seen.from),
            _ => self
                .members
                .iter()
                .find(|(id, other)| **id != node && other.term >= term)
                .map(|(id, _)| *id),
        };

        // A candidate that requests votes in the new term has only started another election.
        let gave_up_election =
            old_role == Some(Role::Candidate) && sent_kind != Kind::Vote && term_source.is_some();
        let was_leader = old_role == Some(Role::Leader);
        if was_leader || gave_up_election {
            let why = term_source.map_or(StepDown::NewTerm, |from| StepDown::HigherTerm { from });
            self.event_facts
                .note(node, Note::SteppedDown { led: was_leader, term: Term(term), why });
        }
    }

    /// Updates the receiver of a message that has just arrived. Its term and role stay the same
    /// until it reveals them in a message of its own.
    pub(crate) fn on_arrival(&mut self, from: NodeId, to: NodeId, message: &RaftMessage) {
        let Some(receiver) = self.members.get_mut(&to) else { return };

        // A paused process doesn't read its messages.
        if receiver.status == Status::Paused {
            receiver.waiting += 1;
            return;
        }

        // If the receiver steps down later, this lets us say why.
        if let Some(term) = message.term_of_sender()
            && term > receiver.term
        {
            receiver.higher_term_seen = Some(HigherTerm { term, from });
        }

        match message.kind {
            Kind::VoteResp if message.term == receiver.term => {
                self.on_vote_response_received(to, from, message);
            }
            Kind::AppResp if message.term == receiver.term => {
                self.on_append_response_received(to, from, message);
            }
            kind if kind.is_leader_only() && message.term >= receiver.term => {
                self.on_leader_message_received(to, message);
            }
            _ => {}
        }
    }
}

/// Checks the first term that a process sends after starting. If it's lower than the term that the
/// process had before, the process has lost its saved state, so we forget that state too.
/// Otherwise, we would ignore its messages as stale.
fn reset_if_state_was_lost(sender: &mut Member, sent_term: u64) {
    if sender.has_just_started && sent_term < sender.term {
        sender.clear_persistent_state();
    }
    sender.has_just_started = false;
}

/// Describes how close `agree` nodes come to a majority of `voters`.
pub(crate) fn agreement(voters: &[NodeId], agree: usize) -> Agreement {
    Agreement { new: QuorumCount { agree, needed: majority(voters), of: voters.len() }, old: None }
}
