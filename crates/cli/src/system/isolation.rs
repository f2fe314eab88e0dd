//! Carries out a whole command in a worker, if the command may run somebody's JavaScript. The
//! worker has the same arguments and the same terminal, so the user notices it only when a program
//! must be stopped.

use std::env;
use std::process::ExitCode;

use anyhow::{Context, bail};
use kvorum_process::system::interrupt;
use kvorum_process::system::supervisor::Process;
use kvorum_process::worker::{self, Breach, Limits, watchdog};

use crate::output::exit::{CommandResult, EXIT_ERROR};
use crate::output::{Progress, report_error};

/// Starts a worker and waits for it; in that worker, calls `command`, which may use so many
/// threads.
pub(crate) fn isolate(threads: usize, command: impl FnOnce() -> ExitCode) -> CommandResult {
    let limits = Limits::from_env(threads)?;
    let failed = "Couldn't start a process for the simulation";
    if worker::is_worker() {
        watchdog::start(limits, report_breach).context(failed)?;
        return Ok(command());
    }
    let mut worker =
        Process::start_worker(worker::command().args(env::args_os().skip(1))).context(failed)?;
    let status = interrupt::wait_for_worker(worker.child()).context(failed)?;
    match status.code().and_then(|code| u8::try_from(code).ok()) {
        Some(code @ ..=EXIT_ERROR) => Ok(ExitCode::from(code)),
        _ if interrupt::is_requested() => bail!("The simulation was interrupted."),
        _ => bail!(
            "The simulation crashed ({status}). If it was running a custom program, that program \
             may use too much memory or be nested too deeply."
        ),
    }
}

fn report_breach(breach: Breach) {
    // Erases the progress line.
    drop(Progress::begin());
    report_error(breach);
}
