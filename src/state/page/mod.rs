//! The page's own state, which no run contains: which panels are open, what is shown in the middle, and how much of the
//! timeline is shown.
//!
//! Each state has an enum of the messages that change it. Nothing here needs a browser.

pub(crate) mod caption;
pub(crate) mod middle;
pub(crate) mod panels;
pub(crate) mod saved_exercise;
pub(crate) mod slots;
pub(crate) mod timeline;
