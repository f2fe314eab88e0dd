//! Asks a whole class the questions in a lesson, and keeps a record of the answers.

pub(crate) mod lesson_questions;
pub(crate) mod tallies;
