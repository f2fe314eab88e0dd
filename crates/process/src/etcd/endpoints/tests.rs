//! These tests use a fake member to control what each poll finds. `tests/store/restore.rs` uses a
//! real etcd.

use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::State;
use axum::routing::post;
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
}

type SharedMember = Arc<Mutex<FakeMember>>;

async fn status(State(member): State<SharedMember>) -> String {
    let FakeMember { id, term, .. } = *lock(&member);
    let header = json!({ "cluster_id": "1", "member_id": id.to_string() });
    json!({ "header": header, "leader": id.to_string(), "raftTerm": term.to_string() }).to_string()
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
    let member = Arc::new(Mutex::new(FakeMember { id: 40, name: "before", term: 5 }));
    let url = serve(&member).await;
    let endpoints = Endpoints::connect(std::slice::from_ref(&url), &Credentials::default(), false)
        .await
        .unwrap();
    assert_eq!(endpoints.describe_members(), [format!("n1 is before at {url}")]);

    *lock(&member) = FakeMember { id: 30, name: "after", term: 2 };
    endpoints.record_poll(&url, poll(&endpoints.client.api, &url, true).await);

    assert_eq!(endpoints.describe_members(), [format!("n2 is after at {url}")]);
}
