//! Tools for teachers: the estimated effort of an assignment (`effort.rs`), a student's working
//! time (`stopwatch.rs`), a class's answers by student and by task (`overview.rs`), the same for a
//! school's gradebook (`gradebook.rs`, `gradescope.rs`), and printable worksheets (`worksheet.rs`).

pub(super) mod effort;
pub(super) mod gradebook;
pub(super) mod gradescope;
pub(super) mod overview;
pub(super) mod stopwatch;
pub(super) mod worksheet;
