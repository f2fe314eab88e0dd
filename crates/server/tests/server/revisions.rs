//! Revisions and transactions over HTTP, in the situations that only the built-in cluster has.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

use std::net::SocketAddr;

use kvorum_playground::{Input, Playground, SavedRun, Speed};
use kvorum_raft::SimulationVersion;
use kvorum_server_protocol::OfferedRun;
use serde_json::json;
use test_server::{Client, HostTab, http_get, http_request};

use crate::support::{get_json, start_server};

/// Sends a request, and returns the response's status and the revision in its header.
async fn status_and_revision(server: SocketAddr, request: &str) -> (u16, Option<u64>) {
    let response = Client::new(server).fetch_async(request, b"").await.unwrap();
    (response.status, response.header("Kvorum-Revision").map(|text| text.parse().unwrap()))
}

#[tokio::test]
async fn every_response_about_one_key_has_its_revision_in_a_header() {
    let server = start_server().await;

    for (request, expected) in [
        ("GET /get?key=a", (404, Some(0))),
        ("POST /set?key=a&value=1", (200, Some(2))),
        ("GET /get?key=a", (200, Some(2))),
        ("POST /set?key=a&value=2&revision=0", (409, Some(2))),
        ("POST /renew?key=a&revision=2", (409, Some(2))),
        ("GET /watch?key=a&revision=0", (200, Some(2))),
        ("POST /delete?key=a", (200, Some(0))),
        ("GET /keys", (200, None)),
    ] {
        assert_eq!(status_and_revision(server, request).await, expected, "{request}");
    }
}

#[tokio::test]
async fn a_transaction_is_json_whatever_type_it_declares() {
    let server = start_server().await;

    for content_type in [
        "application/json",
        "application/x-www-form-urlencoded",
        "multipart/form-data",
        "text/plain",
    ] {
        let value = format!("{content_type} 100% a+b&c=d");
        let body = format!("\u{feff}{}\n", json!({ "set": [{ "key": "a", "value": value }] }));
        let mut client = Client::new(server).with_header("content-type", content_type);

        assert_eq!(client.fetch_async("POST /txn", body.as_bytes()).await.unwrap().status, 200);
        assert_eq!(get_json(server, "/get?key=a").await["value"], value);
    }
}

#[tokio::test]
async fn a_run_from_before_revisions_has_them_from_the_first_request() {
    let mut old_run = Playground::new(3, 1).saved_run();
    old_run.archive.simulation_version = Some(SimulationVersion::FIRST);
    let server = start_server().await;
    let mut page = HostTab::connect(server).await;
    let old_run = SavedRun::parse(&old_run.to_string()).unwrap();
    for input in [Input::open(old_run), Input::Speed(Speed::new(1_000)), Input::Play] {
        page.playground.apply_and_finish(input).unwrap();
    }
    assert!(!page.playground.cluster().has_revisions());
    page.offer_to_host(OfferedRun::Run).await;

    page.get_while_hosting(server, "/set?key=a&value=1").await;
    page.get_while_hosting(server, "/set?key=a&value=2").await;

    // Without revisions, both writes would have left the key at revision 1.
    assert_eq!(page.get_while_hosting(server, "/set?key=a&value=3&revision=1").await.0, 409);
}

#[tokio::test]
async fn early_transactions_and_lifetimes_are_replayed_in_the_run_that_a_tab_brings() {
    let server = start_server().await;
    let txn = json!({
        "if": [{ "key": "a", "revision": 0 }],
        "set": [{ "key": "a", "value": "1" }, { "key": "lock", "value": "Ada", "ttl": "10m" }],
    });
    assert_eq!(http_request(server, "POST /txn", &txn.to_string()).await.0, 200);
    assert_eq!(http_get(server, "/renew?key=lock&revision=2").await.0, 200);
    assert_eq!(http_get(server, "/set?key=brief&value=1&ttl=1ms").await.0, 200);
    get_json(server, "/watch?key=brief&revision=4&wait=50s").await;

    let mut page = HostTab::connect(server).await;
    assert_eq!(page.offer_to_host(OfferedRun::Run).await, None);

    let (_, dump) = page.get_while_hosting(server, "/dump").await;
    let expected = [r#"{"key":"a","value":"1"}"#, r#"{"key":"lock","value":"Ada","ttl":"600s"}"#];
    assert_eq!(Vec::from_iter(dump.lines()), expected);
}

#[tokio::test]
async fn a_transaction_in_the_url_is_rejected_with_advice() {
    let server = start_server().await;

    for body in ["", r#"{"delete":["a"]}"#] {
        let (status, problem) = http_request(server, "POST /txn?json=%7B%7D", body).await;

        assert!(status == 400 && problem.contains("not in the URL"), "{status} {problem}");
    }
}
