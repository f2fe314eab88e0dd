//! Puts a lesson's questions to a whole class, and counts the answers.

pub(crate) mod lesson_questions;
pub(crate) mod tallies;
