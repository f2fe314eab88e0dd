//! Keeps a request from writing when it may have been sent without its user's knowledge.
//!
//! HTTP defines `GET` as harmless, so proxies and client libraries repeat it after a broken
//! connection, and browsers send it ahead of time for links that you might follow. The app's port
//! still accepts writes by `GET`, which are the easiest to type in a lecture.

use axum::extract::Request;
use axum::http::header::ALLOW;
use axum::http::{Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use kvorum_api::Route;

/// The headers with which browsers mark a prefetch or a preview. All but the first are outdated.
const PURPOSE_HEADERS: [&str; 4] = ["sec-purpose", "purpose", "x-purpose", "x-moz"];

/// Middleware that responds with status 405 to a write by `GET`. If a proxy repeated a
/// compare-and-set, the client would be told that its successful write had failed.
pub(super) async fn reject_writes_by_get(request: Request, next: Next) -> Response {
    let Some(methods) = methods_of_write_by_get(&request) else { return next.run(request).await };

    let allowed = methods.iter().copied().filter(|method| *method != Method::GET);
    if allowed.clone().any(|method| method == request.method()) {
        return next.run(request).await;
    }

    let message = format!(
        "this address doesn't accept writes by {}; use POST, as in curl -d key=color\n",
        request.method()
    );
    let allow = [(ALLOW, Vec::from_iter(allowed).join(", "))];
    (StatusCode::METHOD_NOT_ALLOWED, allow, message).into_response()
}

/// Middleware that responds with status 403 to a write that a browser sends on speculation. If the
/// user does follow the link, the browser sends the request again.
pub(super) async fn reject_prefetched_writes(request: Request, next: Next) -> Response {
    let is_prefetch = methods_of_write_by_get(&request).is_some()
        && PURPOSE_HEADERS.iter().any(|name| request.headers().contains_key(*name));
    if is_prefetch {
        return (StatusCode::FORBIDDEN, "a prefetch can't change the store\n").into_response();
    }
    next.run(request).await
}

/// Returns the methods that the request's route accepts, if it writes and `GET` is one of them.
fn methods_of_write_by_get(request: &Request) -> Option<&'static [&'static str]> {
    // Every route that only reads accepts `HEAD`.
    let methods = Route::methods(request.uri().path().trim_matches('/'));
    (methods.contains(&"GET") && !methods.contains(&"HEAD")).then_some(methods)
}
