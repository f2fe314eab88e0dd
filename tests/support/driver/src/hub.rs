//! Runs the Kvorum server in a separate process.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use test_server::Server;
use tokio::task::spawn_blocking;

use crate::files::programs;

/// A running Kvorum server, which is killed when this is dropped.
pub struct Hub {
    _server: Server,
}

/// Returns the path of the `hub` binary, which must already be built. Building it here would take
/// minutes and slow down the other tests.
fn hub_binary() -> PathBuf {
    let binary = programs().join("hub");
    assert!(binary.exists(), "`cargo xtask test e2e` builds {}", binary.display());
    binary
}

impl Hub {
    /// Starts the `hub` binary on a free port, and returns the server along with the first
    /// `url_count` URLs that it prints.
    pub async fn start(arguments: &[&str], url_count: usize) -> (Self, Vec<String>) {
        Self::run(&mut Command::new(hub_binary()), arguments, url_count).await
    }

    /// Like [`Hub::start`], but runs `command` instead of the `hub` binary.
    pub async fn run(
        command: &mut Command,
        arguments: &[&str],
        url_count: usize,
    ) -> (Self, Vec<String>) {
        Self::spawn(command.args(arguments).args(["--listen", "127.0.0.1:0"]), url_count).await
    }

    /// Like [`Hub::run`], for a command that already has its arguments and chooses its own port.
    pub async fn spawn(command: &mut Command, url_count: usize) -> (Self, Vec<String>) {
        let mut server = Server::start(command.arg("--with-parent").stdin(Stdio::null()));

        let read_urls = move || {
            let mut urls = Vec::new();
            server.wait_for(|line| {
                let url_start = line.find("http://")?;
                urls.push(line[url_start..].trim().to_owned());
                (urls.len() == url_count).then_some(())
            });
            (Self { _server: server }, urls)
        };
        spawn_blocking(read_urls).await.expect("the hub prints its addresses")
    }
}
