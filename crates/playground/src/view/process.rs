//! The view of a node in a real cluster, whose state can be observed only in part.

use std::collections::VecDeque;
use std::sync::Arc;

use kvorum_determinism::time::Time;

use super::Parts;

/// Extra information about a node that's a real process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProcessView {
    /// The parts of Raft's state that have been observed.
    pub parts: Parts,
    /// Whether Kvorum can see the node's messages. Without them, its vote and entries are unknown.
    pub has_wire: bool,
    /// Whether the node reports how much of its log it has applied.
    pub reports: bool,
    /// The name that the node has in its own cluster, or an empty string.
    pub name: String,
    /// The node's address, or an empty string.
    pub url: String,
    /// The most recent lines that the process has printed, oldest first.
    pub printed: Arc<VecDeque<(Time, Arc<str>)>>,
    /// The problems that have been reported for the node, oldest first.
    pub problems: Vec<Arc<str>>,
}
