//! The server as a store: all its routes, and more requests than one run can hold.

use std::net::SocketAddr;

use expect_test::expect;
use serde_json::json;
use tempfile::tempdir;
use test_server::{FollowerTab, HostTab, Participant, http_get, http_request};

use crate::class::start_class_with;
use crate::restart::{copy_as_if_crashed, open_data, value_response};
use crate::support::{assert_no_violations, get_json, start_server, start_server_with, transcript};

/// A 60 kB value that starts with the number of the write.
fn large_value(number: usize) -> String {
    format!("{number}:{}", "x".repeat(60_000))
}

/// Writes large values in turn to the keys `k0` to `k2`.
async fn write_large(server: SocketAddr, writes: usize) {
    for number in 0..writes {
        let form = format!("key=k{}&value={}", number % 3, large_value(number));
        let (status, body) = http_request(server, "POST /set", &form).await;
        assert_eq!(status, 200, "write {number}: {body}");
    }
}

/// Starts a server and writes the given keys and values.
async fn server_with_entries(entries: &[(&str, &str)]) -> SocketAddr {
    let server = start_server().await;
    for (key, value) in entries {
        let response = get_json(server, &format!("/set?key={key}&value={value}")).await;
        assert_eq!(response["status"], "success");
    }
    server
}

#[tokio::test]
async fn a_conditional_set_succeeds_only_if_the_key_has_the_expected_value() {
    let server = server_with_entries(&[("b", "3")]).await;

    let requests = [
        "GET /set?key=b&value=4&expected=2",
        "GET /set?key=b&value=5&expected=3",
        "GET /set?key=c&value=5&expected=3",
        "GET /dump",
    ];
    expect![[r#"
        GET /set?key=b&value=4&expected=2 -> 409 not changed: the value is 3
        GET /set?key=b&value=5&expected=3 -> 200 {"status":"success"}
        GET /set?key=c&value=5&expected=3 -> 409 not changed: Key not found
        GET /dump -> 200 {"key":"b","value":"5"}
    "#]]
    .assert_eq(&transcript(server, &requests).await);
}

#[tokio::test]
async fn keys_can_be_filtered_by_prefix_and_paginated() {
    let server = server_with_entries(&[("a/1", "1"), ("a/2", "2"), ("b", "5")]).await;

    for (query, expected) in [
        ("prefix=a/", json!({ "keys": ["a/1", "a/2"] })),
        ("limit=1&after=a/1", json!({ "keys": ["a/2"], "more": true })),
        ("prefix=b&after=a&limit=1", json!({ "keys": ["b"] })),
        ("limit=2&offset=0", json!({ "keys": ["a/1", "a/2"], "more": true })),
        ("limit=2&offset=2", json!({ "keys": ["b"] })),
    ] {
        assert_eq!(get_json(server, &format!("/keys?{query}")).await, expected, "{query}");
    }
}

#[tokio::test]
async fn a_misspelled_or_invalid_listing_parameter_is_rejected_with_advice() {
    let server = start_server().await;

    let requests =
        ["GET /keys?ofset=2", "GET /keys?limit=many", "GET /keys?prefx=a", "GET /keys?key=a/"];
    expect![[r#"
        GET /keys?ofset=2 -> 400 unknown parameter `ofset`; did you mean `offset`?
        GET /keys?limit=many -> 400 `limit` must be a whole number of at least 1, not `many`
        GET /keys?prefx=a -> 400 unknown parameter `prefx`; did you mean `prefix`?
        GET /keys?key=a/ -> 400 unknown parameter `key`; the valid ones are prefix, after, offset, limit, values, client
    "#]]
    .assert_eq(&transcript(server, &requests).await);
}

#[tokio::test]
async fn a_deleted_key_is_gone_and_the_others_remain() {
    let server = server_with_entries(&[("a/1", "1"), ("a/2", "2"), ("b", "5")]).await;

    let requests = ["GET /delete?key=a/1", "GET /delete?key=a/1", "GET /dump"];
    expect![[r#"
        GET /delete?key=a/1 -> 200 {"status":"success"}
        GET /delete?key=a/1 -> 404 Key not found
        GET /dump -> 200 {"key":"a/2","value":"2"}
        {"key":"b","value":"5"}
    "#]]
    .assert_eq(&transcript(server, &requests).await);
}

#[tokio::test]
async fn an_added_node_gets_the_data_and_the_last_node_cannot_be_removed() {
    let server = start_server().await;
    write_large(server, 7).await;

    // Add n6, fail to remove the unknown n9, and then remove the five original nodes.
    expect![[r#"
        POST /nodes -> 200 {"status":"success","node":"n6"}
        DELETE /nodes/n9 -> 404 there is no node n9; see /cluster for a list of nodes
    "#]]
    .assert_eq(&transcript(server, &["POST /nodes", "DELETE /nodes/n9"]).await);
    for node in 1..=5 {
        let response = http_request(server, &format!("DELETE /nodes/n{node}"), "").await;
        assert_eq!(response, (200, "{\"status\":\"success\"}\n".to_string()), "n{node}");
    }

    expect![[r#"
        DELETE /nodes/n6 -> 409 n6 is the last node and can't be removed: add another node first
    "#]]
    .assert_eq(&transcript(server, &["DELETE /nodes/n6"]).await);

    // Write number 4 was the last one to `k1`.
    assert!(http_get(server, "/get?key=k1").await == value_response(&large_value(4)));
    assert_no_violations(server).await;
}

#[tokio::test]
async fn the_journal_stays_small_when_the_same_keys_are_overwritten() {
    let folder = tempdir().unwrap();

    // Write 4.8 MB in total, of which 180 kB is still current.
    write_large(start_server_with(open_data(&folder)).await, 80).await;
    assert!(folder.path().join("run.journal").metadata().unwrap().len() < 1_000_000);
    assert!(!folder.path().join("replaced-1.kvorum").exists());

    let copy = copy_as_if_crashed(folder.path());
    let server = start_server_with(open_data(&copy)).await;
    assert!(http_get(server, "/get?key=k1").await == value_response(&large_value(79)));
    assert_no_violations(server).await;

    let page = FollowerTab::connect(server).await.unwrap();
    assert_eq!((page.playground.keys().len(), page.playground.writes()), (3, 80));
}

#[tokio::test]
async fn a_class_follows_its_cluster_into_the_next_run() {
    let (server, _) = start_class_with(None).await;
    let mut anna = Participant::join(server, "Anna").await;

    // These writes fill the first run, so the next one starts from a base.
    write_large(server, 7).await;
    anna.receive_until(|anna| anna.mirror.base().is_some() && anna.mirror.keys().len() == 3).await;
}

#[tokio::test]
async fn participants_follow_the_hosts_new_cluster_while_http_clients_keep_the_store() {
    let folder = tempdir().unwrap();
    let (server, token) = start_class_with(open_data(&folder)).await;
    let mut host = HostTab::host_store_class(server, &token).await;
    assert_eq!(
        Participant::join(server, "Ben").await.request_and_wait("set order paid").await.0,
        200
    );

    // Anna's write goes to the host's new cluster and doesn't reach the store.
    host.switch_to_new_cluster().await;
    let mut anna = Participant::join(server, "Anna").await;
    anna.receive_until(|anna| anna.mirror.recording() == host.playground.recording()).await;
    let ((status, _), ()) =
        tokio::join!(anna.request_and_wait("set order lost"), host.respond_to_next_request());
    assert_eq!(status, 200);
    assert_eq!(http_get(server, "/get?key=order").await, value_response("paid"));

    // When the host leaves, the class returns to the store's five nodes.
    drop(host);
    anna.receive_until(|anna| anna.mirror.recording().cluster_config.nodes == 5).await;
    let copy = copy_as_if_crashed(folder.path());
    assert_eq!(
        http_get(start_server_with(open_data(&copy)).await, "/get?key=order").await,
        value_response("paid")
    );
}
