//! Checks that each term has at most one leader, and that each node votes at most once per term.
//!
//! We remember the first leader and the first votes that we see in a term, and compare later ones
//! with them. Votes have to be inferred from messages. For example, if n1 sends RequestVote in term
//! 4, then it has voted for itself, so granting n2's request in term 4 would be a second vote.

use kvorum_raft::{NodeId, Term};
use kvorum_sim::check::{Evidence, Property, Violation};

use super::{Checkers, ConflictingFact, EventStamp, MAX_REMEMBERED};
use crate::bounded::keep_highest;

impl Checkers {
    /// Counts a vote request as the candidate's vote for itself, unless candidates in this cluster
    /// request their own vote like any other.
    pub(super) fn record_vote_request(
        &mut self,
        when: EventStamp,
        candidate: NodeId,
        recipient: NodeId,
        term: u64,
    ) {
        if self.candidates_request_own_vote {
            return;
        }

        if candidate == recipient {
            // A request doesn't imply a vote after all, so discard the ones that we've assumed.
            self.candidates_request_own_vote = true;
            self.votes.retain(|(_, voter), (voted_for, _)| voter != voted_for);
        } else {
            self.record_vote(when, candidate, candidate, term);
        }
    }

    /// Records a vote, and reports a violation if `voter` has already voted for a different
    /// candidate in the same term.
    pub(super) fn record_vote(
        &mut self,
        when: EventStamp,
        voter: NodeId,
        candidate: NodeId,
        term: u64,
    ) {
        let is_new_vote = !self.votes.contains_key(&(term, voter));
        if is_new_vote && candidate != voter {
            self.coverage.votes += 1;
        }

        let (first, first_seen) = *self.votes.or_insert_with((term, voter), || (candidate, when));
        keep_highest(&mut self.votes, MAX_REMEMBERED);
        if first == candidate {
            return;
        }

        let vote_fact = |when, candidate| ConflictingFact {
            when,
            node: Some(voter),
            title: format!("{voter} votes for {candidate} in term {term}"),
            text: if candidate == voter {
                format!("{voter} asks the others for their votes, so it has voted for itself.")
            } else {
                format!("{voter} grants {candidate}'s vote request.")
            },
        };
        let facts = vec![vote_fact(first_seen, first), vote_fact(when, candidate)];
        let evidence =
            Evidence::TwoVotes { node: voter, term: Term(term), first, second: candidate };
        self.record_violation(when, Violation { property: Property::OneVote, evidence }, facts);
    }

    /// Records that `node` is the leader of `term`, and reports a violation if the term already has
    /// a different leader.
    pub(crate) fn record_leader(&mut self, when: EventStamp, node: NodeId, term: u64) {
        if !self.leaders.contains_key(&term) {
            self.coverage.elections += 1;
        }

        let (first, first_seen) = *self.leaders.or_insert_with(term, || (node, when));
        keep_highest(&mut self.leaders, MAX_REMEMBERED);
        if first == node {
            return;
        }

        let evidence_source = if self.reads_log_files {
            "A log line says so."
        } else {
            "The observed messages or status reports show this."
        };
        let leader_fact = |when, node| ConflictingFact {
            when,
            node: Some(node),
            title: format!("{node} is the leader of term {term}"),
            text: evidence_source.to_string(),
        };
        let facts = vec![leader_fact(first_seen, first), leader_fact(when, node)];
        let evidence = Evidence::TwoLeaders { term: Term(term), first, second: node };
        let violation = Violation { property: Property::ElectionSafety, evidence };
        self.record_violation(when, violation, facts);
    }
}
