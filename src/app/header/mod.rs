//! The header at the top of the app.
//!
//! [`bar`] renders the header itself, with a [`status`] line of *chips* that summarize the cluster
//! and a row of buttons. The buttons that open the side panels are in [`drawers`], and less common
//! commands are in the [`menu`]. Chips that a first visit doesn't need are in [`rare_chips`], which
//! loads later to keep the initial download small.

pub(crate) mod bar;
mod drawers;
pub(crate) mod menu;
mod rare_chips;
mod status;
