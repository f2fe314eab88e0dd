//! An index of the notable events on a branch. It provides the timeline's marks and terms, the
//! charts, and the targets for jumping to the next or previous landmark.

use std::collections::VecDeque;

use kvorum_determinism::bounded::push_bounded;
use kvorum_determinism::time::Time;
use kvorum_raft::store::Outcome;
use kvorum_raft::{NodeId, Note};
use kvorum_script::recording::{Instant, RunPosition};
use kvorum_sim::cluster::{
    Answer, Cluster, DiskState, Fact, FactKind, Fault, RaftChange, RoleKind,
};

use super::changes::NodeChanges;
use super::charts::{ChartCounters, Charts};
use super::clients;
use crate::view::{Landmark, MarkKind, MarkView, TermView, Timeline};

/// This limit applies separately to marks and to terms. It's enough for more than an hour of a busy
/// cluster.
const MAX_MARKS: usize = 100_000;

/// The notable events on a branch, from its start to the furthest point that has been run.
#[derive(Clone, Debug, Default)]
pub struct EventIndex {
    timeline: Timeline,
    /// The position of each mark in `timeline`, in the same order.
    mark_positions: VecDeque<RunPosition>,
    /// The position at which each term in `timeline` began, in the same order.
    term_positions: VecDeque<RunPosition>,
    /// The position of the last mark that was evicted to stay within [`MAX_MARKS`].
    last_evicted: Option<RunPosition>,
    counters: ChartCounters,
    pub(crate) changes: NodeChanges,
    /// The positions at which a write was acknowledged to a named client, such as `curl`.
    acked_writes: Vec<RunPosition>,
}

impl EventIndex {
    /// Creates the index for a new run, which may have inherited a leader from an earlier run.
    pub(crate) fn new(cluster: &Cluster) -> Self {
        let mut index = Self::default();
        if let Some(leader) = cluster.leader()
            && let Some(term) = cluster.machine(leader).and_then(|machine| machine.leads())
        {
            index.timeline.terms.push_back(TermView { term: term.0, from: Time::ZERO });
            index.term_positions.push_back(RunPosition::default());
            index.counters.begin_reign(leader, term.0, RunPosition::default());
        }
        index
    }

    /// Counts the writes that were acknowledged to named clients, such as `curl`, after `position`.
    pub(crate) fn writes_after(&self, position: RunPosition) -> u64 {
        let earlier_count = self.acked_writes.partition_point(|acked_at| *acked_at <= position);
        (self.acked_writes.len() - earlier_count) as u64
    }

    /// Adds a fact that was reported at `position` to the charts, the timeline, and the other parts
    /// of the index.
    pub fn note(&mut self, position: RunPosition, fact: &Fact) {
        self.counters.record(position, fact);
        self.changes.record(position, &fact.what);
        self.record_new_term(position, fact);

        if is_acked_named_write(&fact.what) {
            self.acked_writes.push(position);
        }
        if let Some(kind) = mark_kind(&fact.what) {
            self.push_mark(position, kind);
        }
    }

    /// Starts a new term on the timeline if the fact shows a node entering the highest term so far.
    fn record_new_term(&mut self, position: RunPosition, fact: &Fact) {
        let term = match &fact.what {
            FactKind::Server(_, Note::StoodForElection { term, .. })
            | FactKind::Shifted(_, RaftChange::Became { term, .. }) => term.0,
            _ => return,
        };

        let highest_term = self.timeline.terms.back().map_or(0, |last| last.term);
        if term > highest_term {
            push_bounded(&mut self.timeline.terms, TermView { term, from: fact.at }, MAX_MARKS);
            push_bounded(&mut self.term_positions, position, MAX_MARKS);
        }
    }

    /// Records that a program has started on a node. If the node was a leader, it no longer is.
    pub(crate) fn record_program_start(&mut self, position: RunPosition, node: NodeId) {
        self.counters.record_program_start(position, node);
    }

    /// Marks a property violation on the timeline.
    pub fn violated(&mut self, position: RunPosition) {
        self.push_mark(position, MarkKind::Violation);
    }

    /// Copies the index up to `end`, for a branch that forks there. The copy has no spare capacity,
    /// since a run can have many short branches.
    pub(crate) fn until(&self, end: RunPosition) -> Self {
        let term_count = self.term_positions.partition_point(|position| *position <= end);
        let mark_count = self.mark_positions.partition_point(|position| *position <= end);
        let write_count = self.acked_writes.partition_point(|position| *position <= end);

        Self {
            timeline: self.timeline.prefix(term_count, mark_count),
            mark_positions: self.mark_positions.range(..mark_count).copied().collect(),
            term_positions: self.term_positions.range(..term_count).copied().collect(),
            last_evicted: self.last_evicted.map(|position| position.min(end)),
            counters: self.counters.until(end),
            changes: self.changes.until(end),
            acked_writes: self.acked_writes[..write_count].to_vec(),
        }
    }

    pub fn timeline(&self) -> &Timeline {
        &self.timeline
    }

