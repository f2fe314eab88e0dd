//! Decides which requests the server accepts.
//!
//! The server is meant for local clients, the participants in a class, and tabs that were loaded
//! from it. It rejects requests from other websites, even if a site makes its own host name resolve
//! to this machine (DNS rebinding). Clients that connect to the `--listen` address can authenticate
//! with a token instead. If the store has a token or credentials, the app's port requires a token
//! too, because every account on this machine can reach it.
//!
//! Browsers say which site made a request (`Sec-Fetch-Site`) only if its address is one that they
//! consider secure, which for plain HTTP means `localhost`, 127.0.0.0/8, or `[::1]`. At any other
//! address, including `[::ffff:127.0.0.1]` and `0.0.0.0`, another site's `<img>` can't be told from
//! `curl`. The API is therefore never served at such an address, even to this machine.
//!
//! A link from another site leads to `landing.html` instead of the app. The server never sees a
//! link's fragment, so it's up to that page to decide whether the user has to confirm the link.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use axum::extract::{ConnectInfo, Request, State};
use axum::http::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, Method, StatusCode};
use axum::middleware::Next;
use axum::response::{Html, IntoResponse, Response};
use kvorum_api::parse_form;

use crate::api;
use crate::token::Token;

/// Trunk's proxy replaces the `Host` header and passes the original value in this one.
const FORWARDED_HOST: &str = "x-forwarded-host";

/// The paths that other sites may link to. `/open` leads to the run given on the command line.
const APP_PATHS: [&str; 3] = ["/", "/index.html", "/open"];

/// Where requests may come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    ThisMachine,
    /// Other machines can use everything except the HTTP API, which would let participants send
    /// requests anonymously and get around their limits.
    Network,
}

/// Why a request seems to have come from another website.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Rejection {
    /// The request is addressed to a host name or IP address that isn't allowed.
    UnknownHost,
    /// The browser says that another site made the request.
    OtherSite,
}

impl Rejection {
    fn message(self, access: Access) -> &'static str {
        match (self, access) {
            (Self::UnknownHost, Access::ThisMachine) => {
                "this server only accepts requests to localhost or 127.0.0.1"
            }
            (Self::UnknownHost, Access::Network) => {
                "this server only accepts requests to its IP address or to localhost"
            }
            (Self::OtherSite, _) => "other websites aren't allowed to use this server",
        }
    }
}

/// Middleware that responds with status 403 to other websites, and to API requests from other
/// machines.
pub(crate) async fn check_origin(
    State(access): State<Access>,
    ConnectInfo(peer): ConnectInfo<SocketAddr>,
    request: Request,
    next: Next,
) -> Response {
    let is_api = api::is_api_path(request.uri().path());
    let is_local = peer.ip().to_canonical().is_loopback();
    if is_api && !is_local {
        return forbidden(
            "the HTTP API is only available on the host's machine; use a browser to join \
             the class",
        );
    }

    let access = if is_api { Access::ThisMachine } else { access };
    if let Some(rejection) = rejection_reason(access, request.headers()) {
        // Other websites can't use the server, but they're allowed to link to the app.
        if rejection == Rejection::OtherSite && is_link_to_app(&request) {
            return landing_page();
        }
        return forbidden(rejection.message(access));
    }

    // Safari before 16.4 doesn't send `Sec-Fetch-Site`.
    if is_api && names_other_site(request.headers(), "referer") {
        return forbidden(Rejection::OtherSite.message(access));
    }

    next.run(request).await
}

fn forbidden(reason: &str) -> Response {
    (StatusCode::FORBIDDEN, format!("{reason}\n")).into_response()
}

/// Whether the browser is navigating a whole tab to the app, as opposed to loading it in a frame or
/// fetching it from a script.
fn is_link_to_app(request: &Request) -> bool {
    let header_is = |name: &str, expected: &str| {
        request.headers().get(name).is_some_and(|value| value == expected)
    };
    request.method() == Method::GET
        && APP_PATHS.contains(&request.uri().path())
        && header_is("sec-fetch-mode", "navigate")
        && header_is("sec-fetch-dest", "document")
}

/// Returns the page that users see when they follow a link from another website.
fn landing_page() -> Response {
    let policy = "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; \
        frame-ancestors 'none'";
    let headers = [
        ("content-security-policy", policy),
        // Otherwise the other site could keep a handle to the tab and change its fragment later,
        // which opens a run without any request to the server.
        ("cross-origin-opener-policy", "same-origin"),
    ];
    (headers, Html(include_str!("landing.html"))).into_response()
}

