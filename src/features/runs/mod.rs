//! Saving, opening, exporting, and sharing runs.

pub(crate) mod backup;
pub(crate) mod dialog;
pub(crate) mod embed;
pub(crate) mod files;
mod film;
mod introduction;
mod logs;
mod modules;
mod moment;
mod own_lesson;
mod pictures;
mod rows;
pub(crate) mod run_store;
pub(crate) mod save_as;
mod selection;
pub(crate) mod share;
mod share_lesson;
pub(crate) mod share_trace;
mod slides;
pub(crate) mod storage;
