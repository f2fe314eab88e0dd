//! The blackboard, where users type in a cluster's logs to have them analyzed.
//!
//! Start with [`Draft`], which holds the user's input. If it doesn't contain a [`Mistake`], it can
//! be turned into a [`Board`], whose [`Explanation`] answers three questions. Could Raft have
//! produced these logs? Which nodes could win an election? Which entries can never be overwritten?
//!
//! `kvorum-solver` reads the text and searches backward for how the logs came about. `safety.rs`
//! searches forward for what could still happen to them, and `story.rs` narrates both.

mod draft;
mod examples;
mod explanation;
mod safety;
mod story;
mod words;

use std::fmt;

pub use draft::Draft;
pub use examples::{FIGURES, Figure};
pub use explanation::{Ballot, Explanation, Fate, UnsafeEntry};
use kvorum_solver::model::format_log;
pub use kvorum_solver::model::{Log, Square};
use kvorum_solver::{Goal, format_rows};
pub use kvorum_solver::{MAX_ENTRIES, MAX_NODES, Mistake, Naming, Row, migrate};
pub use story::{Ending, Story, WALKTHROUGH_ID};

/// The title of each step of a board.
pub const BOARD_STEPS: [&str; 4] =
    ["The logs", "Can this happen?", "Who can win?", "Which entries are safe?"];

/// The valid logs of a cluster, with their names and marks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Board {
    goal: Goal,
}

impl Board {
    /// Reads logs as people write them, such as `5 6 7 / 5 8 / 5 8`.
    pub fn parse(text: &str) -> Result<Self, Mistake> {
        Ok(Self { goal: Goal::parse(text)? })
    }

    pub fn logs(&self) -> &[Log] {
        &self.goal.logs
    }

    pub fn naming(&self) -> &Naming {
        &self.goal.naming
    }

    /// Formats the board as one line that [`Board::parse`] can read back, including the names,
    /// indexes, and marks.
    pub fn to_text(&self) -> String {
        let Goal { logs, down, leaders, naming } = &self.goal;
        let has_names = naming.names != Naming::default_for(logs.len()).names;
        let row = |(node, log): (usize, &Log)| Row {
            label: if has_names { naming.names[node].clone() } else { String::new() },
            is_down: down.contains(&node),
            is_leader: leaders.contains(&node),
            cells: log.iter().map(ToString::to_string).collect(),
        };
        let rows: Vec<Row> = logs.iter().enumerate().map(row).collect();
        format_rows(&rows, naming.first_index, " / ")
    }

    pub fn explain(&self) -> Explanation {
        Explanation::new(self.clone())
    }
}

/// Formats the logs on one line, without names or indexes.
impl fmt::Display for Board {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let row = |(node, log): (usize, &Log)| {
            format_log(log) + if self.goal.down.contains(&node) { " down" } else { "" }
        };
        f.write_str(&self.logs().iter().enumerate().map(row).collect::<Vec<_>>().join(" / "))
    }
}

#[cfg(test)]
mod tests;
