//! Keeps the counters behind expectations such as `count terms-without-leader at least 3`.
//!
//! [`Metric`] lists the counters. The tally observes a run in the same way as the checkers, but it
//! never reports a violation.

mod requests;

use kvorum_determinism::sorted::SortedMap;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::Term;
use kvorum_raft::store::{Seq, SessionId};
use requests::Requests;

use super::clients::Clients;
use super::invariants::Observation;
use crate::cluster::{Answer, Operation, RequestId};

/// Something that can be counted in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Metric {
    /// Nodes that currently believe they're the leader.
    Leaders,
    /// Terms in which a node became the leader.
    TermsWithLeader,
    /// Terms that ended without a leader.
    TermsWithoutLeader,
    /// Log entries that were overwritten by a leader's entries.
    OverwrittenEntries,
    /// Writes that were executed and acknowledged to the client.
    AcknowledgedWrites,
    /// Writes that have been acknowledged since the most recent leader was elected.
    WritesSinceElection,
    /// Writes that waited at least [`SLOW_WRITE_THRESHOLD`] for a response, whether or not one
    /// eventually arrived.
    SlowWrites,
    /// Writes that were rejected or that the client gave up on.
    FailedWrites,
    /// Reads that returned an old value even though a newer write was acknowledged before the read
    /// began.
    StaleReads,
}

/// A write counts as slow once it has waited this long for a response.
pub const SLOW_WRITE_THRESHOLD: Duration = Duration::from_millis(500);

impl Metric {
    /// Every metric and its name in the script language. The order must match the enum's.
    pub const TABLE: [(&'static str, Self); 9] = [
        ("leaders", Self::Leaders),
        ("terms-with-leader", Self::TermsWithLeader),
        ("terms-without-leader", Self::TermsWithoutLeader),
        ("overwritten-entries", Self::OverwrittenEntries),
        ("acknowledged-writes", Self::AcknowledgedWrites),
        ("writes-since-election", Self::WritesSinceElection),
        ("slow-writes", Self::SlowWrites),
        ("failed-writes", Self::FailedWrites),
        ("stale-reads", Self::StaleReads),
    ];

    /// Returns the metric's name in the script language.
    pub const fn name(self) -> &'static str {
        Self::TABLE[self as usize].0
    }
}

/// The counters of a run.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    terms: Terms,
    requests: Requests,
    /// How many writes had been acknowledged when the latest leader was elected.
    writes_before_election: u64,
}

/// The terms that nodes have been in.
#[derive(Clone, Debug, Default)]
struct Terms {
    /// Whether each term has had a leader.
    has_leader: SortedMap<Term, bool>,
    latest: Term,
    latest_has_leader: bool,
    with_leader: u64,
}

impl Tally {
    /// Observes a node after an event, and counts any new term or leader.
    pub fn observe(&mut self, observation: &Observation<'_>) {
        let term = observation.current_term;

        // After almost every event, the node is still in the latest term and nothing has changed.
        let is_new_leader = observation.is_leader && !self.terms.latest_has_leader;
        if term == self.terms.latest && !is_new_leader {
            return;
        }

        self.terms.observe(term, observation.is_leader);

        let won_latest_election = term == self.terms.latest && self.terms.latest_has_leader;
        if won_latest_election {
            self.writes_before_election = self.requests.acknowledged_writes;
        }
    }

    /// Records that a client has started an operation.
    pub fn began(&mut self, now: Time, id: RequestId, operation: &Operation) {
        self.requests.began(now, id, operation);
    }

    /// Records that a client's operation has ended. If it was a write, `write_id` is its session
    /// and sequence number, which `clients` uses to look up its log index.
    pub fn ended(
        &mut self,
        now: Time,
        id: RequestId,
        (answer, write_id): (&Answer, Option<(SessionId, Seq)>),
        clients: &Clients,
    ) {
        self.requests.ended(now, id, answer, write_id, clients);
    }

    /// Returns how many different terms the nodes have been in, not counting term 0.
    pub(super) fn term_count(&self) -> u64 {
        self.terms.has_leader.len() as u64
    }

    /// Returns the current value of a counter.
    pub(super) fn count(&self, metric: Metric, now: Time) -> u64 {
        match metric {
            // These depend on state that the tally doesn't have, so `Run::count` computes them.
            Metric::Leaders | Metric::OverwrittenEntries => 0,
            Metric::TermsWithLeader => self.terms.with_leader,
            Metric::TermsWithoutLeader => self.terms.without_leader(),
            Metric::AcknowledgedWrites => self.requests.acknowledged_writes,
            Metric::WritesSinceElection => {
                self.requests.acknowledged_writes - self.writes_before_election
            }
            Metric::SlowWrites => self.requests.slow_writes(now),
            Metric::FailedWrites => self.requests.failed_writes,
            Metric::StaleReads => self.requests.stale_reads,
        }
    }
}

impl Terms {
    /// Records that a node is in `term`, and whether it's the leader of that term.
    fn observe(&mut self, term: Term, is_leader: bool) {
        // Nodes start in term 0, which never has an election.
        if term == Term::default() {
            return;
        }

        let has_leader = self.has_leader.or_default(term);
        if is_leader && !*has_leader {
            *has_leader = true;
            self.with_leader += 1;
        }

        if term >= self.latest {
            self.latest = term;
            self.latest_has_leader = *has_leader;
        }
    }

    /// Returns how many terms have ended without a leader.
    fn without_leader(&self) -> u64 {
        let leaderless = self.has_leader.len() as u64 - self.with_leader;

        // The latest term doesn't count, because its election can still succeed.
        let is_election_open = !self.has_leader.is_empty() && !self.latest_has_leader;
        if is_election_open { leaderless - 1 } else { leaderless }
    }
}

#[cfg(test)]
mod tests;
