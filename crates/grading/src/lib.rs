//! Grades the homework that a class has handed in.
//!
//! `submissions/` finds and grades the submissions. `gradebook.rs` summarizes them, with a row
//! from `student.rs` for each student and a column from `tasks.rs` for each task. Grades leave
//! Kvorum through `export.rs`, `platform_sheet/`, and `gradescope.rs`.
//!
//! # Which type does what
//!
//! - [`Submissions`] extracts the links from the files that a class has handed in.
//! - [`SubmissionGrader`] grades a whole class's submissions for any kind of task. It knows the
//!   assignment and the students, and it notices copies.
//! - [`PendingGrade`] is the remaining work on one of those submissions. It uses a `Grading` for a
//!   challenge, and a `PendingPracticeGrade` for a set of practice problems.
//! - The [`Gradebook`] adds up each student's points.

mod export;
mod gradebook;
mod gradescope;
mod hard_tasks;
mod misconceptions;
mod platform_sheet;
mod remarks;
mod student;
mod submissions;
mod tasks;

pub use crate::gradebook::Gradebook;
pub use crate::gradescope::{gradescope_results, gradescope_uploaders};
pub use crate::hard_tasks::HardTask;
pub use crate::misconceptions::CommonMisconception;
pub use crate::platform_sheet::{
    FillOptions, FilledSheet, GradeSheet, Platform, Scaling, ScalingQuestion, SheetError,
};
pub use crate::student::{Mark, Student};
pub use crate::submissions::export::{
    ListedSubmission, listed_submissions, submissions_as_csv, submissions_as_json,
};
pub use crate::submissions::graded::{
    ChallengeResult, ExerciseResult, Failure, GradedSubmission, TaskResult, Ungraded,
};
pub use crate::submissions::grader::SubmissionGrader;
pub use crate::submissions::identity::Identity;
pub use crate::submissions::pending::PendingGrade;
pub use crate::submissions::practice::{CheckedAnswer, PracticeResult};
pub use crate::submissions::score::{InvalidPoints, PointValues, Points};
pub use crate::submissions::skipped::SkipReason;
pub use crate::submissions::{NoAnswer, Submission, Submissions};
pub use crate::tasks::{Task, assigned_tasks, task_title};

#[cfg(test)]
mod tests;
