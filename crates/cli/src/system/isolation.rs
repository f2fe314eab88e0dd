//! Runs a whole command in a worker process if it may execute a user's JavaScript, so that the
//! program can be stopped when it takes too much time or memory. The worker gets the same arguments
//! and the same terminal, so the user doesn't otherwise notice it.

use std::env;
use std::process::ExitCode;

use anyhow::{Context, bail};
use kvorum_process::system::interrupt;
use kvorum_process::system::supervisor::Process;
use kvorum_process::worker::{self, ExceededLimit, Limits, watchdog};

use crate::output::exit::{CommandResult, EXIT_ERROR};
use crate::output::{Progress, report_error};

const START_ERROR: &str = "Couldn't start a process for the simulation";

/// Runs `command` in a worker process and returns its exit status. The worker's memory limit grows
/// with the number of `threads` that the command uses.
///
/// The worker is this binary with the same arguments, so it reaches this function too. Only there
/// is `command` called.
pub(crate) fn isolate(threads: usize, command: impl FnOnce() -> ExitCode) -> CommandResult {
    isolate_reporting(threads, report_error, command)
}

/// Like [`isolate`], but calls `report` instead of printing an error if a limit is exceeded.
pub(crate) fn isolate_reporting(
    threads: usize,
    report: impl FnOnce(ExceededLimit) + Send + 'static,
    command: impl FnOnce() -> ExitCode,
) -> CommandResult {
    let limits = Limits::from_env(threads)?;
    if worker::is_worker() {
        let report_breach = |breach| {
            // Dropping a `Progress` erases any progress line that the command was showing.
            drop(Progress::begin());
            report(breach);
        };
        watchdog::start(limits, report_breach).context(START_ERROR)?;
        return Ok(command());
    }

    let mut worker = Process::start_worker(worker::command().args(env::args_os().skip(1)))
        .context(START_ERROR)?;
    let status = interrupt::wait_for_worker(worker.child_mut()).context(START_ERROR)?;

    // A command that finishes has a status up to `EXIT_ERROR`. Anything else is an abnormal end.
    match status.code().and_then(|code| u8::try_from(code).ok()) {
        Some(code) if code <= EXIT_ERROR => Ok(ExitCode::from(code)),
        _ if interrupt::is_requested() => bail!("The simulation was interrupted."),
        _ => bail!(
            "The simulation crashed ({status}). If it was running a custom program, that program \
             may use too much memory or be nested too deeply."
        ),
    }
}
