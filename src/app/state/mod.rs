//! The data that the root component derives from the page.

pub(crate) mod narrator;
pub(crate) mod snapshot;
pub(crate) mod sounds;
