//! Runs and tests clusters of real processes, such as etcd or your own Raft implementation.
//!
//! Kvorum starts the processes and acts as the network between them, which lets it observe their
//! messages and inject faults. Everything it sees is recorded in a trace that the app can display
//! and the checkers can verify.
//!
//! Start with [`live`], which defines the trait and the journal shared by all real-time clusters.
//! Then pick the module for the kind of test you're interested in:
//!
//! - [`maelstrom`] runs any program that speaks Maelstrom's protocol.
//! - [`etcd`] starts an etcd cluster or connects to an existing one.
//! - [`fault_injection`] tests either kind of cluster by sending requests while injecting random
//!   faults.
//! - [`simulated_time`] runs processes one step at a time in simulated time, so runs are
//!   reproducible.
//!
//! The other modules handle process management:
//!
//! - [`worker`] runs JavaScript in a separate Kvorum process with time and memory limits.
//! - [`system`] starts, pauses, and kills child processes, handles Ctrl-C, and hides the
//!   differences between Unix and Windows.
// These macros panic on a closed pipe. Let the caller print instead.
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

pub mod etcd;
pub mod fault_injection;
pub mod live;
mod lock;
pub mod maelstrom;
pub mod simulated_time;
pub mod system;
pub mod worker;

pub use self::lock::lock;
