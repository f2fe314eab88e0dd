//! The links between nodes, and the popups that describe a link or a message.

pub(crate) mod link_card;
pub(crate) mod links;
pub(crate) mod message_card;
