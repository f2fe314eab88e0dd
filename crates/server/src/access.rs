//! Access control: answers local clients, participants of a class, and pages that this hub served.
//! Pages of other sites are refused, also when they make their own host name resolve to this
//! machine (DNS rebinding). The clients of `--listen` show a token instead.

use std::net::{IpAddr, SocketAddr};

use axum::extract::{ConnectInfo, Request, State};
use axum::http::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use crate::store_api;
use crate::token::Token;

/// The original `Host` header, which Trunk's proxy replaces.
const FORWARDED_HOST: &str = "x-forwarded-host";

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
            "terminals can only send requests from the host's machine: use a browser to take part"
        }
        None => return next.run(request).await,
        Some(why) => why,
    };
    (StatusCode::FORBIDDEN, format!("{why}\n")).into_response()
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
                return (response.status(), "this server can't serve the store now\n")
                    .into_response();
            }
            return response;
        }
        None => "this store needs its token: send the header `Authorization: Bearer TOKEN`\n",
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
            Access::ThisMachine => "this server only answers requests to localhost and 127.0.0.1",
            Access::Network => {
                "this server only answers requests to its IP address and to localhost"
            }
        });
    }
    let host = header(FORWARDED_HOST).or(header("host")).unwrap_or_default();
    let is_same = |origin: &str| origin.split_once("://").is_some_and(|(_, from)| from == host);
    let came_from = header("sec-fetch-site").unwrap_or("none");
    if !header("origin").is_none_or(is_same) || !["none", "same-origin"].contains(&came_from) {
        return Some("pages on other sites can't use this server");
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
