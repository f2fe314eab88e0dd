//! *Code* mode, which shows the program that the nodes run next to the cluster view.
//!
//! Start at `panel` for the JavaScript editor, or at `module_panel` for the read-only source of a
//! Go module. `docs/learn/code.md` describes the mode for users.

pub(crate) mod consent;
mod controls;
mod editor;
mod examples;
mod exercise;
mod listing;
pub(crate) mod module_panel;
pub(crate) mod panel;
pub(crate) mod props;
mod reference;
mod report;
mod search;
mod toolbar;
mod wrong_step;
