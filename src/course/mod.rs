//! The course: lessons, challenges, the tour, and what is done of them.

pub(crate) mod bar;
pub(crate) mod challenge;
pub(crate) mod comparison;
pub(crate) mod contents;
pub(crate) mod guide;
pub(crate) mod homework;
pub(crate) mod kept;
pub(crate) mod lesson;
