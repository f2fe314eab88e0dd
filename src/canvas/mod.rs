//! Canvas drawing: signs, sprites, colors and the time axis.

pub(crate) mod axis;
pub(crate) mod cached_canvas;
pub(crate) mod palette;
pub(crate) mod signs;
pub(crate) mod sprite_cache;
pub(crate) mod surface;
