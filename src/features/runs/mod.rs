//! Saving, opening, exporting, and sharing runs.

pub(crate) mod backup;
pub(crate) mod dialog;
pub(crate) mod embed;
pub(crate) mod files;
#[cfg(feature = "extras")]
mod film;
mod introduction;
#[cfg(feature = "extras")]
mod logs;
mod modules;
mod moment;
#[cfg(feature = "extras")]
pub(crate) mod opening;
mod own_lesson;
#[cfg(feature = "extras")]
mod pictures;
mod rows;
pub(crate) mod run_store;
#[cfg(feature = "extras")]
pub(crate) mod save_as;
mod selection;
pub(crate) mod share;
mod share_lesson;
pub(crate) mod share_trace;
#[cfg(feature = "extras")]
mod slides;
pub(crate) mod storage;
