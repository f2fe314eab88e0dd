//! Starts the `kvorum` binary.

use std::process::Command;

use driver::{KvorumServer, files};

/// Returns a command that hasn't been started yet, so that a test can adjust it first.
pub(crate) fn command(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kvorum-tested"));
    command.args(arguments).current_dir(env!("REPOSITORY"));
    command
}

/// Starts a command that serves the app on a free port, and returns the server and its address.
pub(crate) async fn serve(command: &mut Command) -> (KvorumServer, String) {
    command.args(["--no-open", "--port", "0", "--page"]).arg(files::app_folder());
    let (server, mut addresses) = KvorumServer::start_on_own_port(command, 1).await;
    (server, addresses.remove(0))
}
