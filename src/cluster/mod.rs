//! The stage: cards, links, messages and their popups.

pub(crate) mod animation;
pub(crate) mod area;
pub(crate) mod buttons;
mod callouts;
pub(crate) mod cards;
mod clients;
pub(crate) mod faults;
pub(crate) mod gestures;
pub(crate) mod log_table;
pub(crate) mod network;
mod placement;
pub(crate) mod props;
pub(crate) mod requests;
pub(crate) mod split_view;
