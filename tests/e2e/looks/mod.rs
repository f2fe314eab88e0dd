//! How the page looks, and whether everybody can use it.

mod access;
mod announcements;
pub(crate) mod axe;
mod badges;
mod font;
mod pictures;
mod projector;
mod roles;
mod screens;
mod sizes;
mod states;
mod still;
mod touch;
mod votes;

pub(crate) use projector::SMALL_TEXT;

/// JavaScript that lists all layout problems.
pub(crate) const MEASURE: &str = include_str!("measure.js");