    /// Lists the kind of each timeline mark after `position`, oldest first.
    pub fn kinds_after(&self, position: RunPosition) -> impl Iterator<Item = MarkKind> {
        let earlier_count = self.mark_positions.partition_point(|marked_at| *marked_at <= position);
        self.timeline.marks().iter().skip(earlier_count).map(|mark| mark.kind)
    }

    /// Builds the charts for a branch that has run up to `end`.
    pub fn charts(&self, end: Time) -> Charts {
        self.counters.charts(end)
    }

    /// Finds the instant of the first matching timeline mark after `after`.
    pub fn next(&self, is_match: impl Fn(MarkKind) -> bool, after: Instant) -> Option<Instant> {
        let start = self.mark_positions.partition_point(|position| position.instant <= after);
        (start..self.mark_positions.len()).find_map(|index| self.instant_if_match(index, &is_match))
    }

    /// Finds the instant of the last matching timeline mark before `before`.
    pub fn previous(
        &self,
        is_match: impl Fn(MarkKind) -> bool,
        before: Instant,
    ) -> Option<Instant> {
        let end = self.mark_positions.partition_point(|position| position.instant < before);
        (0..end).rev().find_map(|index| self.instant_if_match(index, &is_match))
    }

    /// Returns the instant of the timeline mark at `index` if its kind matches.
    fn instant_if_match(
        &self,
        index: usize,
        is_match: impl Fn(MarkKind) -> bool,
    ) -> Option<Instant> {
        let mark = self.timeline.marks().get(index)?;
        is_match(mark.kind).then(|| self.mark_positions[index].instant)
    }

    /// Whether any marks after this instant have been evicted, so that a search could miss them.
    pub(crate) fn has_evicted_after(&self, after: Instant) -> bool {
        self.last_evicted.is_some_and(|position| position.instant > after)
    }

    /// Whether any marks have been evicted because the timeline was full.
    pub(crate) fn has_evicted_marks(&self) -> bool {
        self.last_evicted.is_some()
    }

    /// Whether the timeline has a mark for this landmark after the given instant.
    pub(crate) fn has_landmark_after(&self, landmark: Landmark, after: Instant) -> bool {
        self.next(|kind| landmark.includes(kind), after).is_some()
    }

    /// The instant of the last mark on the timeline.
    pub(crate) fn last(&self) -> Option<Instant> {
        self.mark_positions.back().map(|position| position.instant)
    }

    /// Adds a mark to the timeline, evicting the oldest one if the timeline is full.
    fn push_mark(&mut self, position: RunPosition, kind: MarkKind) {
        if self.timeline.marks().len() == MAX_MARKS {
            self.timeline.pop_oldest_mark();
            self.last_evicted = self.mark_positions.pop_front();
        }

        self.timeline.push_mark(MarkView { at: position.instant.at, kind });
        self.mark_positions.push_back(position);
    }
}

/// Whether a fact acknowledges a write to a named client such as `curl`, as opposed to the user's
/// own client or a background workload.
fn is_acked_named_write(fact: &FactKind) -> bool {
    let FactKind::Answered { client, answer, .. } = fact else { return false };
    let is_named_client = client.is_by_hand() && !client.is_own();
    is_named_client && matches!(answer, Answer::Outcome(Outcome::Written | Outcome::Deleted))
}

/// The kind of mark that a fact leaves on the timeline, if any.
fn mark_kind(fact: &FactKind) -> Option<MarkKind> {
    match fact {
        FactKind::Server(_, Note::BecameLeader { .. })
        | FactKind::Shifted(_, RaftChange::Became { role: RoleKind::Leader, .. }) => {
            Some(MarkKind::Elected)
        }
        FactKind::Server(_, Note::Committed { .. })
        | FactKind::Shifted(_, RaftChange::Committed { leads: true, .. }) => Some(MarkKind::Commit),
        FactKind::Answered { .. } if fact.is_by_hand() => Some(MarkKind::Answer),
        FactKind::Actor(fact) => clients::mark_kind(fact),
        FactKind::Failed(..) => Some(MarkKind::Fault),
        FactKind::Fault(fault) => Some(fault_mark_kind(fault)),
        _ => None,
    }
}

/// Classifies a [`Fault`] for the timeline, depending on whether it breaks or repairs something.
fn fault_mark_kind(fault: &Fault) -> MarkKind {
    match fault {
        Fault::Killed { .. }
        | Fault::Wiped(_)
        | Fault::ClockSet(..)
        | Fault::DiskSet(_, DiskState::Full | DiskState::Failing | DiskState::Lying)
        | Fault::Stopped { .. }
        | Fault::Ended { .. }
        | Fault::Lied { .. }
        | Fault::Paused(_)
        | Fault::Partitioned(_)
        | Fault::Cut(..) => MarkKind::Fault,
        Fault::Restarted { .. }
        | Fault::Relaunched { .. }
        | Fault::DiskSet(_, DiskState::Good)
        | Fault::Resumed(_)
        | Fault::Healed
        | Fault::Mended(..) => MarkKind::Repair,
    }
}

#[cfg(test)]
mod tests;
