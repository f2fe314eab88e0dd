//! Runs untrusted JavaScript in a worker, which is a copy of this process that's safe to kill.
//!
//! # Design
//!
//! The engine's guards can't anticipate every way to hang or run out of memory, and a failed
//! allocation or a stack overflow aborts the process. A worker therefore runs a whole job,
//! including the simulation around the program, since messages in flight can also fill the memory.
//! Inside the worker, a [`watchdog`] enforces the [`Limits`]. The parent survives however the
//! worker ends, and can kill a worker that takes too long.
//!
//! A job is either a whole command or the trials for one submission. Running only the engine in a
//! separate process would cost a round trip for every step.
//!
//! The watchdog measures memory use itself because only Linux enforces `setrlimit` for memory.

mod limits;
pub mod watchdog;

use std::env;
use std::io::{self, Read, Write};
use std::process::{self, Command, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use crate::system::platform;
use crate::system::supervisor::Process;

pub use self::limits::{ExceededLimit, Limits};

/// The environment variable that marks a process as a worker. It holds the parent's process ID.
const PARENT_VARIABLE: &str = "KVORUM_WORKER_OF";

pub fn is_worker() -> bool {
    env::var_os(PARENT_VARIABLE).is_some()
}

/// Whether the process that started this worker is known to have exited, which gives the worker a
/// different parent.
fn is_orphan() -> bool {
    let Some(current_parent) = platform::parent_id() else { return false };
    env::var(PARENT_VARIABLE).is_ok_and(|original| original != current_parent.to_string())
}

/// Builds the command that starts this binary again as a worker, under the same name.
pub fn command() -> Command {
    let name = env::args_os().next().unwrap_or_default();
    // On Linux, `current_exe` fails without `/proc`, so fall back on the name.
    let mut command = Command::new(env::current_exe().unwrap_or_else(|_| name.clone().into()));
    platform::set_program_name(&mut command, &name);
    command.env(PARENT_VARIABLE, process::id().to_string());
    command
}

/// Sends `job` to a new worker, and returns all that it writes to stdout and stderr. Returns `None`
/// if the worker had to be killed after `timeout`.
pub fn run_job(mut command: Command, job: String, timeout: Duration) -> io::Result<Option<String>> {
    let (mut reader, writer) = io::pipe()?;
    command.stdin(Stdio::piped()).stdout(writer.try_clone()?).stderr(writer);
    let mut worker = Process::start_worker(&mut command)?;
    // The command holds the pipe's write end, which would keep the reader from ever reaching EOF.
    drop(command);

    let mut stdin = worker.child_mut().stdin.take().expect("stdin is piped");
    let (sender, receiver) = mpsc::channel();
    thread::Builder::new().spawn(move || {
        // Writing and reading fail only if the worker has exited, and then its output says why.
        let _ = stdin.write_all(job.as_bytes());
        drop(stdin);
        let mut output = Vec::new();
        let _ = reader.read_to_end(&mut output);
        // The receiver is gone if the timeout has passed.
        let _ = sender.send(String::from_utf8_lossy(&output).into_owned());
    })?;
    Ok(receiver.recv_timeout(timeout).ok())
}
