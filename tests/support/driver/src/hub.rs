//! Runs the Kvorum server in a separate process.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use test_server::Server;
use tokio::task::spawn_blocking;

use crate::files::binaries_folder;

/// A running Kvorum server, which is killed when this is dropped.
pub struct KvorumServer {
    _server: Server,
}

/// Returns the path of the `hub` binary, which must already be built. Building it here would take
/// minutes and slow down the other tests.
fn hub_binary() -> PathBuf {
    let binary = binaries_folder().join("hub");
    assert!(binary.exists(), "`cargo xtask test e2e` builds {}", binary.display());
    binary
}

impl KvorumServer {
    /// Starts the `hub` binary on a free port, and returns the server along with the first
    /// `url_count` URLs that it prints.
    pub async fn start(arguments: &[&str], url_count: usize) -> (Self, Vec<String>) {
        Self::start_with_command(&mut Command::new(hub_binary()), arguments, url_count).await
    }

    /// Like [`KvorumServer::start`], but runs `command` instead of the `hub` binary.
    pub async fn start_with_command(
        command: &mut Command,
        arguments: &[&str],
        url_count: usize,
    ) -> (Self, Vec<String>) {
        Self::start_on_own_port(
            command.args(arguments).args(["--listen", "127.0.0.1:0"]),
            url_count,
        )
        .await
    }

    /// Like [`KvorumServer::start_with_command`], for a command that already has its arguments and
    /// chooses its own port.
    pub async fn start_on_own_port(command: &mut Command, url_count: usize) -> (Self, Vec<String>) {
        let mut server = Server::start(command.arg("--with-parent").stdin(Stdio::null()));

        let read_urls = move || {
            let mut urls = Vec::new();
            server.wait_for_line(|line| {
                let url_start = line.find("http://")?;
                urls.push(line[url_start..].trim().to_owned());
                (urls.len() == url_count).then_some(())
            });
            (Self { _server: server }, urls)
        };
        spawn_blocking(read_urls).await.expect("the hub prints its addresses")
    }
}
