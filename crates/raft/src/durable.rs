//! The state on a server's disk, and how it changes.

use super::log::Log;
use super::message::{Entry, Index, NodeId, Position, Snapshot, Term};

/// What a server finds on its disk when it starts: Figure 2's persistent state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Durable {
    pub current_term: Term,
    pub voted_for: Option<NodeId>,
    /// The latest snapshot (paper, section 7).
    pub snapshot: Option<Snapshot>,
    pub log: Log,
}

/// The number of a write. The disk finishes them in this order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// A change to what is on disk, to be made as a whole.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    pub ticket: Ticket,
    pub current_term: Term,
    pub voted_for: Option<NodeId>,
    /// A new snapshot, in the place of the last.
    pub snapshot: Option<Snapshot>,
    /// The log on disk begins after this entry ...
    pub base: Option<Position>,
    /// ... is cut off before this index ...
    pub first: Index,
    /// ... and continued with these.
    pub entries: Vec<Entry>,
}

impl Durable {
    /// Makes a write part of what is on disk.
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
