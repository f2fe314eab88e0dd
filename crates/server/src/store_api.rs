//! The key-value store's HTTP API, including `/set` and `/get`.
//!
//! The handlers parse each request, pass it on to the cluster, and wait for the response. The
//! routes are documented in `docs/reference/http.md`.

use axum::Router;
use axum::body::{Body, HttpBody};
use axum::extract::{Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use kvorum_hub_protocol::StoreRequest;
use kvorum_script::{CurlAnswer, Route};

use crate::store_request::{path_of, read};

use crate::dump::Dump;

// Without a charset, Windows PowerShell 5.1 decodes a response as Latin-1.
const JSON_CONTENT_TYPE: &str = "application/json; charset=utf-8";
const TEXT_CONTENT_TYPE: HeaderValue = HeaderValue::from_static("text/plain; charset=utf-8");
pub(crate) const DUMP_CONTENT_TYPE: &str = "application/x-ndjson; charset=utf-8";

/// The routes for terminals, each also with a slash at its end. `Trunk.toml` has a proxy for each.
const PATHS: [&str; 10] = [
    "/set",
    "/get",
    "/delete",
    "/keys",
    "/dump",
    "/cluster",
    "/health",
    "/nodes",
    "/nodes/{node}",
    "/repair",
];

pub(crate) fn is_for_terminals(path: &str) -> bool {
    PATHS.contains(&path.trim_end_matches('/')) || path.starts_with("/nodes/")
}

/// All that the routes know of a cluster.
pub(crate) trait Store: Clone + Send + Sync + 'static {
    fn answer(&self, request: StoreRequest) -> impl Future<Output = CurlAnswer> + Send;

    /// The answer to `/dump` in parts; `None` if [`Self::answer`] has to give it.
    fn dump(&self) -> impl Future<Output = Option<Dump>> + Send {
        async { None }
    }
}

pub(crate) fn routes<S: Store>(store: S) -> Router {
    let mut router = Router::new();
    for path in PATHS {
        router = router.route(path, any(answer::<S>)).route(&format!("{path}/"), any(answer::<S>));
    }
    router.with_state(store)
}

/// Parses a request, asks the store, and builds the HTTP response.
async fn answer<S: Store>(State(store): State<S>, request: Request) -> Response {
    let path = path_of(&request);
    let CurlAnswer { status, mut body } = match read(request).await {
        Ok(request) => {
            if Dump::is_asked_by(&request)
                && let Some(dump) = store.dump().await
            {
                return dump.into_response();
            }
            store.answer(request).await
        }
        Err(answer) => answer,
    };
    if !body.is_empty() {
        // A shell's prompt gets its own line.
        body.push('\n');
    }
    let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let header = match status {
        StatusCode::OK if path == "dump" => (header::CONTENT_TYPE, DUMP_CONTENT_TYPE.into()),
        StatusCode::OK => (header::CONTENT_TYPE, JSON_CONTENT_TYPE.into()),
        StatusCode::METHOD_NOT_ALLOWED => (header::ALLOW, Route::methods(&path).join(", ")),
        _ => return (status, body).into_response(),
    };
    (status, [header], body).into_response()
}

/// Middleware that adds an explanation to error responses with an empty body.
pub(crate) async fn explain_status(mut response: Response) -> Response {
    let is_empty = response.body().size_hint().exact() == Some(0);
    let why = match response.status() {
        StatusCode::BAD_REQUEST => "this request is malformed".to_string(),
        StatusCode::NOT_FOUND => {
            format!("this path doesn't exist; the API's paths are {}", PATHS.join(", "))
        }
        StatusCode::METHOD_NOT_ALLOWED => "this path only supports GET".to_string(),
        _ => return response,
    };
    if is_empty {
        response.headers_mut().remove(header::CONTENT_LENGTH);
        response.headers_mut().insert(header::CONTENT_TYPE, TEXT_CONTENT_TYPE);
        *response.body_mut() = Body::from(format!("{why}\n"));
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trunk_has_a_proxy_for_each_route() {
        let settings = include_str!("../../../Trunk.toml");
        for path in PATHS.iter().filter(|path| !path.contains('{')) {
            assert!(settings.contains(&format!(":8081{path}\"")), "{path}");
        }
    }
}
