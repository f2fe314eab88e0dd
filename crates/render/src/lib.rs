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
//! - [`drawing`] creates SVG images, stills, animations, and a lesson's deck and printable sheets.
//!
//! This crate depends on the `playground` and `course` crates, rather than the other way around,
//! because pictures are drawn from a run's history and printable sheets are built from the course
//! material.

pub mod content;
pub mod display_list;
pub mod drawing;
pub mod format;
pub mod geometry;
#[cfg(test)]
mod tests;
