//! The arguments with which the tests start the hub's binary.

use std::env;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use test_server::Server;

/// Starts the hub's binary on a free port.
pub(crate) fn hub_process(flags: &[&str]) -> Server {
    // The benchmark names an optimized binary.
    let hub = env::var_os("KVORUM_HUB_PROGRAM").unwrap_or(env!("CARGO_BIN_EXE_hub").into());
    hub_process_by(Command::new(hub), flags)
}

/// The same with a command that passes its arguments on to the hub.
pub(crate) fn hub_process_by(mut command: Command, flags: &[&str]) -> Server {
    Server::start(command.args(["--with-parent", "--listen", "127.0.0.1:0"]).args(flags))
}

pub(crate) fn start(data: &Path) -> (Server, SocketAddr) {
    let mut server = hub_process(&["--data", data.to_str().unwrap()]);
    let address = server.wait_for_address_after("http://");
    (server, address)
}

/// Reads the address of a class and its host's token from a line of the hub's output.
#[cfg(unix)]
pub(crate) fn host_link(line: &str) -> Option<(SocketAddr, String)> {
    let (address, token) = line.trim().strip_prefix("http://")?.split_once("/#host=")?;
    Some((address.parse().unwrap(), token.to_string()))
}

/// A size that the benchmark sets.
pub(crate) fn setting(name: &str, default: u64) -> u64 {
    env::var(name).map_or(default, |it| it.parse().unwrap())
}
