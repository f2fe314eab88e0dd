//! Windows. `unix.rs` says what each function is for; `cargo xtask windows` runs this file under
//! Wine.

use std::ffi::OsStr;
use std::io::{self, ErrorKind};
use std::process::{ChildStderr, ChildStdin, ChildStdout, Command, ExitCode, ExitStatus};
use std::time::Duration;
use std::{future, panic, thread};

use anstream::AutoStream;

use super::{Signal, thread_builder};

/// Runs `main` on a new thread, because the main thread has only 1 MB of stack.
pub fn run_main(main: impl FnOnce() -> ExitCode + Send) -> ExitCode {
    // Creating this stream makes the console interpret color codes, which it would otherwise print
    // as text.
    AutoStream::always_ansi(io::stdout());
    thread::scope(|scope| {
        let main = thread_builder().name("main".to_owned()).spawn_scoped(scope, main);
        let result = main.expect("a new process can start a thread").join();
        result.unwrap_or_else(|payload| panic::resume_unwind(payload))
    })
}

pub fn parent_id() -> Option<u32> {
    None
}

/// A process always has the name of its file.
pub fn set_name(_: &mut Command, _: &OsStr) {}

/// Never returns. Ctrl-C and closing the window reach all processes of a console, so they end
/// parent and child together.
pub async fn parent_ended() {
    future::pending().await
}

/// Windows has no SIGTERM, so the future never ends.
pub fn termination() -> io::Result<impl Future<Output = ()>> {
    Ok(future::pending())
}

/// Each user has a temporary folder of their own, and a new folder inherits its permissions.
pub fn private_folder() -> tempfile::Builder<'static, 'static> {
    tempfile::Builder::new()
}

/// Before Windows 11, `nul.txt` names a device in every folder.
pub fn is_device_name(stem: &str) -> bool {
    matches!(
        stem.to_ascii_lowercase().as_bytes(),
        b"con"
            | b"prn"
            | b"aux"
            | b"nul"
            | [b'c', b'o', b'm', b'0'..=b'9']
            | [b'l', b'p', b't', b'0'..=b'9']
    )
}

pub fn check_processes() -> io::Result<()> {
    Err(needs_wsl())
}

pub fn lead_new_group(_: &mut Command) -> io::Result<()> {
    Err(needs_wsl())
}

pub fn signal_group(_: u32, _: Signal) -> io::Result<()> {
    Err(needs_wsl())
}

/// Ctrl-C always reaches all processes of a console.
pub fn interrupt(_: u32) -> io::Result<()> {
    Ok(())
}

pub fn ending_signal(_: ExitStatus) -> Option<i32> {
    None
}

pub fn set_nonblocking(_: &ChildStdin, _: &ChildStderr) -> io::Result<()> {
    Err(needs_wsl())
}

pub fn wait_for_pipes(
    _: &ChildStdout,
    _: Option<&ChildStderr>,
    _: Option<&ChildStdin>,
    _: Duration,
) -> io::Result<bool> {
    Err(needs_wsl())
}

fn needs_wsl() -> io::Error {
    io::Error::new(
        ErrorKind::Unsupported,
        "This command starts processes that Kvorum can't control on Windows. Run it in WSL \
         (Windows Subsystem for Linux) instead.",
    )
}
