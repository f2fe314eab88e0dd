//! Symptoms, which are log lines about a node's health or about a decision that leads to an
//! election.
//!
//! The trace format has no event for a symptom. Instead, the importer writes a `printed` event that
//! puts a fixed phrase in front of the log line, as in `it can't reach n2: connection refused`, and
//! [`Symptom::parse`] recognizes that phrase later. This makes the phrases part of the trace
//! format, so they must never be reworded.

use std::fmt;

use kvorum_raft::NodeId;

/// What a log line says about the node that wrote it. The `SYMPTOMS` table spells out each variant.
///
/// The order matters. It must match that table, and `is_local_knowledge` depends on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SymptomKind {
    SlowDisk,
    DiskError,
    LateHeartbeat,
    LostPeer,
    NoQuorum,
    Timeout,
    Transfer,
    TakeOver,
    AbortedTransfer,
    HigherTerm,
    LostLeader,
    StepDown,
    AddedPeer,
    Removal,
    Shutdown,
    LostEntries,
    Crash,
    Stop,
    NewLeader,
    NoLeader,
    NoElection,
    Candidacy,
    Vote,
    Refusal,
    HasLeader,
    DeniedVote,
    FoundPeer,
    UnknownToPeer,
    OtherLog,
    LowerTerm,
    UnclearWriter,
}

