//! The parts of the picture that a caption or a lesson's step is about.
//!
//! The picture depends on a [`Subject`] and never on the wording of a sentence, so you can reword
//! any caption without changing what is highlighted.

use kvorum_raft::store::ClientId;
use kvorum_raft::{MessageKind, NodeId};

use super::LogRow;

/// The parts of the picture to highlight or reveal while a sentence is on screen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subject {
    /// The nodes whose cards are highlighted.
    pub nodes: Vec<NodeId>,
    /// The clients whose cards are highlighted.
    pub clients: Vec<ClientId>,
    /// The keys that are highlighted wherever they're shown.
    pub keys: Vec<String>,
    /// The entries that the log table highlights.
    pub entries: Vec<EntryRange>,
    /// The request that its client's box shows, even if the client has sent a newer one.
    pub request: Option<u64>,
    /// The messages that spell out their fields.
    pub message: Option<MessageFilter>,
    /// Whether to highlight the client that sent `request`, or else the latest request.
    pub client: bool,
    /// Whether leaders show their leases.
    pub lease: bool,
    /// Whether each card shows its node's view of the cluster membership.
    pub members: bool,
    /// Whether to show the leader's `nextIndex` and `matchIndex` for each follower.
    pub progress: bool,
    /// Whether a lesson shows the history of the clients' operations instead of the cluster.
    pub history: bool,
    /// Whether a lesson hides the terms, votes, and logs because it hasn't explained them.
    pub basics: bool,
}

/// Consecutive log entries, on one node or on all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EntryRange {
    pub first: u64,
    pub last: u64,
    /// `None` selects the entries on every node.
    pub node: Option<NodeId>,
    /// `None` selects the entries whatever their term is.
    pub term: Option<u64>,
}

/// The messages of one kind, optionally limited to one sender or receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageFilter {
    pub kind: MessageKind,
    pub from: Option<NodeId>,
    pub to: Option<NodeId>,
}

impl Subject {
    /// Whether the sentence is about an entry in this row of the log's list, or a key that it changes.
    pub fn has_row(&self, row: &LogRow) -> bool {
        if row.keys.iter().any(|key| self.keys.contains(key)) {
            return true;
        }
        self.entries.iter().any(|range| {
            range.first <= row.last
                && row.first <= range.last
                && range.term.is_none_or(|wanted| wanted == row.term)
        })
    }

    /// Whether the sentence is about replication, which the table shows better than the list does.
    pub fn prefers_table(&self) -> bool {
        self.clients.is_empty() && !self.nodes.is_empty() && !self.entries.is_empty()
    }

    /// Whether the sentence is about the entry with this index and term in `node`'s log.
    pub fn has_entry(&self, node: NodeId, index: u64, term: u64) -> bool {
        self.entries.iter().any(|range| {
            (range.first..=range.last).contains(&index)
                && range.node.is_none_or(|wanted| wanted == node)
                && range.term.is_none_or(|wanted| wanted == term)
        })
    }
}
