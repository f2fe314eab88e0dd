//! These tests use a fake member to control what each poll finds. `tests/store/restore.rs` uses a
//! real etcd.

use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::State;
use axum::routing::post;
use expect_test::expect;
use serde_json::json;
use tokio::net::TcpListener;

use super::{Endpoints, poll};
use crate::etcd::Credentials;
use crate::lock;

/// The leader and only member of a cluster.
struct FakeMember {
    id: u64,
    name: &'static str,
    term: u64,
    version: &'static str,
}

const MEMBER: FakeMember = FakeMember { id: 1, name: "m1", term: 1, version: "3.5.21" };

type SharedMember = Arc<Mutex<FakeMember>>;

async fn status(State(member): State<SharedMember>) -> String {
    let FakeMember { id, term, version, .. } = *lock(&member);
    let header = json!({ "cluster_id": "1", "member_id": id.to_string() });
    let (leader, term) = (id.to_string(), term.to_string());
    json!({ "header": header, "leader": leader, "raftTerm": term, "version": version }).to_string()
}

async fn member_list(State(member): State<SharedMember>) -> String {
    let FakeMember { id, name, .. } = *lock(&member);
    json!({ "members": [{ "ID": id.to_string(), "name": name }] }).to_string()
}

/// Serves the member's API until the test ends, and returns its URL.
async fn serve(member: &SharedMember) -> String {
    let router = Router::new()
        .route("/v3/maintenance/status", post(status))
        .route("/v3/cluster/member/list", post(member_list))
        .with_state(Arc::clone(member));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, router).await });
    url
}

/// Restoring a snapshot resets the term, and it can give the member at an address a different ID.
#[tokio::test]
async fn a_restore_between_two_polls_is_noticed() {
    let member = Arc::new(Mutex::new(FakeMember { id: 40, name: "before", term: 5, ..MEMBER }));
    let url = serve(&member).await;
    let endpoints = Endpoints::connect(std::slice::from_ref(&url), &Credentials::default(), false)
        .await
        .unwrap();
    assert_eq!(endpoints.describe_members(), [format!("n1 is before at {url}")]);

    *lock(&member) = FakeMember { id: 30, name: "after", term: 2, ..MEMBER };
    endpoints.record_poll(&url, poll(&endpoints.client.api, &url, true).await);

    assert_eq!(endpoints.describe_members(), [format!("n2 is after at {url}")]);
}

/// Connects to a member that runs `version`. The error has `URL` in place of the member's address.
async fn connect_to_version(version: &'static str, may_write: bool) -> Result<(), String> {
    let urls = [serve(&Arc::new(Mutex::new(FakeMember { version, ..MEMBER }))).await];
    let result = Endpoints::connect(&urls, &Credentials::default(), may_write).await;
    result.map(drop).map_err(|error| error.to_string().replace(&urls[0], "URL"))
}

#[tokio::test]
async fn a_version_that_loses_data_can_be_watched_but_not_written_to() {
    for version in ["3.5.0-rc.1", "3.5.0", "3.5.1", "3.5.2"] {
        assert_eq!(connect_to_version(version, false).await, Ok(()));
        assert!(connect_to_version(version, true).await.is_err(), "{version}");
    }
    for version in ["3.4.20", "3.5.7", "3.5.20", "3.6.0"] {
        assert_eq!(connect_to_version(version, true).await, Ok(()));
    }

    expect!["Can't use --write with URL: etcd 3.5.1 can lose acknowledged writes when a member crashes, as can every version from 3.5.0 to 3.5.2. Upgrade to 3.5.7 or later, or leave out --write to only watch."]
        .assert_eq(&connect_to_version("3.5.1", true).await.unwrap_err());
}

#[tokio::test]
async fn a_version_that_cannot_release_a_lock_when_full_can_be_watched_but_not_written_to() {
    for (version, minimum) in [("3.4.16", "3.4.20"), ("3.4.19", "3.4.20"), ("3.5.6", "3.5.7")] {
        assert_eq!(connect_to_version(version, false).await, Ok(()));

        let error = connect_to_version(version, true).await.unwrap_err();
        assert!(error.contains(&format!("Upgrade to {minimum} or later")), "{error}");
    }
}

#[tokio::test]
async fn a_member_that_returns_with_a_version_that_loses_data_gets_no_requests() {
    let member = Arc::new(Mutex::new(MEMBER));
    let url = serve(&member).await;
    let endpoints = Endpoints::connect(std::slice::from_ref(&url), &Credentials::default(), true)
        .await
        .unwrap();

    lock(&member).version = "3.5.2";
    endpoints.record_poll(&url, poll(&endpoints.client.api, &url, true).await);

    assert_eq!(endpoints.endpoint(kvorum_raft::NodeId(1)), None);
    assert!(endpoints.describe_members()[0].contains("3.5.2 can lose acknowledged writes"));
}
