//! Finds a run of Raft that produces the logs that someone typed, or says why there's none.
//!
//! This crate has what a script's `logs` command needs, which is [`script_for_logs`]. Anything that
//! the command can do without belongs in `kvorum-board`, such as captions, who can win, and which
//! entries are safe. That crate builds on each stage below, and has the tests for both.
//!
//! 1. `reader/` splits text such as `5 6 7 / 5 8 / 5 8` into a [`Table`].
//! 2. `goal.rs` validates the table's rows, which gives a [`Goal`].
//! 3. `solve.rs` finds a history that leads there, in a [`model`] that advances a term at a time.
//! 4. `script.rs` turns the history into ordinary elections and writes, so no state has to be
//!    injected into the nodes.

mod contradiction;
mod goal;
mod history;
mod migration;
pub mod model;
mod naming;
mod reader;
pub mod script;
mod solve;
mod table;

pub use contradiction::Contradiction;
pub use goal::{Goal, Mistake};
pub use history::NoHistory;
pub use migration::migrate;
pub use naming::Naming;
pub use reader::{plain_character, read_table};
pub use table::{Row, Table, default_node_name, format_rows};

pub const MAX_NODES: usize = 9;
pub const MAX_ENTRIES: usize = 20;
pub const MAX_TERM: model::Term = 20;

/// Returns a script that produces the logs in `text`, or the reason that there isn't one.
pub fn script_for_logs(text: &str) -> Result<String, String> {
    let goal = Goal::parse(&migrate(text)).map_err(|mistake| mistake.sentence)?;
    let history = goal.find_history().map_err(|failure| goal.explain_failure(&failure))?;
    let script = goal.script(&history);
    Ok(script.steps.iter().fold(script.cluster_command, |text, step| text + &step.commands))
}
