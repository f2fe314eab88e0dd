//! Lessons, challenges and homework.

mod blackboard;
mod desk;
pub(crate) mod homework;
mod lessons;
mod practice;
mod practice_homework;
mod protocols;
mod quiz;
mod stages;
mod talks;
