//! Runs: time travel, branches, saving and sharing.

pub(crate) mod exports;
pub(crate) mod famous;
mod kept;
mod sharing;
mod time;
mod traces;
