//! Leader election, as described in sections 5.2 and 5.4.1 of the paper.
//!
//! Start at `on_election_timeout` for the candidate's side of an election, or at `on_request_vote`
//! for the voter's side. Two features go beyond the election in Figure 2.
//!
//! # PreVote
//!
//! Before it starts a new term, a node asks the others whether they would vote for it (thesis,
//! section 9.6). Otherwise, a partitioned node would keep incrementing its term, and would force a
//! healthy leader to step down when the partition healed.
//!
//! # Leader stickiness
//!
//! After hearing from a leader, a node denies vote requests for the minimum election timeout
//! (paper, section 6; thesis, section 4.2.3). Leases depend on this waiting period, so it also
//! covers some less obvious cases:
//!
//! * The node denies requests for its current term as well as for higher terms, because it may have
//!   learned about the current term from another node.
//! * A node waits for the same period after a restart, because it doesn't remember when it last
//!   heard from a leader.
//! * A candidate doesn't count its own vote during the period.
//! * The node also denies PreVote requests, and it doesn't adopt the candidate's term.

use kvorum_determinism::sorted::SortedSet;
use kvorum_determinism::time::Time;

use super::leader::Leader;
use super::{Node, Role};
use crate::invariants::Invariant;
use crate::{
    Agreement, Effects, Index, Message, NodeId, Note, Payload, Position, RefusedVote, Rule,
    StepDown, Term,
};

/// The state that only a candidate keeps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Candidate {
    is_pre_vote: bool,
    /// Whether the leader asked for this election (thesis, section 3.10).
    is_transfer: bool,
    /// The nodes that have granted a vote, or a pre-vote during the PreVote phase.
    votes: SortedSet<NodeId>,
}

impl Candidate {
    /// Whether the candidate is still collecting pre-votes, and so hasn't started a new term yet
    /// (thesis, section 9.6).
    pub fn is_pre_vote(&self) -> bool {
        self.is_pre_vote
    }
}

/// Why a node is starting an election.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ElectionCause {
    /// Its election timer expired.
    Timeout,
    /// The leader is transferring leadership to it (thesis, section 3.10).
    Transfer,
}

#[derive(Clone, Copy)]
pub(super) struct RequestVoteArgs {
    /// The candidate's last entry, which Figure 2 calls `lastLogIndex` and `lastLogTerm`.
    pub(super) last_log: Option<Position>,
    /// Whether the leader asked for this election.
    pub(super) is_transfer: bool,
}

/// The candidate's side of an election.
impl Node {
    /// Whether this node may start an election. Normally only voters may, but a node that's being
    /// removed or demoted still counts as one until it knows that the change is committed.
    pub(super) fn may_start_election(&self) -> bool {
        // This rule isn't part of Raft. It shows what goes wrong with a fixed leader.
        if self.obeys(Rule::FirstNodeLeads) {
            return self.config().voters().first() == Some(&self.id);
        }
        self.counts_as_voter()
    }

    /// Tries to become the leader, either because no leader has been in touch or because the last
    /// election had no winner (Figure 2, rules for followers and candidates).
    pub(super) fn on_election_timeout(&mut self, now: Time, effects: &mut Effects) {
        if self.uses_pre_vote() {
            self.start_pre_vote(now, effects);
        } else {
            self.start_election(now, ElectionCause::Timeout, effects);
        }
    }

    /// Whether a timeout leads to a PreVote round. A fixed leader needs no votes, so it skips that.
    fn uses_pre_vote(&self) -> bool {
        self.obeys(Rule::PreVote) && !self.obeys(Rule::FirstNodeLeads)
    }

    /// Asks the voters whether they would elect this node, without starting a new term. That way,
    /// a node that can't win doesn't disrupt the cluster (thesis, section 9.6).
    fn start_pre_vote(&mut self, now: Time, effects: &mut Effects) {
        let waited = now.since(self.election_timer.started_at);
        effects.notes.push(Note::AskedForPreVotes { term: self.current_term.next(), waited });

        self.role = Role::Candidate(Candidate { is_pre_vote: true, ..Candidate::default() });
        self.reset_election_timer(now);

        // No persistent state has changed, so these requests don't have to wait for the disk.
        let last = self.log.last();
        for voter in self.other_voters() {
            effects.messages.push(self.envelope(voter, Message::PreVote { last }));
        }

        // Count our own pre-vote, unless we're still loyal to a recent leader.
        let vote_granted = !self.is_sticky(now);
        self.on_pre_vote_response(now, self.id, vote_granted, effects);
    }

