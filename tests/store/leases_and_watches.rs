//! Tests what lifetimes and watches do to etcd itself, and how they survive its faults.

use std::process::Command;

use base64ct::{Base64, Encoding};
use serde_json::{Value, json};
use test_server::{Client, Response};

use crate::credentials::{permission, start_as_limited_user};
use crate::revisions::{commit, entry, set, watch_during};
use crate::servers::{
    Backend, Member, Server, app_folder, free_address, kvorum_binary, start_request, wait_until,
};

fn lease_count(server: &Server) -> usize {
    let response = server.etcd_client(0).fetch_json("POST /v3/lease/leases");
    response["leases"].as_array().map_or(0, Vec::len)
}

/// Whether etcd's metrics say that it's serving this many watches.
fn has_watches(member: &Member, count: usize) -> bool {
    let metrics = Client::new(member.address).fetch_ok("GET /metrics", "");
    metrics.lines().any(|line| line == format!("etcd_debugging_mvcc_watcher_total {count}"))
}

fn read_count(member: &Member) -> usize {
    let metrics = Client::new(member.address).fetch_ok("GET /metrics", "");
    let name = r#"grpc_server_started_total{grpc_method="Range""#;
    let line = metrics.lines().find(|line| line.starts_with(name)).unwrap();
    line.rsplit(' ').next().unwrap().parse().unwrap()
}

#[test]
fn failed_and_replaced_writes_leave_no_leases_behind() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    let client = &mut server.client();

    set(client, "key=lock&value=Ada&ttl=60m");
    client.assert_response("POST /set?key=lock&value=Bob&ttl=60m&revision=0", 409, "Ada");
    let revision = set(client, "key=lock&value=Eve&ttl=60m");
    wait_until("only the last lease to remain", || lease_count(&server) == 1);

    client.fetch_ok(&format!("POST /delete?key=lock&revision={revision}"), "");
    wait_until("that lease to go too", || lease_count(&server) == 0);
}

#[test]
fn plain_writes_leave_no_leases_behind() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    let client = &mut server.client();

    for write in ["set?key=k&value=2", "set?key=k&value=2&expected=1", "delete?key=k"] {
        set(client, "key=k&value=1&ttl=60m");

        client.fetch_ok(&format!("POST /{write}"), "");

        wait_until(&format!("{write} to revoke the lease"), || lease_count(&server) == 0);
    }
}

#[test]
fn another_programs_lease_is_dumped_and_never_revoked() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    let client = &mut server.client();
    let mut etcd = server.etcd_client(0);
    etcd.fetch_ok("POST /v3/lease/grant", r#"{"ID":7,"TTL":90}"#);
    for key in ["a", "b"] {
        let put = json!({ "key": Base64::encode_string(key.as_bytes()), "lease": 7 });
        etcd.fetch_ok("POST /v3/kv/put", &put.to_string());
    }

    commit(client, &json!({ "delete": ["a"] }));

    // Revocations happen in the background, so wait for a later one.
    client.assert_response("POST /set?key=b&value=1&ttl=60m&revision=0", 409, "not changed");
    wait_until("our own lease to be revoked", || lease_count(&server) <= 1);
    assert_eq!(client.fetch_json("GET /dump"), json!({ "key": "b", "value": "", "ttl": "90s" }));
}

#[test]
fn watchers_share_one_etcd_watch_that_ends_when_they_disconnect() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);

    let watchers = server.start_watchers(20, "key=k&wait=10m");
    wait_until("the watch to start", || has_watches(&server.members[0], 1));

    drop(watchers);
    wait_until("the watch to end", || has_watches(&server.members[0], 0));
}

#[test]
fn watchers_of_a_prefix_share_their_listings() {
    const WATCHERS: usize = 200;
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    let client = &mut server.client();
    let seen = set(client, "key=p/a&value=1");
    let reads_before = read_count(&server.members[0]);

    let watchers = server.start_watchers(WATCHERS, &format!("prefix=p/&revision={seen}&wait=10m"));
    wait_until("the watch to start", || has_watches(&server.members[0], 1));
    let revision = set(client, "key=p/a&value=2");

    let expected = json!({ "revision": revision, "entries": [entry("p/a", "2", revision)] });
    for mut watcher in watchers {
        let body = Response::read_from(&mut watcher).unwrap().into_text();
        assert_eq!(body.parse::<Value>().unwrap(), expected);
    }
    // By itself, each watcher would need three reads.
    let reads = read_count(&server.members[0]) - reads_before;
    assert!(reads < 2 * WATCHERS, "{reads} reads");
}

