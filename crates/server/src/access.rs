//! Access control: answers local clients, participants of a class, and pages that this hub served.
//! Pages of other sites are refused, also when they make their own host name resolve to this
//! machine (DNS rebinding). The clients of `--listen` show a token instead.
//!
//! A link from another site gets `landing.html` instead of the app. The server never sees a link's
//! fragment, so that page decides whether the user has to confirm it.

use std::net::{IpAddr, SocketAddr};

use axum::extract::{ConnectInfo, Request, State};
use axum::http::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, Method, StatusCode};
use axum::middleware::Next;
use axum::response::{Html, IntoResponse, Response};

use crate::store_api;
use crate::token::Token;

/// The original `Host` header, which Trunk's proxy replaces.
const FORWARDED_HOST: &str = "x-forwarded-host";

const OTHER_SITE: &str = "other websites aren't allowed to use this server";

/// The paths that other sites may link to. `/open` leads to the run from the command line.
const APP_PATHS: [&str; 3] = ["/", "/index.html", "/open"];

/// Where requests may come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    ThisMachine,
    /// Also from the network, except for the terminal routes: participants have names and limits,
    /// terminals don't.
    Network,
}

/// Middleware that refuses foreign requests with status 403.
pub(crate) async fn check(
    State(access): State<Access>,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    request: Request,
    next: Next,
) -> Response {
    let is_terminal = store_api::is_for_terminals(request.uri().path());
    let why = match refusal(access, request.headers()) {
        None if is_terminal && !from.ip().to_canonical().is_loopback() => {
            "the HTTP API is only available on the host's machine; use a browser to join \
             the class"
        }
        None => return next.run(request).await,
        Some(OTHER_SITE) if is_link_to_app(&request) => return landing_page(),
        Some(why) => why,
    };
    (StatusCode::FORBIDDEN, format!("{why}\n")).into_response()
}

/// Whether the browser is loading the app into a whole tab. A frame has another destination.
fn is_link_to_app(request: &Request) -> bool {
    let has = |name: &str, value: &str| request.headers().get(name).is_some_and(|it| it == value);
    request.method() == Method::GET
        && APP_PATHS.contains(&request.uri().path())
        && has("sec-fetch-mode", "navigate")
        && has("sec-fetch-dest", "document")
}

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

/// Middleware that refuses requests without the token with status 401.
pub(crate) async fn check_token(
    State(token): State<Token>,
    request: Request,
    next: Next,
) -> Response {
    let why = match bearer(request.headers()) {
        Some(given) if token.is(given) => return next.run(request).await,
        Some(_) => "the token is wrong\n",
        // Many load balancers can't send a header. They learn the status, but no reason.
        None if request.uri().path().trim_matches('/') == "health" => {
            let response = next.run(request).await;
            if response.status().is_server_error() {
                return (response.status(), "this server can't serve requests right now\n")
                    .into_response();
            }
            return response;
        }
        None => {
            "this store requires a token; send it in the header `Authorization: Bearer TOKEN`\n"
        }
    };
    (StatusCode::UNAUTHORIZED, [(WWW_AUTHENTICATE, "Bearer")], why).into_response()
}

fn bearer(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers.get(AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then_some(token.trim())
}

fn refusal(access: Access, headers: &HeaderMap) -> Option<&'static str> {
    let header = |name: &str| headers.get(name).map(|value| value.to_str().unwrap_or_default());
    let hosts = [header("host"), header(FORWARDED_HOST)];
    if !hosts.into_iter().flatten().all(|host| access.knows(host)) {
        return Some(match access {
            Access::ThisMachine => "this server only accepts requests to localhost or 127.0.0.1",
            Access::Network => {
                "this server only accepts requests to its IP address or to localhost"
            }
        });
    }
    let host = header(FORWARDED_HOST).or(header("host")).unwrap_or_default();
    let is_same = |origin: &str| origin.split_once("://").is_some_and(|(_, from)| from == host);
    let came_from = header("sec-fetch-site").unwrap_or("none");
    if !header("origin").is_none_or(is_same) || !["none", "same-origin"].contains(&came_from) {
        return Some(OTHER_SITE);
    }
    None
}

