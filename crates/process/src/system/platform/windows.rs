//! Implements the platform functions for Windows. See `unix.rs` for what each function is for. To
//! run this code under Wine, use `cargo xtask windows`.

use std::ffi::OsStr;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::process::{ChildStderr, ChildStdin, ChildStdout, Command, ExitCode, ExitStatus};
use std::time::Duration;
use std::{future, panic, thread};

use anstream::AutoStream;
use tokio::net::TcpStream;

use super::{Signal, thread_builder};

/// Runs `main` on a new thread, because the main thread has only 1 MB of stack.
pub fn run_main(main: impl FnOnce() -> ExitCode + Send) -> ExitCode {
    // Creating this stream makes the console interpret color codes, which it would otherwise print
    // as text.
    AutoStream::always_ansi(io::stdout());

    thread::scope(|scope| {
        let main_thread = thread_builder().name("main".to_owned()).spawn_scoped(scope, main);
        let result = main_thread.expect("a new process can start a thread").join();
        result.unwrap_or_else(|payload| panic::resume_unwind(payload))
    })
}

/// Returns `None`, because the parent ID doesn't reveal the parent's exit on Windows.
pub fn parent_id() -> Option<u32> {
    None
}

/// Does nothing, because a Windows process is always named after its executable.
pub fn set_program_name(_: &mut Command, _: &OsStr) {}

/// Never returns. Ctrl-C and closing the window affect every process in a console, so the parent
/// and child exit together.
pub async fn wait_for_parent_exit() {
    future::pending().await
}

/// Windows has no SIGTERM, so the future never ends.
pub fn catch_termination() -> io::Result<impl Future<Output = ()>> {
    Ok(future::pending())
}

/// Changes nothing, because a file inherits its access rights from its folder.
pub fn hide_from_everyone(permissions: std::fs::Permissions) -> std::fs::Permissions {
    permissions
}

/// The default permissions are already private, because a new folder inherits them from the user's
/// own temporary folder.
pub fn private_folder_builder() -> tempfile::Builder<'static, 'static> {
    tempfile::Builder::new()
}

/// Whether Windows reserves this file stem for a device. Before Windows 11, even a name with an
/// extension, such as `nul.txt`, refers to the device in every folder.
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

pub fn check_process_support() -> io::Result<()> {
    Err(wsl_required_error())
}

pub fn connect_to_socket(_: &Path) -> future::Ready<io::Result<TcpStream>> {
    future::ready(Err(wsl_required_error()))
}

pub fn lead_new_group(_: &mut Command) -> io::Result<()> {
    Err(wsl_required_error())
}

pub fn signal_group(_: u32, _: Signal) -> io::Result<()> {
    Err(wsl_required_error())
}

/// Returns `false`, because there's never a paused child to wait for.
pub fn is_child_running(_: u32) -> bool {
    false
}

/// Does nothing, because Ctrl-C already reaches every process in the console.
pub fn send_interrupt(_: u32) -> io::Result<()> {
    Ok(())
}

/// Returns `None`, because Windows has no signals.
pub fn terminating_signal(_: ExitStatus) -> Option<i32> {
    None
}

pub fn set_nonblocking(_: &ChildStdin, _: &ChildStderr) -> io::Result<()> {
    Err(wsl_required_error())
}

pub fn wait_for_pipes(
    _: &ChildStdout,
    _: Option<&ChildStderr>,
    _: Option<&ChildStdin>,
    _: Duration,
) -> io::Result<bool> {
    Err(wsl_required_error())
}

fn wsl_required_error() -> io::Error {
    io::Error::new(
        ErrorKind::Unsupported,
        "This command starts processes that Kvorum can't control on Windows. Run it in WSL \
         (Windows Subsystem for Linux) instead.",
    )
}
