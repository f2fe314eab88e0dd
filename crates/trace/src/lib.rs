//! A cluster that is not ours: a real etcd or any program, told in the types and the sentences that a page knows.
//!
//! Whoever sees such a cluster writes down what it sees as a [`trace`]: one event a line. [`Cluster`] makes of it what is
//! known at an instant (`deduction.rs` has what a message tells of its sender), and [`Observation`] keeps the past, so
//! that a page can go back while the cluster goes on. What was not seen stays unknown. No browser, no network: the
//! package `hub` watches the processes and their wire.
//!
//! `dialect/` understands the messages of a program, and `ability.rs` says what can be done to each kind of system.
//! `twin.rs` begins a simulated cluster beside a real one. `expect.rs` says whether things are as a script expects them, `judges/` whether what was seen breaks a property, and
//! `readers/` makes traces of logs and of what other programs write.

mod ability;
mod causes;
mod cluster;
mod deduction;
mod dialect;
mod expect;
mod faults;
mod flight;
mod judges;
mod member;
mod message;
mod observation;
mod projection;
pub mod readers;
mod report;
mod requests;
mod status;
pub mod trace;
mod twin;

pub use ability::{Unable, check_action, check_command};
pub use cluster::{Cluster, HELD, LET_GO};
pub use dialect::{Dialect, Interpreter};
pub use member::Role;
pub use message::{Entry, Kind, RaftMessage};
pub use observation::{Observation, Order, Source, TRACE_MARK};
pub use readers::read as read_raft_trace;
pub use report::Report;
pub use trace::{FromObserver, FromPage, TraceEvent, Unreadable, What};
pub use twin::begin_twin;

#[cfg(test)]
mod tests;
