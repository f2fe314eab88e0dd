//! Reconstructs the state of a real cluster, such as etcd or your own program, so that Kvorum can
//! display and check it with the same types and wording that it uses for a simulated cluster.
//!
//! The input is a [`trace`], which lists observed events, one per line. [`Cluster`] uses these
//! events to work out the state at a given moment, and treats anything that wasn't observed as
//! unknown. [`Observation`] keeps the history, which lets you rewind in the app while the cluster
//! keeps running. This crate doesn't need a browser or a network, because `kvorum_process` does the
//! work of watching the processes and their traffic.
//!
//! Start with `trace.rs` for the format, and then read `cluster.rs`. The other main modules are:
//!
//! - `readers/` converts logs and the output of other tools into traces.
//! - `simulated.rs` writes a trace of a simulated run.
//! - `dialect/` recognizes the Raft messages that a program sends.
//! - `deduction.rs` infers the state of the nodes from their messages.
//! - `judges/` checks Raft's properties, and `expect.rs` checks a script's expectations.
//! - `leadership/` uses logs to explain why the leader changed.
//! - `knowledge.rs` tracks what each node knew about the leader.
//! - `capabilities.rs` defines which commands each kind of system supports.
//! - `twin.rs` starts a simulated cluster alongside a real one.

mod capabilities;
mod causes;
mod clue;
mod cluster;
mod deduction;
mod dialect;
mod draining;
mod events;
mod expect;
mod flight;
mod journal;
mod judges;
mod knowledge;
mod leadership;
mod member;
pub mod members;
mod message;
mod observation;
mod projection;
pub mod readers;
mod requests;
mod resolution;
pub mod simulated;
mod status;
mod symptom;
pub mod trace;
mod twin;
mod visible_writes;

pub use capabilities::{UnsupportedCommand, check_action, check_command};
pub use clue::Clue;
pub use cluster::{Cluster, RELEASE_DELAY};
pub use dialect::{Dialect, Interpreter, LearnedNames};
pub use flight::HELD;
pub use knowledge::Phase;
pub use leadership::LeaderChange;
pub use message::{Entry, Kind, RaftMessage};
pub use observation::{HubCommand, LeaderHistory, Observation, Source, TRACE_MARK};
pub use readers::read as read_raft_trace;
pub use resolution::Resolution;
pub use trace::{FromObserver, FromPage, Report, Role, TraceError, TraceEvent, TraceEventKind};
pub use twin::begin_twin;

#[cfg(test)]
mod tests;
