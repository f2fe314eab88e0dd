//! The course: lessons, challenges, the tour, walkthroughs, homework, and the student's progress.

#[cfg(feature = "extras")]
pub(crate) mod answer_files;
pub(crate) mod bar;
mod buttons;
pub(crate) mod challenge;
pub(crate) mod comparison;
pub(crate) mod contents;
pub(crate) mod guide;
pub(crate) mod homework;
pub(crate) mod lesson;
pub(crate) mod outcome;
pub(crate) mod plan_homework;
mod plans;
mod practice_links;
pub(crate) mod storage;
pub(crate) mod story;
mod summary;
pub(crate) mod walkthrough;