    /// Counts a pre-vote, and starts the real election once a majority has granted one.
    pub(super) fn on_pre_vote_response(
        &mut self,
        now: Time,
        from: NodeId,
        vote_granted: bool,
        effects: &mut Effects,
    ) {
        let Role::Candidate(candidate) = &mut self.role else { return };
        if !candidate.is_pre_vote || !vote_granted {
            return;
        }

        candidate.votes.insert(from);
        let has_majority = self.count_votes().is_some_and(Agreement::decides);
        if has_majority {
            self.start_election(now, ElectionCause::Timeout, effects);
        }
    }

    /// Becomes a candidate in a new term and requests votes (Figure 2, rules for candidates).
    pub(super) fn start_election(
        &mut self,
        now: Time,
        cause: ElectionCause,
        effects: &mut Effects,
    ) {
        let is_transfer = cause == ElectionCause::Transfer;

        // The event log shows how long the timer ran, but only if it led directly to this election.
        let waited = if is_transfer || self.uses_pre_vote() {
            None
        } else {
            Some(now.since(self.election_timer.started_at))
        };

        // Increment the term. Reusing one would let us vote in it twice, so it could end up with
        // two leaders (section 5.2). Term 0 never has a leader, even if this rule is off.
        if self.obeys(Rule::TermGrows) || self.current_term == Term::default() {
            self.enter_term(self.current_term.next());
        }

        // Vote for ourselves. `count_own_vote` counts this vote once it's on disk.
        self.voted_for = Some(self.id);
        self.disk.term_or_vote_changed();
        self.role = Role::Candidate(Candidate { is_transfer, ..Candidate::default() });

        // If the vote is split, this timer starts the next election.
        self.reset_election_timer(now);

        let term = self.current_term;
        effects.notes.push(Note::StoodForElection { term, waited, transfer: is_transfer });
        if self.obeys(Rule::FirstNodeLeads) {
            self.become_leader(now, effects);
            return;
        }

        // The requests wait for the disk, so that a crash can't make us forget this term and vote.
        let last = self.log.last();
        for voter in self.other_voters() {
            let request = Message::RequestVote { last, transfer: is_transfer };
            self.disk.send_when_durable(self.envelope(voter, request));
        }
    }

    /// All voters except this node, including the outgoing voters of a joint configuration.
    fn other_voters(&self) -> Vec<NodeId> {
        self.config().all_voters().filter(|voter| *voter != self.id).collect()
    }

    /// Counts a candidate's vote for itself, under the same conditions as any other node's vote.
    pub(super) fn count_own_vote(&mut self, now: Time, effects: &mut Effects) {
        let Role::Candidate(candidate) = &self.role else { return };

        // The previous leader may still hold a lease, unless it asked for this election.
        if self.is_sticky(now) && !candidate.is_transfer {
            return;
        }

        // If a crash erased the vote, we could vote for another candidate in the same term.
        if self.obeys(Rule::VoteOnDisk) && self.awaits_disk() {
            return;
        }

        let vote_granted = true;
        self.on_vote_response(now, self.id, vote_granted, effects);
    }

    /// Counts a vote from the current term, and becomes the leader once a majority has granted one
    /// (Figure 2, rules for candidates). Any two majorities overlap and each node votes only once,
    /// so a term can't have two winners (section 5.2).
    pub(super) fn on_vote_response(
        &mut self,
        now: Time,
        from: NodeId,
        vote_granted: bool,
        effects: &mut Effects,
    ) {
        let Role::Candidate(candidate) = &mut self.role else { return };
        if !vote_granted {
            return;
        }
        // A late vote from our previous election must not be mixed in with pre-votes.
        if candidate.is_pre_vote {
            return;
        }
        let is_new_vote = candidate.votes.insert(from);
        if !is_new_vote {
            return;
        }

        let Some(votes) = self.count_votes() else { return };
        effects.notes.push(Note::CountedVote { from, votes });

        let has_majority = votes.decides();
        if has_majority {
            self.become_leader(now, effects);
        }
    }

