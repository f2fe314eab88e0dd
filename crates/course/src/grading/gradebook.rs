//! Adds up each student's points and collects everything that the teacher should check.

use std::collections::BTreeSet;

use kvorum_determinism::text::counts::counted;

use crate::grading::misconceptions::{CommonMisconception, common_misconceptions};
use crate::grading::overview::{Overview, Student};
use crate::grading::remarks::{Remark, remarks};
use crate::grading::submissions::account::Account;
use crate::grading::submissions::graded::{GradedSubmission, is_practice_set};
use crate::grading::submissions::identity::Identity;
use crate::grading::submissions::roster::{RosterEntry, roster};
use crate::grading::submissions::score::{PointValues, Points, Score};
use crate::homework::Assignment;
use crate::homework::names::unordered_key;

/// A class's results by student, after a [`SubmissionGrader`](crate::SubmissionGrader) has graded
/// them. It adds identities, points, and notes to the released [`Overview`], which can't change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Gradebook {
    pub overview: Overview,
    /// One record for each student in the overview, in the same order.
    pub records: Vec<StudentRecord>,
    /// The misconceptions in the class's practice sets, starting with the most common one.
    pub misconceptions: Vec<CommonMisconception>,
    /// Whether the points say more than the number of passed tasks does.
    pub shows_points: bool,
    pub max_points: Points,
    pub(super) point_values: PointValues,
}

/// What the gradebook knows about a student beyond their row in the [`Overview`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StudentRecord {
    pub identity: Identity,
    /// The indexes of the student's submissions.
    pub submissions: Vec<usize>,
    /// The total of the student's best submission for each task.
    pub points: Points,
    /// The best score for each task, if that task is a practice set.
    pub scores: Vec<Option<Score>>,
    pub is_late: bool,

    // These are notes for the teacher, each starting with the task or source that it's about.
    pub copy_notes: Vec<String>,
    pub unreadable: Vec<String>,
    pub flagged: Vec<String>,
    pub remarks: Vec<String>,

    /// The remarks that are important enough to be repeated as warnings.
    urgent_remarks: Vec<String>,
    /// The Moodle or Canvas accounts that the student's submissions came from.
    pub(super) accounts: BTreeSet<Account>,
    /// Whether the student handed anything in, rather than only appearing in a class list.
    pub(super) has_submitted: bool,
    pub(super) has_graded_work: bool,
}

impl StudentRecord {
    /// Adds up the points from the student's best submissions, and collects notes on all of them.
    fn new(
        entry: &RosterEntry,
        student: &Student,
        graded: &[GradedSubmission],
        values: &PointValues,
    ) -> Self {
        let work = || entry.submissions_in(graded);
        let best_per_task =
            || student.best.iter().map(|best| best.map(|(index, _)| &graded[index]));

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
            points: best_per_task().flatten().map(|submission| submission.points(values)).sum(),
            scores: best_per_task().map(|submission| submission?.score()).collect(),
            is_late: work().any(GradedSubmission::is_late),

            copy_notes: work().filter_map(copy_note).collect(),
            unreadable: work().filter(|work| work.is_unreadable()).map(reason_note).collect(),
            flagged: work().filter(|work| work.is_flagged()).map(reason_note).collect(),
            remarks: remarks.iter().map(Remark::to_string).collect(),
            urgent_remarks: urgent_remarks.map(Remark::to_string).collect(),

            accounts: work().filter_map(|submission| submission.account.clone()).collect(),
            has_submitted: !work().all(GradedSubmission::is_blank),
            has_graded_work: best_per_task().flatten().any(GradedSubmission::is_graded),
        }
    }
}

impl Gradebook {
    /// Groups the submissions by student. `columns` are the headers for the submissions' cells.
    /// Without an assignment, the gradebook includes every task that anyone handed in.
    pub fn new(
        graded: &[GradedSubmission],
        columns: &[String],
        assignment: Option<&Assignment>,
        values: &PointValues,
    ) -> Self {
        let roster = roster(graded, columns);
        let overview = Overview::of_roster(&roster, graded, assignment);
        let records = roster
            .iter()
            .zip(&overview.students)
            .map(|(entry, student)| StudentRecord::new(entry, student, graded, values))
            .collect();
        let has_practice = overview.tasks.iter().any(|task| is_practice_set(&task.id));

        Self {
            records,
            misconceptions: common_misconceptions(&roster, graded),
            shows_points: has_practice || values.is_customized(),
            max_points: overview.tasks.iter().map(|task| values.of(&task.id)).sum(),
            point_values: values.clone(),
            overview,
        }
    }

    pub fn students(&self) -> impl Iterator<Item = (&Student, &StudentRecord)> {
        self.overview.students.iter().zip(&self.records)
    }

    /// Lists what the teacher should check before publishing the grades.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::from_iter(self.unreadable_warning());
        warnings.extend(self.flagged_warning());
        warnings.extend(self.split_name_warning());

        for record in &self.records {
            for remark in &record.urgent_remarks {
                warnings.push(format!("Check {}'s work in {remark}.", record.identity.name));
            }
        }
        warnings
    }

    fn unreadable_warning(&self) -> Option<String> {
        let submissions = self.records.iter().flat_map(|record| &record.unreadable).count();
        if submissions == 0 {
            return None;
        }

        let students = self.records.iter().filter(|record| !record.unreadable.is_empty()).count();
        Some(format!(
            "{} from {} couldn't be read and earned no points.",
            counted(submissions as u64, "submission", "submissions"),
            counted(students as u64, "student", "students")
        ))
    }

    fn flagged_warning(&self) -> Option<String> {
        let count = self.records.iter().flat_map(|record| &record.flagged).count();
        if count == 0 {
            return None;
        }

        let subject = counted(count as u64, "practice submission was", "practice submissions were");
        Some(format!("{subject} flagged and earned no points."))
    }

    /// Warns about names that appear both with and without a submission, which happens when a
    /// mistyped ID splits a student into two rows.
    fn split_name_warning(&self) -> Option<String> {
        let (submitters, non_submitters): (Vec<_>, Vec<_>) =
            self.records.iter().partition(|record| record.has_submitted);
        let submitter_names: BTreeSet<_> =
            submitters.iter().map(|record| unordered_key(&record.identity.name)).collect();

        let split_names: Vec<&str> = non_submitters
            .iter()
            .map(|record| &*record.identity.name)
            .filter(|name| submitter_names.contains(&unordered_key(name)))
            .collect();
        if split_names.is_empty() {
            return None;
        }

        Some(format!(
            "These names appear both with and without a submission: {}. If two rows belong to the \
             same student, the ID or email address differs between your files.",
            split_names.join("; ")
        ))
    }
}
