//! Lessons, challenges and homework.

mod blackboard;
mod desk;
mod gradebook;
pub(crate) mod homework;
mod lesson_layout;
mod lessons;
mod practice;
mod practice_homework;
mod protocols;
mod quiz;
mod stages;
mod student_route;
mod talks;
