//! How the scenarios relate to the lessons and to each other.
//!
//! Only self-study and *Try a similar problem* use this, so changing it doesn't need a new version
//! of the generator.

use serde::{Deserialize, Serialize};

use self::Lesson::{FirstElection, LeaderLost, LogMatching, LogRepair, OneWrite, Safety};
use crate::{Kind, Kinds};

/// The lessons that end with practice problems, in the order of the course.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Lesson {
    FirstElection,
    SplitVote,
    OneWrite,
    LeaderLost,
    LogMatching,
    LogRepair,
    Safety,
    PartitionAndHeal,
}

impl Lesson {
    pub const ALL: [Self; 8] = [
        Self::FirstElection,
        Self::SplitVote,
        Self::OneWrite,
        Self::LeaderLost,
        Self::LogMatching,
        Self::LogRepair,
        Self::Safety,
        Self::PartitionAndHeal,
    ];

    /// The `#id` in the lesson's file.
    pub const fn id(self) -> &'static str {
        match self {
            Self::FirstElection => "first-election",
            Self::SplitVote => "split-vote",
            Self::OneWrite => "one-write",
            Self::LeaderLost => "leader-lost",
            Self::LogMatching => "log-matching",
            Self::LogRepair => "log-repair",
            Self::Safety => "safety",
            Self::PartitionAndHeal => "partition-and-heal",
        }
    }

    pub fn from_id(id: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|lesson| lesson.id() == id)
    }

    /// The kinds of problem to offer at the end of this lesson.
    pub fn kinds(self) -> Kinds {
        let kinds: &[Kind] = match self {
            Self::FirstElection | Self::SplitVote => &[Kind::Vote],
            Self::OneWrite => &[Kind::Append],
            Self::LeaderLost => &[Kind::Vote, Kind::Winners],
            Self::LogMatching => &[Kind::Append, Kind::Leader, Kind::Possible],
            Self::LogRepair | Self::PartitionAndHeal => &[Kind::Append, Kind::Leader],
            Self::Safety => &[Kind::Leader, Kind::Winners, Kind::Safe, Kind::Possible],
        };
        Kinds::new(kinds.iter().copied()).expect("every list above has a kind")
    }

    /// Whether this lesson and the ones before it teach every rule that a scenario needs.
    pub(crate) fn prepares_for(self, kind: Kind, scenario: u32) -> bool {
        let needed = idea(kind, scenario).and_then(|idea| idea.lesson);
        needed.is_some_and(|needed| needed <= self)
    }
}

/// The place of one scenario in the course.
pub(crate) struct Idea {
    /// The first lesson after which a student can solve it, or `None` if it needs a detail of
    /// Figure 2 that the lessons leave out.
    pub(crate) lesson: Option<Lesson>,
    /// A scenario that looks similar but turns out differently. It must not need a later lesson.
    pub(crate) contrast: u32,
}

pub(crate) fn idea(kind: Kind, scenario: u32) -> Option<&'static Idea> {
    let ideas = match kind {
        Kind::Vote => VOTE,
        Kind::Append => APPEND,
        Kind::Leader => LEADER,
        Kind::Winners => WINNERS,
        Kind::Safe => SAFE,
        Kind::Possible => POSSIBLE,
    };
    ideas.get(scenario as usize)
}

const VOTE: &[Idea] = &[
    Idea { lesson: Some(FirstElection), contrast: 1 }, // 0: A new term
    Idea { lesson: Some(FirstElection), contrast: 0 }, // 1: A stale term
    Idea { lesson: Some(FirstElection), contrast: 7 }, // 2: Already voted
    Idea { lesson: Some(LeaderLost), contrast: 4 },    // 3: A longer but older log
    Idea { lesson: Some(LeaderLost), contrast: 3 },    // 4: A shorter but newer log
    Idea { lesson: Some(LeaderLost), contrast: 8 },    // 5: A shorter log
    Idea { lesson: None, contrast: 2 },                // 6: A repeated request
    Idea { lesson: Some(FirstElection), contrast: 2 }, // 7: After a split vote
    Idea { lesson: Some(LeaderLost), contrast: 13 },   // 8: No vote yet in this term
    Idea { lesson: Some(LeaderLost), contrast: 12 },   // 9: A leader denies its vote
    Idea { lesson: Some(LeaderLost), contrast: 11 },   // 10: A newer log of equal length
    Idea { lesson: Some(LeaderLost), contrast: 10 },   // 11: An older log of equal length
    Idea { lesson: Some(FirstElection), contrast: 1 }, // 12: A leader grants its vote
    Idea { lesson: Some(LeaderLost), contrast: 8 },    // 13: No vote yet, but a shorter log
];

