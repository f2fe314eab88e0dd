//! The course: lessons, challenges, the tour, homework, and the visitor's progress.

pub mod bar;
pub mod challenge;
pub mod comparison;
pub mod contents;
pub mod guide;
pub mod homework;
pub mod kept;
pub mod lesson;
