//! Grades the homework that a class has handed in.
//!
//! `submissions/` finds and grades the submissions. `gradebook.rs` summarizes them by student,
//! building on `overview.rs`, `remarks.rs`, and `misconceptions.rs`. Grades leave Kvorum through
//! `export.rs`, `platform_sheet/`, and `gradescope.rs`.
//!
//! The crate's documentation explains which type grades what.

mod export;
pub(super) mod gradebook;
pub(super) mod gradescope;
pub(super) mod misconceptions;
pub(super) mod overview;
pub(super) mod platform_sheet;
mod remarks;
pub(crate) mod submissions;
