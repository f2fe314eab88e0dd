//! Tests that the HTTP API behaves the same way on all three backends.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fs, thread};

use base64ct::{Base64, Encoding};
use expect_test::expect;
use serde_json::{Value, json};
use test_server::{Client, Response};

use crate::servers::{
    BACKENDS, Backend, Member, Server, TOKEN, app_folder, client_with_token, free_address, kvorum,
    wait_until,
};

const SUCCESS: &str = r#"{"status":"success"}"#;

/// Requests with their expected status and body. They run in order, starting with an empty store.
const EXCHANGES: &[(&str, u16, &str)] = &[
    ("GET /health", 200, r#"{"status":"healthy"}"#),
    ("GET /keys", 200, r#"{"keys":[]}"#),
    ("GET /dump", 200, ""),
    // Writes and reads, including an empty value and characters that need escaping.
    ("POST /set?key=a/1&value=1", 200, SUCCESS),
    ("POST /set?key=a/2&value=", 200, SUCCESS),
    ("POST /set?key=%C3%BC&value=%22%0A%E2%9D%A4", 200, SUCCESS),
    ("GET /get?key=a/2", 200, r#"{"value":""}"#),
    ("GET /get?key=%C3%BC", 200, r#"{"value":"\"\n❤"}"#),
    ("GET /get?key=a", 404, "Key not found"),
    ("GET /get?key=a/1&reads=lease", 200, r#"{"value":"1"}"#),
    ("GET /get?key=a/1&from=n1", 200, r#"{"value":"1"}"#),
    ("GET /get?key=a/1&from=n9", 400, "there is no node n9"),
    // Compare-and-swap. An empty `expected` matches an empty value, but not a missing key.
    ("POST /set?key=a/1&value=3&expected=2", 409, "not changed: the value is 1"),
    ("POST /set?key=b&value=3&expected=", 409, "not changed: Key not found"),
    ("POST /set?key=a/2&value=2&expected=", 200, SUCCESS),
    // Malformed writes.
    ("POST /set?key=b", 400, "the parameter `value` is missing"),
    // Filtering and pagination.
    ("GET /keys", 200, r#"{"keys":["a/1","a/2","ü"]}"#),
    ("GET /keys?prefix=a/&limit=2", 200, r#"{"keys":["a/1","a/2"]}"#),
    ("GET /keys?prefix=%C3%BC", 200, r#"{"keys":["ü"]}"#),
    ("GET /keys?after=a/1&limit=1", 200, r#"{"keys":["a/2"],"more":true}"#),
    ("GET /keys?limit=2&offset=2", 200, r#"{"keys":["ü"]}"#),
    ("GET /keys?limit=1&offset=1", 200, r#"{"keys":["a/2"],"more":true}"#),
    ("GET /keys?prefix=a/&offset=1", 200, r#"{"keys":["a/2"]}"#),
    ("GET /keys?after=a/1&offset=1", 200, r#"{"keys":["ü"]}"#),
    ("GET /keys?offset=18446744073709551615", 200, r#"{"keys":[]}"#),
    ("GET /keys?offset=-1", 400, "`offset` must be a whole number of at least 0, not `-1`"),
    ("GET /keys?prefix=a&after=x", 200, r#"{"keys":[]}"#),
    // Deletion.
    ("DELETE /delete?key=%C3%BC", 200, SUCCESS),
    ("POST /delete?key=a/1", 200, SUCCESS),
    ("POST /delete?key=a/1", 404, "Key not found"),
    ("GET /dump", 200, r#"{"key":"a/2","value":"2"}"#),
    ("DELETE /nodes/n9", 404, "there is no node n9; see /cluster for a list of nodes"),
];

const MAX_VALUE_BYTES: usize = 65_536;

#[test]
fn every_backend_gives_the_same_responses() {
    for backend in [Backend::Temporary].into_iter().chain(BACKENDS) {
        let server = Server::with_backend(backend, 3);
        let mut client = server.client();

        for (request, expected_status, expected_body) in EXCHANGES {
            let (status, body) = client.fetch_text(request, "").unwrap();
            assert_eq!((status, body.trim_end()), (*expected_status, *expected_body), "{request}");
        }

        // A value of the maximum size is stored, but one more byte is rejected.
        let longest = "x".repeat(MAX_VALUE_BYTES);
        client.fetch_ok("POST /set", &format!("key=long&value={longest}"));
        let too_long = format!("key=long&value={longest}y");
        assert_eq!(client.fetch_text("POST /set", &too_long).unwrap().0, 413);
        assert_eq!(client.fetch_json("GET /get?key=long")["value"], longest);

        // `/cluster` describes the leader with the same fields, and reports no violations.
        let cluster = client.fetch_json("GET /cluster");
        let leader = cluster["nodes"][server.leader_index()].as_object().unwrap();
        assert_eq!(leader["state"], "leader");
        assert!(leader.keys().eq(["name", "state", "term", "member", "address", "problem"]));
        assert_eq!(cluster["broken"], json!([]));
    }
}

#[test]
fn nodes_can_be_added_and_removed_until_only_one_is_left() {
    for backend in [Backend::BuiltIn, Backend::StartedEtcd] {
        let server = Server::with_backend(backend, 1);
        let mut client = server.client();
        let new_node = client.fetch_json("GET /cluster")["nodes"].as_array().unwrap().len() + 1;

        let response = client.fetch_json("POST /nodes");
        assert_eq!(response, json!({ "status": "success", "node": format!("n{new_node}") }));

        for node in 2..=new_node {
            client.assert_response(&format!("DELETE /nodes/n{node}"), 200, SUCCESS);
        }
        client.assert_response("DELETE /nodes/n1", 409, "add another node first");
    }
}

#[test]
fn membership_changes_to_an_external_etcd_are_rejected_with_the_etcdctl_command() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    let mut client = server.client();
    let status = server.etcd_client(0).fetch_json("POST /v3/maintenance/status");
    let id: u64 = status["leader"].as_str().unwrap().parse().unwrap();
    let address = server.members[0].address;

    client.assert_response("POST /nodes", 403, "`etcdctl member add ");

    let command = format!("`etcdctl member remove {id:x} --endpoints=http://{address}`");
    client.assert_response("DELETE /nodes/n1", 403, &command);
}

#[test]
fn load_and_dump_round_trip_on_every_backend() {
    const KEYS: usize = 1_001;
    let entry = |number| json!({ "key": format!("k{number:04}"), "value": format!("ü\n{number}") });
    let line = |number| format!("{}\n", entry(number));
    let lock = r#"{"key":"lock","value":"Ada","ttl":"500s"}"#;
    let lines: String = (1..KEYS).map(line).chain([format!("{lock}\n")]).collect();

    for backend in BACKENDS {
        let server = Server::with_backend(backend, 1);
        let folder = server.folder.path();
        let address = server.address;
        fs::write(folder.join("data.jsonl"), &lines).unwrap();

        let mut load = kvorum(folder, &format!("load {address} data.jsonl --token-file token"));
        if backend != Backend::BuiltIn {
            // A new etcd counts from 1, so it would lower the tokens of the dump's store.
            let output = load.output().unwrap();
            assert!(String::from_utf8_lossy(&output.stderr).contains("Raise its"), "{output:?}");
            assert_eq!(server.client().fetch_json("GET /keys"), json!({ "keys": [] }));
            load.arg("--allow-low-revisions");
        }
        let output = load.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        assert_eq!(server.client().fetch_json("GET /keys")["keys"].as_array().unwrap().len(), KEYS);

        // Without the token, `dump` only explains how to provide it.
        let mut dump = kvorum(folder, &format!("dump {address}"));
        let output = dump.output().unwrap();
        assert!(output.stdout.is_empty(), "{output:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains("KVORUM_TOKEN"), "{output:?}");

        // With it, `dump` prints exactly what was loaded.
        let output = dump.env("KVORUM_TOKEN", TOKEN).output().unwrap();
        assert!(output.stdout == lines.as_bytes(), "the dump differs from the loaded file");
    }
}

/// These values add up to more than 4 MiB, which etcd 3.4.16 and earlier can't send in one page.
#[test]
fn a_dump_is_complete_when_its_values_exceed_one_etcd_response() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    for number in 0..70 {
        server.members[0].put(format!("{number:0256}").as_bytes(), &vec![b'x'; MAX_VALUE_BYTES]);
    }

    let dump = server.client().fetch_ok("GET /dump", "");

    assert_eq!(dump.lines().count(), 70);
}

#[test]
fn a_listing_that_spans_several_pages_comes_from_one_revision() {
    // Create the keys `m00000` to `m10499`, which are too many to fetch from etcd in one page.
    const KEYS: usize = 10_500;
    let server = Server::in_front_of(Member::start_cluster(1, "--max-txn-ops 20000"));
    let key = |number: usize| Base64::encode_string(format!("m{number:05}").as_bytes());
    let puts: Vec<_> =
        (0..KEYS).map(|number| json!({ "requestPut": { "key": key(number) } })).collect();
    server.etcd_client(0).fetch_ok("POST /v3/kv/txn", &json!({ "success": puts }).to_string());

    // Each round writes its number to `a` and then to `z`, so `z` is never ahead in any revision.
    let mut writer = server.client();
    let mut write_round = |round: u64| {
        for key in ["a", "z"] {
            writer.fetch_ok(&format!("POST /set?key={key}&value={round:09}"), "");
        }
    };
    write_round(0);

    // Take a dump while the rounds continue.
    let mut reader = server.client();
    let is_done = AtomicBool::new(false);
    let dump = thread::scope(|scope| {
        scope
            .spawn(|| (1..).take_while(|_| !is_done.load(Ordering::Relaxed)).for_each(write_round));
        let response = reader.fetch_text("GET /dump", "");
        is_done.store(true, Ordering::Relaxed);
        response.unwrap().1
    });

    // If the last page came from a later revision, `z` would be ahead of `a`.
    let lines: Vec<Value> = dump.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(lines.len(), KEYS + 2);
    let value_of_a = lines[0]["value"].as_str().unwrap();
    let value_of_z = lines[KEYS + 1]["value"].as_str().unwrap();
    assert!(value_of_z <= value_of_a);

    // A limit also applies across pages.
    let listing = reader.fetch_json("GET /keys?prefix=m&limit=10001");
    assert_eq!(listing["keys"][10_000], "m10000");
    assert_eq!(listing["more"], true);
}

#[test]
fn the_listen_address_requires_the_token_and_serves_only_the_store() {
    for backend in BACKENDS {
        let server = Server::with_backend(backend, 1);
        server.client().fetch_ok("POST /set?key=k&value=secret", "");

        // With no token, a prefix of it, or an empty one, everything but `/health` is rejected.
        for token in [None, Some("open"), Some("")] {
            for (request, _, _) in
                EXCHANGES.iter().filter(|(request, ..)| *request != "GET /health")
            {
                let mut stranger = match token {
                    Some(token) => client_with_token(server.address, token),
                    None => Client::new(server.address),
                };
                stranger.assert_response(request, 401, "token");
                stranger.assert_response("GET /cluster", 401, "token");
            }
        }
        Client::new(server.address).assert_response("GET /health", 200, "healthy");

        // Even the right token doesn't give access to the app.
        for request in [
            "GET /",
            "GET /index.html",
            "GET /hub/page",
            "GET /hub/etcd",
            "POST /hub/page/poll?id=1",
        ] {
            server.client().assert_response(request, 404, "this path doesn't exist");
        }

        // The app's own address serves both.
        let mut local = server.app_client();
        local.assert_response("GET /", 200, "kvorum-hub");
        local.assert_response("GET /keys", 200, r#"{"keys":["k"]}"#);
    }
}

#[test]
fn the_apps_address_serves_no_data_without_the_token() {
    for backend in [Backend::BuiltIn, Backend::RunningEtcd] {
        let server = Server::with_backend(backend, 1);
        let mut stranger = Client::new(server.app_address);

        for request in [
            "GET /dump",
            "GET /delete?key=k",
            "DELETE /nodes/n1",
            "GET /hub/page",
            "GET /hub/etcd",
            "GET /hub/page?token=wrong",
            "POST /hub/page/poll?id=1",
        ] {
            stranger.assert_response(request, 401, "requires a token");
        }
        stranger.assert_response("GET /", 200, "kvorum-hub");
        stranger.assert_response("GET /health", 200, "healthy");
    }
}

#[test]
fn the_printed_link_lets_a_tab_in_without_revealing_the_token() {
    let folder = app_folder();
    let arguments = "--data data --port 0 --token-file token --with-parent";
    let mut server = test_server::Server::start(&mut kvorum(folder.path(), arguments));

    let link = server.wait_for_line(|line| line.contains("#host=").then(|| line.trim().to_owned()));
    let (url, secret) = link.split_once("/#host=").unwrap();

    assert_ne!(secret, TOKEN);
    let mut tab = Client::from_url(url);
    assert_eq!(tab.fetch_status("POST /hub/page/poll?id=1"), 401);
    assert_eq!(tab.fetch_status(&format!("POST /hub/page/poll?id=1&token={secret}")), 200);
}

#[test]
fn etcd_credentials_are_never_shared_at_an_address_without_a_token() {
    let folder = app_folder();
    let arguments = format!("etcd --endpoints {} --user app --listen 127.0.0.1:0", free_address());

    let output = kvorum(folder.path(), &arguments).env("ETCDCTL_PASSWORD", "a").output().unwrap();

    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.contains("could use your etcd credentials"), "{error}");
}

#[test]
fn a_transaction_accepts_a_revision_as_text() {
    let server = Server::with_backend(Backend::BuiltIn, 1);
    let mut client = server.client();
    client.fetch_ok("POST /set?key=k&value=1", "");
    let mut status_for = |revision: &str| {
        let body = json!({ "if": [{ "key": "k", "revision": revision }] }).to_string();
        client.fetch_text("POST /txn", &body).unwrap().0
    };

    assert_eq!(["2", "3", "two"].map(&mut status_for), [200, 409, 400]);
}

/// A proxy would repeat such a write after a broken connection.
#[test]
fn only_the_apps_address_accepts_a_write_by_get() {
    for backend in BACKENDS {
        let server = Server::with_backend(backend, 1);
        let mut client = server.client();
        server.app_client().fetch_ok("GET /set?key=k&value=old", "");

        for (request, allowed) in [
            ("GET /set?key=k&value=new&expected=old", "POST"),
            ("GET /set/?key=k&value=new", "POST"),
            ("GET /delete?key=k", "POST, DELETE"),
            ("GET /renew?key=k&revision=1", "POST"),
        ] {
            let response = client.fetch(request, b"").unwrap();
            assert_eq!((response.status, response.header("allow")), (405, Some(allowed)));
        }

        let advice = "this address doesn't accept writes by PUT; use POST, as in curl -d key=color";
        client.assert_response("PUT /set?key=k&value=new", 405, advice);
        client.assert_response("GET /get?key=k", 200, "old");
    }
}

#[test]
fn sigterm_lets_an_open_request_finish() {
    for backend in BACKENDS {
        // This connection stays open but idle, which must not keep the server from exiting.
        let mut server = Server::with_backend(backend, 1);
        let mut idle_client = server.client();
        idle_client.fetch_ok("GET /keys", "");

        // Send only the headers of a write. `100 Continue` shows that the server is handling it.
        let mut stream = BufReader::new(TcpStream::connect(server.address).unwrap());
        let headers =
            format!("authorization: Bearer {TOKEN}\r\nexpect: 100-continue\r\ncontent-length: 13");
        write!(stream.get_mut(), "POST /set HTTP/1.1\r\n{headers}\r\n\r\n").unwrap();
        let interim: Vec<_> = (&mut stream).lines().take(2).map(Result::unwrap).collect();
        assert_eq!(interim, ["HTTP/1.1 100 Continue", ""]);

        // After SIGTERM, the server stops accepting connections...
        let kill = format!("kill -TERM {}", server.process.child.id());
        assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
        wait_until("the port to close", || TcpStream::connect(server.address).is_err());

        // ...but it completes the write before it exits.
        write!(stream.get_mut(), "key=k&value=v").unwrap();
        assert_eq!(Response::read_from(&mut stream).unwrap().status, 200);
        assert!(server.process.child.wait().unwrap().success());
    }
}

#[test]
fn an_etcd_that_kvorum_starts_compacts_overwritten_values() {
    let server = Server::with_backend(Backend::StartedEtcd, 1);

    // Write a 300 kB value (in Base64) to the same key 100 times, for a total of 30 MB.
    let body = json!({ "key": "a2V5", "value": "QUFB".repeat(100_000) }).to_string();
    let mut etcd = server.etcd_client(0);
    for _ in 0..100 {
        etcd.fetch_ok("POST /v3/kv/put", &body);
    }

    wait_until("the database to shrink below 20 MB", || {
        let status = server.etcd_client(0).fetch_json("POST /v3/maintenance/status");
        // etcd doesn't count its free pages until the next write.
        server.client().fetch_ok("POST /set?key=small&value=1", "");
        status["dbSizeInUse"].as_str().unwrap().parse::<u64>().unwrap() < 20_000_000
    });
}

#[test]
fn every_response_declares_its_media_type_and_utf_8() {
    for backend in BACKENDS {
        let server = Server::with_backend(backend, 1);
        for (request, media_type) in [
            ("POST /set?key=city&value=K%C3%B6ln", "application/json"),
            ("GET /get?key=city", "application/json"),
            ("GET /keys", "application/json"),
            ("GET /cluster", "application/json"),
            ("GET /dump", "application/x-ndjson"),
            ("POST /set?key=city&value=Rome&expected=Oslo", "text/plain"),
            ("PUT /set", "text/plain"),
            ("GET /missing", "text/plain"),
        ] {
            let response = server.client().fetch(request, b"").unwrap();

            let expected = format!("{media_type}; charset=utf-8");
            assert_eq!(response.header("content-type"), Some(expected.as_str()), "{request}");
        }
    }
}

#[test]
fn a_null_expected_value_is_rejected_with_the_way_to_create_a_key() {
    let server = Server::with_backend(Backend::BuiltIn, 1);
    let mut client = server.client();

    let request = json!({ "key": "lock", "value": "mine", "expected": null });
    let (status, body) = client.fetch_text("POST /set", &request.to_string()).unwrap();

    assert_eq!(status, 400);
    expect![[r#"
        `expected` can't be null, because it must be the key's current value. To create a key only if it's missing, pass `revision=0`
    "#]].assert_eq(&body);
    client.assert_response("GET /get?key=lock", 404, "Key not found");
}
