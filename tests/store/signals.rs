//! Tests how a server handles SIGHUP, which it receives when its terminal is closed, and SIGXFSZ.

use std::path::Path;
use std::process::Command;

use test_server::{Client, Server};
use tokio::signal::unix::{SignalKind, signal};

use crate::servers::{app_folder, kvorum_binary};

/// Starts a store through `launcher`, and returns it once it has acknowledged a write.
fn start_store(launcher: &[&str], folder: &Path) -> (Server, Client) {
    let mut command = Command::new(launcher[0]);
    command.args(&launcher[1..]);
    command.arg(kvorum_binary()).args([
        "--no-open",
        "--with-parent",
        "--port",
        "0",
        "--data",
        "data",
    ]);
    let mut server = Server::start(command.current_dir(folder));

    let url = server.wait_for_line(|line| Some(line.split_once("runs at ")?.1.to_string()));
    let mut client = Client::from_url(&url);
    client.fetch_ok("POST /set?key=city&value=Oslo", "");
    (server, client)
}

fn send_sighup(server: &Server) {
    let kill = format!("kill -HUP {}", server.child.id());
    assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
}

#[tokio::test]
async fn sighup_stops_the_server_cleanly() {
    // If the tests themselves ran under `nohup`, the server would inherit that. A signal that we
    // catch is reset to its default instead.
    let _hangups = signal(SignalKind::hangup()).unwrap();

    let folder = app_folder();
    let (mut server, _client) = start_store(&["env"], folder.path());

    send_sighup(&server);

    assert_eq!(server.child.wait().unwrap().code(), Some(0));
}

#[test]
fn a_server_that_was_started_with_nohup_ignores_sighup() {
    let folder = app_folder();
    let (server, mut client) = start_store(&["nohup"], folder.path());

    send_sighup(&server);

    // A server that's stopping would close the connection after the first of these.
    for _ in 0..10 {
        client.assert_response("GET /get?key=city", 200, "Oslo");
    }
}

#[test]
fn a_limit_on_the_size_of_files_acts_like_a_full_disk() {
    let folder = app_folder();
    let launcher = ["sh", "-c", "ulimit -f 40 && exec \"$@\"", "sh"];
    let (_server, mut client) = start_store(&launcher, folder.path());

    let large_write = format!("POST /set?key=city&value={}", "x".repeat(50_000));
    client.assert_response(&large_write, 503, "Raise the limit that `ulimit -f` shows");

    client.assert_response("GET /health", 503, "ulimit -f");
    client.assert_response("GET /get?key=city", 200, "Oslo");
    client.assert_response("POST /set?key=size&value=3", 200, "success");
}
