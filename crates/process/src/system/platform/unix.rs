//! Linux and macOS.

use std::ffi::OsStr;
use std::fs::Permissions;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{ChildStderr, ChildStdin, ChildStdout, Command, ExitCode, ExitStatus};
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{Errno, ioctl_fionbio};
use rustix::process::{self, Pid, kill_process_group};
use tokio::signal::unix::{SignalKind, signal};

use super::Signal;

pub fn run_main(main: impl FnOnce() -> ExitCode + Send) -> ExitCode {
    main()
}

/// The id of the parent process, on a system where it changes when the parent exits.
pub fn parent_id() -> Option<u32> {
    Some(std::os::unix::process::parent_id())
}

/// Sets the name by which the command's process believes it was started.
pub fn set_name(command: &mut Command, name: &OsStr) {
    command.arg0(name);
}

/// Waits until the parent process has exited, which changes the parent id.
pub async fn parent_ended() {
    let parent = parent_id();
    while parent_id() == parent {
        tokio::time::sleep(Duration::from_millis(300)).await;
    }
}

/// Catches SIGTERM from now on, and also SIGHUP unless it's ignored, as it is under `nohup`. The
/// future ends when either arrives.
pub fn termination() -> io::Result<impl Future<Output = ()>> {
    let mut terminate = signal(SignalKind::terminate())?;
    let hangup = if is_hangup_fatal() { Some(signal(SignalKind::hangup())?) } else { None };

    Ok(async move {
        let Some(mut hangup) = hangup else {
            terminate.recv().await;
            return;
        };
        tokio::select! {
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
        }
    })
}

/// Whether SIGHUP would kill this process. Asking the system directly takes unsafe code, but a
/// child inherits ignored signals, so we can try it on one. Returns `false` if there's no shell.
fn is_hangup_fatal() -> bool {
    let status = Command::new("/bin/sh").args(["-c", "kill -s HUP $$"]).env_clear().status();
    status.is_ok_and(|status| status.signal() == Some(SignalKind::hangup().as_raw_value()))
}

/// A builder of temporary folders that other users can't read.
pub fn private_folder() -> tempfile::Builder<'static, 'static> {
    let mut builder = tempfile::Builder::new();
    builder.permissions(Permissions::from_mode(0o700));
    builder
}

/// Whether the OS reserves this file stem for a device.
pub fn is_device_name(_stem: &str) -> bool {
    false
}

/// Fails on a system where Kvorum can't control processes.
pub fn check_processes() -> io::Result<()> {
    Ok(())
}

/// Makes the command's process the leader of a new group, which has the same id.
pub fn lead_new_group(command: &mut Command) -> io::Result<()> {
    command.process_group(0);
    Ok(())
}

pub fn signal_group(id: u32, signal: Signal) -> io::Result<()> {
    Ok(kill_process_group(pid(id)?, signal.into())?)
}

/// Sends Ctrl-C's signal to one process.
pub fn interrupt(id: u32) -> io::Result<()> {
    Ok(process::kill_process(pid(id)?, process::Signal::INT)?)
}

/// The number of the signal that ended a process.
pub fn ending_signal(status: ExitStatus) -> Option<i32> {
    status.signal()
}

pub fn set_nonblocking(stdin: &ChildStdin, stderr: &ChildStderr) -> io::Result<()> {
    ioctl_fionbio(stdin, true)?;
    Ok(ioctl_fionbio(stderr, true)?)
}

/// Waits until one of a child's pipes is ready, or the timeout passes. Returns whether `stdout` is
/// ready.
pub fn wait_for_pipes(
    stdout: &ChildStdout,
    stderr: Option<&ChildStderr>,
    stdin: Option<&ChildStdin>,
    timeout: Duration,
) -> io::Result<bool> {
    let mut pipes = vec![PollFd::new(stdout, PollFlags::IN)];
    pipes.extend(stderr.map(|stderr| PollFd::new(stderr, PollFlags::IN)));
    pipes.extend(stdin.map(|stdin| PollFd::new(stdin, PollFlags::OUT)));
    match poll(&mut pipes, Timespec::try_from(timeout).ok().as_ref()) {
        Ok(_) | Err(Errno::INTR) => Ok(!pipes[0].revents().is_empty()),
        Err(error) => Err(error.into()),
    }
}

fn pid(id: u32) -> Result<Pid, Errno> {
    i32::try_from(id).ok().and_then(Pid::from_raw).ok_or(Errno::SRCH)
}

impl From<Signal> for process::Signal {
    fn from(signal: Signal) -> Self {
        match signal {
            Signal::Pause => Self::STOP,
            Signal::Resume => Self::CONT,
            Signal::Kill => Self::KILL,
        }
    }
}
