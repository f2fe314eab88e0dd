//! The page's access to the browser: address, storage, preferences, focus, frames, tones, downloads, workers and the
//! offline cache.

pub mod building;
pub mod connection;
pub mod download;
pub mod engine;
pub mod focus_guard;
pub mod frame;
pub mod hand;
pub mod later;
pub mod later_styles;
pub mod offline;
pub mod page;
pub mod preferences;
pub mod release;
pub mod style_changes;
pub mod tone;
