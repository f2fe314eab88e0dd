//! A request that can't be served gets a clear error, and changes nothing silently.

use serde_json::json;
use test_server::Client;

use crate::servers::{Kind, Member, Server, folder, kvorum, until};

#[test]
fn other_machines_are_not_served_without_a_token() {
    let folder = folder();
    for command in ["", "etcd --data data", "etcd --endpoints 127.0.0.1:1"] {
        for (flags, words) in [
            ("", "so the store needs a token"),
            ("--token-file missing", "missing: can't be read"),
            ("--token-file dist/index.html", "must contain a token"),
        ] {
            // No machine has this address, so a faulty guard would open no port.
            let mut kvorum =
                kvorum(folder.path(), &format!("{command} --listen 192.0.2.1:8080 {flags}"));
            let output = kvorum.env("KVORUM_TOKEN", "").output().unwrap();
            let error = String::from_utf8_lossy(&output.stderr);
            assert!(output.status.code() == Some(2) && error.contains(words), "{error}");
        }
    }
}

#[test]
fn bytes_of_other_clients_are_named_and_never_replaced() {
    let server = Server::of(Kind::RunningEtcd, 1);
    let (etcd, mut client) = (&server.members[0], server.client());
    etcd.put(b"long", &vec![b'x'; 70_000]);
    client.assert_response("GET /get?key=long", 422, "70000 bytes");
    etcd.put(b"logo", b"\x89PNG");
    client.assert_response("GET /set?key=logo&value=1&expected=%EF%BF%BDPNG", 409, "another value");
    client.assert_response("GET /get?key=logo", 422, "the value of `logo` is not UTF-8");
    client.assert_response("GET /dump", 422, "the value of `logo` is not UTF-8");
    etcd.put(b"z\xff", b"1");
    client.assert_response("GET /keys", 422, r"the key `z\xff` is not UTF-8");
    client.assert_response("GET /keys?prefix=l", 200, r#"["logo","long"]"#);
}

#[test]
fn the_limits_of_etcd_are_named() {
    let server = Server::in_front_of(Member::cluster(
        1,
        "--max-request-bytes 20000 --quota-backend-bytes 200000",
    ));
    let mut client = server.client();
    let set = |bytes| format!("GET /set?key=k&value={}", "x".repeat(bytes));
    client.assert_response(&set(30_000), 413, "--max-request-bytes");
    client.assert_response("GET /get?key=k", 404, "Key not found");
    until("a full database", || client.fetch_status(&set(15_000)) != 200);
    client.assert_response(&set(1), 507, "etcdctl alarm disarm");
    client.assert_response("GET /get?key=k", 200, "xx");
    until("the alarm", || client.fetch_ok("GET /cluster", "").contains("NOSPACE"));
    client.assert_response(
        "GET /health",
        503,
        "the NOSPACE alarm and is rejecting writes. Compact",
    );
}

#[test]
fn a_leader_that_is_no_endpoint_is_named() {
    let all = Server::of(Kind::RunningEtcd, 3);
    all.client().fetch_ok("GET /set?key=k&value=1", "");
    let leader = all.leader();
    let reading =
        Server::start(&format!("etcd --endpoints {}", all.members[(leader + 1) % 3].address));
    let mut client = reading.client();
    assert_eq!(reading.leader(), leader);
    let cluster = client.fetch_json("GET /cluster");
    let states = [0, 1, 2].map(|step| &cluster["nodes"][(leader + step) % 3]["state"]);
    assert_eq!(states, ["leader", "follower", "unknown"]);
    assert_eq!(cluster["nodes"][leader]["term"], cluster["nodes"][(leader + 1) % 3]["term"]);
    client.assert_response("GET /set?key=k&value=2", 403, "--write");
    client.assert_response("GET /get?key=k", 200, "1");
}

#[test]
fn without_a_majority_nothing_is_written_and_the_missing_members_are_named() {
    let mut server = Server::of(Kind::RunningEtcd, 3);
    let mut client = server.client();
    client.fetch_ok("GET /set?key=k&value=1&via=n1", "");
    let dead = server.members.pop().unwrap().address;
    server.members[1].process.set_paused(true).unwrap();
    until("the loss of the leader", || {
        let cluster = client.fetch_json("GET /cluster");
        cluster["leader"].is_null()
            && cluster["nodes"][1]["problem"] == "no response (it's down or unreachable)"
    });
    let node = &client.fetch_json("GET /cluster")["nodes"][2];
    assert_eq!(
        json!(["state", "member", "address", "problem"].map(|field| &node[field])),
        json!([
            "unreachable",
            "m3",
            format!("http://{dead}"),
            "Connection refused: etcd is not running"
        ])
    );
    client.assert_response("GET /health", 503, "majority");
    Client::new(server.address).assert_response("GET /health", 503, "can't serve");
    client.assert_response("GET /set?key=k&value=2", 503, "nothing was changed");
    client.assert_response("GET /dump", 503, "majority");
    client.assert_response("GET /get?key=k&reads=stale", 200, "1");
    server.members[1].process.set_paused(false).unwrap();
    until("a majority", || client.fetch_status("GET /health") == 200);
    client.assert_response("GET /get?key=k", 200, "1");
}

/// Only the paused leader gets the write, so the key would come from a repetition.
#[test]
fn a_write_with_an_unknown_fate_is_not_repeated() {
    let server = Server::of(Kind::RunningEtcd, 3);
    let mut client = server.client();
    server.members[server.leader()].process.set_paused(true).unwrap();
    client.assert_response("GET /set?key=k&value=1", 503, "may or may not have happened");
    until("a new leader", || client.fetch_status("GET /health") == 200);
    client.assert_response("GET /get?key=k", 404, "Key not found");
}
