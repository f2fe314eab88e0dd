//! Grades, builds, and validates challenges. A challenge's file is parsed in `course_file/`.
//!
//! `grading.rs` grades a recording, `builder.rs` makes a challenge from the facts in `facts.rs`,
//! and `soundness.rs` validates it.

pub(crate) mod builder;
pub(crate) mod facts;
pub(crate) mod grading;
pub(crate) mod soundness;
mod timing_fingerprint;
