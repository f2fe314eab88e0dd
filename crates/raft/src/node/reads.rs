//! Reads without the log (thesis, section 6.4).
//!
//! *ReadIndex*: the leader notes its commit index, confirms its leadership with one round of
//! heartbeats, and lets the read be served once the state machine has reached that index. A new
//! leader doesn't know the commit index until it has committed an entry of its own term, so reads
//! wait for that.
//!
//! *Leases* (section 6.4.1) save the round. A node grants no vote for the minimum election timeout
//! after it has heard from the leader (the rule `leader-stickiness`). So the leader may answer at
//! once for that long after it *sent* a round that a majority has acknowledged. The lease is
//! shortened for clock drift: if each clock runs at a rate between 1 - d and 1 + d, the factor is
//! (1 - d) / (1 + d).

use kvorum_determinism::time::Time;

use super::leader::QuorumAck;
use super::{Node, Role};
use crate::quorum::reached_by_majority;
use crate::{Effects, Index, Note, ReadAnswer, ReadId, ReadMode, ReadProof, Rule};

/// A read that the leader has accepted but not yet confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PendingRead {
    pub(super) id: ReadId,
    pub(super) mode: ReadMode,
    pub(super) phase: ReadPhase,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReadPhase {
    /// Waits for the first commit of the leader's term.
    Waiting,
    /// Waits for a majority to answer this round or a later one.
    Confirming { read_index: Option<Index>, round: u64 },
}

impl Node {
    /// Accepts a read, or redirects it if this node is not the leader.
    pub(super) fn read(&mut self, now: Time, id: ReadId, mode: ReadMode, effects: &mut Effects) {
        let (leader, last_applied) = (self.leader(), self.last_applied);
        let Role::Leader(state) = &mut self.role else {
            effects.reads.push(ReadAnswer::NotLeader { id, leader });
            return;
        };
        if mode == ReadMode::Leader {
            effects.reads.push(ReadAnswer::Ready { id, read_index: last_applied });
            return;
        }
        state.reads.push_back(PendingRead { id, mode, phase: ReadPhase::Waiting });
        self.confirm_reads(now, effects);
    }

    /// Until when this leader's lease lasts by its own clock; `None` without one.
    pub fn lease_end(&self) -> Option<Time> {
        let Role::Leader(leader) = &self.role else { return None };
        // A program does not promise to withhold its vote while it hears a leader.
        if leader.lease_is_void || self.settings.lapses.has_programs() {
            return None;
        }
        debug_assert_eq!(
            leader.answered,
            self.compute_quorum_ack(),
            "{}: must be updated after each change",
            self.id
        );
        let since = leader.answered?.sent_at?;
        Some(since + self.settings.lease())
    }

    /// Computes the latest round that a majority has acknowledged.
    fn compute_quorum_ack(&self) -> Option<QuorumAck> {
        let Role::Leader(leader) = &self.role else { return None };
        let (config, rules) = (self.config(), self.settings.rules);
        let round = |id| match leader.followers.get(&id) {
            Some(progress) => Some(progress.round),
            None => (id == self.id).then_some(u64::MAX),
        };
        let sent_at = |id| match leader.followers.get(&id) {
            Some(progress) => progress.answered_sent_at,
            None => (id == self.id).then_some(leader.round_began),
        };
        Some(QuorumAck {
            round: reached_by_majority(config, rules, round),
            sent_at: reached_by_majority(config, rules, sent_at),
        })
    }

    /// Refills the cache `Leader::answered` if it was invalidated.
    pub(super) fn refresh_quorum_ack(&mut self) {
        if matches!(&self.role, Role::Leader(leader) if leader.answered.is_none()) {
            let answered = self.compute_quorum_ack();
            if let Role::Leader(leader) = &mut self.role {
                leader.answered = answered;
            }
        }
    }

    /// Moves all reads on as far as they can go.
    pub(super) fn confirm_reads(&mut self, now: Time, effects: &mut Effects) {
        // This is called after every answer of a follower, and mostly there are no reads.
        if matches!(&self.role, Role::Leader(leader) if leader.reads.is_empty()) {
            return;
        }
        self.refresh_quorum_ack();
        self.serve_by_lease(now, effects);
        if self.start_confirming() {
            self.heartbeat(now, effects);
            self.refresh_quorum_ack();
        }
        let unasked = !self.obeys(Rule::ReadConfirmation);
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        while let Some(PendingRead { id, phase, .. }) = leader.reads.front().copied() {
            let ReadPhase::Confirming { read_index, round } = phase else {
                break;
            };
            let answered = leader.answered.and_then(|answered| answered.round);
            let confirmed = unasked || answered >= Some(round);
            if !confirmed {
                break;
            }
            leader.reads.pop_front();
            let by = if unasked { ReadProof::None } else { ReadProof::Round };
            effects.notes.push(Note::ConfirmedRead { read_index, by });
            effects.reads.push(ReadAnswer::Ready { id, read_index });
        }
    }

    /// Answers the reads for which a lease is enough, while there is a lease.
    fn serve_by_lease(&mut self, now: Time, effects: &mut Effects) {
        let read_index = self.commit_index;
        let Role::Leader(leader) = &self.role else { return };
        let asked = leader.reads.iter().any(|read| read.mode == ReadMode::Lease);
        if !asked || !self.has_committed_own_term() || self.lease_end().is_none_or(|end| end <= now)
        {
            return;
        }
        let Role::Leader(leader) = &mut self.role else { return };
        leader.reads.retain(|read| {
            let served = read.mode == ReadMode::Lease;
            if served {
                effects.notes.push(Note::ConfirmedRead { read_index, by: ReadProof::Lease });
                effects.reads.push(ReadAnswer::Ready { id: read.id, read_index });
            }
            !served
        });
    }

    /// Whether an entry of the current term is known to be committed.
    pub fn has_committed_own_term(&self) -> bool {
        let committed = self.log.position(self.commit_index);
        committed.is_some_and(|last| last.term == self.current_term)
    }

    /// Whether it leads without an entry of its own term, as only a leader that writes no no-op
    /// entry does. Until a client writes, it can neither commit older entries nor answer a read.
    pub fn awaits_write(&self) -> bool {
        self.is_leader() && self.log.last().is_none_or(|last| last.term < self.current_term)
    }

    /// Assigns a read index and a round to waiting reads; returns whether there were any. They get
    /// the next round, because only messages sent after the read prove leadership.
    fn start_confirming(&mut self) -> bool {
        let read_index = self.commit_index;
        if !self.has_committed_own_term() {
            return false;
        }
        let Role::Leader(leader) = &mut self.role else {
            return false;
        };
        let round = leader.round + 1;
        let mut any = false;
        for read in leader.reads.iter_mut().filter(|read| read.phase == ReadPhase::Waiting) {
            read.phase = ReadPhase::Confirming { read_index, round };
            any = true;
        }
        any
    }
}
