//! The same requests get the same answers from all three kinds of cluster.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fs, thread};

use base64ct::{Base64, Encoding};
use serde_json::{Value, json};
use test_server::{Client, Response, send_in_parallel};

use crate::servers::{KINDS, Kind, Member, Server, TOKEN, kvorum, until, with_token};

const SUCCESS: &str = r#"{"status":"success"}"#;

const EXCHANGES: &[(&str, u16, &str)] = &[
    ("GET /health", 200, r#"{"status":"healthy"}"#),
    ("GET /keys", 200, r#"{"keys":[]}"#),
    ("GET /dump", 200, ""),
    ("GET /set?key=a/1&value=1", 200, SUCCESS),
    ("POST /set?key=a/2&value=", 200, SUCCESS),
    ("GET /set?key=%C3%BC&value=%22%0A%E2%9D%A4", 200, SUCCESS),
    ("GET /get?key=a/2", 200, r#"{"value":""}"#),
    ("GET /get?key=%C3%BC", 200, r#"{"value":"\"\n❤"}"#),
    ("GET /get?key=a", 404, "Key not found"),
    ("GET /get?key=a/1&reads=lease", 200, r#"{"value":"1"}"#),
    ("GET /get?key=a/1&from=n1", 200, r#"{"value":"1"}"#),
    ("GET /get?key=a/1&from=n9", 400, "there is no node n9"),
    ("GET /set?key=a/1&value=3&expected=2", 409, "not changed: the value is 1"),
    ("GET /set?key=b&value=3&expected=", 409, "not changed: Key not found"),
    ("GET /set?key=a/2&value=2&expected=", 200, SUCCESS),
    ("GET /set?key=b", 400, "the parameter `value` is missing"),
    ("PUT /set?key=b&value=1", 405, "this path doesn't support PUT; use GET or POST"),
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
    ("DELETE /delete?key=%C3%BC", 200, SUCCESS),
    ("GET /delete?key=a/1", 200, SUCCESS),
    ("GET /delete?key=a/1", 404, "Key not found"),
    ("GET /dump", 200, r#"{"key":"a/2","value":"2"}"#),
    ("DELETE /nodes/n9", 404, "there is no node n9; see /cluster for a list of nodes"),
];

#[test]
fn routes_statuses_and_answers_are_equal() {
    for kind in KINDS {
        let server = Server::of(kind, 3);
        let mut client = server.client();
        for (request, status, body) in EXCHANGES {
            let answer = client.fetch_text(request, "").unwrap();
            assert_eq!((answer.0, answer.1.trim_end()), (*status, *body), "{request}");
        }
        let longest = "x".repeat(65_536);
        client.fetch_ok("POST /set", &format!("key=long&value={longest}"));
        assert_eq!(
            client.fetch_text("POST /set", &format!("key=long&value={longest}y")).unwrap().0,
            413
        );
        assert_eq!(client.fetch_json("GET /get?key=long")["value"], longest);
        let cluster = client.fetch_json("GET /cluster");
        let leader = cluster["nodes"][server.leader()].as_object().unwrap();
        assert_eq!((&leader["state"], &cluster["broken"]), (&json!("leader"), &json!([])));
        assert!(leader.keys().eq(["name", "state", "term", "member", "address", "problem"]));
    }
}

#[test]
fn members_change_unless_somebody_else_runs_them() {
    for kind in KINDS {
        let server = Server::of(kind, 1);
        let mut client = server.client();
        if kind == Kind::RunningEtcd {
            let status = server.etcd(0).fetch_json("POST /v3/maintenance/status");
            let id: u64 = status["leader"].as_str().unwrap().parse().unwrap();
            client.assert_response("POST /nodes", 403, "`etcdctl member add ");
            let member = server.members[0].address;
            let command = format!("`etcdctl member remove {id:x} --endpoints=http://{member}`");
            client.assert_response("DELETE /nodes/n1", 403, &command);
            continue;
        }
        let last = client.fetch_json("GET /cluster")["nodes"].as_array().unwrap().len() + 1;
        assert_eq!(
            client.fetch_json("POST /nodes"),
            json!({ "status": "success", "node": format!("n{last}") })
        );
        for node in 2..=last {
            client.assert_response(&format!("DELETE /nodes/n{node}"), 200, SUCCESS);
        }
        client.assert_response("DELETE /nodes/n1", 409, "add another node first");
    }
}

#[test]
fn a_dump_moves_from_one_kind_to_the_next() {
    let line = |number| {
        format!("{}\n", json!({ "key": format!("k{number:04}"), "value": format!("ü\n{number}") }))
    };
    let lines: String = (0..1_001).map(line).collect();
    for kind in KINDS {
        let server = Server::of(kind, 1);
        let (folder, address) = (server.folder.path(), server.address);
        fs::write(folder.join("data.jsonl"), &lines).unwrap();
        let load = kvorum(folder, &format!("load {address} data.jsonl --token-file token"))
            .output()
            .unwrap();
        assert!(load.status.success(), "{load:?}");
        assert_eq!(
            server.client().fetch_json("GET /keys")["keys"].as_array().unwrap().len(),
            1_001
        );
        let mut dump = kvorum(folder, &format!("dump {address}"));
        let refused = dump.output().unwrap();
        assert!(
            refused.stdout.is_empty()
                && String::from_utf8_lossy(&refused.stderr).contains("KVORUM_TOKEN")
        );
        assert!(dump.env("KVORUM_TOKEN", TOKEN).output().unwrap().stdout == lines.as_bytes());
    }
}

/// Etcd up to 3.4.16 can't send these in one page.
#[test]
fn a_dump_has_many_of_the_longest_values() {
    let server = Server::of(Kind::RunningEtcd, 1);
    for number in 0..70 {
        server.members[0].put(format!("{number:0256}").as_bytes(), &vec![b'x'; 65_536]);
    }
    assert_eq!(server.client().fetch_ok("GET /dump", "").lines().count(), 70);
}

/// The writer sets the first key before the last, so no revision has a newer last key.
#[test]
fn the_pages_of_a_listing_are_of_one_revision() {
    const KEYS: usize = 10_500;
    let server = Server::in_front_of(Member::cluster(1, "--max-txn-ops 20000"));
    let key = |number: usize| Base64::encode_string(format!("m{number:05}").as_bytes());
    let puts: Vec<_> =
        (0..KEYS).map(|number| json!({ "requestPut": { "key": key(number) } })).collect();
    server.etcd(0).fetch_ok("POST /v3/kv/txn", &json!({ "success": puts }).to_string());
    let (mut reader, mut writer) = (server.client(), server.client());
    let mut write = |round: u64| {
        for key in ["a", "z"] {
            writer.fetch_ok(&format!("GET /set?key={key}&value={round:09}"), "");
        }
    };
    write(0);
    let is_read = AtomicBool::new(false);
    let dump = thread::scope(|scope| {
        scope.spawn(|| (1..).take_while(|_| !is_read.load(Ordering::Relaxed)).for_each(write));
        let dump = reader.fetch_text("GET /dump", "");
        is_read.store(true, Ordering::Relaxed);
        dump.unwrap().1
    });
    let lines: Vec<Value> = dump.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(lines.len(), KEYS + 2);
    assert!(lines[KEYS + 1]["value"].as_str() <= lines[0]["value"].as_str());
    let listed = reader.fetch_json("GET /keys?prefix=m&limit=10001");
    assert_eq!((&listed["keys"][10_000], &listed["more"]), (&json!("m10000"), &json!(true)));
}

#[test]
fn the_token_opens_the_store_and_nothing_else() {
    for kind in KINDS {
        let server = Server::of(kind, 1);
        server.client().fetch_ok("GET /set?key=k&value=secret", "");
        for token in [None, Some("open"), Some("")] {
            for (request, _, _) in &EXCHANGES[1..] {
                let mut stranger = match token {
                    Some(token) => with_token(server.address, token),
                    None => Client::new(server.address),
                };
                stranger.assert_response(request, 401, "token");
                stranger.assert_response("GET /cluster", 401, "token");
            }
        }
        Client::new(server.address).assert_response("GET /health", 200, "healthy");
        for request in [
            "GET /",
            "GET /index.html",
            "GET /hub/page",
            "GET /hub/etcd",
            "POST /hub/page/poll?id=1",
        ] {
            server.client().assert_response(request, 404, "this path doesn't exist");
        }
        let mut local = Client::new(server.page);
        local.assert_response("GET /", 200, "kvorum-hub");
        local.assert_response("GET /keys", 200, r#"{"keys":["k"]}"#);
    }
}

#[test]
fn sigterm_lets_an_open_request_finish() {
    for kind in KINDS {
        let mut server = Server::of(kind, 1);
        let mut idle = server.client();
        idle.fetch_ok("GET /keys", "");
        let mut stream = BufReader::new(TcpStream::connect(server.address).unwrap());
        let headers =
            format!("authorization: Bearer {TOKEN}\r\nexpect: 100-continue\r\ncontent-length: 13");
        write!(stream.get_mut(), "POST /set HTTP/1.1\r\n{headers}\r\n\r\n").unwrap();
        let interim: Vec<_> = (&mut stream).lines().take(2).map(Result::unwrap).collect();
        assert_eq!(interim, ["HTTP/1.1 100 Continue", ""]);
        let kill = format!("kill -TERM {}", server.process.child.id());
        assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
        until("the closed port", || TcpStream::connect(server.address).is_err());
        write!(stream.get_mut(), "key=k&value=v").unwrap();
        assert_eq!(Response::read_from(&mut stream).unwrap().status, 200);
        assert!(server.process.child.wait().unwrap().success());
    }
}

#[test]
fn overwrites_do_not_fill_the_etcd_that_kvorum_starts() {
    let server = Server::of(Kind::StartedEtcd, 1);
    let body = json!({ "key": "a2V5", "value": "QUFB".repeat(100_000) }).to_string();
    // 30 MB.
    send_in_parallel(
        1,
        || server.etcd(0),
        0..100,
        |etcd, _| drop(etcd.fetch_ok("POST /v3/kv/put", &body)),
    );
    until("a compaction", || {
        let status = server.etcd(0).fetch_json("POST /v3/maintenance/status");
        // Etcd counts its free pages at the next write.
        server.client().fetch_ok("GET /set?key=small&value=1", "");
        status["dbSizeInUse"].as_str().unwrap().parse::<u64>().unwrap() < 20_000_000
    });
}

#[test]
fn every_response_names_its_charset() {
    for kind in KINDS {
        let server = Server::of(kind, 1);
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
fn a_null_expectation_points_to_the_lock_recipe_and_writes_nothing() {
    let server = Server::of(Kind::BuiltIn, 1);
    let mut client = server.client();

    let request = json!({ "key": "lock", "value": "mine", "expected": null });
    let (status, body) = client.fetch_text("POST /set", &request.to_string()).unwrap();

    assert_eq!(status, 400);
    assert!(body.contains("`expected`") && body.contains("docs/clients.md#a-lock"), "{body}");
    assert!(include_str!("../../docs/clients.md").contains("\n## A lock\n"));
    client.assert_response("GET /get?key=lock", 404, "Key not found");
}
