//! Pictures that leave the page, as SVG: each view, a storyboard of a run, and the frames of a film. They are made from the
//! same data and by the same geometry as the page, in the light colours of the styles, and need nothing but themselves.

mod axis;
mod charts;
pub mod colors;
mod differences;
mod entry;
pub mod film;
mod logs;
mod message;
mod operations;
mod partition;
pub mod picture;
pub mod sheet;
mod spacetime;
pub mod stage;
pub mod storyboard;
mod svg;

pub use svg::escaped;

/// How wide the pictures of diagrams are, in pixels.
const WIDTH: f64 = 1_200.0;
