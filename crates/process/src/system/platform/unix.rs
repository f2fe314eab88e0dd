//! Implements the platform functions for Linux and macOS.

use std::ffi::OsStr;
use std::fs::Permissions;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{ChildStderr, ChildStdin, ChildStdout, Command, ExitCode, ExitStatus};
use std::sync::Arc;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{Errno, ioctl_fionbio};
use rustix::process::{self, Pid, WaitId, WaitIdOptions, kill_process_group, waitid};
use tokio::net::UnixStream;
use tokio::signal::unix::{SignalKind, signal};

use super::Signal;

const PARENT_POLL_INTERVAL: Duration = Duration::from_millis(300);

/// Runs `main` on the current thread. Only Windows needs a new thread to get a larger stack.
pub fn run_main(main: impl FnOnce() -> ExitCode + Send) -> ExitCode {
    // A write beyond `ulimit -f` then fails like any other, instead of killing the process.
    let _ = signal_hook::flag::register(signal_hook::consts::SIGXFSZ, Arc::default());
    main()
}

/// Returns the parent process's ID on systems where that ID changes when the parent exits.
pub fn parent_id() -> Option<u32> {
    Some(std::os::unix::process::parent_id())
}

/// Sets the program name that the command's process sees in `argv[0]`.
pub fn set_program_name(command: &mut Command, name: &OsStr) {
    command.arg0(name);
}

/// Waits until the parent process has exited, which changes our parent ID.
pub async fn wait_for_parent_exit() {
    let original_parent = parent_id();
    while parent_id() == original_parent {
        tokio::time::sleep(PARENT_POLL_INTERVAL).await;
    }
}

/// Catches SIGTERM from now on, and also SIGHUP unless it's ignored, as it is under `nohup`. The
/// future ends when either arrives.
pub fn catch_termination() -> io::Result<impl Future<Output = ()>> {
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

/// Limits a file to its owner if every user has access to it.
pub fn hide_from_everyone(permissions: Permissions) -> Permissions {
    let is_public = permissions.mode() & 0o007 != 0;
    if is_public { Permissions::from_mode(0o600) } else { permissions }
}

/// Returns a builder for temporary folders that other users can't read.
pub fn private_folder_builder() -> tempfile::Builder<'static, 'static> {
    let mut builder = tempfile::Builder::new();
    builder.permissions(Permissions::from_mode(0o700));
    builder
}

/// Whether the OS reserves this file stem for a device, which only Windows does.
pub fn is_device_name(_stem: &str) -> bool {
    false
}

/// Checks that Kvorum can control child processes, which is always true on Unix.
pub fn check_process_support() -> io::Result<()> {
    Ok(())
}

/// Connects to the Unix socket of a child process.
pub async fn connect_to_socket(path: &Path) -> io::Result<UnixStream> {
    UnixStream::connect(path).await
}

/// Makes the command's process the leader of a new group, whose ID is the process's ID.
pub fn lead_new_group(command: &mut Command) -> io::Result<()> {
    command.process_group(0);
    Ok(())
}

/// Sends a signal to every process in a group.
pub fn signal_group(group_id: u32, signal: Signal) -> io::Result<()> {
    Ok(kill_process_group(pid(group_id)?, signal.into())?)
}

/// Whether one of our children has neither exited nor been stopped by a signal.
pub fn is_child_running(id: u32) -> bool {
    // `NOWAIT` leaves the exit status for `Child` to collect.
    let options = WaitIdOptions::STOPPED
        | WaitIdOptions::EXITED
        | WaitIdOptions::NOHANG
        | WaitIdOptions::NOWAIT;
    let state_change = pid(id).and_then(|pid| waitid(WaitId::Pid(pid), options));
    matches!(state_change, Ok(None))
}

/// Sends SIGINT to one process, as if Ctrl-C had been pressed.
pub fn send_interrupt(id: u32) -> io::Result<()> {
    Ok(process::kill_process(pid(id)?, process::Signal::INT)?)
}

/// Returns the number of the signal that killed a process, if one did.
pub fn terminating_signal(status: ExitStatus) -> Option<i32> {
    status.signal()
}

/// Makes writing to a child's stdin and reading from its stderr return instead of blocking.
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

    let timeout = Timespec::try_from(timeout).ok();
    match poll(&mut pipes, timeout.as_ref()) {
        Ok(_) | Err(Errno::INTR) => {
            let stdout_events = pipes[0].revents();
            Ok(!stdout_events.is_empty())
        }
        Err(error) => Err(error.into()),
    }
}

/// Converts a process ID for `rustix`. An invalid ID is reported as "no such process".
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
