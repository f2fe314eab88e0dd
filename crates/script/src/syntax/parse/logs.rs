//! Parses `logs`, which is shorthand for a script that starts a cluster and produces those logs.

use winnow::prelude::ModalResult;

use super::words::{Input, expected, skip_space};
use crate::syntax::Command;
use crate::syntax::parse::parse_script;

/// Describes what must follow `logs`. [`problem`] explains what's wrong with a particular line.
pub(crate) const REACHABLE_LOGS: &str = "logs that Raft can produce, such as 5 6 7 / 5 8 / 5 8";

/// Parses the rest of the line as a list of logs, and expands it into commands that produce them.
pub(crate) fn logs(input: Input<'_, '_>) -> ModalResult<Command> {
    skip_space(input);
    let script = script_for_logs(input.input).ok();
    let Some(numbered_commands) = script.and_then(|script| parse_script(&script).ok()) else {
        return Err(expected(input, REACHABLE_LOGS));
    };

    // The logs take up the rest of the line.
    input.input = &input.input[input.input.len()..];

    let commands = numbered_commands.into_iter().map(|(_, command)| command).collect();
    Ok(Command::Logs(commands))
}

/// Explains why the text after `logs` is rejected, or returns `None` if it's valid.
pub(crate) fn problem(arguments: &str) -> Option<String> {
    script_for_logs(arguments).err()
}

/// Returns a script that produces the logs in `arguments`, or the reason that there isn't one.
fn script_for_logs(arguments: &str) -> Result<String, String> {
    let without_comment = arguments.split('#').next().unwrap_or_default();
    kvorum_solver::script_for_logs(without_comment)
}
