//! The hub as a separate process, started as `cargo xtask` starts it, and killed on drop.

use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::channel;
use std::thread;

use tokio::task::spawn_blocking;

use crate::files::programs;

pub struct Hub(Child);

/// The hub binary that cargo built beside these tests. Building it here would take minutes, and
/// slow down the other tests.
fn program() -> PathBuf {
    let program = programs().join("hub");
    assert!(program.exists(), "`cargo xtask test e2e` builds {}", program.display());
    program
}

impl Hub {
    /// Starts the hub, and waits until it has printed `addresses` URLs.
    pub async fn start(arguments: &[&str], addresses: usize) -> (Self, Vec<String>) {
        Self::run(&mut Command::new(program()), arguments, addresses).await
    }

    /// Like `start`, for a binary with another path, name or subcommand.
    pub async fn run(
        program: &mut Command,
        arguments: &[&str],
        addresses: usize,
    ) -> (Self, Vec<String>) {
        Self::spawn(program.args(arguments).args(["--listen", "127.0.0.1:0"]), addresses).await
    }

    /// Starts a command that chooses its own port.
    pub async fn spawn(program: &mut Command, addresses: usize) -> (Self, Vec<String>) {
        let mut process = program
            .arg("--with-parent")
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .expect("the hub starts");
        let output = BufReader::new(process.stdout.take().expect("its output"));
        let (address, said) = channel();
        // Keep reading, or the hub would block on a full pipe.
        thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                if let Some(start) = line.find("http://") {
                    drop(address.send(line[start..].trim().to_owned()));
                }
            }
        });
        let said = spawn_blocking(move || said.iter().take(addresses).collect::<Vec<_>>());
        (Self(process), said.await.expect("they are read"))
    }
}

impl Drop for Hub {
    fn drop(&mut self) {
        // It may already have exited.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
