//! These tests use a fake member to count requests. `tests/store/restore.rs` uses a real etcd.

use std::future::pending;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use futures_util::future::join_all;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::time::{sleep, timeout};

use crate::etcd::api::{Api, ApiError};
use crate::lock;

const CLIENTS: usize = 10;
const TIMEOUT: Duration = Duration::from_secs(30);

/// Its tokens are the numbers of the logins, starting at 1.
#[derive(Default)]
struct FakeMember {
    logins: usize,
    served_requests: usize,
    ignored_requests: usize,
    ignores_first_token: bool,
    ignores_logins: bool,
}

type SharedMember = Arc<Mutex<FakeMember>>;

async fn authenticate(State(member): State<SharedMember>) -> String {
    if lock(&member).ignores_logins {
        return pending().await;
    }

    let mut member = lock(&member);
    member.logins += 1;
    json!({ "token": member.logins.to_string() }).to_string()
}

async fn put(State(member): State<SharedMember>, headers: HeaderMap) -> (StatusCode, &'static str) {
    let Some(token) = headers.get("authorization") else {
        return (StatusCode::BAD_REQUEST, r#"{"code":3,"message":"user name is empty"}"#);
    };
    if token == "1" && lock(&member).ignores_first_token {
        lock(&member).ignored_requests += 1;
        return pending().await;
    }

    lock(&member).served_requests += 1;
    (StatusCode::OK, "{}")
}

struct Fixture {
    member: SharedMember,
    api: Api,
    url: String,
}

impl Fixture {
    async fn start() -> Self {
        let member = SharedMember::default();
        let router = Router::new()
            .route("/v3/auth/authenticate", post(authenticate))
            .route("/v3/kv/put", post(put))
            .with_state(Arc::clone(&member));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, router).await });

        Self { member, api: Api::logging_in_as("root"), url }
    }

    async fn write_concurrently(&self) -> Result<Vec<Value>, ApiError> {
        let body = json!({});
        let writes = (0..CLIENTS).map(|_| self.api.call(&self.url, "kv/put", &body, TIMEOUT));
        join_all(writes).await.into_iter().collect()
    }

    /// Sends writes that the member ignores, and cancels them as a timeout would.
    async fn abandon_writes(&self) {
        lock(&self.member).ignores_first_token = true;
        tokio::select! {
            result = self.write_concurrently() => panic!("the writes ended with {result:?}"),
            () = self.wait_until(|member| member.ignored_requests == CLIENTS) => {}
        }
    }

    async fn wait_until(&self, condition: fn(&FakeMember) -> bool) {
        let polling = async {
            while !condition(&lock(&self.member)) {
                sleep(Duration::from_millis(10)).await;
            }
        };
        timeout(TIMEOUT, polling).await.unwrap();
    }
}

#[tokio::test]
async fn unanswered_writes_share_one_new_login_and_are_not_resent() {
    let fixture = Fixture::start().await;
    fixture.write_concurrently().await.unwrap();
    assert_eq!(lock(&fixture.member).logins, 1);

    fixture.abandon_writes().await;
    fixture.wait_until(|member| member.logins > 1).await;
    fixture.write_concurrently().await.unwrap();

    let member = lock(&fixture.member);
    assert_eq!(member.logins, 2);
    assert_eq!(member.ignored_requests, CLIENTS);
    assert_eq!(member.served_requests, 2 * CLIENTS);
}

#[tokio::test]
async fn the_old_token_is_kept_while_logging_in_is_impossible() {
    let fixture = Fixture::start().await;
    fixture.write_concurrently().await.unwrap();

    lock(&fixture.member).ignores_logins = true;
    fixture.abandon_writes().await;
    lock(&fixture.member).ignores_first_token = false;

    assert_eq!(fixture.write_concurrently().await.unwrap().len(), CLIENTS);
}
