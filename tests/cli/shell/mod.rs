//! Tests how `kvorum` behaves in a shell: its output files, pipes, errors, and response to Ctrl-C.

mod addresses;
mod errors;
#[cfg(target_os = "linux")]
mod interrupts;
mod output;
mod results;
mod saving;
mod store;

use test_server::Server;

use crate::folder::Folder;

const SCRIPT: &str = "cluster 3 seed 1\nwait leader\nset city Zürich\n";
const DUMP: &str = "{\"key\":\"city\",\"value\":\"Zürich\"}\n";

/// A stand-in for the app, which servers find with `--page .`.
const APP: (&str, &str) = ("index.html", include_str!("../../../index.html"));

/// The submissions of a class in which not everyone passes.
const SUBMISSIONS: (&str, &str) =
    ("class.csv", include_str!("../platforms/downloads/damaged-link.csv"));

/// Starts a store with its data in the subfolder `store`, and returns it with its address.
fn start_store(folder: &Folder) -> (Server, String) {
    let mut command = folder.command("--data store --port 0 --no-open --with-parent --page");
    let mut server = Server::start(command.arg(env!("REPOSITORY")));
    let port = server.wait_for_line(|line| Some(line.split_once("localhost:")?.1.to_owned()));
    (server, format!("127.0.0.1:{port}"))
}
