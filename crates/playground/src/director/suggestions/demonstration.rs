//! The demonstrations that a lecturer can start with one click.

use super::path::Suggestion;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Demonstration {
    /// Turns off check-quorum and leaves the leader with a minority.
    TwoLeaders,
    /// Crashes the leader while it has the only copy of a write.
    LostWrite,
    /// Turns off pre-vote and kills a majority.
    RisingTerms,
    /// Rewinds to the user's own split and continues from there like `TwoLeaders`.
    ReplaySplit,
    /// Continues like `RisingTerms` in a cluster that has already lost its majority.
    WithoutPreVote,
    /// Two clients add 1 to a counter at once, first blindly and then with revisions.
    LostUpdate,
    /// The holder of a lock freezes and writes late, first without a fencing token and then with one.
    FrozenHolder,
    /// A client dies after its first write, which is half a transfer and then a whole transaction.
    HalfTransfer,
}

impl Demonstration {
    /// The demonstrations that start from a healthy cluster.
    pub const CLASSICS: [Self; 3] = [Self::TwoLeaders, Self::LostWrite, Self::RisingTerms];

    /// The demonstrations of what goes wrong for the clients of a correct cluster.
    pub const OF_CLIENTS: [Self; 3] = [Self::LostUpdate, Self::FrozenHolder, Self::HalfTransfer];

    pub fn label(self) -> &'static str {
        match self {
            Self::TwoLeaders => "Show two leaders",
            Self::LostWrite => "Show a lost write",
            Self::RisingTerms => "Show rising terms",
            Self::ReplaySplit => "Replay with two leaders",
            Self::WithoutPreVote => "Turn off pre-vote",
            Self::LostUpdate => "Show a lost update",
            Self::FrozenHolder => "Show a frozen lock holder",
            Self::HalfTransfer => "Show half a transfer",
        }
    }

    /// Says in a few words what will happen to the cluster.
    pub fn hint(self) -> &'static str {
        match self {
            Self::TwoLeaders => "split with check-quorum off",
            Self::LostWrite => "crash before replicating a write",
            Self::RisingTerms => "kill a majority with pre-vote off",
            Self::ReplaySplit => "rewind and split again without check-quorum or retries",
            Self::WithoutPreVote => "let every election timeout start a new term",
            Self::LostUpdate => "two clients add 1 at the same time",
            Self::FrozenHolder => "a lock expires while its holder is paused",
            Self::HalfTransfer => "a client dies between two writes",
        }
    }

    /// The one of [`Self::CLASSICS`] that makes the same point.
    pub fn classic(self) -> Self {
        match self {
            Self::ReplaySplit => Self::TwoLeaders,
            Self::WithoutPreVote => Self::RisingTerms,
            classic => classic,
        }
    }
}

/// What *Try next* does while a demonstration is in progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Guidance {
    /// The previous step is still playing out, so there's nothing to click.
    Watch,
    Suggest(Suggestion),
}
