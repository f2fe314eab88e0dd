//! How things are drawn on a canvas: signs, sprites, colours, the axis of time.

pub(crate) mod axis;
pub(crate) mod palette;
pub(crate) mod picture;
pub(crate) mod signs;
pub(crate) mod sprite_cache;
pub(crate) mod surface;
