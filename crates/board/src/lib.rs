//! The solver behind the blackboard, where users type in a cluster's logs to have them analyzed.
//!
//! Given the term of each log entry, this crate answers three questions. Could Raft have produced
//! these logs? Which nodes could win an election? Which entries can never be overwritten?
//!
//! Start with [`Draft`], which holds the user's input after the `reader` module has split it into
//! entries. If the draft doesn't contain a [`Mistake`], it can be turned into a [`Board`], whose
//! [`Explanation`] answers the three questions.
//!
//! The solver uses a simplified model of Raft that advances a whole term at a time (`model.rs`).
//! `history.rs` searches backward to find out how the logs could have come about, and `safety.rs`
//! searches forward to find out what could still happen to them. Finally, `story.rs` turns the
//! result into a script. This lets a cluster reproduce the logs through ordinary elections and
//! writes, without any state being injected into its nodes.

mod characters;
mod contradiction;
mod draft;
mod examples;
mod explanation;
mod history;
mod model;
mod naming;
mod reader;
mod safety;
mod story;
mod words;

use std::fmt;

pub use characters::plain_character;
pub use contradiction::Contradiction;
pub use draft::{Draft, Mistake, Row};
pub use examples::{FIGURES, Figure};
pub use explanation::{Ballot, Explanation, Fate, UnsafeEntry};
pub use model::{Log, Term};
pub use naming::Naming;
pub use story::{Ending, Story, WALKTHROUGH_ID};

pub const MAX_NODES: usize = 9;
pub const MAX_ENTRIES: usize = 20;
pub const MAX_TERM: Term = 20;

/// The title of each step of a board.
pub const BOARD_STEPS: [&str; 4] =
    ["The logs", "Can this happen?", "Who can win?", "Which entries are safe?"];

/// The logs of a cluster, within the limits above.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Board {
    logs: Vec<Log>,
    down: Vec<bool>,
    /// The rows that are marked `leader`.
    leaders: Vec<usize>,
    naming: Naming,
}

/// The position of an entry on the board. Both numbers count from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Square {
    pub node: usize,
    pub index: usize,
}

impl Board {
    /// Reads logs as people write them, such as `5 6 7 / 5 8 / 5 8`.
    pub fn parse(text: &str) -> Result<Self, Mistake> {
        Draft::parse(text).board()
    }

    /// Creates a board with the default names, on which no node is down.
    fn from_logs(logs: Vec<Log>) -> Self {
        let naming = Naming::default_for(logs.len());
        Self { down: vec![false; logs.len()], leaders: Vec::new(), naming, logs }
    }

    pub fn logs(&self) -> &[Log] {
        &self.logs
    }

    pub fn naming(&self) -> &Naming {
        &self.naming
    }

    /// Formats the board as one line that [`Board::parse`] can read back, including the names,
    /// indexes, and marks.
    pub fn to_text(&self) -> String {
        Draft::from_board(self).to_string()
    }

    pub fn explain(&self) -> Explanation {
        Explanation::new(self.clone())
    }
}

/// Updates the logs in an old link or script. Version 0.3 allowed duplicate and missing names, so
/// if those are the text's only problem, each row is given a unique name.
pub fn migrate(text: &str) -> String {
    if Board::parse(text).is_err()
        && let Ok(mut draft) = reader::read(text, reader::UnclearNames::Accept)
        && draft.board().is_ok()
    {
        draft.make_names_unique();
        // In a single line, no row can be taken for a title.
        return Draft { has_lines: false, ..draft }.to_string();
    }
    text.to_string()
}

/// Formats the logs on one line, without names or indexes.
impl fmt::Display for Board {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let row = |(log, is_down): (&Log, &bool)| {
            format!("{}{}", words::format_log(log), if *is_down { " down" } else { "" })
        };
        f.write_str(&self.logs.iter().zip(&self.down).map(row).collect::<Vec<_>>().join(" / "))
    }
}

#[cfg(test)]
mod tests;
