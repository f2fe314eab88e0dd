//! A line of a log that may explain a change of leader. `leadership/` chooses among them.

use std::fmt;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::FactKind;

use crate::format::symptom::{Symptom, SymptomKind};

/// How long before an election a stall may end that explains it. After a stall the heartbeats go
/// on, so this is a generous election timeout.
const STALL_WINDOW: Duration = Duration::from_secs(5);

/// A line that may explain a change of leader.
#[derive(Clone, Debug)]
pub struct Clue {
    pub at: Time,
    pub node: NodeId,
    /// The number of its event in the trace.
    pub(crate) event: u64,
    pub(crate) symptom: Symptom,
    /// Its entry in the event log.
    pub(crate) fact: FactKind,
}

impl Clue {
    /// The name of its kind: `slow-disk`.
    pub fn kind(&self) -> &'static str {
        self.symptom.kind.name()
    }

    /// Whether its time fits an election that has started at this instant. A stall must have begun
    /// before that, and must not have been over for long.
    pub(crate) fn fits_election_at(&self, start: Time) -> bool {
        let FactKind::Printed { words, .. } = &self.fact else { return true };
        let began_before =
            || longest_duration(words).is_none_or(|duration| self.at.since(start) <= duration);
        !self.symptom.kind.is_stall()
            || (start.since(self.at) <= STALL_WINDOW && (self.at <= start || began_before()))
    }

    /// Whether it shows why this leader was lost, and not just that it was. The trouble of a
    /// follower does not, and the leader's loss of a peer only if that peer became its rival: a
    /// follower may have been dead for days.
    pub(crate) fn explains_loss_of(
        &self,
        leader: Option<NodeId>,
        is_rival: impl Fn(NodeId) -> bool,
    ) -> bool {
        match self.symptom.kind {
            SymptomKind::Timeout | SymptomKind::AbortedTransfer => false,
            SymptomKind::LostPeer if leader == Some(self.node) => {
                self.symptom.peer.is_some_and(is_rival)
            }
            // A transfer to a peer that never ran for election was aborted.
            SymptomKind::Transfer => {
                leader == Some(self.node) && self.symptom.peer.is_none_or(is_rival)
            }
            SymptomKind::LostPeer | SymptomKind::TakeOver => true,
            kind => !kind.is_consequence() && leader == Some(self.node),
        }
    }
}

impl fmt::Display for Clue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.fact.fmt(f)
    }
}

/// The longest of the durations in a line, as Go writes them. The others are the limits that it has
/// exceeded.
fn longest_duration(line: &str) -> Option<Duration> {
    // The line's place comes last, and a file can have any name.
    let words = line.rsplit_once(" (").map_or(line, |(words, _place)| words);
    words.split(|c: char| !c.is_alphanumeric() && c != '.').filter_map(duration).max()
}

/// `1m4.5s` or `250ms`.
fn duration(mut word: &str) -> Option<Duration> {
    const UNITS: [(&str, f64); 6] =
        [("h", 36e8), ("m", 6e7), ("s", 1e6), ("ms", 1e3), ("µs", 1.0), ("ns", 1e-3)];
    let mut micros = None;
    while !word.is_empty() {
        let (count, rest) = word.split_at(word.find(char::is_alphabetic)?);
        let (unit, rest) = rest.split_at(rest.find(char::is_numeric).unwrap_or(rest.len()));
        let (_, unit) = UNITS.iter().find(|(name, _)| *name == unit)?;
        *micros.get_or_insert(0.0) += count.parse::<f64>().ok()? * unit;
        word = rest;
    }
    micros.map(|micros| Duration::from_micros(micros as u64))
}
