//! What the root component derives from the page, and its connections to a class.

pub(crate) mod class_state;
pub(crate) mod narrator;
pub(crate) mod snapshot;
pub(crate) mod sounds;
