//! The stage: cards, links, messages and their popups.

pub mod area;
pub mod blocks;
pub mod card;
pub mod data;
pub mod gestures;
pub mod link_card;
pub mod links;
pub mod menu;
pub mod message_card;
pub mod partition_drawing;
mod process;
mod program;
pub mod renderer;
pub mod split_view;
