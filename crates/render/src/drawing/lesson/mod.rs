//! Exports a lesson as slides or as a printable sheet.

pub mod deck;
pub mod sheet;
pub mod slide;
