//! Lessons, challenges, and homework.

mod assignments;
mod blackboard;
mod exercises;
mod gradebook;
mod grading;
pub(crate) mod homework;
mod lesson_layout;
mod lesson_subjects;
mod lessons;
mod practice;
mod practice_homework;
mod protocols;
mod quiz;
mod slide_subjects;
mod teacher_tools;
mod walkthroughs;
mod worksheets;
