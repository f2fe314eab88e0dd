//! The mode *Code*: an editor beside the stage, whose program the nodes run. `docs/learn/code.md` describes it for users.

mod building;
pub(crate) mod consent;
mod drafts;
mod editor;
mod examples;
pub(crate) mod panel;
mod report;
mod search;
mod toolbar;
