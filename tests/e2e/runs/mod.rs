//! Runs: time travel, branches, saving and sharing.

mod autosave;
mod counterexamples;
pub(crate) mod exports;
mod loading;
mod released;
mod sharing;
mod time;
mod traces;
