//! Chooses what to offer the user next: the steps of *Try next*, the demonstrations, and the two
//! sides of a network split.

pub(crate) mod cut;
pub(crate) mod demonstration;
pub(crate) mod guidance;
mod latest_write;
pub(crate) mod path;
