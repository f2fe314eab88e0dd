//! All of the server's flags and routes since version 0.2.0 must keep working: never change or
//! remove an entry here. `tests/cli/interface.rs` covers the other commands.

use std::process::Command;

use serde_json::Value;
use test_server::http_get;

use crate::process::spawn_server;

/// Command lines that together use every flag.
const FLAGS: [&str; 3] = [
    "--listen 127.0.0.1:0 --class dist --with-parent",
    "--listen 127.0.0.1:0 --class",
    "--etcd etcd --page dist --data target/etcd --members 3 --fast --latency 5 --new --run \
     a.kvorum b.kvorum --save out",
];

/// Whether the arguments parse. The added `--help` keeps the command from running.
fn accepts_arguments(program: &str, arguments: &str) -> bool {
    let arguments = arguments.split_whitespace().chain(["--help"]);
    Command::new(program)
        .args(arguments)
        .output()
        .expect("the program can be started")
        .status
        .success()
}

#[test]
fn hub_accepts_every_released_flag() {
    let hub = env!("CARGO_BIN_EXE_hub");

    for flags in FLAGS {
        assert!(accepts_arguments(hub, flags), "hub {flags}");
    }
    assert!(!accepts_arguments(hub, "--no-such-flag"), "`--help` hides invalid flags");
}

#[test]
fn headless_accepts_every_released_command() {
    let headless = env!("CARGO_BIN_EXE_headless");

    for command in include_str!("../../../../tests/recorded/commands.txt").lines() {
        assert!(accepts_arguments(headless, command), "headless {command}");
    }
}

#[tokio::test]
async fn every_released_route_keeps_its_response_format() {
    let mut server = spawn_server(&[]);
    let hub = server.wait_for_address_after("http://");

    for (path, status, body) in [
        ("/set?key=color&value=blue", 200, "{\"status\":\"success\"}\n"),
        ("/set?key=size&value=large&via=n2", 200, "{\"status\":\"success\"}\n"),
        ("/get?key=color", 200, "{\"value\":\"blue\"}\n"),
        ("/get?key=color&from=n2&reads=linearizable", 200, "{\"value\":\"blue\"}\n"),
        ("/get?key=color&reads=lease", 200, "{\"value\":\"blue\"}\n"),
        ("/get?key=color&reads=leader", 200, "{\"value\":\"blue\"}\n"),
        ("/get?key=shape", 404, "Key not found\n"),
        ("/keys", 200, "{\"keys\":[\"color\",\"size\"]}\n"),
    ] {
        assert_eq!(http_get(hub, path).await, (status, body.into()), "{path}");
    }

    // These responses depend on timing, so only their shape is checked.
    assert_eq!(http_get(hub, "/get?key=color&from=n3&reads=stale").await.0, 200);

    let (_, cluster) = http_get(hub, "/cluster").await;
    let cluster: Value = serde_json::from_str(&cluster).unwrap();
    assert!(cluster["leader"].is_string() && cluster["broken"].is_array(), "{cluster}");
    for field in ["name", "state", "term"] {
        assert!(!cluster["nodes"][0][field].is_null(), "{field}: {cluster}");
    }
}
