//! Starts the child processes of the tests.

use std::process::{Command, Stdio};

pub(crate) use kvorum_process::system::supervisor::Process;

/// Starts a process with no stdin. The process and its descendants end on drop, or with the tests.
pub(crate) fn start(command: &mut Command) -> Process {
    Process::start(command.stdin(Stdio::null())).unwrap_or_else(|error| {
        panic!("{} does not start: {error}", command.get_program().display())
    })
}