const APPEND: &[Idea] = &[
    Idea { lesson: Some(OneWrite), contrast: 1 }, // 0: New entries
    Idea { lesson: Some(OneWrite), contrast: 0 }, // 1: A stale term
    Idea { lesson: Some(LogMatching), contrast: 0 }, // 2: Missing entries
    Idea { lesson: Some(LogMatching), contrast: 6 }, // 3: The previous term differs
    Idea { lesson: Some(LogMatching), contrast: 9 }, // 4: A mismatched heartbeat
    Idea { lesson: Some(LogRepair), contrast: 3 }, // 5: A delayed message
    Idea { lesson: Some(LogMatching), contrast: 3 }, // 6: Conflicting entries
    Idea { lesson: None, contrast: 2 },           // 7: leaderCommit is beyond the message
    Idea { lesson: Some(OneWrite), contrast: 1 }, // 8: A heartbeat commits
    Idea { lesson: Some(LogMatching), contrast: 4 }, // 9: A heartbeat leaves extra entries
    Idea { lesson: None, contrast: 4 },           // 10: An old leader's unverified entries
    Idea { lesson: None, contrast: 4 },           // 11: A follower's unverified entries
    Idea { lesson: Some(LogRepair), contrast: 2 }, // 12: Overlapping entries
    Idea { lesson: None, contrast: 4 },           // 13: Unverified entries after a lost reply
    Idea { lesson: None, contrast: 4 },           // 14: Unverified entries after two elections
    Idea { lesson: None, contrast: 4 },           // 15: A candidate's unverified entries
    Idea { lesson: None, contrast: 2 },           // 16: A duplicate covers part of the log
];

const LEADER: &[Idea] = &[
    Idea { lesson: Some(LogMatching), contrast: 3 }, // 0: A majority is reached
    Idea { lesson: Some(LogMatching), contrast: 2 }, // 1: The follower is behind
    Idea { lesson: Some(LogMatching), contrast: 1 }, // 2: A newer term
    Idea { lesson: Some(LogMatching), contrast: 0 }, // 3: No majority yet
    Idea { lesson: Some(Safety), contrast: 5 },      // 4: Old entries on a majority
    Idea { lesson: Some(Safety), contrast: 4 },      // 5: A new entry commits old ones
    Idea { lesson: Some(LogMatching), contrast: 11 }, // 6: Two nodes are down
    Idea { lesson: None, contrast: 5 },              // 7: A reply from an old term
    Idea { lesson: None, contrast: 9 },              // 8: An overtaken reply
    Idea { lesson: Some(LogMatching), contrast: 3 }, // 9: The log has grown
    Idea { lesson: Some(LogMatching), contrast: 2 }, // 10: The follower has conflicts
    Idea { lesson: Some(LogMatching), contrast: 6 }, // 11: A majority despite down nodes
];

const WINNERS: &[Idea] = &[
    Idea { lesson: Some(LeaderLost), contrast: 7 }, // 0: No conflicts
    Idea { lesson: Some(LeaderLost), contrast: 2 }, // 1: Conflicting logs
    Idea { lesson: Some(LeaderLost), contrast: 7 }, // 2: The longest log loses
    Idea { lesson: Some(LeaderLost), contrast: 4 }, // 3: A minority is down
    Idea { lesson: Some(LeaderLost), contrast: 3 }, // 4: A majority is down
    Idea { lesson: Some(LeaderLost), contrast: 8 }, // 5: An older log can win
    Idea { lesson: Some(LeaderLost), contrast: 10 }, // 6: A needed voter is down
    Idea { lesson: Some(LeaderLost), contrast: 2 }, // 7: Length breaks a tie among three
    Idea { lesson: Some(LeaderLost), contrast: 5 }, // 8: Terms and lengths among four
    Idea { lesson: Some(LeaderLost), contrast: 5 }, // 9: Terms and lengths among five
    Idea { lesson: Some(LeaderLost), contrast: 6 }, // 10: Length matters while nodes are down
    Idea { lesson: Some(LeaderLost), contrast: 2 }, // 11: Length matters, but not by itself
];

const SAFE: &[Idea] = &[
    Idea { lesson: Some(Safety), contrast: 2 }, // 0: Counting works for three
    Idea { lesson: Some(Safety), contrast: 3 }, // 1: Counting works for five
    Idea { lesson: Some(Safety), contrast: 7 }, // 2: Figure 8 with three nodes
    Idea { lesson: Some(Safety), contrast: 8 }, // 3: Figure 8 with five nodes
    Idea { lesson: Some(Safety), contrast: 6 }, // 4: The rival is down
    Idea { lesson: Some(Safety), contrast: 9 }, // 5: A harmless conflict
    Idea { lesson: Some(Safety), contrast: 4 }, // 6: A node that is down can return
    Idea { lesson: Some(Safety), contrast: 2 }, // 7: A harmless rival among three
    Idea { lesson: Some(Safety), contrast: 3 }, // 8: A harmless rival among five
    Idea { lesson: Some(Safety), contrast: 7 }, // 9: A hidden rival among three
    Idea { lesson: Some(Safety), contrast: 8 }, // 10: A hidden rival among five
    Idea { lesson: Some(Safety), contrast: 5 }, // 11: Several entries are at risk
];

const POSSIBLE: &[Idea] = &[
    Idea { lesson: Some(LogMatching), contrast: 1 }, // 0: No conflicts
    Idea { lesson: Some(LogMatching), contrast: 0 }, // 1: Decreasing terms
    Idea { lesson: Some(LogMatching), contrast: 3 }, // 2: A harmless conflict among three
    Idea { lesson: Some(LogMatching), contrast: 2 }, // 3: Log Matching is violated
    Idea { lesson: Some(LogMatching), contrast: 5 }, // 4: A harmless conflict among five
    Idea { lesson: Some(LogMatching), contrast: 4 }, // 5: A term has two leaders
    Idea { lesson: Some(Safety), contrast: 7 },      // 6: Entries spread in a later term
    Idea { lesson: Some(Safety), contrast: 6 },      // 7: A leader couldn't have won
];
