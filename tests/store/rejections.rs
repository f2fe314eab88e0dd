//! Tests that a request that can't be served gets a clear error and has no hidden effects.

use std::{fs, thread};

use base64ct::{Base64, Encoding};
use expect_test::expect;
use serde_json::json;
use test_server::Client;

use crate::servers::{Backend, Member, Server, app_folder, kvorum, wait_until};

/// Sends a request, asserts that it fails with this status, and returns the error message.
#[track_caller]
fn fetch_error(client: &mut Client, request: &str, expected_status: u16) -> String {
    let (status, body) = client.fetch_text(request, "").unwrap();
    assert_eq!(status, expected_status, "{request:.80}: {body}");
    body
}

#[test]
fn listening_on_a_public_address_requires_a_valid_token() {
    let folder = app_folder();
    fs::write(folder.path().join("short"), "x".repeat(15)).unwrap();
    for command in ["", "etcd --data data", "etcd --endpoints 127.0.0.1:1"] {
        for (flags, expected_error) in [
            ("", "so the store needs a token"),
            ("--token-file missing", "missing: can't be read"),
            ("--token-file dist/index.html", "must contain a token"),
            ("--token-file short", "needs at least 16 characters, but it has 15"),
            ("--token-file short --plain-http", "needs at least 16 characters"),
        ] {
            // This address is reserved for documentation, so a broken check couldn't open a port.
            let mut kvorum =
                kvorum(folder.path(), &format!("{command} --listen 192.0.2.1:8080 {flags}"));
            let output = kvorum.env("KVORUM_TOKEN", "").output().unwrap();

            let error = String::from_utf8_lossy(&output.stderr);
            assert_eq!(output.status.code(), Some(2), "{error}");
            assert!(error.contains(expected_error), "{error}");
        }
    }
}

