//! Saving, opening, exporting and sharing runs.

pub mod autosave;
pub mod dialog;
mod embed;
pub mod files;
mod film;
mod introduction;
mod logs;
mod pictures;
pub mod run_store;
pub mod save_as;
pub mod share;
pub mod share_trace;
pub mod tab;
