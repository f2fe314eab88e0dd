//! Starts the `kvorum` binary and reads what it prints.

use std::path::Path;
use std::process::{Command, Output};

/// Returns a command that hasn't been started yet, so that a test can adjust it first.
pub(crate) fn command(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kvorum-tested"));
    command.args(arguments).current_dir(env!("REPOSITORY"));
    command
}

/// Starts a command and waits for it to exit.
pub(crate) fn output_of(command: &mut Command) -> Output {
    command.output().expect("kvorum can be started")
}

pub(crate) fn run(arguments: &[&str]) -> Output {
    output_of(&mut command(arguments))
}

pub(crate) fn run_in(folder: impl AsRef<Path>, arguments: &[&str]) -> Output {
    output_of(command(arguments).current_dir(folder))
}

/// Returns the exit status, stdout, and stderr.
pub(crate) fn status_and_streams(output: Output) -> (Option<i32>, String, String) {
    let text = |bytes| String::from_utf8(bytes).expect("the output is text");
    (output.status.code(), text(output.stdout), text(output.stderr))
}

/// Returns the exit status, and stdout followed by stderr.
pub(crate) fn status_and_text(output: &Output) -> (Option<i32>, String) {
    let text = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    (output.status.code(), text.into_owned())
}
