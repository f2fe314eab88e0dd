//! The hub as a store: all its routes, and more requests than one run can hold.

use std::net::SocketAddr;

use kvorum_playground::{Chain, ServedStore};
use tempfile::tempdir;
use test_server::{FollowerTab, HostTab, Participant, http_get, http_request};

use crate::class::class_with;
use crate::restart::{crashed, open, value};
use crate::support::{hub, hub_with};

/// Sends each request, and compares the status and a part of the body.
pub(crate) async fn expect(hub: SocketAddr, exchanges: &[(&str, u16, &str)]) {
    for (request, status, part) in exchanges {
        let (got, body) = http_request(hub, request, "").await;
        assert!(got == *status && body.contains(part), "{request}: {got} {body}");
    }
}

/// Writes values of 60 kB to the keys `k0` to `k2`.
async fn write_large(hub: SocketAddr, writes: usize) {
    for number in 0..writes {
        let form = format!("key=k{}&value={number}:{}", number % 3, "x".repeat(60_000));
        let (status, body) = http_request(hub, "POST /set", &form).await;
        assert_eq!(status, 200, "write {number}: {body}");
    }
}

#[tokio::test]
async fn keys_are_compared_listed_and_deleted() {
    let exchanges = [
        ("GET /set?key=a/1&value=1", 200, "success"),
        ("GET /set?key=a/2&value=2", 200, "success"),
        ("GET /set?key=b&value=3", 200, "success"),
        ("GET /set?key=b&value=4&expected=2", 409, "3"),
        ("GET /set?key=b&value=5&expected=3", 200, "success"),
        ("GET /set?key=c&value=5&expected=3", 409, ""),
        ("GET /keys?prefix=a/", 200, r#"{"keys":["a/1","a/2"]}"#),
        ("GET /keys?limit=1&after=a/1", 200, r#"{"keys":["a/2"],"more":true}"#),
        ("GET /keys?prefix=b&after=a&limit=1", 200, r#"{"keys":["b"]}"#),
        ("GET /keys?limit=2&offset=0", 200, r#"{"keys":["a/1","a/2"],"more":true}"#),
        ("GET /keys?limit=2&offset=2", 200, r#"{"keys":["b"]}"#),
        ("GET /keys?ofset=2", 400, "did you mean `offset`?"),
        ("GET /keys?limit=many", 400, "limit"),
        ("GET /keys?prefx=a", 400, "did you mean `prefix`?"),
        ("GET /keys?_=1", 200, "a/1"),
        ("GET /delete?key=a/1", 200, "success"),
        ("GET /delete?key=a/1", 404, "Key not found"),
        ("GET /dump", 200, "{\"key\":\"a/2\",\"value\":\"2\"}\n{\"key\":\"b\",\"value\":\"5\"}\n"),
    ];
    expect(hub().await, &exchanges).await;
}

#[tokio::test]
async fn a_new_node_gets_the_data_and_the_last_node_stays() {
    let hub = hub().await;
    write_large(hub, 7).await;
    expect(hub, &[("POST /nodes", 200, r#""node":"n6""#), ("DELETE /nodes/n9", 404, "n9")]).await;
    for node in 1..=5 {
        expect(hub, &[(&format!("DELETE /nodes/n{node}"), 200, "success")]).await;
    }
    let exchanges = [
        ("DELETE /nodes/n6", 409, "add another node first"),
        ("GET /get?key=k1", 200, "\"4:x"),
        ("GET /cluster", 200, r#""broken":[]"#),
    ];
    expect(hub, &exchanges).await;
}

#[tokio::test]
async fn more_bytes_than_a_run_holds_leave_a_folder_as_small_as_its_data() {
    let folder = tempdir().unwrap();
    write_large(hub_with(open(&folder)).await, 80).await;
    assert!(folder.path().join("run.journal").metadata().unwrap().len() < 1_000_000);
    assert!(!folder.path().join("replaced-1.kvorum").exists());
    let copy = crashed(folder.path());
    let hub = hub_with(open(&copy)).await;
    expect(hub, &[("GET /get?key=k1", 200, "\"79:x"), ("GET /cluster", 200, r#""broken":[]"#)])
        .await;
    let page = FollowerTab::connect(hub).await.unwrap();
    assert_eq!((page.playground.keys().len(), page.playground.writes()), (3, 80));
}

#[tokio::test]
async fn a_class_follows_its_cluster_into_the_next_run() {
    let (hub, _) = class_with(None).await;
    let mut anna = Participant::join(hub, "Anna").await;
    write_large(hub, 7).await;
    anna.receive_until(|anna| anna.mirror.base().is_some() && anna.mirror.keys().len() == 3).await;
}

#[tokio::test]
async fn a_class_follows_a_host_who_steps_aside_while_terminals_keep_their_cluster() {
    let folder = tempdir().unwrap();
    let (hub, token) = class_with(open(&folder)).await;
    let mut host = HostTab::host_store_class(hub, &token).await;
    assert_eq!(Participant::join(hub, "Ben").await.request_and_wait("set order paid").await.0, 200);
    host.switch_to_new_cluster().await;
    let mut anna = Participant::join(hub, "Anna").await;
    anna.receive_until(|anna| anna.mirror.recording() == host.playground.recording()).await;
    let ((status, _), ()) =
        tokio::join!(anna.request_and_wait("set order lost"), host.respond_to_next_request());
    assert_eq!(status, 200);
    assert_eq!(http_get(hub, "/get?key=order").await, value("paid"));
    drop(host);
    anna.receive_until(|anna| anna.mirror.recording().cluster_config.nodes == 5).await;
    let copy = crashed(folder.path());
    assert_eq!(http_get(hub_with(open(&copy)).await, "/get?key=order").await, value("paid"));
}
