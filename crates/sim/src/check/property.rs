//! The properties that every run must satisfy.

use std::fmt;

/// A property that every run must satisfy. Section numbers refer to the Raft paper unless they name
/// the thesis.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Property {
    /// At most one leader can be elected in a given term (section 5.2).
    ElectionSafety,
    /// A leader never overwrites or deletes entries in its log (section 5.3).
    LeaderAppendOnly,
    /// If two logs have an entry with the same index and term, they're identical up to that entry
    /// (section 5.3).
    LogMatching,
    /// A committed entry is in the logs of the leaders of all higher terms (section 5.4).
    LeaderCompleteness,
    /// No two nodes apply different entries at the same index (section 5.4.3). With the built-in
    /// Raft, we also check that the same entries lead to the same state, including the sessions.
    StateMachineSafety,
    /// A node votes for at most one candidate in each term (section 5.2).
    OneVote,
    /// A node's term and commit index never decrease while it's running (Figure 2).
    Monotonic,
    /// Every quorum of a leader's configuration overlaps with every quorum of the last committed
    /// configuration (section 6).
    QuorumOverlap,
    /// No leader is elected while an earlier one can still serve reads under its lease (thesis,
    /// section 6.4.1).
    LeaseSafety,
    /// A request is executed at most once, no matter how many times it's sent (section 8).
    ExactlyOnce,
    /// An acknowledged write has been applied and keeps its index in the log.
    AcknowledgedWrites,
    /// A rejected request doesn't change anything, now or later (section 6).
    RefusedStaysRefused,
    /// A membership change is acknowledged if it completes, and only then (section 6).
    AnsweredChanges,
    /// All the responses that clients received could have come from a single copy of the store.
    Linearizability,
    /// A leadership transfer ends by its deadline, even if it's requested repeatedly (thesis,
    /// section 3.10).
    TransferEnds,
    /// A running node that's connected to the leader catches up, or at least keeps making progress
    /// (section 7).
    CatchUp,
    /// A connected majority elects a leader and commits entries within a time limit.
    Liveness,
    /// No node's program crashes. This applies only to clusters that run custom programs.
    Program,
    /// A transaction makes all of its changes or none.
    AtomicTransactions,
    /// A write gives its keys a revision that's higher than any before, and nothing else changes one.
    RisingRevisions,
    /// No key expires before its lifetime is over.
    FullLifetimes,
    /// A watch shows only committed writes.
    CommittedWatches,
}

impl Property {
    /// The properties of the store's revisions, transactions, expiry, and watches. Reports include
    /// each one only if the run has used that feature.
    pub const OF_STORE: [Self; 4] = [
        Self::AtomicTransactions,
        Self::RisingRevisions,
        Self::FullLifetimes,
        Self::CommittedWatches,
    ];

    /// The properties that apply to every run of the built-in Raft.
    pub const ALL: [Self; 17] = [
        Self::ElectionSafety,
        Self::LeaderAppendOnly,
        Self::LogMatching,
        Self::LeaderCompleteness,
        Self::StateMachineSafety,
        Self::OneVote,
        Self::Monotonic,
        Self::QuorumOverlap,
        Self::LeaseSafety,
        Self::ExactlyOnce,
        Self::AcknowledgedWrites,
        Self::RefusedStaysRefused,
        Self::AnsweredChanges,
        Self::Linearizability,
        Self::TransferEnds,
        Self::CatchUp,
        Self::Liveness,
    ];

