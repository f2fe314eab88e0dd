//! Turns the playground's views into text, layouts, and pictures, without using a browser.
//!
//! The app and the command-line tool both use this crate so that they present a cluster in the same
//! way. Where to start depends on what you want to change:
//!
//! - [`mod@format`] produces labels, times, and sentences.
//! - [`geometry`] positions cards, messages, and axes.
//! - [`content`] chooses the keys, values, notes, and explanations to show.
//! - [`display_list`] describes a diagram as a list of shapes that can be drawn on a canvas or as
//!   SVG.
//! - [`colors`] reads the themes' colors, and [`thumbnail`] draws a tiny picture of a cluster.
//!
//! Exported pictures are drawn in the `export` crate.

pub mod colors;
pub mod content;
pub mod display_list;
pub mod format;
pub mod geometry;
#[cfg(test)]
mod tests;
pub mod thumbnail;
