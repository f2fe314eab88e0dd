//! Grades, builds, and validates challenges. Their files are parsed in `course_file/`.
//!
//! - `grading.rs` checks a recording against a challenge's goals, and `timing_fingerprint.rs`
//!   decides whether two identical runs could be a coincidence.
//! - `builder.rs` writes the file for a teacher's own challenge, and `facts.rs` suggests its goals.
//! - `soundness.rs` checks that a challenge can be solved, but not by doing nothing.

pub(crate) mod builder;
pub(crate) mod facts;
pub(crate) mod grading;
pub(crate) mod soundness;
mod timing_fingerprint;
