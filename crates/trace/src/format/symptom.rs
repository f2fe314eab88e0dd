//! Symptoms: log lines about the health of a node, or about a decision that leads to an election.
//!
//! A trace has no event for this. A reader puts the symptom's sentence before the words of the
//! line, in a `printed` event, and [`Symptom::parse`] finds it there again. So the sentences are a
//! part of the format of traces.

use std::fmt;

use kvorum_raft::NodeId;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SymptomKind {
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
    DeniedVote,
    FoundPeer,
    UnknownToPeer,
    OtherLog,
    LowerTerm,
    UnclearWriter,
}

/// Each kind in its order, with its name and its sentence. A sentence that ends with a space goes
/// on with the other node.
const SYMPTOMS: [(SymptomKind, &str, &str); 30] = [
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
    // The first sentence that matches counts, so the longer one has to come first.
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
    (SymptomKind::DeniedVote, "denied-vote", "it is refused by "),
    (SymptomKind::FoundPeer, "found-peer", "it reaches "),
    (SymptomKind::UnknownToPeer, "unknown-to-peer", "it is no member for "),
    (SymptomKind::OtherLog, "other-log", "its log differs from that of "),
    (SymptomKind::LowerTerm, "lower-term", "it ignores an outdated message of "),
    (SymptomKind::UnclearWriter, "unclear-writer", "it may be several nodes, or another one"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Symptom {
    pub(crate) kind: SymptomKind,
    /// The other node of the sentence, if the line names it.
    pub(crate) peer: Option<NodeId>,
}

impl SymptomKind {
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        SYMPTOMS.iter().map(|(kind, ..)| *kind)
    }

    /// Its name in a table of patterns and in JSON.
    pub(crate) fn name(self) -> &'static str {
        SYMPTOMS[self as usize].1
    }

    /// Whether it is a delay that the node logs when the delay is over.
    pub(crate) fn is_stall(self) -> bool {
        matches!(self, Self::SlowDisk | Self::LateHeartbeat)
    }

    /// Whether it follows from any change of leader, and so does not explain one.
    pub(crate) fn is_consequence(self) -> bool {
        matches!(self, Self::HigherTerm | Self::LostLeader | Self::StepDown) || self.is_local()
    }

    /// Whether the event log marks it as a problem.
    pub(crate) fn is_problem(self) -> bool {
        self != Self::AddedPeer && !self.is_consequence()
    }

    /// Whether it only tells what its writer knew, and is never listed with a change of leader.
    pub(crate) fn is_local(self) -> bool {
        self >= Self::NoLeader
    }
}

impl Symptom {
    /// The symptom with whose sentence a printed line begins.
    pub(crate) fn parse(line: &str) -> Option<Self> {
        if !line.starts_with("it") {
            return None;
        }
        let (kind, rest) = SYMPTOMS
            .iter()
            .find_map(|(kind, _, words)| Some((*kind, line.strip_prefix(words)?)))?;
        let (peer, _) = rest.split_once(':')?;
        let peer = peer.strip_prefix('n').and_then(|number| number.parse().ok());
        Some(Self { kind, peer: peer.map(NodeId) })
    }
}

/// The last word of a printed announcement, before the line's place.
pub(crate) fn announced_name(line: &str) -> &str {
    let words = line.split(" (").next().unwrap_or(line);
    words.rsplit(' ').next().unwrap_or(words)
}

impl fmt::Display for Symptom {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words = SYMPTOMS[self.kind as usize].2;
        match (self.peer, self.kind) {
            _ if !words.ends_with(' ') => f.write_str(words),
            (Some(peer), _) => write!(f, "{words}{peer}"),
            (None, SymptomKind::Timeout | SymptomKind::NewLeader) => write!(f, "{words}a leader"),
            (None, _) => write!(f, "{words}a peer"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_sentence_is_read_back() {
        for (kind, _, words) in SYMPTOMS {
            for peer in [None, Some(NodeId(12)).filter(|_| words.ends_with(' '))] {
                let symptom = Symptom { kind, peer };
                assert_eq!(Symptom::parse(&format!("{symptom}: words: n3")), Some(symptom));
            }
        }
        assert_eq!(Symptom::parse("its own name is a"), None);
    }
}
