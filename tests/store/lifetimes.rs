//! Tests that keys on etcd expire neither early nor never.

use std::thread;
use std::time::{Duration, Instant};

use base64ct::{Base64, Encoding};
use serde_json::{Value, json};
use test_server::Client;

use crate::credentials::{permission, start_as_limited_user};
use crate::revisions::set;
use crate::servers::{Backend, Member, Server, wait_until};

fn call(member: &Member, path: &str, body: &Value) -> Value {
    let response =
        Client::new(member.address).fetch_ok(&format!("POST /v3/{path}"), &body.to_string());
    response.parse().unwrap()
}

/// Asks etcd directly, so that no Kvorum server learns about the key.
fn lease_of(member: &Member, key: &str) -> Option<u64> {
    let range = call(member, "kv/range", &json!({ "key": Base64::encode_string(key.as_bytes()) }));
    Some(range["kvs"][0]["lease"].as_str()?.parse().unwrap())
}

fn granted_seconds(member: &Member, lease: u64) -> u64 {
    let response = call(member, "lease/timetolive", &json!({ "ID": lease.to_string() }));
    response["grantedTTL"].as_str().unwrap().parse().unwrap()
}

fn start_server(member: &Member, flags: &str) -> Server {
    Server::start(&format!("etcd --endpoints {} {flags}", member.address))
}

/// A frozen leader revokes every lease whose time has run out in the meantime.
#[test]
fn a_key_expires_long_before_its_lease_would() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    let (client, etcd) = (&mut server.client(), &server.members[0]);
    set(client, "key=long&value=1&ttl=60s");
    assert!(granted_seconds(etcd, lease_of(etcd, "long").unwrap()) >= 3_600);
    client.fetch_ok("POST /delete?key=long", "");

    let sent_at = Instant::now();
    set(client, "key=short&value=1&ttl=1s");
    wait_until("the key to expire", || lease_of(etcd, "short").is_none());

    assert!(sent_at.elapsed() >= Duration::from_secs(1), "the key expired early");
    wait_until("no leases", || call(etcd, "lease/leases", &json!({}))["leases"].is_null());
}

#[test]
fn a_server_expires_the_keys_of_one_that_has_stopped() {
    let members = Member::start_cluster(1, "");
    set(&mut start_server(&members[0], "--write").client(), "key=lock&value=Ada&ttl=1s");

    let _other_server = start_server(&members[0], "--write");

    wait_until("the key to expire", || lease_of(&members[0], "lock").is_none());
}

/// The other server first learns about each key from the request, just as one does whose user
/// isn't allowed to list etcd's leases.
#[test]
fn no_request_sees_an_overdue_key_of_a_server_that_has_stopped() {
    let members = Member::start_cluster(1, "");
    let writer = start_server(&members[0], "--write");
    let other_server = start_server(&members[0], "--write");
    for key in ["read", "listed", "watched", "lock"] {
        set(&mut writer.client(), &format!("key={key}&value=Ada&ttl=1s"));
    }
    drop(writer);

    thread::sleep(Duration::from_millis(1_100));

    let client = &mut other_server.client();
    let responses = json!([
        client.fetch_status("GET /get?key=read"),
        client.fetch_json("GET /keys?prefix=listed")["keys"],
        client.fetch_json("GET /watch?key=watched&revision=1")["value"],
        client.fetch_status("POST /set?key=lock&value=Bob&revision=0&ttl=9s"),
    ]);
    assert_eq!(responses, json!([404, [], null, 200]));
}

#[test]
fn a_server_does_not_expire_a_key_that_is_renewed_through_another() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    let other_server = start_server(&server.members[0], "--write");
    let client = &mut server.client();
    let token = set(client, "key=lock&value=Ada&ttl=2s");
    set(client, "key=clock&value=1&ttl=3s");

    wait_until("more than a lifetime", || {
        other_server.client().fetch_ok(&format!("POST /renew?key=lock&revision={token}"), "");
        client.fetch_status("GET /get?key=clock") == 404
    });

    client.assert_response("GET /get?key=lock", 200, "Ada");
}

/// The server that has claimed the lease may be about to revoke it.
#[test]
fn a_key_cannot_be_renewed_once_its_expiry_has_begun() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    let (client, etcd) = (&mut server.client(), &server.members[0]);
    let token = set(client, "key=lock&value=Ada&ttl=2s");
    let lease = lease_of(etcd, "lock").unwrap();

    let claim = json!({ "ID": (lease | 1).to_string(), "TTL": granted_seconds(etcd, lease) });
    call(etcd, "lease/grant", &claim);

    // Nor do the rejected renewals keep it alive.
    wait_until("the key to expire", || {
        client.assert_response(&format!("POST /renew?key=lock&revision={token}"), 409, "exist");
        lease_of(etcd, "lock").is_none()
    });
}

/// That's how other programs store keys that expire, and how Kvorum 0.9.0 did.
#[test]
fn a_key_with_an_ordinary_lease_can_be_renewed_and_still_expires() {
    let server = Server::with_backend(Backend::RunningEtcd, 1);
    let (client, etcd) = (&mut server.client(), &server.members[0]);
    let lease = call(etcd, "lease/grant", &json!({ "TTL": 2 }))["ID"].take();
    let put =
        call(etcd, "kv/put", &json!({ "key": Base64::encode_string(b"lock"), "lease": lease }));

    let revision = put["header"]["revision"].as_str().unwrap();
    client.fetch_ok(&format!("POST /renew?key=lock&revision={revision}"), "");

    wait_until("the key to expire", || client.fetch_status("GET /get?key=lock") == 404);
}

#[test]
fn a_user_with_only_one_key_can_use_it_as_a_lock() {
    let server = start_as_limited_user(&[permission("READWRITE", "lock")]);
    let client = &mut server.client();

    let token = set(client, "key=lock&value=Ada&revision=0&ttl=2s");
    client.fetch_ok(&format!("POST /renew?key=lock&revision={token}"), "");

    wait_until("the lock to expire", || {
        client.fetch_status("POST /set?key=lock&value=Bob&revision=0&ttl=2s") == 200
    });
}

/// With ordinary leases, a key is lost in about one freeze of three.
#[test]
#[ignore = "thorough"]
fn a_renewed_key_survives_a_leader_that_is_frozen_for_longer_than_its_lifetime() {
    const FREEZES: usize = 5;
    let mut server = Server::with_backend(Backend::RunningEtcd, 3);
    let client = &mut server.client();
    let token = set(client, "key=lock&value=Ada&ttl=4s");
    let mut renew_for = |duration| {
        let began = Instant::now();
        while began.elapsed() < duration {
            assert_ne!(client.fetch_status(&format!("POST /renew?key=lock&revision={token}")), 409);
            thread::sleep(Duration::from_millis(300));
        }
    };

    for _ in 0..FREEZES {
        let leader = server.leader_index();
        server.members[leader].pause();
        renew_for(Duration::from_millis(4_700));
        server.members[leader].process.set_paused(false).unwrap();
        renew_for(Duration::from_secs(2));
    }
}