/// Middleware that responds with status 401 unless the request has one of these bearer tokens.
pub(crate) async fn check_token(
    State(tokens): State<Arc<[Token]>>,
    request: Request,
    next: Next,
) -> Response {
    let is_health_check = request.uri().path().trim_matches('/') == "health";
    match bearer_token(request.headers()) {
        Some(given) if is_among(&tokens, given) => next.run(request).await,
        Some(_) => unauthorized("the token is wrong\n"),
        // Many load balancers can't add a header to their health checks.
        None if is_health_check => hide_error_details(next.run(request).await),
        None => unauthorized(
            "this store requires a token; send it in the header `Authorization: Bearer TOKEN`\n",
        ),
    }
}

/// Middleware that lets a tab connect only if its request's query has one of these tokens. Browsers
/// can't add a header to a WebSocket's request. The app's files contain no data, so they need none.
pub(crate) async fn check_tab_token(
    State(tokens): State<Arc<[Token]>>,
    request: Request,
    next: Next,
) -> Response {
    let query = parse_form(request.uri().query().unwrap_or_default().as_bytes());
    let has_token =
        query.iter().flatten().any(|(name, value)| name == "token" && is_among(&tokens, value));
    if has_token || !request.uri().path().starts_with("/hub/") {
        return next.run(request).await;
    }
    unauthorized(
        "This store requires a token, so open the link that Kvorum printed when it started.",
    )
}

fn is_among(tokens: &[Token], given: &str) -> bool {
    tokens.iter().any(|token| token.matches(given))
}

fn unauthorized(message: &'static str) -> Response {
    (StatusCode::UNAUTHORIZED, [(WWW_AUTHENTICATE, "Bearer")], message).into_response()
}

/// Replaces the body of a server error, so that a client without the token learns only the status.
fn hide_error_details(response: Response) -> Response {
    if response.status().is_server_error() {
        (response.status(), "this server can't serve requests right now\n").into_response()
    } else {
        response
    }
}

fn bearer_token(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers.get(AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then_some(token.trim())
}

/// Returns the reason to reject a request that may have come from another website, or `None` if its
/// headers are fine.
fn rejection_reason(access: Access, headers: &HeaderMap) -> Option<Rejection> {
    // With DNS rebinding, a request looks same-origin, and only the host name gives it away.
    let hosts = [header(headers, "host"), header(headers, FORWARDED_HOST)];
    if hosts.into_iter().flatten().any(|host| !access.allows_host(host)) {
        return Some(Rejection::UnknownHost);
    }

    // Clients such as curl send neither `Origin` nor `Sec-Fetch-Site`, so both are optional.
    if names_other_site(headers, "origin") {
        return Some(Rejection::OtherSite);
    }
    match header(headers, "sec-fetch-site") {
        None | Some("none" | "same-origin") => None,
        Some(_) => Some(Rejection::OtherSite),
    }
}

/// Whether the header `name` is present, and isn't a URL on the host that the request is for.
fn names_other_site(headers: &HeaderMap, name: &str) -> bool {
    let Some(url) = header(headers, name) else { return false };
    let requested_host = header(headers, FORWARDED_HOST).or(header(headers, "host"));
    let host = url.split_once("://").and_then(|(_scheme, rest)| rest.split('/').next());
    host != Some(requested_host.unwrap_or_default())
}

fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name).map(|value| value.to_str().unwrap_or_default())
}

