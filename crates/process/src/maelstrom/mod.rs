//! Runs a cluster of any program that speaks Maelstrom's protocol, which exchanges one JSON message
//! per line on stdin and stdout.
//!
//! Start at [`Cluster`]. It runs the [`NodeCommand`] once for each node, in a process that never
//! outlives Kvorum. `node.rs` reads the lines that a process prints, [`protocol`] parses them, and
//! `router.rs` delivers each message to a node, a client, or one of Maelstrom's [`services`].
//! `actions.rs` injects faults and sends requests.
//!
//! The rules that programs must follow are in `docs/test-your-system/nodes.md`.

mod actions;
mod cluster;
mod command;
pub(crate) mod exceptions;
mod line_reader;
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
pub use exceptions::summarize_exceptions;
pub use message_log::MessageLog;
pub use names::NodeNames;
pub use options::{
    Conventions, DEFAULT_PROCESS_NODES, LatencyDistribution, MAX_PROCESS_NODES, Options,
};
pub(crate) use router::HoldRule;
