//! Node IDs, terms, and log indexes. Each has its own type so that they can't be mixed up.

use std::fmt;
use std::num::NonZeroU64;

use serde::{Deserialize, Serialize};

/// Identifies a node, which the paper calls a server. Node 3 is displayed as `n3` and serialized as
/// the number 3.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeId(pub u32);

/// Lets you write `id == 3` instead of `id == NodeId(3)`.
impl PartialEq<u32> for NodeId {
    fn eq(&self, number: &u32) -> bool {
        self.0 == *number
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

/// A term number, which acts as Raft's logical clock (paper, section 5.1). Every node starts in
/// term 0, which never has a leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Term(pub u64);

impl Term {
    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The index of a log entry, starting at 1.
///
/// Where the paper uses index 0 to mean "no entry," this crate uses `None`, which is less than any
/// index. Ruling out 0 also makes an `Option<Index>` as small as an `Index`, which keeps messages
/// small.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Index(NonZeroU64);

impl Index {
    pub const FIRST: Self = Self(NonZeroU64::MIN);

    /// Converts a number to an index. Returns `None` for 0, which means "no entry."
    pub const fn new(number: u64) -> Option<Self> {
        match NonZeroU64::new(number) {
            Some(number) => Some(Self(number)),
            None => None,
        }
    }

    /// Returns the index as a number, which is at least 1.
    pub const fn get(self) -> u64 {
        self.0.get()
    }

    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0.saturating_add(1))
    }

    /// Returns the preceding index, or `None` if this is the first.
    pub const fn previous(self) -> Option<Self> {
        Self::new(self.0.get() - 1)
    }

    /// Returns the index of the next entry in a log that ends at `last`, or is empty if it's
    /// `None`.
    pub fn after(last: Option<Self>) -> Self {
        last.map_or(Self::FIRST, Self::next)
    }
}

impl fmt::Display for Index {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The term and index of a log entry, which together identify it across the whole cluster.
///
/// Comparing the last positions of two logs tells you which is more *up-to-date* (paper, section
/// 5.4.1). The later term wins, and the longer log breaks a tie. An empty log's last position is
/// `None`, which is less than any other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Position {
    // The derived ordering compares fields from top to bottom, so `term` must come first.
    pub term: Term,
    pub index: Index,
}

/// Formats the position as it appears in the event log, such as `term 2, index 6`.
impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "term {}, index {}", self.term, self.index)
    }
}
