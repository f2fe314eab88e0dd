//! The key-value store's HTTP API, including `/set` and `/get`.
//!
//! The handlers parse each request, pass it on to the cluster, and wait for the response. The
//! routes are documented in `docs/reference/http.md`.

pub(crate) mod body;
pub(crate) mod dump;
mod request;

use axum::Router;
use axum::body::{Body, HttpBody};
use axum::extract::{Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use kvorum_hub_protocol::StoreRequest;
use kvorum_script::{CurlAnswer, Route};

use self::dump::Dump;
use self::request::{parse_request, route_name};

// Without a charset, Windows PowerShell 5.1 decodes a response as Latin-1.
const JSON_CONTENT_TYPE: &str = "application/json; charset=utf-8";
const TEXT_CONTENT_TYPE: HeaderValue = HeaderValue::from_static("text/plain; charset=utf-8");
pub(crate) const DUMP_CONTENT_TYPE: &str = "application/x-ndjson; charset=utf-8";

/// The API's paths, which also work with a trailing slash. Each needs a proxy in `Trunk.toml`.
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

pub(crate) fn is_api_path(path: &str) -> bool {
    PATHS.contains(&path.trim_end_matches('/')) || path.starts_with("/nodes/")
}

/// The cluster behind the API, which can be simulated or real.
pub(crate) trait Store: Clone + Send + Sync + 'static {
    fn respond(&self, request: StoreRequest) -> impl Future<Output = CurlAnswer> + Send;

    /// Starts a streaming response to `/dump`. If this returns `None`, the request goes to
    /// [`Self::respond`] like any other.
    fn dump(&self) -> impl Future<Output = Option<Dump>> + Send {
        async { None }
    }
}

/// Builds the API's routes, with and without a trailing slash.
pub(crate) fn routes<S: Store>(store: S) -> Router {
    let mut router = Router::new();
    for path in PATHS {
        router = router
            .route(path, any(handle_request::<S>))
            .route(&format!("{path}/"), any(handle_request::<S>));
    }
    router.with_state(store)
}

/// Parses an API request, passes it to the store, and builds the HTTP response.
async fn handle_request<S: Store>(State(store): State<S>, request: Request) -> Response {
    let route = route_name(&request);
    let request = match parse_request(request).await {
        Ok(request) => request,
        Err(error) => return http_response(&route, error),
    };

    // A dump can be large, so stream it if the store supports that.
    if Dump::is_dump_request(&request)
        && let Some(dump) = store.dump().await
    {
        return dump.into_response();
    }

    http_response(&route, store.respond(request).await)
}

/// Converts the store's response to an HTTP response, adding the headers that the route needs.
fn http_response(route: &str, CurlAnswer { status, mut body }: CurlAnswer) -> Response {
    // End with a newline so that the shell's prompt appears on its own line after curl's output.
    if !body.is_empty() {
        body.push('\n');
    }

    let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let header = match status {
        StatusCode::OK if route == "dump" => (header::CONTENT_TYPE, DUMP_CONTENT_TYPE.into()),
        StatusCode::OK => (header::CONTENT_TYPE, JSON_CONTENT_TYPE.into()),
        StatusCode::METHOD_NOT_ALLOWED => (header::ALLOW, Route::methods(route).join(", ")),
        _ => return (status, body).into_response(),
    };
    (status, [header], body).into_response()
}

/// Middleware that adds an explanation to error responses with an empty body.
pub(crate) async fn explain_status(mut response: Response) -> Response {
    let is_empty = response.body().size_hint().exact() == Some(0);
    if !is_empty {
        return response;
    }

    let explanation = match response.status() {
        StatusCode::BAD_REQUEST => "this request is malformed".to_string(),
        StatusCode::NOT_FOUND => {
            format!("this path doesn't exist; the API's paths are {}", PATHS.join(", "))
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
        for path in PATHS.iter().filter(|path| !path.contains('{')) {
            assert!(settings.contains(&format!(":8081{path}\"")), "{path}");
        }
    }
}
