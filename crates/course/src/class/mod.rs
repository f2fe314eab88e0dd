//! The course in front of a class: a lesson's sentences and questions for everybody, and the counts
//! of their answers.

pub(crate) mod lesson_questions;
pub(crate) mod tallies;
pub(crate) mod wording;
