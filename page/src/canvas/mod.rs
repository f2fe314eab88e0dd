//! Canvas drawing: signs, sprites, colors and the time axis.

pub mod axis;
pub mod palette;
pub mod picture;
pub mod signs;
pub mod sprite_cache;
pub mod surface;
