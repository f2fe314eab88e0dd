//! One student's row in the gradebook.
//!
//! It refers to each submission by its index in the list that the gradebook was built from.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use kvorum_course::Score;

use crate::remarks::{Remark, remarks};
use crate::submissions::account::Account;
use crate::submissions::graded::GradedSubmission;
use crate::submissions::identity::Identity;
use crate::submissions::roster::RosterEntry;
use crate::submissions::score::{ExactPoints, PointValues, Points};
use crate::tasks::Task;

/// A student's results. Only their best submission for each task counts toward the totals.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Student {
    /// If the student's name is unknown, this has the source of their submission instead.
    pub identity: Identity,
    /// The indexes of the student's submissions.
    pub submissions: Vec<usize>,
    /// For each task, the index and mark of the student's best submission, if there is one.
    pub best: Vec<Option<(usize, Mark)>>,
    /// The best score for each task, if that task is a practice set.
    pub scores: Vec<Option<Score>>,

    pub passed: usize,
    pub points: Points,
    /// The total time spent, or `None` if no submission reports a time.
    pub minutes: Option<u64>,
    pub hints: usize,
    /// The number of submissions that belong to none of the tasks, such as damaged links.
    pub others: usize,
    pub is_late: bool,

    // These are notes for the teacher, each starting with the task or source that it's about.
    pub copy_notes: Vec<String>,
    pub unreadable: Vec<String>,
    pub flagged: Vec<String>,
    pub remarks: Vec<String>,

    /// What [`Self::points`] was rounded from.
    pub(super) exact_points: ExactPoints,
    /// The remarks that are important enough to be repeated as warnings.
    pub(super) urgent_remarks: Vec<String>,
    /// The Moodle or Canvas accounts that the student's submissions came from.
    pub(super) accounts: BTreeSet<Account>,
    /// Whether the student handed anything in, rather than only appearing in a class list.
    pub(super) has_submitted: bool,
    pub(super) has_graded_work: bool,
}

/// How well a student did on a task. Better marks sort first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mark {
    Passed,
    WithHints,
    AfterSolution,
    NotPassed,
    /// The submission is unreadable, rejected, flagged, or missing, so it has no result.
    NotGraded,
}

impl Mark {
    fn of(submission: &GradedSubmission) -> Self {
        if !submission.is_graded() {
            Self::NotGraded
        } else if !submission.passed() {
            Self::NotPassed
        } else if submission.watched {
            Self::AfterSolution
        } else if submission.hints.is_some_and(|hints| hints > 0) {
            Self::WithHints
        } else {
            Self::Passed
        }
    }

    pub fn has_passed(self) -> bool {
        self < Self::NotPassed
    }

    /// The label that's shown to the teacher and written to exported grades.
    pub fn words(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::WithHints => "passed with hints",
            Self::AfterSolution => "passed after the solution",
            Self::NotPassed => "not passed",
            Self::NotGraded => "not graded",
        }
    }
}

impl Student {
    /// Adds up the student's best submissions, and collects notes on all of them.
    pub(super) fn new(
        entry: &RosterEntry,
        graded: &[GradedSubmission],
        tasks: &[Task],
        values: &PointValues,
    ) -> Self {
        let work = || entry.submissions_in(graded);
        let best: Vec<_> = tasks.iter().map(|task| best_submission(entry, graded, task)).collect();
        let best_per_task = || best.iter().map(|best| best.map(|(index, _)| &graded[index]));
        let best_work = || best_per_task().flatten();

        let exact_points: ExactPoints =
            best_work().map(|submission| submission.exact_points(values)).sum();

        // The student's browser reports these numbers, so they could be large enough to overflow.
        let minutes = best_work()
            .filter_map(|submission| submission.minutes)
            .map(u64::from)
            .reduce(u64::saturating_add);
        let hints =
            best_work().filter_map(|submission| submission.hints).fold(0, usize::saturating_add);

        let matches_no_task = |submission: &&GradedSubmission| {
            !submission.is_blank() && tasks.iter().all(|task| task.id != submission.task)
        };

        let reason_note = |submission: &GradedSubmission| {
            format!("{}: {}", submission.source, submission.reason())
        };
        let copy_note = |submission: &GradedSubmission| {
            Some(format!("{}: {}", submission.task, submission.likeness()?))
        };

        let remarks = remarks(&work().collect::<Vec<_>>());
        let urgent_remarks = remarks.iter().filter(|remark| remark.is_urgent());

        Self {
            identity: entry.identity.clone(),
            submissions: entry.submissions.clone(),
            scores: best_per_task().map(|submission| submission?.score()).collect(),

            passed: best_work().filter(|submission| submission.passed()).count(),
            points: exact_points.rounded(),
            exact_points,
            minutes,
            hints,
            others: work().filter(matches_no_task).count(),
            is_late: work().any(GradedSubmission::is_late),

            copy_notes: work().filter_map(copy_note).collect(),
            unreadable: work().filter(|work| work.is_unreadable()).map(reason_note).collect(),
            flagged: work().filter(|work| work.is_flagged()).map(reason_note).collect(),
            remarks: remarks.iter().map(Remark::to_string).collect(),
            urgent_remarks: urgent_remarks.map(Remark::to_string).collect(),

            accounts: work().filter_map(|submission| submission.account.clone()).collect(),
            has_submitted: !work().all(GradedSubmission::is_blank),
            has_graded_work: best_work().any(GradedSubmission::is_graded),
            best,
        }
    }
}

/// Returns the index and mark of the submission that counts for `task`. This prefers the better
/// mark, then the higher score, and then the later submission.
fn best_submission(
    entry: &RosterEntry,
    graded: &[GradedSubmission],
    task: &Task,
) -> Option<(usize, Mark)> {
    let candidates = entry.submissions.iter().filter(|index| graded[**index].task == task.id);
    candidates.map(|&index| (index, Mark::of(&graded[index]))).min_by_key(|&(index, mark)| {
        let correct = graded[index].score().map(|score| score.correct);
        (mark, Reverse(correct), Reverse(index))
    })
}
