//! Grades the homework that a class has handed in.
//!
//! `submissions/` finds and grades the submissions. `gradebook.rs` summarizes them by student,
//! building on `overview.rs`, `remarks.rs`, and `misconceptions.rs`. Grades leave Kvorum through
//! `export.rs`, `platform_sheet/`, and `gradescope.rs`.
//!
//! # Which type grades what
//!
//! - [`Grader`](crate::Grader) tracks a challenge's goals while it follows one run.
//! - [`Grading`](crate::Grading) replays one finished recording of a challenge through a `Grader`.
//! - [`SubmissionGrader`](crate::SubmissionGrader) decides how to grade each of a class's
//!   submissions, whether it's for a challenge, an exercise, or a practice set.
//! - [`PendingGrade`](crate::PendingGrade) is its unfinished work on one submission.
//! - [`ClassGrader`](crate::ClassGrader) and [`AnswerGrading`](crate::AnswerGrading) wrap the
//!   previous two for the library's users, who expect a [`GradeRow`](crate::GradeRow).
//!
//! [`Overview`](crate::Overview), [`Gradebook`](crate::Gradebook), and
//! [`GradeSheet`](crate::GradeSheet) don't grade anything. They summarize or export the results.

mod export;
pub(super) mod gradebook;
pub(super) mod gradescope;
pub(super) mod misconceptions;
pub(super) mod overview;
pub(super) mod platform_sheet;
mod remarks;
pub(crate) mod submissions;
