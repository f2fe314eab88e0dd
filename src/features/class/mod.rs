//! Live classes, as the host and the participants see them, and the second window that a teacher
//! can open for a projector.

pub(crate) mod bar;
pub(crate) mod connections;
pub(crate) mod lost_tab;
pub(crate) mod own_request;
pub(crate) mod panel;
mod question_form;
mod questions;

/// The query parameter that makes a tab a second window. Its value is the ID of the host's channel.
pub(crate) const FOLLOW_PARAMETER: &str = "follow";

/// The session storage key for the host's token, which lets the tab remain the host after a reload.
pub(crate) const TOKEN_KEY: &str = "kvorum-host";
