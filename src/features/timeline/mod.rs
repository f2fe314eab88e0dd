//! The bottom of the page: the timeline, its slider, and playback.

mod label_row;
pub(crate) mod navigation;
pub(crate) mod scale;
pub(crate) mod scrubber;
pub(crate) mod state;
pub(crate) mod strip;
pub(crate) mod transport;