    /// Takes over as the leader, and contacts the followers right away so that they don't start
    /// another election (Figure 2, rules for leaders).
    fn become_leader(&mut self, now: Time, effects: &mut Effects) {
        if let Some(votes) = self.count_votes() {
            effects.notes.push(Note::BecameLeader { term: self.current_term, votes });
        }

        // Assume that every follower's log matches ours until it tells us otherwise (section 5.3).
        let next_index = Index::after(self.log.last_index());
        let heartbeat_due = now + self.settings.heartbeat_interval;
        let mut leader = Leader::new(now, heartbeat_due);
        leader.track_members(now, self.id, self.config(), next_index);
        self.role = Role::Leader(leader);

        // We can't commit older entries or serve reads until we commit an entry from our own term.
        // Without a no-op entry, that would have to wait for a client's next write (section 8).
        if self.obeys(Rule::NoOp) {
            let result = self.propose(now, Payload::Noop, effects);
            assert!(result.is_ok(), "a leader must accept its own no-op");
        } else {
            self.heartbeat(now, effects);
        }
    }

    /// Returns how many votes a candidate has and how many it needs, or `None` in other roles. A
    /// joint configuration has two sets of voters, so this reports the one that's further behind.
    pub fn tally(&self) -> Option<(usize, usize)> {
        let count = self.count_votes()?.half_that_lacks_most();
        Some((count.agree, count.needed))
    }

    /// Counts a candidate's votes, or returns `None` in other roles. Only current voters count, so
    /// a candidate that's being removed doesn't count its own vote (thesis, section 4.2.2).
    fn count_votes(&self) -> Option<Agreement> {
        let Role::Candidate(candidate) = &self.role else { return None };
        Some(self.agreement_of(|voter| candidate.votes.contains(&voter)))
    }

    /// Counts the current voters for which `agrees` returns true, along with how many are needed
    /// for a quorum.
    pub fn agreement_of(&self, agrees: impl FnMut(NodeId) -> bool) -> Agreement {
        Agreement::count(self.config(), self.settings.rules, agrees)
    }
}

/// The voter's side of an election.
impl Node {
    /// Grants or denies a vote (Figure 2, RequestVote RPC).
    pub(super) fn on_request_vote(
        &mut self,
        now: Time,
        candidate: NodeId,
        term: Term,
        request: RequestVoteArgs,
        effects: &mut Effects,
    ) {
        if let Err(why) = self.check_vote_request(now, candidate, term, request) {
            effects.notes.push(Note::RefusedVote { candidate, term, why });
            let response = Message::RequestVoteResponse { vote_granted: false };
            effects.messages.push(self.envelope(candidate, response));
            return;
        }

        // If this is a duplicate request, the vote is already recorded.
        if self.voted_for.is_none() {
            self.voted_for = Some(candidate);
            self.disk.term_or_vote_changed();
        }

        // Give the candidate time to win before we compete with it (Figure 2, rules for followers).
        self.reset_election_timer(now);

        // With the election restriction off, our log may be newer. The event log points that out.
        let newer = self.last_entry_if_newer_than(request.last_log);
        effects.notes.push(Note::Voted { candidate, term, last: request.last_log, newer });

        // Hold the response until the vote is on disk. Otherwise, we could crash, forget the vote,
        // and help elect a second leader in the same term.
        let response = Message::RequestVoteResponse { vote_granted: true };
        let response = self.envelope(candidate, response);
        if self.obeys(Rule::VoteOnDisk) {
            self.disk.send_when_durable(response);
        } else {
            effects.messages.push(response);
        }
    }

    /// Checks whether `candidate` may have our vote, following the numbered steps for the receiver
    /// of RequestVote in Figure 2.
    fn check_vote_request(
        &self,
        now: Time,
        candidate: NodeId,
        term: Term,
        request: RequestVoteArgs,
    ) -> Result<(), RefusedVote> {
        // Step 1: Deny a candidate from an earlier term (section 5.1).
        if term < self.current_term {
            return Err(RefusedVote::OldTerm { current_term: self.current_term });
        }

        // Step 2: Vote for only one candidate per term, or two could win (section 5.2), and only
        // for one whose log is up to date.
        if let Some(voted_for) = self.voted_for
            && voted_for != candidate
        {
            return Err(RefusedVote::VotedFor(voted_for));
        }
        self.check_log_is_up_to_date(request.last_log)?;

        // This check isn't in Figure 2. The previous leader may still hold a lease (thesis,
        // sections 4.2.3 and 6.4.1). That's no concern if it asked for this election, or if we're
        // only repeating a vote.
        let is_repeat = self.voted_for == Some(candidate);
        if self.is_sticky(now) && !request.is_transfer && !is_repeat {
            return Err(RefusedVote::HeardLately);
        }
        Ok(())
    }