#[test]
fn watches_on_one_prefix_each_get_their_own_limit() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    let client = &mut server.client();
    let first = set(client, "key=p/a&value=1");

    let (whole, (page, second)) =
        watch_during(&server, &format!("prefix=p/&revision={first}"), || {
            let parameters = format!("prefix=p/&revision={first}&limit=1");
            watch_during(&server, &parameters, || set(client, "key=p/b&value=2"))
        });

    let entries = [entry("p/a", "1", first), entry("p/b", "2", second)];
    assert_eq!(page, json!({ "revision": second, "entries": [entries[0]], "more": true }));
    assert_eq!(whole, json!({ "revision": second, "entries": entries }));
}

#[test]
fn watches_on_different_keys_leave_enough_files_for_other_requests() {
    // Of 192 files, 120 are for watches, and each one takes two.
    const LIMIT: usize = 60;
    let members = Member::start_cluster(1, "");
    let folder = app_folder();
    let address = free_address();
    let script = format!(
        "ulimit -n 192 && exec \"$0\" etcd --endpoints {} --write --port {} --no-open --with-parent",
        members[0].address,
        address.port()
    );
    let mut command = Command::new("sh");
    command.args(["-c", &script, &kvorum_binary()]).current_dir(folder.path());
    let _server = test_server::Server::start(&mut command);
    let client = &mut Client::new(address);
    wait_until("a healthy store", || client.fetch_status("GET /health") == 200);

    let watch =
        |number| start_request(address, &format!("GET /watch?key={number}&wait=10m"), "", "");
    let mut watchers = Vec::from_iter((0..LIMIT).map(watch));
    wait_until("the watches to start", || has_watches(&members[0], LIMIT));

    client.assert_response("GET /watch?key=k&wait=0s", 503, "its limit of 60 watches");
    set(client, "key=k&value=1");

    watchers.pop();
    wait_until("a free place", || client.fetch_status("GET /watch?key=k&wait=0s") == 200);
}

#[test]
fn a_watch_on_a_prefix_responds_at_once_if_its_revision_was_compacted() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    let client = &mut server.client();
    let seen = set(client, "key=p/a&value=1");
    let deleted = commit(client, &json!({ "delete": ["p/a"] }));
    let compaction = json!({ "revision": deleted, "physical": true });
    server.etcd_client(0).fetch_ok("POST /v3/kv/compaction", &compaction.to_string());

    let listing = client.fetch_json(&format!("GET /watch?prefix=p/&revision={seen}&wait=10m"));

    assert_eq!(listing, json!({ "revision": deleted, "entries": [] }));
}

#[test]
fn a_watch_and_a_lifetime_survive_a_frozen_leader() {
    let mut server = Server::with_backend(Backend::RunningEtcd, 3);
    let client = &mut server.client();
    let token = set(client, "key=lock&value=Ada&ttl=60s");
    let mut leader = server.members.remove(server.leader_index());

    let (state, revision) = watch_during(&server, "key=k&revision=0", || {
        leader.pause();
        let renew = format!("POST /renew?key=lock&revision={token}");
        wait_until("a renewal", || client.fetch_status(&renew) == 200);
        set(client, "key=k&value=1")
    });

    assert_eq!(state, entry("k", "1", revision));
}

#[test]
fn a_read_only_server_watches_but_rejects_transactions_and_renewals() {
    let members = Member::start_cluster(1, "");
    let server = Server::start(&format!("etcd --endpoints {}", members[0].address));
    let client = &mut server.client();

    let (status, body) = client.fetch_text("POST /txn", r#"{"delete":["k"]}"#).unwrap();
    assert!(status == 403 && body.contains("--write"), "{status} {body}");
    client.assert_response("POST /renew?key=k&revision=2", 403, "--write");
    client.assert_response("POST /set?key=k&value=1&ttl=5s", 403, "--write");

    let (state, ()) = watch_during(&server, "key=k&revision=0", || members[0].put(b"k", b"1"));
    assert_eq!(state["value"], "1");
}

#[test]
fn a_user_with_one_prefix_can_renew_and_watch_its_keys() {
    let server =
        start_as_limited_user(&[permission("READWRITE", "app/"), permission("WRITE", "inbox")]);
    let client = &mut server.client();

    let token = set(client, "key=app/lock&value=Ada&ttl=60s");
    client.fetch_ok(&format!("POST /renew?key=app/lock&revision={token}"), "");
    let (listing, revision) =
        watch_during(&server, &format!("prefix=app/&revision={token}"), || {
            wait_until("the watch to start", || has_watches(&server.members[0], 1));
            set(client, "key=app/k&value=1")
        });

    assert_eq!(listing["revision"], revision);
    client.assert_response("GET /watch?key=other", 403, "permission");

    // A plain write needs no permission to read its key.
    client.fetch_ok("POST /set?key=inbox&value=1", "");
    client.fetch_ok("POST /delete?key=inbox", "");
}
