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

/// Extends the released [`Overview`] with identities, points, and notes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Gradebook {
    pub overview: Overview,
    /// One record for each student in the overview, in the same order.
    pub records: Vec<StudentRecord>,
    /// The most common misconception comes first.
    pub misconceptions: Vec<CommonMisconception>,
    /// This is false if the points would only repeat the number of passed tasks.
    pub shows_points: bool,
    pub max_points: Points,
    pub(super) values: PointValues,
}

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
    pub copies: Vec<String>,
    pub unreadable: Vec<String>,
    pub flagged: Vec<String>,
    pub remarks: Vec<String>,

    /// The remarks that are important enough to be repeated as warnings.
    urgent_remarks: Vec<String>,
    pub(super) accounts: BTreeSet<Account>,
    /// This is false for a student who only appears in a class list.
    pub(super) has_submitted: bool,
    pub(super) has_graded_work: bool,
}

impl StudentRecord {
    fn new(
        entry: &RosterEntry,
        student: &Student,
        graded: &[GradedSubmission],
        values: &PointValues,
    ) -> Self {
        let work = || entry.work(graded);
        let best = || student.best.iter().map(|best| best.map(|(index, _)| &graded[index]));
        let with_reason = |submission: &GradedSubmission| {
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
            points: best().flatten().map(|submission| submission.points(values)).sum(),
            scores: best().map(|submission| submission?.score()).collect(),
            is_late: work().any(GradedSubmission::is_late),

            copies: work().filter_map(copy_note).collect(),
            unreadable: work().filter(|work| work.is_unreadable()).map(with_reason).collect(),
            flagged: work().filter(|work| work.is_flagged()).map(with_reason).collect(),
            remarks: remarks.iter().map(Remark::to_string).collect(),
            urgent_remarks: urgent_remarks.map(Remark::to_string).collect(),

            accounts: work().filter_map(|submission| submission.account.clone()).collect(),
            has_submitted: !work().all(GradedSubmission::is_blank),
            has_graded_work: best().flatten().any(GradedSubmission::is_graded),
        }
    }
}

impl Gradebook {
    /// `columns` are the headers for the submissions' cells. Without an assignment, the gradebook
    /// includes every task that anyone handed in.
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
            values: values.clone(),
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

    /// A mistyped ID splits a student into two rows, one of which has no submissions.
    fn split_name_warning(&self) -> Option<String> {
        let (present, absent): (Vec<_>, Vec<_>) =
            self.records.iter().partition(|record| record.has_submitted);
        let present_names: BTreeSet<_> =
            present.iter().map(|record| unordered_key(&record.identity.name)).collect();

        let split_names: Vec<&str> = absent
            .iter()
            .map(|record| &*record.identity.name)
            .filter(|name| present_names.contains(&unordered_key(name)))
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
