//! The page's access to the browser: address, storage, preferences, focus, frames, tones, downloads, workers and the
//! offline cache.

pub(crate) mod building;
pub(crate) mod connection;
pub(crate) mod download;
pub(crate) mod engine;
pub(crate) mod focus_guard;
pub(crate) mod frame;
pub(crate) mod hand;
pub(crate) mod later;
pub(crate) mod later_styles;
pub(crate) mod offline;
pub(crate) mod page;
pub(crate) mod preferences;
pub(crate) mod release;
pub(crate) mod style_changes;
pub(crate) mod tone;