impl Access {
    /// Whether a `Host` header names `localhost` or an allowed IP address. Any other name could
    /// belong to a website that's using DNS rebinding.
    fn allows_host(self, host: &str) -> bool {
        let name = match host.rsplit_once(':') {
            Some((name, port)) if port.parse::<u16>().is_ok() => name,
            _ => host,
        };

        // IPv6 addresses are written in brackets.
        let unbracketed = name.trim_start_matches('[').trim_end_matches(']');
        let Ok(address) = unbracketed.parse::<IpAddr>() else {
            return name.eq_ignore_ascii_case("localhost");
        };
        match self {
            // Don't canonicalize the address, because browsers don't mark requests to a mapped one.
            Self::ThisMachine => address.is_loopback(),
            Self::Network => true,
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::middleware::from_fn_with_state;
    use test_server::Client;

    use super::*;

    fn is_rejected(access: Access, headers: &[(&'static str, &str)]) -> bool {
        let pair = |(name, value): &(&'static str, &str)| {
            (name.parse::<axum::http::HeaderName>().unwrap(), value.parse().unwrap())
        };
        rejection_reason(access, &headers.iter().map(pair).collect()).is_some()
    }

    #[test]
    fn local_clients_and_the_apps_own_origin_are_accepted() {
        assert!(!is_rejected(Access::ThisMachine, &[("host", "localhost:8080")]));
        assert!(!is_rejected(Access::ThisMachine, &[("host", "[::1]:8081")]));

        // Trunk's development proxy forwards the host that the browser asked for.
        let trunk = [("host", "127.0.0.1"), (FORWARDED_HOST, "localhost:8080")];
        assert!(!is_rejected(Access::ThisMachine, &trunk));

        let origin = ("origin", "http://localhost:8080");
        assert!(!is_rejected(
            Access::ThisMachine,
            &[trunk[0], trunk[1], origin, ("sec-fetch-site", "same-origin")]
        ));
    }

    #[test]
    fn network_access_accepts_an_ip_address_but_no_foreign_host_or_origin() {
        let host = ("host", "192.168.1.7:8080");
        assert!(!is_rejected(Access::Network, &[host, ("origin", "http://192.168.1.7:8080")]));
        assert!(is_rejected(Access::Network, &[host, ("origin", "http://evil.example")]));
        assert!(is_rejected(
            Access::Network,
            &[("host", "evil.example:8080"), ("origin", "http://evil.example:8080")]
        ));

        // Without network access, the same address is rejected.
        assert!(is_rejected(Access::ThisMachine, &[host]));
    }

    #[tokio::test]
    async fn other_sites_can_link_to_the_app_but_not_use_or_frame_it() {
        let router = Router::new()
            .fallback(async || "the real response")
            .layer(from_fn_with_state(Access::ThisMachine, check_origin));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let service = router.into_make_service_with_connect_info::<SocketAddr>();
        tokio::spawn(async { axum::serve(listener, service).await });

        let client = |site: &str, mode: &str, destination: &str| {
            Client::new(address)
                .with_header("sec-fetch-site", site)
                .with_header("sec-fetch-mode", mode)
                .with_header("sec-fetch-dest", destination)
        };

        for site in ["cross-site", "same-site"] {
            // A link to the app leads to a confirmation page.
            for request in ["GET /", "GET /?lesson=who-leads", "GET /index.html", "GET /open"] {
                let mut link = client(site, "navigate", "document");
                let response = link.fetch_async(request, b"").await.unwrap();
                assert_eq!(response.status, 200, "{request}");
                assert_eq!(response.header("cross-origin-opener-policy"), Some("same-origin"));
                assert!(response.into_text().contains("Open this link in Kvorum?"), "{request}");
            }

            // The API, WebSockets, frames, and images are forbidden.
            for (request, mode, destination) in [
                ("GET /set?key=a&value=b", "navigate", "document"),
                ("GET /dump", "navigate", "document"),
                ("GET /hub/page", "navigate", "document"),
                ("GET /hub/page", "websocket", "empty"),
                ("POST /", "navigate", "document"),
                ("GET /", "navigate", "iframe"),
                ("GET /", "navigate", "object"),
                ("GET /", "no-cors", "image"),
            ] {
                let mut other = client(site, mode, destination);
                let response = other.fetch_async(request, b"").await.unwrap();
                assert_eq!(response.status, 403, "{request} as {destination}");
            }
        }

        // So is a link that uses DNS rebinding.
        let mut rebound = client("cross-site", "navigate", "document")
            .with_header(FORWARDED_HOST, "evil.example");
        assert_eq!(rebound.fetch_async("GET /", b"").await.unwrap().status, 403);

        // Confirming navigates from the same origin, which reaches the app.
        let mut confirmed = client("same-origin", "navigate", "document");
        assert_eq!(
            confirmed.fetch_async("GET /", b"").await.unwrap().into_text(),
            "the real response"
        );
    }

    #[test]
    fn foreign_hosts_and_origins_are_rejected() {
        assert!(
            is_rejected(Access::ThisMachine, &[("host", "evil.example:8081")]),
            "DNS rebinding"
        );
        assert!(is_rejected(
            Access::ThisMachine,
            &[("host", "127.0.0.1"), (FORWARDED_HOST, "evil.example:8080")]
        ));
        assert!(is_rejected(
            Access::ThisMachine,
            &[("host", "localhost:8080"), ("origin", "http://evil.example")]
        ));
        assert!(is_rejected(
            Access::ThisMachine,
            &[("host", "localhost:8080"), ("origin", "http://localhost:3000")]
        ));
        assert!(is_rejected(
            Access::ThisMachine,
            &[("host", "localhost:8080"), ("origin", "null")]
        ));
        assert!(
            is_rejected(
                Access::ThisMachine,
                &[("host", "localhost:8080"), ("sec-fetch-site", "cross-site")]
            ),
            "an image"
        );
        assert!(is_rejected(Access::ThisMachine, &[("host", "localhost.evil.example")]));
    }
}
