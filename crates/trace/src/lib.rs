//! Reconstructs the state of a real cluster, such as etcd or your own program, so that Kvorum can
//! display and check it with the same types and wording that it uses for a simulated cluster.
//!
//! The input is a [trace](mod@format), which lists observed events, one per line. [`Cluster`] uses
//! these events to work out the state at a given moment, and treats anything that wasn't observed
//! as unknown. [`Observation`] keeps the history, which lets you rewind in the app while the
//! cluster keeps running. This crate doesn't need a browser or a network, because `kvorum_process`
//! does the work of watching the processes and their traffic, and `kvorum_import` converts logs
//! into traces.
//!
//! Start with `format/`, which defines a trace, and then read `cluster/`. The main modules are:
//!
//! - `simulated.rs` writes a trace of a simulated run.
//! - `dialect/` recognizes the Raft messages that a program sends.
//! - `cluster/` infers the state of the nodes from a trace, and checks a script's expectations.
//! - `checks/` checks Raft's properties.
//! - `leadership/` uses logs to explain why the leader changed and what each node knew about it.
//! - `causes/` answers *Why?* for the state of a node.
//! - `observation/` presents a trace to the app, either live or at a moment in the past.
//! - `capabilities.rs` defines which commands each kind of system supports.
//! - `twin.rs` starts a simulated cluster alongside a real one.

mod bounded;
mod capabilities;
mod causes;
mod checks;
pub mod cluster;
mod dialect;
mod draining;
pub mod format;
mod leadership;
mod observation;
pub mod simulated;
mod twin;

pub use capabilities::UnsupportedCommand;
pub use cluster::in_flight::HELD;
pub use cluster::requests::{MAX_CLIENTS, parse_request};
pub use cluster::{Cluster, RELEASE_DELAY};
pub use dialect::{Dialect, Interpreter, LearnedNames};
pub use draining::draining;
pub use format::message::{Entry, Kind, RaftMessage};
pub use format::symptom::{Symptom, SymptomKind};
pub use format::time_precision::TimePrecision;
pub use format::{FromObserver, FromPage, Report, Role, TraceError, TraceEvent, TraceEventKind};
pub use leadership::LeaderChange;
pub use leadership::beliefs::Phase;
pub use leadership::clue::Clue;
pub use observation::{LeaderHistory, Observation, ServerCommand, Source, TRACE_MARK};
pub use twin::begin_twin;

#[cfg(test)]
mod tests;
