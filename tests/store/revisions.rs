//! Tests that revisions, transactions, expiry, and watches mean the same on every kind of cluster.
//!
//! Each check in [`CHECKS`] uses its own keys, so they can share a server. Revisions differ between
//! clusters, so the checks only compare them with each other.

use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use test_server::Client;

use crate::servers::{Backend, Server, wait_until};

const SUCCESS: &str = r#"{"status":"success"}"#;

const TTL: Duration = Duration::from_secs(2);

/// Long enough for a request from another thread to reach the server and start waiting.
const HEAD_START: Duration = Duration::from_millis(300);

/// A watch with this wait outlasts the client's timeout, so it has to be woken by a change.
const FOREVER: &str = "wait=10m";

const CHECKS: &[fn(&Server)] = &[
    every_response_about_a_key_has_its_revision,
    a_conditional_write_says_what_was_there,
    a_transaction_makes_all_of_its_changes_or_none,
    a_transaction_can_have_the_maximum_number_of_items,
    concurrent_transfers_keep_the_total,
    a_listing_with_values_is_paged,
    a_key_expires_unless_it_is_made_permanent,
    a_renewal_keeps_the_revision_and_affects_only_its_key,
    a_dump_has_the_lifetimes,
    a_watch_on_a_key_waits_for_another_revision,
    a_watch_on_a_prefix_waits_for_a_change_under_it,
    watchers_do_not_hold_up_other_requests,
    bad_input_changes_nothing,
];

fn run_checks(backend: Backend) {
    let server = Server::with_backend(backend, 3);
    for check in CHECKS {
        check(&server);
    }
    assert_eq!(server.client().fetch_json("GET /cluster")["broken"], json!([]));
}

#[test]
fn a_temporary_store_passes_the_checks() {
    run_checks(Backend::Temporary);
}

#[test]
fn a_data_folder_passes_the_checks() {
    run_checks(Backend::BuiltIn);
}

#[test]
fn a_running_etcd_passes_the_checks() {
    run_checks(Backend::RunningEtcd);
}

#[test]
fn an_etcd_that_kvorum_starts_passes_the_checks() {
    run_checks(Backend::StartedEtcd);
}

/// Asserts that a request about one key gets this response, and returns the revision in its header.
#[track_caller]
fn exchange(client: &mut Client, request: &str, status: u16, body: &str) -> u64 {
    let response = client.fetch(request, b"").unwrap();
    let revision = response.header("kvorum-revision").map(|text| text.parse().unwrap());
    let actual_status = response.status;

    assert_eq!((actual_status, response.into_text().trim_end()), (status, body), "{request}");
    revision.expect("the response should have a revision")
}

/// Sends `/set` with these parameters, and returns the new revision.
#[track_caller]
pub(crate) fn set(client: &mut Client, parameters: &str) -> u64 {
    exchange(client, &format!("POST /set?{parameters}"), 200, SUCCESS)
}

/// Commits a transaction, and returns its revision.
#[track_caller]
pub(crate) fn commit(client: &mut Client, txn: &Value) -> u64 {
    let response: Value = client.fetch_ok("POST /txn", &txn.to_string()).parse().unwrap();
    assert_eq!(response, json!({ "status": "success", "revision": response["revision"] }));
    response["revision"].as_u64().unwrap()
}

#[track_caller]
fn entries_under(client: &mut Client, prefix: &str) -> Value {
    client.fetch_json(&format!("GET /keys?values=true&prefix={prefix}"))["entries"].take()
}

pub(crate) fn entry(key: &str, value: impl Into<Value>, revision: u64) -> Value {
    json!({ "key": key, "value": value.into(), "revision": revision })
}

