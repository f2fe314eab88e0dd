//! Turns a command's result into its exit status.

use std::process::ExitCode;

use anyhow::Result;

use super::report_error;

/// The exit status of a command that couldn't run, or whose result was inconclusive.
pub(crate) const EXIT_ERROR: u8 = 2;

/// A command's exit status, or the error that kept it from running.
pub(crate) type CommandResult = Result<ExitCode>;

/// Returns a command's exit status. If the command returned an error, this prints it first.
pub(crate) fn exit_code(result: CommandResult) -> ExitCode {
    result.unwrap_or_else(|error| {
        report_error(error);
        ExitCode::from(EXIT_ERROR)
    })
}
