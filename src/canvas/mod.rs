//! How things are drawn on a canvas: signs, sprites, colours, the axis of time.

pub mod axis;
pub mod palette;
pub mod picture;
pub mod signs;
pub mod sprite_cache;
pub mod surface;
