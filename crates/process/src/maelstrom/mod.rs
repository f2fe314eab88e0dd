//! A cluster of any program that speaks Maelstrom's protocol: one JSON message a line, on stdin and
//! stdout.
//!
//! The [`NodeCommand`] runs once for each node, as a process that never outlives this one.
//! `node.rs` reads and writes the lines of one process, and [`protocol`] interprets them.
//! `router.rs` routes each message to its receiver: another node, a client, or one of Maelstrom's
//! [`services`]. `actions.rs` performs script actions. `docs/test-your-system/nodes.md` has the
//! rules for authors of programs.

mod actions;
mod cluster;
mod command;
pub(crate) mod exceptions;
pub(crate) mod lossless_json;
mod message_log;
mod names;
mod node;
mod options;
pub mod protocol;
mod router;
pub mod services;
mod store;

pub use cluster::Cluster;
pub use command::NodeCommand;
pub(crate) use command::Pipes;
pub use exceptions::exceptions;
pub use message_log::MessageLog;
pub use names::NodeNames;
pub use options::{
    Conventions, DEFAULT_PROCESS_NODES, LatencyDistribution, MAX_PROCESS_NODES, Options,
};
pub(crate) use router::HoldRule;