#[test]
fn a_store_without_a_data_folder_has_to_be_asked_for() {
    let folder = app_folder();
    // Without the check, this would fail on the missing app instead of running forever.
    let output = kvorum(folder.path(), "--listen 127.0.0.1:0 --page missing").output().unwrap();
    assert_eq!(output.status.code(), Some(2));
    expect![[r#"
        error: Without a data folder, the store would forget every write when it stops. Add `--data my-store` to keep the data, or --in-memory if you don't need it.
    "#]].assert_eq(&String::from_utf8_lossy(&output.stderr));

    let server = Server::start("--in-memory");
    server.client().fetch_ok("POST /set?key=k&value=1", "");
}

/// Other etcd clients can store data that Kvorum doesn't support.
#[test]
fn oversized_or_binary_data_in_etcd_is_reported_instead_of_converted() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    let etcd = &server.members[0];
    let mut client = server.client();

    // A value that's over Kvorum's size limit can't be read.
    etcd.put(b"long", &vec![b'x'; 70_000]);
    expect![[r#"
        this value has 70000 bytes; the limit is 65536; use etcdctl to read it
    "#]]
    .assert_eq(&fetch_error(&mut client, "GET /get?key=long", 422));

    // A binary value doesn't match its lossy conversion to UTF-8, and it can't be read or dumped.
    etcd.put(b"logo", b"\x89PNG");
    let compare_and_swap = "POST /set?key=logo&value=1&expected=%EF%BF%BDPNG";
    expect![[r#"
        not changed: the key has another value
    "#]]
    .assert_eq(&fetch_error(&mut client, compare_and_swap, 409));
    expect![[r#"
        the value of `logo` is not UTF-8, and Kvorum only supports text; use etcdctl to read it
    "#]]
    .assert_eq(&fetch_error(&mut client, "GET /get?key=logo", 422));
    expect![[r#"
        the value of `logo` is not UTF-8, and Kvorum only supports text; use etcdctl to read it
    "#]]
    .assert_eq(&fetch_error(&mut client, "GET /dump", 422));

    // A binary key breaks only the listings that include it.
    etcd.put(b"z\xff", b"1");
    expect![[r#"
        the key `z\xff` is not UTF-8, and Kvorum only supports text; use etcdctl to read it
    "#]]
    .assert_eq(&fetch_error(&mut client, "GET /keys", 422));
    assert_eq!(client.fetch_json("GET /keys?prefix=l"), json!({ "keys": ["logo", "long"] }));
}

#[test]
fn exceeding_an_etcd_limit_returns_an_error_that_says_how_to_fix_it() {
    let limits = "--max-request-bytes 20000 --quota-backend-bytes 200000";
    let server = Server::in_front_of(Member::start_cluster(1, limits));
    let mut client = server.client();
    let write_request = |bytes| format!("POST /set?key=k&value={}", "x".repeat(bytes));

    // A request that's too large writes nothing.
    expect![[r#"
        this request exceeds etcd's size limit (--max-request-bytes), so nothing was changed
    "#]]
    .assert_eq(&fetch_error(&mut client, &write_request(30_000), 413));
    client.assert_response("GET /get?key=k", 404, "Key not found");

    // Once the database is full, even tiny writes fail, but reads still work.
    wait_until("a full database", || client.fetch_status(&write_request(15_000)) != 200);
    client.assert_response(&write_request(1), 507, "etcdctl alarm disarm");
    client.assert_response("GET /get?key=k", 200, "xx");

    // The health check reports etcd's alarm.
    wait_until("the alarm", || client.fetch_ok("GET /cluster", "").contains("NOSPACE"));
    expect![[r#"
        etcd has raised the NOSPACE alarm and is rejecting writes. Compact and defragment the database, then run `etcdctl alarm disarm`
    "#]].assert_eq(&fetch_error(&mut client, "GET /health", 503));
}

#[test]
fn a_transaction_with_more_changes_than_etcd_allows_is_too_large() {
    let server = Server::in_front_of(Member::start_cluster(1, "--max-txn-ops 32"));
    let txn = json!({ "delete": Vec::from_iter((0..40).map(|number| format!("k{number}"))) });

    let (status, body) = server.client().fetch_text("POST /txn", &txn.to_string()).unwrap();

    assert!(status == 413 && body.contains("--max-txn-ops"), "{status} {body}");
}

#[test]
fn a_write_that_fills_etcd_is_not_reported_as_rejected_if_it_was_stored() {
    let server = Server::in_front_of(Member::start_cluster(1, "--quota-backend-bytes 1000000"));
    let value = "x".repeat(15_000);

    // etcd stores a write despite its quota if the database fills up while the write is in flight.
    let write_until_rejected = |writer: usize, mut client: Client| {
        let mut keys = (0..).map(|number| format!("k{writer}-{number}"));
        let status = |client: &mut Client, key: &str| {
            client.fetch_status(&format!("POST /set?key={key}&value={value}"))
        };
        keys.find(|key| status(&mut client, key) == 507).unwrap()
    };
    let rejected_keys: Vec<String> = thread::scope(|scope| {
        let start = |writer| {
            let client = server.client();
            scope.spawn(move || write_until_rejected(writer, client))
        };
        let writers = Vec::from_iter((0..32).map(start));
        writers.into_iter().map(|writer| writer.join().unwrap()).collect()
    });

    let mut client = server.client();
    for key in rejected_keys {
        assert_eq!(client.fetch_status(&format!("GET /get?key={key}")), 404, "{key}");
    }

    // That race is rare. To Kvorum, any other change that it hasn't heard of looks the same.
    let stored_keys = client.fetch_json("GET /keys")["keys"].as_array().unwrap().clone();
    let is_reported_as_unknown = stored_keys.iter().any(|key| {
        let range = json!({ "key": Base64::encode_string(key.as_str().unwrap().as_bytes()) });
        server.etcd_client(0).fetch_ok("POST /v3/kv/deleterange", &range.to_string());
        let (status, body) = client.fetch_text("POST /set?key=k&value=1", "").unwrap();
        status == 503 && body.contains("may or may not have happened")
    });
    assert!(is_reported_as_unknown);
}

#[test]
fn a_read_only_server_that_knows_only_a_follower_still_identifies_the_leader() {
    let full_server = Server::with_backend(Backend::RunningEtcd, 3);
    full_server.client().fetch_ok("POST /set?key=k&value=1", "");
    let leader = full_server.leader_index();
    let follower = (leader + 1) % 3;
    let other_follower = (leader + 2) % 3;

    let endpoint = full_server.members[follower].address;
    let read_only_server = Server::start(&format!("etcd --endpoints {endpoint}"));
    let mut client = read_only_server.client();

    // The follower reveals the leader and its term, but not the third member's state.
    assert_eq!(read_only_server.leader_index(), leader);
    let nodes = &client.fetch_json("GET /cluster")["nodes"];
    assert_eq!(nodes[leader]["state"], "leader");
    assert_eq!(nodes[follower]["state"], "follower");
    assert_eq!(nodes[other_follower]["state"], "unknown");
    assert_eq!(nodes[leader]["term"], nodes[follower]["term"]);

    // The server was started without `--write`, so it can only read.
    expect![[r#"
        Kvorum is in read-only mode; to change this cluster, start Kvorum with `--write`
    "#]]
    .assert_eq(&fetch_error(&mut client, "POST /set?key=k&value=2", 403));
    assert_eq!(client.fetch_json("GET /get?key=k")["value"], "1");
}

#[test]
fn without_a_majority_writes_fail_and_the_missing_members_are_reported() {
    let mut server = Server::with_backend(Backend::RunningEtcd, 3);
    let mut client = server.client();
    client.fetch_ok("POST /set?key=k&value=1&via=n1", "");

    // Kill m3 and pause m2. `/cluster` reports a different problem for each.
    let killed_address = server.members.pop().unwrap().address;
    server.members[1].process.set_paused(true).unwrap();
    wait_until("the loss of the leader", || {
        let cluster = client.fetch_json("GET /cluster");
        cluster["leader"].is_null()
            && cluster["nodes"][1]["problem"] == "no response (it's down or unreachable)"
    });
    let killed = &client.fetch_json("GET /cluster")["nodes"][2];
    assert_eq!(killed["state"], "unreachable");
    assert_eq!(killed["member"], "m3");
    assert_eq!(killed["address"], format!("http://{killed_address}"));
    assert_eq!(killed["problem"], "Connection refused: etcd is not running");

    // The health check fails, but only a client that has the token learns why.
    client.assert_response("GET /health", 503, "majority");
    let mut client_without_token = Client::new(server.address);
    expect![[r#"
        this server can't serve requests right now
    "#]]
    .assert_eq(&fetch_error(&mut client_without_token, "GET /health", 503));

    // Only stale reads still work.
    client.assert_response("POST /set?key=k&value=2", 503, "nothing was changed");
    client.assert_response("GET /dump", 503, "majority");
    assert_eq!(client.fetch_json("GET /get?key=k&reads=stale")["value"], "1");

    // The rejected write doesn't take effect when the majority returns.
    server.members[1].process.set_paused(false).unwrap();
    wait_until("a majority", || client.fetch_status("GET /health") == 200);
    assert_eq!(client.fetch_json("GET /get?key=k")["value"], "1");
}

#[test]
fn a_write_with_an_unknown_outcome_is_not_retried() {
    let mut server = Server::with_backend(Backend::RunningEtcd, 3);
    let mut client = server.client();

    // The write goes to the paused leader, which never responds.
    let leader = server.leader_index();
    server.members[leader].pause();
    client.assert_response("POST /set?key=k&value=1", 503, "may or may not have happened");

    // The key could only exist if Kvorum had sent the write to another member too.
    wait_until("a new leader", || client.fetch_status("GET /health") == 200);
    client.assert_response("GET /get?key=k", 404, "Key not found");
}
