//! The log as a single list of commands, for when the nodes agree on it.

use kvorum_raft::store::ClientId;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogList {
    /// The most recent rows, oldest first.
    pub rows: Vec<LogRow>,
    /// Whether every node has all of the committed rows, and during a fault the pending ones too.
    /// If not, some are behind, but none that's running has a conflicting entry.
    pub is_same_everywhere: bool,
}

/// One entry, or several consecutive renewals of the same key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogRow {
    pub first: u64,
    pub last: u64,
    pub term: u64,
    /// `None` for an entry that no client asked for, such as an expiry.
    pub sender: Option<ClientId>,
    /// The whole command, as in `report = old, if lock is #2`.
    pub text: String,
    /// The keys that the command changes if it succeeds.
    pub keys: Vec<String>,
    pub kind: RowKind,
    pub outcome: RowOutcome,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowKind {
    Write,
    Renewal,
    /// An expiry, a no-op entry, or a membership change.
    System,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowOutcome {
    /// No node has applied the entry yet.
    Pending,
    Done,
    /// The command changed nothing. The text says why, as in `held by Ada`.
    Failed(String),
    /// The entry is a retry of an earlier one, so it wasn't executed.
    Repeated,
    /// The entry was applied too long ago for its outcome to be known.
    Unknown,
}
