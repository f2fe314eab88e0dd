//! Views of a run's branches: the list of branches, the comparison of two, and each one's timeline.

use std::collections::VecDeque;

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;

/// A long-running job and its progress as a percentage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JobProgress {
    /// Replaying the run to reach another moment.
    Seeking(u64),
    /// Opening a saved or shared run.
    Opening(u64),
    /// Replaying the run to find the causes of an event.
    Explaining(u64),
    /// Replaying the run with all rules on, to find the last moment at which a violation could have
    /// been avoided.
    Bisecting(u64),
}

/// The progress of the script that's running in the console.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScriptProgress {
    /// The current line number, starting at 1.
    pub line: usize,
    /// The total number of lines.
    pub lines: usize,
}

/// A branch of the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BranchView {
    /// By default, branches are named `A` through `Z`, then `AA`, and so on.
    pub name: String,
    /// The index of the branch that this one was forked from, and the time of the fork.
    pub left: Option<(usize, Time)>,
    /// Whether the branch was deleted. It stays in the list so that indexes don't change.
    pub is_gone: bool,
    /// Whether this is the branch on screen.
    pub current: bool,
    /// The number of recorded actions.
    pub actions: usize,
    /// The first event at which the branch diverges from its recording, if any.
    pub differs_from: Option<u64>,
}

/// A comparison of the current branch with another one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ComparisonView {
    /// The index of the other branch.
    pub with: usize,
    /// The time in the other branch. It follows the time on screen, but stops at that branch's end.
    pub at: Time,
    /// Where the branches diverge, or `None` while that's being computed.
    pub parting: Option<BranchDivergence>,
    /// The nodes that differ, or `None` while the other branch is catching up.
    pub nodes: Option<Vec<NodeDifference>>,
}

/// Where two branches diverge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BranchDivergence {
    /// No difference was found in the steps that were compared.
    Nowhere,
    /// The first step that differs in each branch. A step is `None` if its branch ends earlier.
    At { ours: Option<DivergentStep>, theirs: Option<DivergentStep> },
}

impl BranchDivergence {
    /// Returns the time of the earlier of the two divergent steps, or `None` if the branches don't
    /// diverge.
    pub fn at(&self) -> Option<Time> {
        match self {
            Self::Nowhere => None,
            Self::At { ours, theirs } => ours.iter().chain(theirs).map(|step| step.at).min(),
        }
    }
}

/// The step at which one branch diverges from another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DivergentStep {
    pub at: Time,
    /// The number of events up to and including this step.
    pub events: u64,
    /// A description of the step, or `None` if there's nothing to report.
    pub text: Option<String>,
}

/// How a node differs from another node, or from itself in another branch or at another time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeDifference {
    pub id: NodeId,
    /// The name and both values of each field that differs.
    pub rows: Vec<(&'static str, String, String)>,
}

/// A moment that the user has pinned in order to compare other moments with it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PinView {
    /// The position to jump to in order to see the pinned moment.
    pub spot: crate::view::Spot,
    pub at: Time,
    /// The name of the branch that contains the pinned moment.
    pub branch: String,
    /// Whether the pinned moment is the one on screen.
    pub is_shown: bool,
}

/// The terms and notable events of a whole branch, in chronological order. It's kept out of
/// [`View`](super::View) because an hour of cluster time produces many thousands of marks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Timeline {
    /// Each term that had a leader or a candidate.
    pub terms: VecDeque<TermView>,
    marks: VecDeque<MarkView>,
    /// The number of marks of each kind, cached to avoid scanning `marks`.
    counts: [usize; MarkKind::COUNT],
}

impl Timeline {
    /// Returns all the marks in chronological order.
    pub fn marks(&self) -> &VecDeque<MarkView> {
        &self.marks
    }

    /// Returns the number of marks of the given kind.
    pub fn count(&self, kind: MarkKind) -> usize {
        self.counts[kind as usize]
    }

    /// Appends a mark to the timeline.
    pub(crate) fn push_mark(&mut self, mark: MarkView) {
        self.counts[mark.kind as usize] += 1;
        self.marks.push_back(mark);
    }

    /// Removes the oldest mark.
    pub(crate) fn pop_oldest_mark(&mut self) {
        if let Some(mark) = self.marks.pop_front() {
            self.counts[mark.kind as usize] -= 1;
        }
    }

    /// Returns a copy of the timeline that contains only its first `term_count` terms and its first
    /// `mark_count` marks.
    pub(crate) fn prefix(&self, term_count: usize, mark_count: usize) -> Self {
        let terms = self.terms.iter().take(term_count).copied().collect();
        let mut prefix = Self { terms, ..Self::default() };

        // Add the marks one by one so that they're counted.
        for mark in self.marks.iter().take(mark_count) {
            prefix.push_mark(*mark);
        }
        prefix
    }
}

/// A term on the timeline. It lasts until the next term starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TermView {
    pub term: u64,
    pub from: Time,
}

/// A mark on the timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MarkView {
    pub at: Time,
    pub kind: MarkKind,
}

/// The kind of event that a mark represents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkKind {
    Elected,
    Commit,
    Fault,
    Repair,
    Violation,
    /// A manual request got a response.
    Answer,
}

impl MarkKind {
    const COUNT: usize = Self::Answer as usize + 1;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mark_counts_stay_correct_after_pushing_popping_and_truncating() {
        let mut timeline = Timeline::default();
        let kinds = [MarkKind::Commit, MarkKind::Fault, MarkKind::Commit, MarkKind::Answer];
        for (at, kind) in (0..).zip(kinds) {
            timeline.push_mark(MarkView { at: Time::from_micros(at), kind });
        }
        let counts = |timeline: &Timeline| {
            [MarkKind::Commit, MarkKind::Fault, MarkKind::Answer].map(|kind| timeline.count(kind))
        };
        assert_eq!(counts(&timeline), [2, 1, 1]);

        // The oldest mark is a commit.
        timeline.pop_oldest_mark();
        assert_eq!(counts(&timeline), [1, 1, 1]);

        // A prefix counts only the marks that it keeps, even if it's asked for more than exist.
        assert_eq!(counts(&timeline.prefix(0, 2)), [1, 1, 0]);
        assert_eq!(timeline.prefix(0, 5).marks().len(), 3);
    }
}
