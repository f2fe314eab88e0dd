//! The timeline and the playback controls at the bottom of the app.

mod label_row;
pub(crate) mod navigation;
pub(crate) mod scale;
pub(crate) mod scrubber;
pub(crate) mod strip;
pub(crate) mod transport;
