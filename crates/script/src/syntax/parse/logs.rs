//! Parses `logs`, which is short for a new cluster and the history that leads to these logs.

use kvorum_board::{Board, migrate};
use winnow::prelude::ModalResult;

use super::words::{In, expected, skip_space};
use crate::syntax::Statement;
use crate::syntax::parse::parse_script;

/// The expected input after `logs`. [`problem`] has the details.
pub(crate) const REACHABLE_LOGS: &str = "logs that Raft can produce, such as 5 6 7 / 5 8 / 5 8";

pub(crate) fn logs(input: In<'_, '_>) -> ModalResult<Statement> {
    skip_space(input);
    let script = script(input.input).ok().and_then(|script| parse_script(&script).ok());
    let commands = script.ok_or_else(|| expected(input, REACHABLE_LOGS))?;
    input.input = &input.input[input.input.len()..];
    let commands = commands.into_iter().map(|(_, command)| command).collect();
    Ok(Statement::Logs(commands))
}

/// Why the rest of a line is refused.
pub(crate) fn problem(rest: &str) -> Option<String> {
    script(rest).err()
}

fn script(rest: &str) -> Result<String, String> {
    let text = rest.split('#').next().unwrap_or_default();
    let explanation = Board::parse(&migrate(text)).map_err(|mistake| mistake.sentence)?.explain();
    explanation.story().map(|story| story.text).ok_or_else(|| explanation.reason())
}
