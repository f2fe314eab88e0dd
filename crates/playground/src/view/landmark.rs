//! Kinds of events that the user can jump to on the timeline.

use std::fmt;

use super::MarkKind;

/// A kind of event that the user can jump to on the timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Landmark {
    /// A leader was elected.
    Election,
    /// A leader committed an entry.
    Commit,
    /// A fault was injected or ended.
    Fault,
    /// A property was violated.
    Violation,
    /// One of the user's requests got a response.
    Answer,
}

impl Landmark {
    pub const ALL: [Self; 5] =
        [Self::Election, Self::Commit, Self::Fault, Self::Violation, Self::Answer];

    /// Whether a timeline mark of the given kind counts as this landmark.
    pub fn includes(self, kind: MarkKind) -> bool {
        match self {
            Self::Election => kind == MarkKind::Elected,
            Self::Commit => kind == MarkKind::Commit,
            Self::Fault => matches!(kind, MarkKind::Fault | MarkKind::Repair),
            Self::Violation => kind == MarkKind::Violation,
            Self::Answer => kind == MarkKind::Answer,
        }
    }
}

/// Writes the landmark's name for use in a sentence, such as `election` or `reply to you`.
impl fmt::Display for Landmark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Election => "election",
            Self::Commit => "commit",
            Self::Fault => "fault",
            Self::Violation => "violation",
            Self::Answer => "reply to you",
        })
    }
}
