//! Formats the results that several commands share, so that they look the same everywhere.

pub(crate) mod checks;
mod leader_changes;
pub(crate) mod run;
pub(crate) mod scripts;
pub(crate) mod step_verdict;
pub(crate) mod wrong_step;
