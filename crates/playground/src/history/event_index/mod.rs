//! The marks on the timeline of a branch, and their positions.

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
use crate::view::{Landmark, MarkKind, MarkView, TermView, Timeline};

/// The maximum number of marks, and of terms; enough for more than an hour of a busy cluster.
const MAX_MARKS: usize = 100_000;

/// The marks of the timeline, from the beginning of a branch to its end.
#[derive(Clone, Debug, Default)]
pub struct EventIndex {
    timeline: Timeline,
    /// The positions of the timeline's marks and terms, element by element.
    positions: VecDeque<RunPosition>,
    terms: VecDeque<RunPosition>,
    /// The position of the last mark that was dropped.
    forgotten: Option<RunPosition>,
    counters: ChartCounters,
    pub(crate) changes: NodeChanges,
    /// The positions at which a write was acknowledged to a named client.
    writes: Vec<RunPosition>,
}

impl EventIndex {
    /// The index at the beginning of a run, which may have inherited a leader and its term.
    pub(crate) fn new(cluster: &Cluster) -> Self {
        let mut index = Self::default();
        if let Some(leader) = cluster.leader()
            && let Some(term) = cluster.server(leader).and_then(|server| server.leads())
        {
            index.timeline.terms.push_back(TermView { term: term.0, from: Time::ZERO });
            index.terms.push_back(RunPosition::default());
            index.counters.reign_begins(leader, term.0, RunPosition::default());
        }
        index
    }

    /// The number of writes that were acknowledged to named clients after a position.
    pub(crate) fn writes_after(&self, position: RunPosition) -> u64 {
        (self.writes.len() - self.writes.partition_point(|write| *write <= position)) as u64
    }

    /// Adds the mark of a fact, at the position where it was reported.
    pub fn note(&mut self, position: RunPosition, fact: &Fact) {
        self.counters.note(position, fact);
        self.changes.note(position, &fact.what);
        let terms = &mut self.timeline.terms;
        match &fact.what {
            FactKind::Server(_, Note::StoodForElection { term, .. })
            | FactKind::Shifted(_, RaftChange::Became { term, .. })
                if terms.back().map_or(0, |last| last.term) < term.0 =>
            {
                push_bounded(terms, TermView { term: term.0, from: fact.at }, MAX_MARKS);
                push_bounded(&mut self.terms, position, MAX_MARKS);
            }
            _ => {}
        }
        match &fact.what {
            FactKind::Failed(..) => self.mark(position, MarkKind::Fault),
            FactKind::Server(_, Note::BecameLeader { .. })
            | FactKind::Shifted(_, RaftChange::Became { stance: RoleKind::Leader, .. }) => {
                self.mark(position, MarkKind::Elected)
            }
            FactKind::Server(_, Note::Committed { .. })
            | FactKind::Shifted(_, RaftChange::Committed { leads: true, .. }) => {
                self.mark(position, MarkKind::Commit)
            }
            FactKind::Answered { client, answer, .. } if client.is_by_hand() => {
                if !client.is_own()
                    && matches!(answer, Answer::Outcome(Outcome::Written | Outcome::Deleted))
                {
                    self.writes.push(position);
                }
                self.mark(position, MarkKind::Answer)
            }
            FactKind::Fault(fault) => self.mark(position, kind_of(fault)),
            _ => {}
        }
    }

    /// Notes that the program of a node has started, which ends the reign of the process before it.
    pub(crate) fn started(&mut self, position: RunPosition, node: NodeId) {
        self.counters.started(position, node);
    }

    /// Adds the mark of a broken property.
    pub fn violated(&mut self, position: RunPosition) {
        self.mark(position, MarkKind::Violation);
    }

    /// A copy for a branch that forks at this position, without spare capacity.
    pub(crate) fn until(&self, end: RunPosition) -> Self {
        let terms = self.terms.partition_point(|position| *position <= end);
        let marks = self.positions.partition_point(|position| *position <= end);
        Self {
            timeline: self.timeline.first(terms, marks),
            positions: self.positions.range(..marks).copied().collect(),
            terms: self.terms.range(..terms).copied().collect(),
            forgotten: self.forgotten.map(|position| position.min(end)),
            counters: self.counters.until(end),
            changes: self.changes.until(end),
            writes: self.writes[..self.writes.partition_point(|write| *write <= end)].to_vec(),
        }
    }

    pub fn timeline(&self) -> &Timeline {
        &self.timeline
    }

    /// The kinds of the marks after a position.
    pub fn kinds_after(&self, position: RunPosition) -> impl Iterator<Item = MarkKind> {
        let first = self.positions.partition_point(|marked| *marked <= position);
        self.timeline.marks().iter().skip(first).map(|mark| mark.kind)
    }

    /// The charts, for a branch that was played up to `end`.
    pub fn charts(&self, end: Time) -> Charts {
        self.counters.charts(end)
    }

    /// The instant of the first wanted mark after an instant.
    pub fn next(&self, wanted: impl Fn(MarkKind) -> bool, after: Instant) -> Option<Instant> {
        let first = self.positions.partition_point(|position| position.instant <= after);
        (first..self.positions.len()).find_map(|index| self.mark_if(&wanted, index))
    }

    /// The instant of the last wanted mark before an instant.
    pub fn previous(&self, wanted: impl Fn(MarkKind) -> bool, before: Instant) -> Option<Instant> {
        let end = self.positions.partition_point(|position| position.instant < before);
        (0..end).rev().find_map(|index| self.mark_if(&wanted, index))
    }

    /// Whether marks after an instant were dropped.
    pub(crate) fn has_forgotten(&self, after: Instant) -> bool {
        self.forgotten.is_some_and(|position| position.instant > after)
    }

    /// Whether any marks were dropped.
    pub(crate) fn has_forgotten_any(&self) -> bool {
        self.forgotten.is_some()
    }

    /// Whether there is such a landmark after an instant.
    pub(crate) fn has_landmark_after(&self, landmark: Landmark, after: Instant) -> bool {
        self.next(|kind| landmark.includes(kind), after).is_some()
    }

    /// The instant of the last mark.
    pub(crate) fn last(&self) -> Option<Instant> {
        self.positions.back().map(|position| position.instant)
    }

    fn mark_if(&self, wanted: impl Fn(MarkKind) -> bool, index: usize) -> Option<Instant> {
        wanted(self.timeline.marks().get(index)?.kind).then(|| self.positions[index].instant)
    }

    fn mark(&mut self, position: RunPosition, kind: MarkKind) {
        if self.timeline.marks().len() == MAX_MARKS {
            self.timeline.forget_first_mark();
            self.forgotten = self.positions.pop_front();
        }
        self.timeline.mark(MarkView { at: position.instant.at, kind });
        self.positions.push_back(position);
    }
}

fn kind_of(fault: &Fault) -> MarkKind {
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
