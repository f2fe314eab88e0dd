//! The course: lessons, challenges, the tour, and what is done of them.

pub mod bar;
pub mod challenge;
pub mod comparison;
pub mod contents;
pub mod guide;
pub mod homework;
pub mod kept;
pub mod lesson;
