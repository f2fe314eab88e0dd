//! The page in a class: as its host, as a participant, or as a second window of the host's browser.

pub(crate) mod bar;
pub(crate) mod connections;
pub(crate) mod lost_tab;
pub(crate) mod panel;
mod questions;
pub(crate) mod state;

/// The query parameter that makes a page a second window.
pub(crate) const FOLLOW_PARAMETER: &str = "follow";

/// The session storage key of a class's token, so that the host stays the host after a reload.
pub(crate) const TOKEN_KEY: &str = "kvorum-host";
