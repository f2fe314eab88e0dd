//! The hub as a separate process, started as `cargo xtask` starts it, and killed on drop.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use test_server::Server;
use tokio::task::spawn_blocking;

use crate::files::programs;

pub struct Hub {
    _server: Server,
}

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
        let mut server = Server::start(program.arg("--with-parent").stdin(Stdio::null()));
        let wait = move || {
            let mut urls = Vec::new();
            server.wait_for(|line| {
                urls.push(line[line.find("http://")?..].trim().to_owned());
                (urls.len() == addresses).then_some(())
            });
            (Self { _server: server }, urls)
        };
        spawn_blocking(wait).await.expect("the hub prints its addresses")
    }
}
