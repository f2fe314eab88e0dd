//! Records what happens in a run so that the user can rewind it, branch off, and inspect the past.
//!
//! A run has one or more branches. Each [`branch::BranchHistory`] holds the actions and keyframes
//! that are needed to replay the branch, along with its timeline and charts. A
//! [`playback::Playback`] holds the state at a single instant, including the event log, the message
//! traces, and the clients' operations that led up to it.

mod base;
pub mod branch;
pub(crate) mod changes;
pub mod charts;
mod clients;
pub mod event_index;
pub mod event_log;
mod failed_checks;
pub(crate) mod fences;
pub(crate) mod first_arrivals;
mod introduction;
mod json_summary;
mod leaders;
pub(crate) mod limits;
pub mod message_trace;
mod moments;
pub(crate) mod names;
pub mod operation_history;
pub(crate) mod outcomes;
pub mod playback;
pub mod program;
mod real_clients;
pub mod recent_keys;
pub(crate) mod run;
pub mod stale_reads;

pub use base::{Base, Beginning};
pub use event_log::LogLine;
pub use introduction::Introduction;
pub use limits::Limit;
pub use names::tidy;
pub use program::Program;
pub use real_clients::RealClients;
pub(crate) use real_clients::{committed_request, index_of_revision};
