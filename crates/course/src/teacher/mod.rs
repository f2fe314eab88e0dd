//! Tools for teachers.
//!
//! `gradebook.rs` summarizes graded submissions by student, building on `overview.rs`,
//! `remarks.rs`, and `misconceptions.rs`. Grades leave Kvorum through `export.rs`, `sheet/`, and
//! `gradescope.rs`. The other modules estimate an assignment's effort, measure a student's working
//! time, and print worksheets.

pub(super) mod effort;
mod export;
pub(super) mod gradebook;
pub(super) mod gradescope;
pub(super) mod misconceptions;
pub(super) mod overview;
mod remarks;
pub(super) mod sheet;
pub(super) mod stopwatch;
pub(super) mod worksheet;
