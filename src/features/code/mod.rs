//! The mode *Code*: an editor beside the stage, whose program the nodes run. `docs/learn/code.md`
//! describes it for users.

pub(crate) mod consent;
mod drafts;
mod editor;
mod examples;
mod exercise;
mod finding;
mod listing;
pub(crate) mod module_panel;
pub(crate) mod panel;
pub(crate) mod props;
mod reference;
mod report;
mod search;
mod toolbar;
