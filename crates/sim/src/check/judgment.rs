//! The three outcomes of judging a property. Runs, searches, storms, traces and logs all report
//! them.

use std::fmt;

use kvorum_determinism::time::Time;

use super::{Linearizability, Property};
use crate::counts::counted;

/// The outcome for one property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Judgment {
    /// The judge has checked `count` things, at least one, and none contradicts the property.
    Holds {
        count: u64,
        unit: Unit,
    },
    Broken {
        at: Time,
        how: String,
    },
    NotJudged(MissingEvidence),
}

/// Judgments with the names of their properties, in the order in which they are reported.
pub type Judgments = Vec<(&'static str, Judgment)>;

/// Why a property or a whole test has no result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MissingEvidence {
    /// A clause without a period: `no election was seen`.
    pub reason: String,
    /// A sentence that says what would help.
    pub advice: &'static str,
}

/// The kind of thing that a judge counts as evidence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unit {
    one: &'static str,
    pub many: &'static str,
}

impl Unit {
    pub const ELECTIONS: Self = Self::new("election", "elections");
    /// Votes for other nodes. A node's vote for itself follows from its role, and shows nothing.
    pub const VOTES: Self = Self::new("vote", "votes");
    pub const ENTRIES: Self = Self::new("log entry", "log entries");
    pub const COMMITS: Self = Self::new("committed entry", "committed entries");
    pub const ANSWERS: Self = Self::new("answer", "answers");

    pub const fn new(one: &'static str, many: &'static str) -> Self {
        Self { one, many }
    }

    /// `1 election`, `1,930 answers`.
    pub fn counted(self, count: u64) -> String {
        counted(count, self.one, self.many)
    }
}

impl Judgment {
    /// The judgment of a property that nothing contradicts. Without evidence the reason is
    /// `absence`, with `{}` replaced by the unit.
    pub fn of_count(count: u64, unit: Unit, absence: &str, advice: &'static str) -> Self {
        if count > 0 {
            return Self::Holds { count, unit };
        }
        let what = if unit == Unit::VOTES { "vote for another node" } else { unit.one };
        Self::not_judged(absence.replace("{}", what), advice)
    }

    pub fn not_judged(reason: impl Into<String>, advice: &'static str) -> Self {
        Self::NotJudged(MissingEvidence { reason: reason.into(), advice })
    }

    pub fn missing_evidence(&self) -> Option<&MissingEvidence> {
        match self {
            Self::NotJudged(missing) => Some(missing),
            Self::Holds { .. } | Self::Broken { .. } => None,
        }
    }
}

/// The judgment of this property, if the list has one.
pub fn judgment_of(judgments: &Judgments, property: Property) -> Option<&Judgment> {
    judgments.iter().find(|(name, _)| *name == property.name()).map(|(_, judgment)| judgment)
}

impl Linearizability {
    /// Why a history without a violation is not known to be linearizable, if the judge has left a
    /// key undecided.
    pub fn gave_up(&self) -> Option<MissingEvidence> {
        let keys = Some(self.undecided()).filter(|keys| *keys > 0)?;
        let keys = counted(keys, "key", "keys");
        Some(MissingEvidence {
            reason: format!("the checker gave up on {keys} with too many concurrent operations"),
            advice: "Use more keys or fewer clients.",
        })
    }
}

/// `holds (41 elections)`, `BROKEN at 140000 us: ...` or `not judged: no election was seen`.
impl fmt::Display for Judgment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Holds { count, unit } => {
                write!(f, "holds ({})", unit.counted(*count))
            }
            Self::Broken { at, how } => write!(f, "BROKEN at {} us: {how}", at.as_micros()),
            Self::NotJudged(missing) => write!(f, "not judged: {}", missing.reason),
        }
    }
}
