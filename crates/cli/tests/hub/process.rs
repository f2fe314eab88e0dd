//! Starts the server binary for the tests.

use std::env;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use test_server::Server;

/// Starts the server binary on a free port.
pub(crate) fn spawn_server(flags: &[&str]) -> Server {
    // The benchmark sets this variable to use an optimized binary.
    let hub = env::var_os("KVORUM_HUB_PROGRAM").unwrap_or(env!("CARGO_BIN_EXE_hub").into());
    spawn_server_with(Command::new(hub), flags)
}

/// Starts the server on a free port through `command`, which must pass its arguments on.
pub(crate) fn spawn_server_with(mut command: Command, flags: &[&str]) -> Server {
    Server::start(command.args(["--with-parent", "--listen", "127.0.0.1:0"]).args(flags))
}

/// Starts a server that keeps its data in the folder `data`, and waits for its address.
pub(crate) fn start(data: &Path) -> (Server, SocketAddr) {
    let mut server = spawn_server(&["--data", data.to_str().unwrap()]);
    let address = server.wait_for_address_after("http://");
    (server, address)
}

/// Reads the address of a class and its host's token from a line of the server's output.
#[cfg(unix)]
pub(crate) fn parse_host_link(line: &str) -> Option<(SocketAddr, String)> {
    let (address, token) = line.trim().strip_prefix("http://")?.split_once("/#host=")?;
    Some((address.parse().unwrap(), token.to_string()))
}

/// Reads a number from an environment variable, which the benchmark uses to scale up a test.
pub(crate) fn setting(name: &str, default: u64) -> u64 {
    env::var(name).map_or(default, |it| it.parse().unwrap())
}
