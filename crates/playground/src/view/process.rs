//! The view of a real cluster's node, whose state is only partly observable.

use std::collections::VecDeque;
use std::sync::Arc;

use kvorum_determinism::time::Time;

use super::Parts;

/// The additional data of a node that is a real process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProcessView {
    /// The parts of Raft's state that were seen.
    pub parts: Parts,
    /// Whether its messages are seen. Without them its vote and its entries are unknown.
    pub has_wire: bool,
    /// Whether it reports how far it has applied its log.
    pub reports: bool,
    /// Its name in its own cluster, and its address; empty where it has none.
    pub name: String,
    pub url: String,
    /// The latest lines that it has printed, the oldest first.
    pub printed: Arc<VecDeque<(Time, Arc<str>)>>,
    /// The problems that were reported for it, the oldest first.
    pub problems: Vec<Arc<str>>,
}
