//! The state on a server's disk, and how it changes.

use super::ids::{Index, NodeId, Position, Term};
use super::log::Log;
use super::message::{Entry, Snapshot};

/// The persistent state of Figure 2, which a node reads from its disk when it starts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DurableState {
    pub current_term: Term,
    pub voted_for: Option<NodeId>,
    /// The latest snapshot (paper, section 7).
    pub snapshot: Option<Snapshot>,
    pub log: Log,
}

/// The sequence number of a write. The disk completes writes in this order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// An atomic change to the state on disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    pub ticket: Ticket,
    pub current_term: Term,
    pub voted_for: Option<NodeId>,
    /// A new snapshot that replaces the previous one.
    pub snapshot: Option<Snapshot>,
    /// The log on disk begins after this entry.
    pub base: Option<Position>,
    /// The log on disk is truncated from this index on.
    pub first: Index,
    /// The entries to append, starting at `first`.
    pub entries: Vec<Entry>,
}

impl DurableState {
    /// Applies a write.
    pub fn keep(&mut self, write: Write) {
        self.current_term = write.current_term;
        self.voted_for = write.voted_for;
        if write.snapshot.is_some() {
            self.snapshot = write.snapshot;
        }
        self.log.truncate_from(write.first);
        if let Some(base) = write.base {
            self.log.begin_after(base);
        }
        let end = self.log.last_index();
        assert!(
            write.entries.is_empty() || end == write.first.previous(),
            "a write must not leave a gap in the log"
        );
        for entry in write.entries {
            self.log.append(entry);
        }
    }
}
