//! All of the server's flags and routes since version 0.2.0 must keep working: never change or
//! remove an entry here. `tests/cli/interface.rs` covers the other commands.

use std::process::Command;

use serde_json::Value;
use test_server::http_get;

use crate::process::hub_process;

/// All flags.
const FLAGS: [&str; 3] = [
    "--listen 127.0.0.1:0 --class dist --with-parent",
    "--listen 127.0.0.1:0 --class",
    "--etcd etcd --page dist --data target/etcd --members 3 --fast --latency 5 --new --run \
     a.kvorum b.kvorum --save out",
];

/// Whether the arguments parse. The added `--help` keeps the command from running.
fn is_understood(program: &str, words: &str) -> bool {
    let words = words.split_whitespace().chain(["--help"]);
    Command::new(program).args(words).output().expect("the program can be started").status.success()
}

#[test]
fn every_flag_is_understood() {
    let (hub, headless) = (env!("CARGO_BIN_EXE_hub"), env!("CARGO_BIN_EXE_headless"));
    for flags in FLAGS {
        assert!(is_understood(hub, flags), "hub {flags}");
    }
    for command in include_str!("../../../../tests/recorded/commands.txt").lines() {
        assert!(is_understood(headless, command), "headless {command}");
    }
    assert!(!is_understood(hub, "--no-such-flag"), "the test can fail");
}

#[tokio::test]
async fn every_route_answers_the_same() {
    let mut server = hub_process(&[]);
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
    assert_eq!(http_get(hub, "/get?key=color&from=n3&reads=stale").await.0, 200);
    let (_, cluster) = http_get(hub, "/cluster").await;
    let cluster: Value = serde_json::from_str(&cluster).unwrap();
    assert!(cluster["leader"].is_string() && cluster["broken"].is_array(), "{cluster}");
    for field in ["name", "state", "term"] {
        assert!(!cluster["nodes"][0][field].is_null(), "{field}: {cluster}");
    }
}