    /// Enforces the election restriction: a candidate's log must be at least as up to date as ours
    /// (section 5.4.1). Otherwise, a node that's missing committed entries could become the leader
    /// and overwrite them.
    fn check_log_is_up_to_date(&self, candidate_last: Option<Position>) -> Result<(), RefusedVote> {
        if self.obeys(Rule::ElectionRestriction)
            && let Some(own_last) = self.last_entry_if_newer_than(candidate_last)
        {
            return Err(RefusedVote::LogIsNewer { own: own_last, candidates: candidate_last });
        }
        Ok(())
    }

    /// Returns our last entry if our log is more up to date than one that ends at `other_last`.
    /// Positions compare by term and then by index, just as section 5.4.1 requires.
    fn last_entry_if_newer_than(&self, other_last: Option<Position>) -> Option<Position> {
        let own_last = self.log.last();
        if own_last > other_last { own_last } else { None }
    }

    /// Tells a candidate whether we would vote for it in the next term (thesis, section 9.6).
    /// Unlike a real vote, this promises nothing, so we don't record it or reset our timer.
    pub(super) fn on_pre_vote(
        &mut self,
        now: Time,
        candidate: NodeId,
        term: Term,
        last_log: Option<Position>,
        effects: &mut Effects,
    ) {
        let refused = self.check_pre_vote_request(now, term, last_log).err();
        effects.notes.push(Note::AnsweredPreVote { candidate, term: term.next(), refused });

        let response = Message::PreVoteResponse { vote_granted: refused.is_none() };
        effects.messages.push(self.envelope(candidate, response));
    }

    /// Checks whether a candidate may have our pre-vote (thesis, section 9.6). `voted_for` doesn't
    /// matter here, because the candidate is asking about the next term.
    fn check_pre_vote_request(
        &self,
        now: Time,
        term: Term,
        last_log: Option<Position>,
    ) -> Result<(), RefusedVote> {
        if term < self.current_term {
            return Err(RefusedVote::OldTerm { current_term: self.current_term });
        }

        match self.leader() {
            // An active leader doesn't need replacing. This check is part of PreVote itself, so it
            // applies even if leader stickiness is off.
            Some(leader) if leader == self.id || now < self.sticky_until => {
                Err(RefusedVote::HasLeader(leader))
            }
            // We may have heard from a leader just before a restart or a change of term.
            None if self.is_sticky(now) => Err(RefusedVote::JustStarted),
            _ => self.check_log_is_up_to_date(last_log),
        }
    }

    /// Follows `leader`, which has just contacted us in the current term. A candidate gives up its
    /// election, since the term already has a winner (Figure 2, rules for candidates).
    pub(super) fn recognize_leader(&mut self, now: Time, leader: NodeId, effects: &mut Effects) {
        if self.is_leader() {
            // A term can have two leaders only if one of Raft's assumptions was broken.
            assert!(
                !self.can_assert(Invariant::OneLeader),
                "{} and {leader} lead the same term",
                self.id
            );
        }

        let is_already_following =
            matches!(self.role, Role::Follower { leader: Some(known) } if known == leader);
        if !is_already_following {
            self.become_follower(Some(leader), StepDown::LeaderExists(leader), effects);
        }

        // The leader is alive, so hold off on voting for others or starting our own election.
        self.sticky_until = now + self.settings.election_timeout_min;
        self.reset_election_timer(now);
    }

    /// Whether leader stickiness keeps this node from voting, because it has heard from a leader
    /// within the minimum election timeout, or may have before a restart (thesis, section 4.2.3).
    /// Voting sooner could elect a new leader while the old one is serving reads from its lease.
    fn is_sticky(&self, now: Time) -> bool {
        self.obeys(Rule::LeaderStickiness) && now < self.sticky_until
    }

    /// Returns a reason not to adopt a candidate's higher term if the current leader may still be
    /// active (thesis, section 4.2.3).
    pub(super) fn reason_to_keep_term(&self, now: Time) -> Option<RefusedVote> {
        if !self.obeys(Rule::LeaderStickiness) {
            return None;
        }

        // A leader receives no heartbeats, so it goes by its followers' responses instead.
        let leader = self.leader();
        let is_leader_active = if leader == Some(self.id) {
            self.has_recent_quorum(now, self.settings.election_timeout_min)
        } else {
            now < self.sticky_until
        };
        if !is_leader_active {
            return None;
        }

        match leader {
            Some(leader) => Some(RefusedVote::HasLeader(leader)),
            None => Some(RefusedVote::JustStarted),
        }
    }
}
