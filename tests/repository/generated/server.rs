//! `docs/reference/http.md`: example requests with their real answers, and the limits.

use kvorum_api::{ApiResponse, LiveRequest, RealClient, Route};
use kvorum_determinism::time::RealTime;
use kvorum_playground::gateway::{Call, Gateway, MAX_STORE_BYTES, MAX_STORE_KEYS};
use kvorum_playground::{Input, Playground, Speed};
use kvorum_raft::store::{Key, Ttl, Txn, Value};
use kvorum_server_protocol::LIMITS;
use kvorum_sim::cluster::Operation;

use super::assert_up_to_date;
use crate::markdown::{code, table};
use crate::playground::apply;
use crate::source::items;

#[test]
fn the_http_reference_is_up_to_date() {
    let sections = [("terminal", example_requests()), ("limits", http_limits())];
    assert_up_to_date("docs/reference/http.md", &sections);
}

/// A table of consecutive HTTP requests to a new cluster, with their responses.
fn example_requests() -> String {
    let mut playground = Playground::new(3, 1);
    apply(&mut playground, Input::Speed(Speed::new(1_000)));
    let paths = [
        "/set?key=color&value=blue",
        "/get?key=color",
        "/get?key=color&reads=stale&from=n3",
        "/get?key=size",
        "/set?key=color",
        "/set?key=color&value=red&expected=green",
        "/set?key=city&value=Oslo",
        "/set?key=lock&value=Ada&revision=0&ttl=5s",
        "/set?key=lock&value=Ben&revision=0&ttl=5s",
        "/renew?key=lock&revision=5",
        "/delete?key=lock&revision=5",
        "/watch?key=lock&revision=5",
        "/keys",
        "/keys?prefix=ci&values=true",
        "/keys?prefix=c&limit=1",
        "/keys?prefix=c&after=city",
        "/keys?limit=1&offset=1",
        "/delete?key=city",
        "/dump",
        "/health",
        "/cluster",
        "POST /nodes",
        "DELETE /nodes/n4",
    ];
    let row = |path: &str| {
        let response = send_request(&mut playground, path);
        let revision = response.revision.map(|revision| revision.to_string()).unwrap_or_default();
        vec![code(path), response.status().to_string(), revision, code(&response.into_text())]
    };
    table(&["Request", "Status", "Revision", "Response"], paths.into_iter().map(row))
}

fn send_request(playground: &mut Playground, request: &str) -> ApiResponse {
    let (_, path) = request.split_once('/').expect("a path");
    let route = match Route::parse_with_query(path) {
        Ok(route) => route,
        Err(rejection) => return rejection,
    };

    let mut gateway = Gateway::default();
    let call = Call { request: LiveRequest::http(route), caller: () };
    let mut finished = gateway.start(call, playground);
    loop {
        if let Some((_, response)) = finished {
            return response;
        }
        apply(playground, Input::Advance(RealTime::from_millis(10)));
        finished = gateway.take_responses(playground).pop();
    }
}

/// A table of the limits on HTTP requests and on the store.
fn http_limits() -> String {
    let fields = items("crates/server-protocol/src/limits.rs", "Limits");
    let doc_comment = |name: &str| {
        let field = fields.iter().find(|field| field.name == name);
        field.expect("a field of `Limits`").about.clone()
    };
    let row = |limit: &str, value: usize| vec![limit.to_string(), value.to_string()];

    let rows = [
        row(&doc_comment("request_bytes"), LIMITS.request_bytes),
        row(&doc_comment("waiting"), LIMITS.waiting),
        vec![doc_comment("request_timeout"), format!("{} s", LIMITS.request_timeout.as_secs())],
        row(&doc_comment("watches"), LIMITS.watches),
        row(&doc_comment("real_clients"), LIMITS.real_clients),
        row("The length of a `client` name, in characters.", RealClient::MAX_NAME_CHARS),
        vec!["A watch's `wait`.".to_string(), Operation::MAX_WAIT.to_string()],
        vec!["A key's `ttl`.".to_string(), format!("{} to {}", Ttl::MIN, Ttl::MAX)],
        row(
            "The number of conditions in a transaction, and the number of changes.",
            Txn::MAX_ITEMS,
        ),
        row("The total size of a transaction's keys and values, in bytes.", Txn::MAX_BYTES),
        row("The size of a key, in bytes. A key can't be empty.", Key::MAX_BYTES),
        row("The size of a value, in bytes.", Value::MAX_BYTES),
        row("The number of keys in the store.", MAX_STORE_KEYS),
        row("The total size of all keys and values, in bytes.", MAX_STORE_BYTES),
    ];
    table(&["Limit", "Value"], rows)
}
