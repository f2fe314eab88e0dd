//! The parts around the stage: the header, controls, requests, tabs, notices, dialogs.
//!
//! `tabs` has the tabbed panels: events, inspector, verdicts, console, branches. `controls` has the
//! buttons and sliders for the network, timing and faults.

pub(crate) mod bar;
mod drawers;
pub(crate) mod menu;
mod rare_chips;
