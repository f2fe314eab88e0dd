//! The user's requests: the bar that sends them, and the panel that shows their paths.

mod response;
pub(crate) mod bar;
pub(crate) mod draft;
mod options;
pub(crate) mod traces;