/// Starts a watch, then calls `change`, and returns the responses to both.
pub(crate) fn watch_during<T>(
    server: &Server,
    parameters: &str,
    change: impl FnOnce() -> T,
) -> (Value, T) {
    let request = format!("GET /watch?{parameters}&{FOREVER}");
    thread::scope(|scope| {
        let watcher = scope.spawn(|| server.client().fetch_json(&request));
        thread::sleep(HEAD_START);
        let result = change();
        (watcher.join().unwrap(), result)
    })
}

fn every_response_about_a_key_has_its_revision(server: &Server) {
    let client = &mut server.client();
    assert_eq!(exchange(client, "GET /get?key=r", 404, "Key not found"), 0);

    let first = set(client, "key=r&value=1&client=Ada");
    let second = set(client, "key=r&value=1");
    let third = set(client, "key=r&value=2&expected=1");
    assert!(0 < first && first < second && second < third);

    set(client, "key=r/other&value=1");
    assert_eq!(exchange(client, "GET /get?key=r", 200, r#"{"value":"2"}"#), third);
    let mismatch = "not changed: the value is 2";
    assert_eq!(exchange(client, "POST /set?key=r&value=3&expected=1", 409, mismatch), third);

    assert_eq!(exchange(client, "POST /delete?key=r", 200, SUCCESS), 0);
    assert!(set(client, "key=r&value=1") > third);
}

fn a_conditional_write_says_what_was_there(server: &Server) {
    let client = &mut server.client();
    let created = set(client, "key=c&value=Ada&revision=0");

    for (request, needed) in [
        ("set?key=c&value=Bob&revision=0", "revision 0"),
        ("set?key=c&value=Bob&revision=18446744073709551615", "revision 18446744073709551615"),
        ("set?key=c&value=Bob&expected=Eve&ttl=5s", "value Eve"),
        ("delete?key=c&revision=0", "revision 0"),
        ("delete?key=c&expected=", "value \"\""),
        ("renew?key=c&revision=0", "revision 0"),
    ] {
        let body = format!(
            "not changed: c has revision {created} and the value Ada, but the condition needs {needed}"
        );
        assert_eq!(exchange(client, &format!("POST /{request}"), 409, &body), created);
    }

    let updated = set(client, &format!("key=c&value=Bob&revision={created}&expected=Ada"));
    let delete = format!("POST /delete?key=c&revision={updated}");
    assert_eq!(exchange(client, &delete, 200, SUCCESS), 0);

    let gone = format!("not changed: c doesn't exist, but the condition needs revision {updated}");
    assert_eq!(exchange(client, &delete, 409, &gone), 0);
    assert_eq!(exchange(client, "POST /delete?key=c&revision=0", 404, "Key not found"), 0);
    client.assert_response("POST /renew?key=c&revision=0", 409, "c doesn't exist");
    client.assert_response("POST /delete?key=c&expected=", 409, "c doesn't exist");
}

fn a_transaction_makes_all_of_its_changes_or_none(server: &Server) {
    let client = &mut server.client();
    let a = set(client, "key=t/a&value=100");
    let c = set(client, "key=t/c&value=");
    let transfer = |balance: &str| {
        json!({
            "if": [{ "key": "t/c", "revision": c }, { "key": "t/a", "value": balance }],
            "set": [{ "key": "t/a", "value": "50" }, { "key": "t/b", "value": "50" }],
            "delete": ["t/c", "t/missing"],
        })
    };

    let (status, body) = client.fetch_text("POST /txn", &transfer("99").to_string()).unwrap();
    let reason =
        format!("t/a has revision {a} and the value 100, but the condition needs value 99");
    assert_eq!((status, body), (409, format!("not changed: {reason}\n")));
    assert_eq!(entries_under(client, "t/"), json!([entry("t/a", "100", a), entry("t/c", "", c)]));

    let revision = commit(client, &transfer("100"));
    assert!(revision > c);
    let after = json!([entry("t/a", "50", revision), entry("t/b", "50", revision)]);
    assert_eq!(entries_under(client, "t/"), after);

    // Without changes, a transaction only checks its conditions.
    assert_eq!(commit(client, &json!({ "if": [{ "key": "t/c", "revision": 0 }] })), revision);
}

fn a_transaction_can_have_the_maximum_number_of_items(server: &Server) {
    let client = &mut server.client();
    let keys = (0..64).map(|number| format!("max/{number:02}"));
    let txn = json!({
        "if": Vec::from_iter(keys.clone().map(|key| json!({ "key": key, "revision": 0 }))),
        "set": Vec::from_iter(keys.map(|key| json!({ "key": key, "value": "1", "ttl": "60m" }))),
    });

    commit(client, &txn);

    assert_eq!(entries_under(client, "max/").as_array().unwrap().len(), 64);
    assert_eq!(client.fetch_text("POST /txn", &txn.to_string()).unwrap().0, 409);
}

fn concurrent_transfers_keep_the_total(server: &Server) {
    const CLIENTS: u64 = 3;
    const TRANSFERS_PER_CLIENT: u64 = 4;
    set(&mut server.client(), "key=bank/a&value=100");
    set(&mut server.client(), "key=bank/b&value=0");
    let balance = |entry: &Value| entry["value"].as_str().unwrap().parse::<u64>().unwrap();

    let try_transfer = |client: &mut Client| {
        let entries = entries_under(client, "bank/");
        assert_eq!(balance(&entries[0]) + balance(&entries[1]), 100);
        let txn = json!({
            "if": [{ "key": "bank/a", "revision": entries[0]["revision"] }],
            "set": [
                { "key": "bank/a", "value": (balance(&entries[0]) - 1).to_string() },
                { "key": "bank/b", "value": (balance(&entries[1]) + 1).to_string() },
            ],
        });
        let (status, body) = client.fetch_text("POST /txn", &txn.to_string()).unwrap();
        assert!(matches!(status, 200 | 409), "{status} {body}");
        status == 200
    };
    thread::scope(|scope| {
        for _ in 0..CLIENTS {
            scope.spawn(|| {
                let mut client = server.client();
                for _ in 0..TRANSFERS_PER_CLIENT {
                    while !try_transfer(&mut client) {}
                }
            });
        }
    });

    let entries = entries_under(&mut server.client(), "bank/");
    assert_eq!(balance(&entries[1]), CLIENTS * TRANSFERS_PER_CLIENT);
}

fn a_listing_with_values_is_paged(server: &Server) {
    let client = &mut server.client();
    let [a, b, c] = ["l/a", "l/b", "l/c"].map(|key| {
        let revision = set(client, &format!("key={key}&value=%22%C3%BC"));
        entry(key, "\"ü", revision)
    });
    let revision = &c["revision"];

    for (parameters, expected) in [
        ("limit=2", json!({ "revision": revision, "entries": [a, b], "more": true })),
        ("after=l/b", json!({ "revision": revision, "entries": [c] })),
        ("offset=1&limit=1", json!({ "revision": revision, "entries": [b], "more": true })),
        ("offset=9", json!({ "revision": revision, "entries": [] })),
    ] {
        let request = format!("GET /keys?prefix=l/&values=true&{parameters}");
        assert_eq!(client.fetch_json(&request), expected, "{request}");
    }
}

fn a_key_expires_unless_it_is_made_permanent(server: &Server) {
    let client = &mut server.client();
    // Both of these lifetimes would end before the next one does.
    set(client, "key=e/permanent&value=1&ttl=2s");
    let permanent = set(client, "key=e/permanent&value=2");
    set(client, "key=e/longer&value=1&ttl=2s");
    let longer = set(client, "key=e/longer&value=2&ttl=60m");

    let sent_at = Instant::now();
    let revision = set(client, "key=e/short&value=1&ttl=2s");
    let state = client.fetch_json(&format!("GET /watch?key=e/short&revision={revision}&{FOREVER}"));

    assert!(sent_at.elapsed() >= TTL, "the key expired early");
    assert_eq!(state, entry("e/short", Value::Null, 0));
    let rest = json!([entry("e/longer", "2", longer), entry("e/permanent", "2", permanent)]);
    assert_eq!(entries_under(client, "e/"), rest);
    client.assert_response(&format!("POST /renew?key=e/short&revision={revision}"), 409, "exist");

    // A permanent key has no lifetime to restart.
    let renew = format!("POST /renew?key=e/permanent&revision={permanent}");
    let body = "not changed: e/permanent is permanent, so it has no lifetime to renew";
    assert_eq!(exchange(client, &renew, 409, body), permanent);
}

fn a_renewal_keeps_the_revision_and_affects_only_its_key(server: &Server) {
    let client = &mut server.client();
    let expiring = |key| json!({ "key": key, "value": "1", "ttl": "3s" });
    let revision = commit(client, &json!({ "set": [expiring("n/kept"), expiring("n/left")] }));
    let renew = format!("POST /renew?key=n/kept&revision={revision}");

    let (state, renewed_at) =
        watch_during(server, &format!("key=n/kept&revision={revision}"), || {
            wait_until("the other key to expire", || {
                assert_eq!(exchange(client, &renew, 200, SUCCESS), revision);
                client.fetch_status("GET /get?key=n/left") == 404
            });
            let renewed_at = Instant::now();
            assert_eq!(exchange(client, &renew, 200, SUCCESS), revision);
            renewed_at
        });

    // The watcher has slept through the renewals.
    assert_eq!(state, entry("n/kept", Value::Null, 0));
    assert!(renewed_at.elapsed() >= Duration::from_secs(3), "the key expired early");
}

fn a_dump_has_the_lifetimes(server: &Server) {
    let client = &mut server.client();
    set(client, "key=d/lock&value=Ada&ttl=90s");
    set(client, "key=d/name&value=Ada");

    let dump = client.fetch_ok("GET /dump", "");

    assert_eq!(
        Vec::from_iter(dump.lines().filter(|line| line.contains("\"d/"))),
        [r#"{"key":"d/lock","value":"Ada","ttl":"90s"}"#, r#"{"key":"d/name","value":"Ada"}"#]
    );
}

fn a_watch_on_a_key_waits_for_another_revision(server: &Server) {
    let client = &mut server.client();

    let (state, created) = watch_during(server, "key=w&revision=0", || {
        set(client, "key=w2&value=other");
        set(client, "key=w&value=1")
    });
    assert_eq!(state, entry("w", "1", created));

    // A client that's behind, or ahead, gets the state at once.
    for seen in [0, created + 1_000] {
        assert_eq!(
            client.fetch_json(&format!("GET /watch?key=w&revision={seen}&{FOREVER}")),
            state
        );
    }

    // Without a change, the state comes when the wait is over.
    let started_at = Instant::now();
    let body = format!(r#"{{"key":"w","value":"1","revision":{created}}}"#);
    assert_eq!(exchange(client, "GET /watch?key=w&wait=300ms", 200, &body), created);
    assert!(started_at.elapsed() >= Duration::from_millis(300));
    assert_eq!(exchange(client, "GET /watch?key=w&wait=0s", 200, &body), created);

    let (state, _) = watch_during(server, &format!("key=w&revision={created}"), || {
        client.assert_response("POST /set?key=w&value=2&revision=0", 409, "not changed");
        client.fetch_ok("POST /delete?key=w", "")
    });
    assert_eq!(state, entry("w", Value::Null, 0));
}

fn a_watch_on_a_prefix_waits_for_a_change_under_it(server: &Server) {
    let client = &mut server.client();
    let first = set(client, "key=p/a&value=1");

    let (listing, second) = watch_during(server, &format!("prefix=p/&revision={first}"), || {
        set(client, "key=p0&value=outside");
        thread::sleep(HEAD_START);
        set(client, "key=p/b&value=2")
    });
    let entries = [entry("p/a", "1", first), entry("p/b", "2", second)];
    assert_eq!(listing, json!({ "revision": second, "entries": entries }));

    // A deletion counts even if it happened before the watch began.
    client.fetch_ok("POST /delete?key=p/b", "");
    for seen in [0, second, second + 1_000] {
        let listing = client.fetch_json(&format!("GET /watch?prefix=p/&revision={seen}&{FOREVER}"));
        assert_eq!(listing["entries"], json!([entries[0]]));
    }

    // An empty prefix stands for the whole store.
    let unchanged = client.fetch_json("GET /watch?prefix=&wait=100ms");
    let parameters = format!("prefix=&revision={}", unchanged["revision"]);
    let (listing, third) = watch_during(server, &parameters, || set(client, "key=z&value=3"));
    assert_eq!(listing["revision"], third);
}

fn watchers_do_not_hold_up_other_requests(server: &Server) {
    // This is more than the number of other requests that can be waiting.
    const WATCHERS: usize = 550;
    let watchers = server.start_watchers(WATCHERS, &format!("key=crowd&revision=0&{FOREVER}"));
    thread::sleep(HEAD_START);

    let revision = set(&mut server.client(), "key=crowd&value=1");

    for mut watcher in watchers {
        let response = test_server::Response::read_from(&mut watcher).unwrap().into_text();
        assert_eq!(
            response.parse::<Value>().ok(),
            Some(entry("crowd", "1", revision)),
            "{response}"
        );
    }
}

fn bad_input_changes_nothing(server: &Server) {
    let client = &mut server.client();
    let good = json!({ "key": "bad/a", "value": "1" });
    let too_many = Vec::from_iter((0..65).map(|number| format!("bad/{number}")));

    for (txn, status, reason) in [
        (json!({}), 400, "at least one"),
        (json!({ "set": [good], "delet": ["bad/b"] }), 400, "unknown field `delet`"),
        (json!({ "set": [good], "delete": ["bad/a"] }), 400, "changes bad/a twice"),
        (json!({ "set": [good, { "key": "bad/b" }] }), 400, "missing field `value`"),
        (json!({ "set": [good, { "key": "", "value": "1" }] }), 400, "at least one character"),
        (json!({ "set": [good, { "key": "bad/b", "value": "1", "ttl": "5" }] }), 400, "`ttl`"),
        (json!({ "set": [good], "if": [{ "key": "bad/a" }] }), 400, "exactly one of `revision`"),
        (json!({ "set": [good], "if": [{ "key": "bad/a", "revision": -1 }] }), 400, "-1"),
        (json!({ "set": [good, { "key": "b", "value": "x".repeat(65_537) }] }), 413, "65536"),
        (json!({ "delete": too_many }), 400, "the limit is 64"),
    ] {
        let response = client.fetch_text("POST /txn", &txn.to_string()).unwrap();
        assert!(response.0 == status && response.1.contains(reason), "{reason}: {response:?}");
    }

    for (request, reason) in [
        ("POST /set?key=bad/a&value=1&ttl=0s", "`ttl` must be"),
        ("POST /set?key=bad/a&value=1&ttl=9999999999m", "24 hours"),
        ("POST /set?key=bad/a&value=1&revison=0", "did you mean `revision`"),
        ("POST /set?key=bad/a&value=1&revision=-1", "whole number"),
        ("POST /renew?key=bad/a", "`revision` is missing"),
        ("GET /watch?key=bad/a&prefix=bad/", "either `key` or `prefix`"),
        ("GET /watch?key=bad/a&wait=11m", "at most 10m"),
        ("GET /keys?values=yes", "true or false"),
    ] {
        client.assert_response(request, 400, reason);
    }
    assert_eq!(entries_under(client, "bad/"), json!([]));
}
