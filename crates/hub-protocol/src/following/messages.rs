//! The messages between a store and the pages that follow it.

use kvorum_determinism::time::Time;
use kvorum_script::recording::Instant;
use serde::{Deserialize, Serialize};

use crate::run::update::Position;

/// A place among the store's actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Cursor {
    /// Counts the runs since the server's start.
    pub run: u64,
    /// The number of that run's actions before the place.
    pub actions: usize,
}

/// The instant that a page shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seen {
    pub run: u64,
    pub events: u64,
    /// Microseconds of cluster time.
    pub at: u64,
    /// The time that the page may reach before its next message.
    pub until: u64,
}

impl Seen {
    pub(super) fn instant(self) -> Instant {
        Instant { events: self.events, at: Time::from_micros(self.at) }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Replacement {
    New {
        nodes: u32,
        seed: u64,
    },
    /// The cluster that the last new one has replaced.
    Previous,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromFollower {
    /// The first message, and the one after `FromPage::Leave`. In a class it needs the host's
    /// token, and the page that is to lead the class gets `FromHub::Host`.
    Join {
        token: String,
    },
    /// Asks for [`ToFollower::Run`].
    Begin,
    /// Asks for one update, as soon as there is anything after this place.
    Next(Cursor),
    Pace(Seen),
    /// The user's actions, as lines of the script language.
    Act(Seen, Vec<String>),
    /// Replaces the cluster, and asks for [`ToFollower::Run`].
    Replace(Replacement),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToFollower {
    /// The token is not the host's.
    NotHost,
    /// The text of a `SavedRun`. `has_previous` says that [`Replacement::Previous`] is possible.
    Run { run: u64, text: String, has_previous: bool },
    /// Lines of a recording, and the server's position after them. With `is_last`, the next run
    /// begins at that position.
    Update { from: Cursor, lines: String, position: Position, is_last: bool },
    /// The server no longer has the actions after this place.
    Lost(Cursor),
    /// The place of the first action of [`FromFollower::Act`], or the reason for its refusal.
    Acted(Result<Cursor, String>),
}
