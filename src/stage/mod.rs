//! The stage: cards, links, messages and their popups.

pub(crate) mod area;
pub(crate) mod buttons;
mod callouts;
pub(crate) mod card;
mod card_buttons;
mod card_click;
mod card_head;
mod clients;
mod explanation;
pub(crate) mod gestures;
pub(crate) mod link_card;
pub(crate) mod links;
pub(crate) mod log_blocks;
pub(crate) mod menu;
pub(crate) mod message_card;
mod placement;
mod process;
mod program;
pub(crate) mod props;
pub(crate) mod renderer;
pub(crate) mod split_view;
mod store;
mod tally;
mod turns;
