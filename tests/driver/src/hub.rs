//! The hub as a program of its own, as the chores start it; it ends with the test.

use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::channel;
use std::thread;

use tokio::task::spawn_blocking;

use crate::files::programs;

pub struct Hub(Child);

/// The hub that cargo built beside these tests. To build it here would take minutes, in which the other tests share the
/// machine with a compiler.
fn program() -> PathBuf {
    let program = programs().join("hub");
    assert!(program.exists(), "`cargo test --workspace --no-run` builds {}", program.display());
    program
}

impl Hub {
    /// Starts it with these arguments, and waits until it has said so many addresses.
    pub async fn start(arguments: &[&str], addresses: usize) -> (Self, Vec<String>) {
        Self::run(&mut Command::new(program()), arguments, addresses).await
    }

    /// Starts one that may lie elsewhere, or have another name and commands.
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
        // All that it prints is read, or it could print no more.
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
        // It may have ended by itself.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
