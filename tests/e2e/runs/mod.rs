//! Runs: time travel, branches, saving and sharing.

mod autosave;
pub(crate) mod counterexamples;
pub(crate) mod exports;
mod released;
mod sharing;
mod time;
mod traces;