impl Access {
    /// Whether `host`, with or without a port, is safe from DNS rebinding: `localhost` or an
    /// allowed IP address.
    fn knows(self, host: &str) -> bool {
        let without_port = host.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
        let name = without_port.map_or(host, |(name, _)| name);
        let address = name.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>().ok();
        match (self, address) {
            (_, None) => name.eq_ignore_ascii_case("localhost"),
            (Self::ThisMachine, Some(address)) => address.is_loopback(),
            (Self::Network, Some(_)) => true,
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::middleware::from_fn_with_state;
    use test_server::Client;

    use super::*;

    fn refused(pairs: &[(&'static str, &str)]) -> bool {
        is_refused(Access::ThisMachine, pairs)
    }

    fn is_refused(access: Access, pairs: &[(&'static str, &str)]) -> bool {
        let pair = |(name, value): &(&'static str, &str)| {
            (name.parse::<axum::http::HeaderName>().unwrap(), value.parse().unwrap())
        };
        refusal(access, &pairs.iter().map(pair).collect()).is_some()
    }

    #[test]
    fn programs_and_the_own_page_are_answered() {
        assert!(!refused(&[("host", "localhost:8080")]));
        assert!(!refused(&[("host", "[::1]:8081")]));
        let trunk = [("host", "127.0.0.1"), (FORWARDED_HOST, "localhost:8080")];
        assert!(!refused(&trunk));
        let origin = ("origin", "http://localhost:8080");
        assert!(!refused(&[trunk[0], trunk[1], origin, ("sec-fetch-site", "same-origin")]));
    }

    #[test]
    fn a_class_is_found_by_its_address_in_numbers() {
        let refused = |pairs: &[(&'static str, &str)]| is_refused(Access::Network, pairs);
        let host = ("host", "192.168.1.7:8080");
        assert!(!refused(&[host, ("origin", "http://192.168.1.7:8080")]));
        assert!(refused(&[host, ("origin", "http://evil.example")]));
        assert!(refused(&[("host", "evil.example:8080"), ("origin", "http://evil.example:8080")]));
        assert!(is_refused(Access::ThisMachine, &[host]));
    }

    #[tokio::test]
    async fn other_sites_can_link_to_the_app_but_not_use_or_frame_it() {
        let router = Router::new()
            .fallback(async || "the real response")
            .layer(from_fn_with_state(Access::ThisMachine, check));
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
            for request in ["GET /", "GET /?lesson=who-leads", "GET /index.html", "GET /open"] {
                let mut link = client(site, "navigate", "document");
                let response = link.fetch_async(request, b"").await.unwrap();
                assert_eq!(response.status, 200, "{request}");
                assert_eq!(response.header("cross-origin-opener-policy"), Some("same-origin"));
                assert!(response.text().contains("Open this link in Kvorum?"), "{request}");
            }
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
        let mut rebound = client("cross-site", "navigate", "document")
            .with_header(FORWARDED_HOST, "evil.example");
        assert_eq!(rebound.fetch_async("GET /", b"").await.unwrap().status, 403);
        let mut confirmed = client("same-origin", "navigate", "document");
        assert_eq!(confirmed.fetch_async("GET /", b"").await.unwrap().text(), "the real response");
    }

    #[test]
    fn pages_of_other_sites_are_refused() {
        assert!(refused(&[("host", "evil.example:8081")]), "DNS rebinding");
        assert!(refused(&[("host", "127.0.0.1"), (FORWARDED_HOST, "evil.example:8080")]));
        assert!(refused(&[("host", "localhost:8080"), ("origin", "http://evil.example")]));
        assert!(refused(&[("host", "localhost:8080"), ("origin", "http://localhost:3000")]));
        assert!(refused(&[("host", "localhost:8080"), ("origin", "null")]));
        assert!(
            refused(&[("host", "localhost:8080"), ("sec-fetch-site", "cross-site")]),
            "an image"
        );
        assert!(refused(&[("host", "localhost.evil.example")]));
    }
}
