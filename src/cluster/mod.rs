//! The cluster view, which shows each node as a card and animates the messages between them.
//!
//! Start with [`area`], the component that puts the view together. It takes its data from
//! [`props`], positions the cards with [`placement`], and handles clicks and drags on the
//! background with [`gestures`]. [`split_view`] adds a second, read-only view for comparison, and
//! [`slide`] has what the view needs on a slide.
//!
//! Each subfolder covers one part of the view or a panel that goes with it:
//!
//! - [`cards`] renders a node's card, with its buttons and menu.
//! - [`client_cards`] does the same for the clients that have cards.
//! - [`network`] renders the links between the nodes, and the popups for links and messages.
//! - [`log_table`] lines up the nodes' logs in a table, and [`log_list`] shows them as one list.
//! - [`requests`] lets the user send requests and see the paths that they took.
//! - [`faults`] has the controls for the network, timing, and random faults.
//! - [`animation`] advances the clock and draws whatever changes on every frame. It bypasses Yew,
//!   which would be too slow for that.

pub(crate) mod animation;
pub(crate) mod area;
pub(crate) mod buttons;
mod callouts;
pub(crate) mod cards;
pub(crate) mod client_cards;
mod clients;
pub(crate) mod faults;
pub(crate) mod gestures;
pub(crate) mod log_list;
pub(crate) mod log_table;
pub(crate) mod network;
mod placement;
pub(crate) mod props;
pub(crate) mod requests;
pub(crate) mod slide;
pub(crate) mod split_view;
