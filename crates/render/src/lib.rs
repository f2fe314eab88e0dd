//! Turns the playground's views into text, layouts, and pictures, without using a browser.
//!
//! The app and the command-line tool both use this crate so that they present a cluster in the same
//! way. Where to start depends on what you want to change:
//!
//! - [`mod@format`] produces labels, times, and sentences.
//! - [`geometry`] positions cards, messages, and axes.
//! - [`data`] chooses which keys and values to show.
//! - [`display`] describes a diagram as a list of shapes that can be drawn on a canvas or as SVG.
//! - [`drawing`] creates SVG images, animations, and printable sheets.
//!
//! This crate depends on the `playground` and `course` crates, rather than the other way around,
//! because pictures are drawn from a run's history and printable sheets are built from the course
//! material.

pub mod data;
pub mod display;
pub mod drawing;
pub mod format;
pub mod geometry;
#[cfg(test)]
mod tests;
