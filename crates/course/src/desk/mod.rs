//! What a teacher needs around the course: how much work an assignment is (`effort.rs`), how long a student has worked
//! (`stopwatch.rs`), a class's answers by student and by task (`overview.rs`), the questions of a lesson for paper
//! (`sheet.rs`), and tables for spreadsheets (`spreadsheet.rs`).

pub(super) mod effort;
pub(super) mod overview;
pub(super) mod sheet;
pub(super) mod spreadsheet;
pub(super) mod stopwatch;
