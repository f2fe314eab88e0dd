//! The past of a run: branches with keyframes, the event log, the timeline's index, the clients'
//! operations, message traces and charts. All of it belongs to one run, and is as of an instant of
//! one branch.

mod base;
pub mod branch;
pub(crate) mod changes;
pub mod charts;
pub mod event_index;
pub mod event_log;
mod failed_checks;
pub(crate) mod first_arrivals;
mod introduction;
mod json_summary;
mod leaders;
pub(crate) mod limits;
pub mod message_trace;
mod moments;
pub(crate) mod names;
pub mod operation_history;
pub mod playback;
pub mod program;
pub mod recent_keys;
pub(crate) mod run;
pub mod stale_reads;

pub use base::{Base, Beginning};
pub use event_log::LogLine;
pub use introduction::Introduction;
pub use limits::Limit;
pub use names::tidy;
pub use program::Program;
