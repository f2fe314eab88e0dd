//! Runs a command's asynchronous work on a single-threaded Tokio runtime.

use std::process::ExitCode;

use anyhow::{Context, Result};
use kvorum_process::system::platform;
use tokio::runtime::Runtime;

use crate::output::exit::exit_code;

pub(crate) fn runtime() -> Result<Runtime> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.context("Couldn't start the server")
}

/// Runs `work` on a new runtime, and prints its error, if any.
pub(crate) fn run_blocking(work: impl Future<Output = Result<ExitCode>>) -> ExitCode {
    exit_code(runtime().and_then(|runtime| runtime.block_on(work)))
}

/// Like [`run_blocking`], but if `with_parent` is set, stops early when the parent process exits.
pub(crate) fn run_with_parent(
    with_parent: bool,
    work: impl Future<Output = Result<ExitCode>>,
) -> ExitCode {
    run_blocking(async {
        tokio::select! {
            done = work => done,
            () = platform::wait_for_parent_exit(), if with_parent => Ok(ExitCode::SUCCESS),
        }
    })
}
