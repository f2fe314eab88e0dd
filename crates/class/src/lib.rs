//! Connects the course to a live class. It asks the whole class the questions in a lesson, explains
//! wrong answers, and keeps a record of the votes.

mod feedback;
mod lesson_questions;
mod tallies;

pub use feedback::class_feedback;
pub use lesson_questions::{LessonQuestions, question_of};
pub use tallies::Tallies;
