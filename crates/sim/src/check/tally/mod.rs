//! Counts events of a run, for expectations such as `count terms-without-leader at least 3`.
//!
//! [`Metric`] lists the counters. The tally observes a run as the judges do, but reports no
//! violations.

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

/// A write is slow if it has no answer after this long.
pub const SLOW_WRITE_THRESHOLD: Duration = Duration::from_millis(500);

impl Metric {
    /// All of them in the order of the enum, with their names in the script language.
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

    /// Its name in the script language.
    pub const fn name(self) -> &'static str {
        Self::TABLE[self as usize].0
    }
}

/// The counters of a run.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    terms: Terms,
    requests: Requests,
    /// The writes that were acknowledged before the last election was won.
    before_election: u64,
}

/// The terms that servers were in.
#[derive(Clone, Debug, Default)]
struct Terms {
    /// Each of them, and whether it had a leader.
    all: SortedMap<Term, bool>,
    /// The highest of them.
    latest: (Term, bool),
    with_leader: u64,
}

impl Tally {
    /// Observes a server after an event.
    pub fn observe(&mut self, saw: &Observation<'_>) {
        let (latest, had_leader) = self.terms.latest;
        // After nearly every event there is nothing new.
        if saw.current_term != latest || (saw.is_leader && !had_leader) {
            self.terms.observe(saw.current_term, saw.is_leader);
            if self.terms.latest != (latest, had_leader) && self.terms.latest.1 {
                self.before_election = self.requests.acknowledged;
            }
        }
    }

    /// A client has begun an operation.
    pub fn began(&mut self, now: Time, id: RequestId, operation: &Operation) {
        self.requests.began(now, id, operation);
    }

    /// A client's operation has ended. `wrote` is the write's place in its session, if it was one.
    pub fn ended(
        &mut self,
        now: Time,
        id: RequestId,
        (answer, wrote): (&Answer, Option<(SessionId, Seq)>),
        clients: &Clients,
    ) {
        self.requests.ended(now, id, (answer, wrote), clients);
    }

    /// The number of terms that nodes were in.
    pub(super) fn terms(&self) -> u64 {
        self.terms.all.len() as u64
    }

    /// A counter's value; 0 for the counters that `Run::count` computes itself.
    pub(super) fn count(&self, counted: Metric, now: Time) -> u64 {
        match counted {
            Metric::Leaders | Metric::OverwrittenEntries => 0,
            Metric::TermsWithLeader => self.terms.with_leader,
            Metric::TermsWithoutLeader => self.terms.without_leader(),
            Metric::AcknowledgedWrites => self.requests.acknowledged,
            Metric::WritesSinceElection => self.requests.acknowledged - self.before_election,
            Metric::SlowWrites => self.requests.slow(now),
            Metric::FailedWrites => self.requests.failed,
            Metric::StaleReads => self.requests.stale,
        }
    }
}

impl Terms {
    fn observe(&mut self, term: Term, leads: bool) {
        // Every server begins in term 0, in which nobody leads.
        if term == Term::default() {
            return;
        }
        let had_leader = self.all.or_default(term);
        self.with_leader += u64::from(leads && !*had_leader);
        *had_leader |= leads;
        self.latest = self.latest.max((term, *had_leader));
    }

    fn without_leader(&self) -> u64 {
        let is_open = !self.all.is_empty() && !self.latest.1;
        self.all.len() as u64 - self.with_leader - u64::from(is_open)
    }
}

#[cfg(test)]
mod tests;
