//! Serves the key-value store's HTTP API, which is defined in `crates/api`.
//!
//! The handler reads each request, passes its [`Route`] to the cluster, and sends the response.

pub(crate) mod body;
mod real_clients;
mod reply;
mod request;
mod watch;

use std::sync::Arc;

use axum::body::{Body, HttpBody};
use axum::extract::{Request, State};
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use axum::{Extension, Router};
use kvorum_api::{Listing, Route};
use kvorum_raft::Index;
use kvorum_raft::store::ClientId;

pub(crate) use self::real_clients::RealClients;
pub(crate) use self::reply::Reply;
use self::request::{ParsedRequest, parse_request};
pub(crate) use self::watch::WatchGate;

// Without a charset, Windows PowerShell 5.1 decodes a response as Latin-1.
const JSON_CONTENT_TYPE: &str = "application/json; charset=utf-8";
const TEXT_CONTENT_TYPE: HeaderValue = HeaderValue::from_static("text/plain; charset=utf-8");
const DUMP_CONTENT_TYPE: &str = "application/x-ndjson; charset=utf-8";

/// `Kvorum-Revision`, in the lowercase that hyper requires.
const REVISION_HEADER: HeaderName = HeaderName::from_static("kvorum-revision");

pub(crate) fn is_api_path(path: &str) -> bool {
    path.starts_with("/nodes/") || Route::is_path(path.trim_matches('/'))
}

/// The cluster behind the API, which can be simulated or real.
pub(crate) trait Store: Clone + Send + Sync + 'static {
    /// Sends a request from `client` if one was [reserved](Self::reserve_client) for its program.
    /// For a watch, this does the waiting, and the future is dropped if the client disconnects.
    fn respond(&self, route: Route, client: Option<ClientId>)
    -> impl Future<Output = Reply> + Send;

    /// Sets a simulated client aside for one program, and returns the first log index that its
    /// entries can have. Returns `None` if that client is taken, or the cluster isn't simulated.
    fn reserve_client(&self, _client: ClientId) -> impl Future<Output = Option<Index>> + Send {
        async { None }
    }

    /// A number that changes whenever every key gets its full lifetime again, as it does under a new
    /// leader. It stays the same if the server doesn't time the keys.
    fn lifetime_restarts(&self) -> u64 {
        0
    }
}

/// Builds the API's routes, with and without a trailing slash. They need a [`WatchGate`] as an
/// extension.
pub(crate) fn routes<S: Store>(store: S, real_clients: RealClients) -> Router {
    let mut router = Router::new();
    for path in Route::paths() {
        router = router
            .route(&format!("/{path}"), any(handle_request::<S>))
            .route(&format!("/{path}/"), any(handle_request::<S>));
    }
    // Each middleware layer clones the state for every request.
    router.with_state(Arc::new((store, real_clients)))
}

/// Parses an API request, passes it to the store, and builds the HTTP response.
async fn handle_request<S: Store>(
    State(state): State<Arc<(S, RealClients)>>,
    Extension(watch_gate): Extension<WatchGate>,
    request: Request,
) -> Response {
    let (store, real_clients) = &*state;
    let path = request.uri().path().trim_matches('/').to_string();
    let ParsedRequest { route, client_name } = match parse_request(&path, request).await {
        Ok(parsed) => parsed,
        Err(error) => return http_response(&path, error.into(), JSON_CONTENT_TYPE),
    };

    let is_dump = route == Route::List(Listing::Dump);
    let success_type = if is_dump { DUMP_CONTENT_TYPE } else { JSON_CONTENT_TYPE };
    let is_watch = matches!(route, Route::Watch(_));
    let respond = async {
        match &client_name {
            // Boxing keeps this future small for the requests that have no name.
            Some(name) => Box::pin(real_clients.respond(store, name, route)).await,
            None => store.respond(route, None).await,
        }
    };
    let reply = if is_watch { watch_gate.wait_for(respond).await } else { respond.await };
    http_response(&path, reply, success_type)
}

/// Adds the headers to a response. `success_type` is its content type if the request succeeded.
fn http_response(path: &str, reply: Reply, success_type: &'static str) -> Response {
    let head = reply.head();
    let status = StatusCode::from_u16(head.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let revision = head.revision;

    let content_type = match status {
        StatusCode::OK => HeaderValue::from_static(success_type),
        _ => TEXT_CONTENT_TYPE,
    };
    let mut response =
        (status, [(header::CONTENT_TYPE, content_type)], reply.into_body()).into_response();
    if status == StatusCode::METHOD_NOT_ALLOWED {
        response = ([(header::ALLOW, Route::methods(path).join(", "))], response).into_response();
    }
    if let Some(revision) = revision {
        response.headers_mut().insert(REVISION_HEADER, revision.0.into());
    }
    response
}

/// Adds an explanation to an error response with an empty body.
pub(crate) fn explain_status(mut response: Response) -> Response {
    let is_empty = response.body().size_hint().exact() == Some(0);
    if !is_empty {
        return response;
    }

    let explanation = match response.status() {
        StatusCode::BAD_REQUEST => "this request is malformed".to_string(),
        StatusCode::NOT_FOUND => {
            let paths: Vec<&str> = Route::paths().collect();
            format!("this path doesn't exist; the API's paths are /{}", paths.join(", /"))
        }
        StatusCode::METHOD_NOT_ALLOWED => "this path only supports GET".to_string(),
        _ => return response,
    };

    response.headers_mut().remove(header::CONTENT_LENGTH);
    response.headers_mut().insert(header::CONTENT_TYPE, TEXT_CONTENT_TYPE);
    *response.body_mut() = Body::from(format!("{explanation}\n"));
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trunk_has_a_proxy_for_each_route() {
        let settings = include_str!("../../../../Trunk.toml");
        for path in Route::paths().filter(|path| !path.contains('{')) {
            assert!(settings.contains(&format!(":8081/{path}\"")), "{path}");
        }
    }
}
