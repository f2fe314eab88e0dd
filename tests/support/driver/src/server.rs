//! Runs the Kvorum server in a separate process.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use test_server::Server;
use tokio::task::spawn_blocking;

use crate::files::{app_folder, binaries_folder};

/// A running Kvorum server, which is killed when this is dropped.
pub struct KvorumServer {
    _server: Server,
}

/// Returns the path of the binary, which must already be built. Building it here would take minutes
/// and slow down the other tests.
fn binary() -> PathBuf {
    let binary = binaries_folder().join("kvorum-tested");
    assert!(binary.exists(), "`cargo xtask test e2e` builds {}", binary.display());
    binary
}

impl KvorumServer {
    /// Starts a class on a free port, and returns the server along with the URLs for the host and
    /// for the participants.
    pub async fn start_class() -> (Self, Vec<String>) {
        Self::start_class_with(Command::new(binary()).args(["class", "--page", &app_folder()]))
            .await
    }

    /// Like [`KvorumServer::start_class`], for a `kvorum class` command of your own.
    pub async fn start_class_with(command: &mut Command) -> (Self, Vec<String>) {
        Self::start_on_own_port(command.args(["--no-open", "--listen", "127.0.0.1:0"]), 2).await
    }

    /// Starts the etcd that `ETCD` names, and returns the server along with the app's URL.
    pub async fn start_etcd(flags: &[&str]) -> (Self, Vec<String>) {
        let mut command = Command::new(binary());
        command.args(["etcd", "--no-open", "--port", "0", "--page", &app_folder()]);
        Self::start_on_own_port(command.args(flags), 1).await
    }

    /// Runs a command that chooses its own port, and returns the server along with the first
    /// `url_count` URLs that it prints.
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
        spawn_blocking(read_urls).await.expect("the server prints its addresses")
    }
}