    /// Returns the property's name in the script language.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ElectionSafety => "election-safety",
            Self::LeaderAppendOnly => "leader-append-only",
            Self::LogMatching => "log-matching",
            Self::LeaderCompleteness => "leader-completeness",
            Self::StateMachineSafety => "state-machine-safety",
            Self::OneVote => "one-vote",
            Self::Monotonic => "monotonic",
            Self::QuorumOverlap => "quorum-overlap",
            Self::LeaseSafety => "lease-safety",
            Self::ExactlyOnce => "exactly-once",
            Self::AcknowledgedWrites => "acknowledged-writes",
            Self::RefusedStaysRefused => "refused-stays-refused",
            Self::AnsweredChanges => "answered-changes",
            Self::Linearizability => "linearizability",
            Self::TransferEnds => "transfer-ends",
            Self::CatchUp => "catch-up",
            Self::Liveness => "liveness",
            Self::Program => "program",
            Self::AtomicTransactions => "atomic-transactions",
            Self::RisingRevisions => "rising-revisions",
            Self::FullLifetimes => "full-lifetimes",
            Self::CommittedWatches => "committed-watches",
        }
    }

    /// Returns a short, plain-language title for the property.
    pub const fn title(self) -> &'static str {
        match self {
            Self::ElectionSafety => "One leader per term",
            Self::LeaderAppendOnly => "Leaders only append to their logs",
            Self::LogMatching => "Logs match up to a shared entry",
            Self::LeaderCompleteness => "A new leader has all committed entries",
            Self::StateMachineSafety => "All nodes apply the same entries",
            Self::OneVote => "One vote per term",
            Self::Monotonic => "Terms and commit indexes never decrease",
            Self::QuorumOverlap => "Any two majorities overlap",
            Self::LeaseSafety => "No other node is elected during a lease",
            Self::ExactlyOnce => "Each request is applied once",
            Self::AcknowledgedWrites => "No acknowledged write is lost",
            Self::RefusedStaysRefused => "A rejected request changes nothing",
            Self::AnsweredChanges => "Membership changes are reported correctly",
            Self::Linearizability => "Clients see a single store",
            Self::TransferEnds => "Leadership transfers don't hang",
            Self::CatchUp => "Followers catch up",
            Self::Liveness => "A connected majority makes progress",
            Self::Program => "No program fails",
            Self::AtomicTransactions => "Transactions are all or nothing",
            Self::RisingRevisions => "Every write raises the revision",
            Self::FullLifetimes => "No key expires early",
            Self::CommittedWatches => "Watches show only committed writes",
        }
    }

    /// Returns a one-sentence explanation of the property.
    pub const fn means(self) -> &'static str {
        match self {
            Self::ElectionSafety => "At most one leader is elected in any given term.",
            Self::LeaderAppendOnly => {
                "A leader never overwrites or deletes entries in its own log."
            }
            Self::LogMatching => {
                "If two logs contain an entry with the same index and term, they're identical up \
                 to that entry."
            }
            Self::LeaderCompleteness => {
                "Once an entry is committed, every leader of a later term has it in its log."
            }
            Self::StateMachineSafety => {
                "No two nodes apply different entries at the same index. With the built-in Raft, \
                 Kvorum also checks that nodes that have applied the same entries have the same \
                 state, including their sessions."
            }
            Self::OneVote => "A node votes for at most one candidate in each term.",
            Self::Monotonic => "A node's term and commit index never decrease while it's running.",
            Self::QuorumOverlap => {
                "Any majority of a leader's configuration overlaps with any majority of the last \
                 committed configuration."
            }
            Self::LeaseSafety => {
                "No new leader is elected while an earlier leader can still serve reads under its \
                 lease."
            }
            Self::ExactlyOnce => {
                "A request takes effect at most once, no matter how many times the client sends \
                 it."
            }
            Self::AcknowledgedWrites => {
                "Every acknowledged write has been applied and keeps its place in the log."
            }
            Self::RefusedStaysRefused => {
                "If a leader rejects a request, that request never takes effect."
            }
            Self::AnsweredChanges => {
                "A membership change is never reported as complete too early, and the client is \
                 always told when it completes, unless the leader has changed."
            }
            Self::Linearizability => {
                "All the responses that clients received could have come from a single copy of the \
                 store."
            }
            Self::TransferEnds => {
                "A leadership transfer completes or is abandoned by its deadline, even if it's \
                 requested repeatedly."
            }
            Self::CatchUp => {
                "Any running node that's connected to the leader catches up, or at least keeps \
                 making progress."
            }
            Self::Liveness => {
                "If a majority of nodes can communicate, they soon elect a leader and commit \
                 entries."
            }
            Self::Program => "A node's program never crashes because of an error in its own code.",
            Self::AtomicTransactions => {
                "A transaction makes all of its changes if its conditions hold, and otherwise none."
            }
            Self::RisingRevisions => {
                "A key's revision identifies the write that last changed it, and it only rises."
            }
            Self::FullLifetimes => {
                "A key lasts for its whole lifetime after its latest write or renewal, as measured \
                 by the leader's clock."
            }
            Self::CommittedWatches => "A watch never reports a write that isn't committed.",
        }
    }

    /// Returns the sections of the Raft paper or thesis that describe the property.
    pub const fn section(self) -> &'static str {
        match self {
            Self::ElectionSafety => "paper 5.2, Figure 3",
            Self::OneVote => "paper 5.2, Figure 2",
            Self::LeaderAppendOnly | Self::LogMatching => "paper 5.3, Figure 3",
            Self::LeaderCompleteness => "paper 5.4, Figure 3",
            Self::StateMachineSafety => "paper 5.4.3, Figure 3",
            Self::Monotonic => "paper 5.1, Figure 2",
            Self::QuorumOverlap => "paper 6, thesis 4.1",
            Self::LeaseSafety => "thesis 6.4.1",
            Self::ExactlyOnce => "paper 8, thesis 6.3",
            Self::AcknowledgedWrites => "paper 5.3, 5.4",
            Self::RefusedStaysRefused => "paper 6, thesis 3.10, 4.1",
            Self::AnsweredChanges => "paper 6, thesis 6.2",
            Self::Linearizability => "paper 8, thesis 6.4",
            Self::TransferEnds => "thesis 3.10",
            Self::CatchUp => "paper 5.3, 7",
            Self::Liveness => "paper 5.6, thesis 9",
            Self::Program
            | Self::AtomicTransactions
            | Self::RisingRevisions
            | Self::FullLifetimes
            | Self::CommittedWatches => "not part of Raft",
        }
    }

    /// Looks up a property by its name in the script language.
    pub fn named(name: &str) -> Option<Self> {
        Self::every().find(|property| property.name() == name)
    }

    /// Lists every property, including those that apply only to some runs.
    pub fn every() -> impl Iterator<Item = Self> {
        Self::ALL.into_iter().chain([Self::Program]).chain(Self::OF_STORE)
    }
}

impl fmt::Display for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn property_names_round_trip() {
        for property in Property::ALL {
            assert_eq!(Property::named(property.name()), Some(property));
        }
    }

    #[test]
    fn a_partial_name_matches_no_property() {
        assert_eq!(Property::named("safety"), None);
    }
}
