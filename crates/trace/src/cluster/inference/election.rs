//! Infers roles and votes from messages.
//!
//! A vote response says yes or no, but not why. To explain a denial, we repeat the voter's checks
//! from Figure 2 of the paper on what we know about both nodes. If none of them fails, the event
//! log doesn't mention the denial.

use kvorum_determinism::sorted::SortedSet;
use kvorum_raft::{NodeId, Note, RefusedVote, StepDown, Term};
use kvorum_sim::cluster::{RaftChange, RoleKind};

use super::{Inference, agreement};
use crate::cluster::member::EntryId;
use crate::format::Role;
use crate::format::message::{Kind, RaftMessage};

impl Inference<'_> {
    pub(super) fn on_pre_vote_request_sent(&mut self, node: NodeId, request: &RaftMessage) {
        let Some(member) = self.members.get_mut(&node) else { return };

        // It sends a request to every voter, but only the first one is news.
        if member.role == Some(Role::PreCandidate) && !member.votes.is_empty() {
            return;
        }

        member.role = Some(Role::PreCandidate);
        member.leader = None;
        member.votes = SortedSet::from([node]);
        member.campaign_log_end = EntryId::named_in(request);
        member.pre_vote_term = request.term;

        let waited = self.event_facts.now.since(member.timer_reset_at);
        self.event_facts.note(node, Note::AskedForPreVotes { term: Term(request.term), waited });
    }

    /// Marks `node` as a candidate that has voted for itself, because it has requested a vote.
    pub(super) fn on_vote_request_sent(&mut self, node: NodeId, request: &RaftMessage) {
        let now = self.event_facts.now;
        let Some(member) = self.members.get_mut(&node) else { return };
        member.campaign_log_end = EntryId::named_in(request);

        // It sends a request to every voter, but only the first one is news.
        if matches!(member.role, Some(Role::Candidate | Role::Leader)) {
            return;
        }

        // The event log shows how long the timer ran, but only if it led directly to this election.
        // However short the observed gap was, the timer runs for at least the election timeout.
        let waited = if member.pre_vote_term == request.term || request.transfer {
            None
        } else {
            Some(now.since(member.timer_reset_at).max(self.system_info.election_timeout))
        };

        member.timer_reset_at = now;
        member.role = Some(Role::Candidate);
        member.votes = SortedSet::from([node]);
        member.voted_for = Some(node);

        let term = Term(request.term);
        if self.system_info.system.is_etcd() {
            let transfer = request.transfer;
            self.event_facts.note(node, Note::StoodForElection { term, waited, transfer });
        } else {
            self.event_facts.change(node, RaftChange::Became { role: RoleKind::Candidate, term });
        }
    }

    /// Reports that `voter` has granted a pre-vote, or denied one for a reason that we can work
    /// out. A pre-vote promises nothing, so the voter's state doesn't change.
    pub(super) fn on_pre_vote_response_sent(
        &mut self,
        voter: NodeId,
        candidate: NodeId,
        response: &RaftMessage,
    ) {
        if response.term == 0 || !self.members.contains_key(&candidate) {
            return;
        }

        let refused = if response.reject {
            let Some(why) = self.reason_for_denial(voter, candidate, response) else { return };
            Some(why)
        } else {
            None
        };

        let term = Term(response.term);
        self.event_facts.note(voter, Note::AnsweredPreVote { candidate, term, refused });
    }

    /// Records the vote that `voter` has granted, or reports a denial if we can work out why.
    pub(super) fn on_vote_response_sent(
        &mut self,
        voter: NodeId,
        candidate: NodeId,
        response: &RaftMessage,
    ) {
        let term = Term(response.term);
        if response.reject {
            if let Some(why) = self.reason_for_denial(voter, candidate, response) {
                self.event_facts.note(voter, Note::RefusedVote { candidate, term, why });
            }
            return;
        }

        let Some(requester) = self.members.get(&candidate) else { return };
        let candidate_end = requester.campaign_log_end;
        let Some(member) = self.members.get_mut(&voter) else { return };

        // This is the response to a duplicate request.
        if member.voted_for == Some(candidate) {
            return;
        }
        member.voted_for = Some(candidate);
        member.role = Some(Role::Follower);

        // Only say that the candidate's log is up to date if we've seen the end of both logs.
        let last = candidate_end.position();
        let is_up_to_date =
            last.is_some() && member.log.end().is_some_and(|own_end| own_end <= candidate_end);
        let note = if is_up_to_date {
            Note::Voted { candidate, term, last, newer: None }
        } else {
            Note::GaveVote { candidate, term }
        };
        self.event_facts.note(voter, note);
    }

    /// Works out why a vote or pre-vote was denied by repeating the voter's checks (Figure 2,
    /// RequestVote RPC). Returns `None` if nothing that we've observed explains the denial.
    fn reason_for_denial(
        &self,
        voter_id: NodeId,
        candidate_id: NodeId,
        response: &RaftMessage,
    ) -> Option<RefusedVote> {
        let voter = self.members.get(&voter_id)?;
        let candidate = self.members.get(&candidate_id)?;

        // A pre-candidate asks about the term after its own.
        let is_pre_vote = response.kind == Kind::PreVoteResp;
        let requested_term = if is_pre_vote { candidate.term + 1 } else { candidate.term };
        if response.term > requested_term {
            return Some(RefusedVote::OldTerm { current_term: Term(voter.term) });
        }

        if !is_pre_vote
            && let Some(voted_for) = voter.voted_for
            && voted_for != candidate_id
        {
            return Some(RefusedVote::VotedFor(voted_for));
        }

        let voter_end = voter.log.end()?;
        if voter_end > candidate.campaign_log_end {
            let own = voter_end.position()?;
            let candidates = candidate.campaign_log_end.position();
            return Some(RefusedVote::LogIsNewer { own, candidates });
        }
        None
    }

    /// Counts a vote that has reached `candidate` in its current term. Even with a majority, it
    /// remains a candidate until we see it act as the leader.
    pub(super) fn on_vote_response_received(
        &mut self,
        candidate: NodeId,
        voter: NodeId,
        response: &RaftMessage,
    ) {
        let Some(member) = self.members.get_mut(&candidate) else { return };
        if response.reject || member.role != Some(Role::Candidate) {
            return;
        }

        let is_new_vote = member.votes.insert(voter);
        if is_new_vote && self.knows_voters {
            let votes = agreement(self.voters, member.votes.len());
            self.event_facts.note(candidate, Note::CountedVote { from: voter, votes });
        }
    }

    /// Marks `node` as the leader, because it has sent a message that only leaders send.
    pub(super) fn mark_as_leader(&mut self, node: NodeId) {
        let Some(member) = self.members.get_mut(&node) else { return };
        if member.is_leader() {
            return;
        }

        let votes = agreement(self.voters, member.votes.len());
        let was_seen_to_win = member.role == Some(Role::Candidate) && votes.decides();

        member.role = Some(Role::Leader);
        member.leader = Some(node);
        member.became_leader_at = self.event_facts.now;
        member.votes.clear();
        member.match_indexes.clear();

        let term = Term(member.term);
        if was_seen_to_win {
            self.event_facts.note(node, Note::BecameLeader { term, votes });
        } else if !self.system_info.system.is_etcd() {
            self.event_facts.change(node, RaftChange::Became { role: RoleKind::Leader, term });
        }
    }

    /// Marks `node` as a follower of `leader`, to which it has just responded. A candidate gives up
    /// its election, but a node that's a leader itself keeps its role.
    pub(super) fn mark_as_follower(&mut self, node: NodeId, leader: NodeId) {
        let Some(member) = self.members.get_mut(&node) else { return };
        let was_candidate = member.role == Some(Role::Candidate);

        member.leader = Some(leader);
        if !member.is_leader() {
            member.role = Some(Role::Follower);
        }

        if was_candidate {
            let term = Term(member.term);
            let why = StepDown::LeaderExists(leader);
            self.event_facts.note(node, Note::SteppedDown { led: false, term, why });
        }
    }
}
