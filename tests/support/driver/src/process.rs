//! Starts child processes that can't outlive the tests.

use std::fs::File;
use std::path::Path;
use std::process::{Command, Stdio};

pub(crate) use kvorum_process::system::supervisor::Process;

/// Starts a process with no stdin. It's stopped, along with its descendants, when the result is
/// dropped or the tests exit.
pub(crate) fn start(command: &mut Command) -> Process {
    Process::start(command.stdin(Stdio::null())).unwrap_or_else(|error| {
        panic!("{} does not start: {error}", command.get_program().display())
    })
}

/// Like [`start`], but writes the process's stdout and stderr to a new file at `log_path`.
pub(crate) fn start_logging_to(command: &mut Command, log_path: &Path) -> Process {
    let log = File::create(log_path).expect("a file for the output");
    start(command.stderr(log.try_clone().expect("the same file")).stdout(log))
}