/// The name and phrase for each kind of symptom, in the same order as the enum. If a phrase ends
/// with a space, it's followed by the peer's name.
const SYMPTOMS: [(SymptomKind, &str, &str); 31] = [
    (SymptomKind::SlowDisk, "slow-disk", "its disk is slow"),
    (SymptomKind::DiskError, "disk-error", "it can't write to its disk"),
    (SymptomKind::LateHeartbeat, "late-heartbeat", "its heartbeats are late"),
    (SymptomKind::LostPeer, "lost-peer", "it can't reach "),
    (SymptomKind::NoQuorum, "no-quorum", "it steps down, because no majority answers"),
    (SymptomKind::Timeout, "timeout", "it times out waiting for "),
    (SymptomKind::Transfer, "transfer", "it transfers the leadership to "),
    (SymptomKind::TakeOver, "take-over", "it is asked to take over by "),
    (SymptomKind::AbortedTransfer, "aborted-transfer", "it gives up the transfer to "),
    (SymptomKind::HigherTerm, "higher-term", "it learns of a higher term from "),
    (SymptomKind::LostLeader, "lost-leader", "it no longer follows "),
    (SymptomKind::StepDown, "step-down", "it no longer leads"),
    (SymptomKind::AddedPeer, "added-peer", "it adds the member "),
    (SymptomKind::Removal, "removal", "it is removed from the cluster"),
    (SymptomKind::Shutdown, "shutdown", "it is told to shut down"),
    // This must come before "it crashes," because parsing takes the first phrase that matches.
    (
        SymptomKind::LostEntries,
        "lost-entries",
        "it crashes because it has lost entries that the leader believes it has",
    ),
    (SymptomKind::Crash, "crash", "it crashes"),
    (SymptomKind::Stop, "stop", "its process ends"),
    (SymptomKind::NewLeader, "new-leader", "it hears of the election of "),
    (SymptomKind::NoLeader, "no-leader", "it has found no leader"),
    (SymptomKind::NoElection, "no-election", "it may not start an election"),
    (SymptomKind::Candidacy, "candidacy", "it has asked for votes"),
    (SymptomKind::Vote, "vote", "it gives its vote to "),
    (SymptomKind::Refusal, "refusal", "it refuses to support "),
    (SymptomKind::HasLeader, "has-leader", "it still has a leader, so it rejects "),
    (SymptomKind::DeniedVote, "denied-vote", "it is refused by "),
    (SymptomKind::FoundPeer, "found-peer", "it reaches "),
    (SymptomKind::UnknownToPeer, "unknown-to-peer", "it is no member for "),
    (SymptomKind::OtherLog, "other-log", "its log differs from that of "),
    (SymptomKind::LowerTerm, "lower-term", "it ignores an outdated message of "),
    (SymptomKind::UnclearWriter, "unclear-writer", "it may be several nodes, or another one"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Symptom {
    pub kind: SymptomKind,
    /// The other node that's involved, if the line names one.
    pub peer: Option<NodeId>,
}

impl SymptomKind {
    pub fn all() -> impl Iterator<Item = Self> {
        SYMPTOMS.iter().map(|(kind, ..)| *kind)
    }

    /// The keyword that identifies this symptom in pattern files and in JSON, such as `slow-disk`.
    pub fn name(self) -> &'static str {
        let (_, name, _) = SYMPTOMS[self as usize];
        name
    }

    /// Whether this symptom is a delay, which a node only logs once it's over.
    pub(crate) fn is_stall(self) -> bool {
        matches!(self, Self::SlowDisk | Self::LateHeartbeat)
    }

    /// Whether this symptom could accompany any leader change, and so can't explain one.
    pub(crate) fn is_consequence(self) -> bool {
        matches!(self, Self::HigherTerm | Self::LostLeader | Self::StepDown)
            || self.is_local_knowledge()
    }

    /// Whether the event log highlights this symptom as a problem.
    pub(crate) fn is_problem(self) -> bool {
        self != Self::AddedPeer && !self.is_consequence()
    }

    /// Whether this symptom only shows what the node that logged it knew, and so is never listed as
    /// a clue to a leader change. The enum declares all such symptoms last, starting at `NoLeader`.
    pub(crate) fn is_local_knowledge(self) -> bool {
        self >= Self::NoLeader
    }
}

impl Symptom {
    /// Recognizes the symptom at the start of a `printed` line, such as
    /// `it can't reach n2: connection refused`. Returns `None` for an ordinary line.
    pub(crate) fn parse(line: &str) -> Option<Self> {
        // Every phrase starts this way, so most lines can skip the search.
        if !line.starts_with("it") {
            return None;
        }

        let (kind, rest) = SYMPTOMS
            .iter()
            .find_map(|(kind, _, phrase)| Some((*kind, line.strip_prefix(phrase)?)))?;
        let (peer_name, _log_line) = rest.split_once(':')?;
        let peer_number = peer_name.strip_prefix('n').and_then(|number| number.parse().ok());
        Some(Self { kind, peer: peer_number.map(NodeId) })
    }
}

/// Extracts the leader's name from the printed line for a [`SymptomKind::NewLeader`] symptom. The
/// name is the last word, apart from the line's location, which may follow in parentheses.
pub(crate) fn announced_leader_name(line: &str) -> &str {
    let announcement = line.split(" (").next().unwrap_or(line);
    announcement.rsplit(' ').next().unwrap_or(announcement)
}

impl fmt::Display for Symptom {
    /// Writes the phrase that `Symptom::parse` recognizes, such as `it can't reach n2`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (_, _, phrase) = SYMPTOMS[self.kind as usize];
        let mentions_peer = phrase.ends_with(' ');
        if !mentions_peer {
            return f.write_str(phrase);
        }

        match (self.peer, self.kind) {
            (Some(peer), _) => write!(f, "{phrase}{peer}"),
            (None, SymptomKind::Timeout | SymptomKind::NewLeader) => write!(f, "{phrase}a leader"),
            (None, _) => write!(f, "{phrase}a peer"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_symptom_round_trips_through_its_phrase() {
        for (kind, _, phrase) in SYMPTOMS {
            // A phrase that ends with a space can be followed by a peer's name.
            let named_peer = if phrase.ends_with(' ') { Some(NodeId(12)) } else { None };
            for peer in [None, named_peer] {
                let symptom = Symptom { kind, peer };

                // The quoted log line mentions n3, which must not be mistaken for the peer.
                assert_eq!(Symptom::parse(&format!("{symptom}: words: n3")), Some(symptom));
            }
        }
    }

    #[test]
    fn an_ordinary_line_is_not_a_symptom() {
        assert_eq!(Symptom::parse("its name in the logs is a"), None);
    }
}
