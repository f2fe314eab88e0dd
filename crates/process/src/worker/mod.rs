//! Workers: copies of this process that run other people's JavaScript, and can be ended without
//! harm.
//!
//! # Design
//!
//! The engine's guards can't foresee every way to hang or to fill the memory, and a failed
//! allocation or a full stack aborts a process. So a whole job runs in a worker, with the
//! simulation around the program: messages in flight can fill the memory too. Inside the worker, a
//! [`watchdog`] enforces the [`Limits`]. The parent survives whatever ends the worker, and can kill
//! one that takes too long.
//!
//! A job is a whole command, or the trials of one answer. A process for the engine alone would cost
//! a round trip for each step.
//!
//! The watchdog measures the memory, because only Linux enforces `setrlimit` for it.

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

pub use self::limits::{Breach, Limits};

/// The variable that marks a worker. It holds the process id of the parent.
const PARENT: &str = "KVORUM_WORKER_OF";

pub fn is_worker() -> bool {
    env::var_os(PARENT).is_some()
}

/// Whether the process that started this worker is known to have ended.
fn is_orphan() -> bool {
    platform::parent_id().is_some_and(|id| env::var(PARENT).is_ok_and(|own| own != id.to_string()))
}

/// The command that starts this binary again, under the same name, as a worker.
pub fn command() -> Command {
    let name = env::args_os().next().unwrap_or_default();
    // On Linux, `current_exe` needs `/proc`.
    let mut command = Command::new(env::current_exe().unwrap_or_else(|_| name.clone().into()));
    platform::set_name(&mut command, &name);
    command.env(PARENT, process::id().to_string());
    command
}

/// Sends `job` to a new worker, and returns all that it writes to stdout and stderr. Returns `None`
/// if the worker had to be killed after `timeout`.
pub fn ask(mut command: Command, job: String, timeout: Duration) -> io::Result<Option<String>> {
    let (mut reader, writer) = io::pipe()?;
    command.stdin(Stdio::piped()).stdout(writer.try_clone()?).stderr(writer);
    let mut worker = Process::start_worker(&mut command)?;
    // The command holds the pipe open.
    drop(command);
    let mut stdin = worker.child().stdin.take().expect("stdin is piped");
    let (sender, receiver) = mpsc::channel();
    thread::Builder::new().spawn(move || {
        // These fail only if the worker has ended, and then its output says why.
        let _ = stdin.write_all(job.as_bytes());
        drop(stdin);
        let mut output = Vec::new();
        let _ = reader.read_to_end(&mut output);
        // After the timeout, nobody receives.
        let _ = sender.send(String::from_utf8_lossy(&output).into_owned());
    })?;
    Ok(receiver.recv_timeout(timeout).ok())
}
