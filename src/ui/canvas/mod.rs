//! Helpers for drawing on a canvas: display lists, signs, and colors.

pub(crate) mod cached_canvas;
pub(crate) mod display;
pub(crate) mod palette;
pub(crate) mod signs;
pub(crate) mod surface;
