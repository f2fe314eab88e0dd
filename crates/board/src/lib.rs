//! The blackboard: given the terms in the logs of a cluster, can Raft get there, who can win, and
//! which entries are safe?
//!
//! A [`Draft`] is the typed text, which `reader` takes apart into squares. Without a [`Mistake`] it
//! is a [`Board`], whose [`Explanation`] has the three answers. `model.rs` is Raft reduced to whole
//! terms; `history.rs` searches it backward, and `safety.rs` forward. `story.rs` writes the result
//! as a script, so typed logs reach a cluster only through ordinary elections and writes.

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

pub use contradiction::Contradiction;
pub use draft::{Draft, Mistake, Row};
pub use examples::{FIGURES, Figure};
pub use explanation::{Ballot, Explanation, UnsafeEntry};
pub use model::{Log, Term};
pub use naming::Naming;
pub use story::{Ending, Story, TALK_ID};

pub const MAX_NODES: usize = 9;
pub const MAX_ENTRIES: usize = 20;
pub const MAX_TERM: Term = 20;

/// The logs of a cluster, within the limits above.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Board {
    logs: Vec<Log>,
    down: Vec<bool>,
    /// The rows that are marked `leader`.
    leaders: Vec<usize>,
    naming: Naming,
}

/// The place of an entry. Both numbers count from 0.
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

    /// A board on which all nodes run.
    fn of(logs: Vec<Log>) -> Self {
        let naming = Naming::plain(logs.len());
        Self { down: vec![false; logs.len()], leaders: Vec::new(), naming, logs }
    }

    pub fn logs(&self) -> &[Log] {
        &self.logs
    }

    pub fn naming(&self) -> &Naming {
        &self.naming
    }

    /// One line with names, indexes and marks, which [`Board::parse`] reads as the same board.
    pub fn to_text(&self) -> String {
        Draft::of(self).to_string()
    }

    pub fn explain(&self) -> Explanation {
        Explanation::of(self.clone())
    }
}

/// Migrates the text of a link or a script. Version 0.3 allowed equal and missing names, so in a
/// text that is refused only for those, each row gets a name of its own.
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

/// The logs alone, in one line.
impl fmt::Display for Board {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let row = |(log, is_down): (&Log, &bool)| {
            format!("{}{}", words::terms(log), if *is_down { " down" } else { "" })
        };
        f.write_str(&self.logs.iter().zip(&self.down).map(row).collect::<Vec<_>>().join(" / "))
    }
}

#[cfg(test)]
mod tests;
