//! The stage: cards, links, messages and their popups.

pub(crate) mod network;
pub(crate) mod animation;
pub(crate) mod cards;
pub(crate) mod log_table;
pub(crate) mod requests;
pub(crate) mod faults;
pub(crate) mod area;
pub(crate) mod buttons;
mod callouts;
mod clients;
pub(crate) mod gestures;
mod placement;
pub(crate) mod props;
pub(crate) mod split_view;
