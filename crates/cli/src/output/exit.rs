//! Turns a command's result into its exit status.

use std::process::ExitCode;

use anyhow::Result;

use super::report_error;

/// The exit status of a command that could not be carried out.
pub(crate) const EXIT_ERROR: u8 = 2;

/// The exit status of a command, or the message that says why it could not be carried out.
pub(crate) type CommandResult = Result<ExitCode>;

/// Prints the message of a command that could not be carried out.
pub(crate) fn exit_code(result: CommandResult) -> ExitCode {
    result.unwrap_or_else(|why| {
        report_error(why);
        ExitCode::from(EXIT_ERROR)
    })
}
