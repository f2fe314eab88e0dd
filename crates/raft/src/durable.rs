//! The "persistent state on all servers" from Figure 2 of the paper, and the writes that update it.
//!
//! A node never touches the disk itself. It hands a [`Write`] to its host, and holds back any
//! message that depends on that write until the host reports that it's durable.

use super::ids::{Index, NodeId, Position, Term};
use super::log::Log;
use super::message::{Entry, Snapshot};

/// The state that must survive a crash. A node reads it from disk when it starts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DurableState {
    /// The latest term that the node has seen. A node that forgot it could follow a deposed leader.
    pub current_term: Term,
    /// The candidate that the node voted for in `current_term`. A node that forgot it could vote
    /// twice and help elect two leaders in the same term.
    pub voted_for: Option<NodeId>,
    /// The latest snapshot, which stands in for the compacted entries (paper, section 7).
    pub snapshot: Option<Snapshot>,
    /// The log. A node that lost entries it had acknowledged could help elect a leader that's
    /// missing a committed entry.
    pub log: Log,
}

/// The sequence number of a write. Writes must become durable in ticket order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// An update to a node's [`DurableState`]. The host must apply it atomically.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    pub ticket: Ticket,
    pub current_term: Term,
    pub voted_for: Option<NodeId>,
    /// A new snapshot to replace the saved one, or `None` to keep the saved one.
    pub snapshot: Option<Snapshot>,
    /// The last compacted entry. Entries up to and including this one are dropped from the log.
    pub base: Option<Position>,
    /// The first index to overwrite. Saved entries at or after this index are deleted.
    pub first: Index,
    /// The entries to append, starting at `first`.
    pub entries: Vec<Entry>,
}

impl DurableState {
    /// Applies a write to this state, as a disk would. Panics if that would leave a gap in the log.
    pub fn keep(&mut self, write: Write) {
        self.current_term = write.current_term;
        self.voted_for = write.voted_for;
        if write.snapshot.is_some() {
            self.snapshot = write.snapshot;
        }

        // Drop the entries that have been overwritten or compacted.
        self.log.truncate_from(write.first);
        if let Some(base) = write.base {
            self.log.begin_after(base);
        }

        let is_contiguous = self.log.last_index() == write.first.previous();
        assert!(
            write.entries.is_empty() || is_contiguous,
            "a write must not leave a gap in the log"
        );
        for entry in write.entries {
            self.log.append(entry);
        }
    }
}
