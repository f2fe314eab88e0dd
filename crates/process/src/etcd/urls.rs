//! Parses the addresses given to `--endpoints`.

use std::net::IpAddr;

use anyhow::{Context, Result, ensure};
use axum::http::Uri;
use axum::http::uri::Authority;

use super::credentials::Credentials;

const ETCD_CLIENT_PORT: u16 = 2379;

/// Converts lists of addresses, separated by commas or spaces, to URLs without duplicates.
pub(super) fn parse_endpoints(lists: &[String], credentials: &Credentials) -> Result<Vec<String>> {
    let addresses = lists.iter().flat_map(|list| list.split([',', ' ']));

    let mut urls = Vec::new();
    for address in addresses.filter(|address| !address.is_empty()) {
        let url = parse_endpoint(address, credentials)?;
        if !urls.contains(&url) {
            urls.push(url);
        }
    }
    ensure!(!urls.is_empty(), "Specify an endpoint, such as http://localhost:2379.");
    Ok(urls)
}

/// Converts an address to the form `scheme://host:port`. A bare host gets etcd's default port,
/// whereas a URL gets the default port for its scheme.
fn parse_endpoint(address: &str, credentials: &Credentials) -> Result<String> {
    let has_ca_cert = credentials.cacert.is_some();
    let is_bare = !address.contains("://");
    let default_scheme = if has_ca_cert { "https" } else { "http" };
    let (scheme, rest) = address.split_once("://").unwrap_or((default_scheme, address));
    let authority = parse_host_and_port(scheme, rest).with_context(|| {
        format!(
            "`{address}` is not a valid endpoint. Use a URL such as http://localhost:2379, and \
             pass any username separately with --user."
        )
    })?;
    ensure!(
        scheme == "http" || has_ca_cert,
        "Connecting to {address} requires a CA certificate. Specify the file with --cacert."
    );

    let is_unencrypted_by_default = is_bare && !has_ca_cert && !is_loopback(authority.host());
    ensure!(
        credentials.user.is_none() || !is_unencrypted_by_default,
        "Your password would reach {address} unencrypted. Add --cacert to use HTTPS, or write \
         http://{address} if you trust the network."
    );

    let default_port = match scheme {
        _ if is_bare => ETCD_CLIENT_PORT,
        "http" => 80,
        _ => 443,
    };
    let port = authority.port_u16().unwrap_or(default_port);
    Ok(format!("{scheme}://{}:{port}", authority.host()))
}

/// Whether the host in a URL means this machine, so that nothing sent to it crosses a network.
pub fn is_loopback(host: &str) -> bool {
    let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host.eq_ignore_ascii_case("localhost") || ip.is_ok_and(|ip| ip.is_loopback())
}

/// Parses the `rest` of a URL after its scheme. Returns `None` if the scheme isn't HTTP or HTTPS,
/// or if the URL has a path, a username, or an invalid port.
fn parse_host_and_port(scheme: &str, rest: &str) -> Option<Authority> {
    let uri: Uri = format!("{scheme}://{rest}").parse().ok()?;
    if uri.path() != "/" || !["http", "https"].contains(&scheme) {
        return None;
    }

    let authority = uri.into_parts().authority?;
    let has_username = authority.as_str().contains('@');
    let has_invalid_port = authority.port().is_none() && authority.as_str() != authority.host();
    if has_username || has_invalid_port { None } else { Some(authority) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_user() -> Credentials {
        Credentials { user: Some("reader".into()), ..Credentials::default() }
    }

    #[test]
    fn endpoints_are_completed_and_deduplicated() {
        let endpoints = "a, http://a:2379/,b:1,[::1]:2,http://c,".to_string();

        let urls = parse_endpoints(&[endpoints], &Credentials::default()).unwrap();

        assert_eq!(urls.join(" "), "http://a:2379 http://b:1 http://[::1]:2 http://c:80");
    }

    #[test]
    fn with_a_ca_certificate_the_default_scheme_is_https() {
        let credentials = Credentials { cacert: Some("ca.pem".into()), ..with_user() };

        let urls = parse_endpoints(&["a,http://b:1".to_string()], &credentials).unwrap();

        assert_eq!(urls.join(" "), "https://a:2379 http://b:1");
    }

    #[test]
    fn a_password_crosses_a_network_unencrypted_only_if_the_url_says_so() {
        let parse = |text: &str| parse_endpoints(&[text.to_string()], &with_user());

        for text in ["a", "10.0.0.1:2379", "localhost,localhost.example"] {
            assert!(parse(text).unwrap_err().to_string().contains("unencrypted"), "{text}");
        }
        for text in ["http://a:2379", "localhost", "127.0.0.1:2379", "[::1]"] {
            assert!(parse(text).is_ok(), "{text}");
        }
    }

    #[test]
    fn invalid_endpoints_are_rejected() {
        // The HTTPS endpoint is invalid because there's no CA certificate.
        for text in ["", "https://a:1", "unix://a:1", "a:x", "a:99999", "a:1/v3", "me:word@a:1"] {
            let result = parse_endpoints(&[text.to_string()], &Credentials::default());
            assert!(result.is_err(), "{text}");
        }
    }
}
