//! The HTTP client that `kvorum dump` and `kvorum load` use to talk to a running store.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, anyhow, bail, ensure};
use axum::body::{Body, Bytes, to_bytes};
use axum::http::header::AUTHORIZATION;
use axum::http::uri::Scheme;
use axum::http::{Method, Request, Response, StatusCode, Uri};
use clap::Args;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use kvorum_playground::view::excerpt;
use kvorum_process::etcd::is_loopback;
use kvorum_server::Token;
use kvorum_tls::{Trust, explain_unusable_certificate, find_tls_error, rustls};
use tokio::time::timeout;

use super::lines::MAX_DUMP_BYTES;
use super::token::TokenFileArgs;

/// This is longer than the server's own timeout for a request.
const TIMEOUT: Duration = Duration::from_secs(60);

/// How much of an unexpected response is quoted in the error message.
const MAX_EXCERPT_CHARS: usize = 300;

/// An address that was copied from the app or from `curl` may end in one of these. They're the
/// server's own paths rather than a gateway's prefix.
const SERVER_PATHS: [&str; 11] = [
    "/index.html",
    "/open",
    "/set",
    "/get",
    "/delete",
    "/keys",
    "/dump",
    "/cluster",
    "/health",
    "/nodes",
    "/repair",
];

/// The options for connecting to a running store.
#[derive(Args)]
pub(crate) struct ClientArgs {
    #[command(flatten)]
    token: TokenFileArgs,
    /// Verify the server's certificate using this file, such as the store's tls/ca.pem
    ///
    /// By default, Kvorum trusts the same certificate authorities as your operating system.
    #[arg(long, value_name = "FILE")]
    cacert: Option<PathBuf>,
}

impl ClientArgs {
    /// Whether the user gave a flag that only makes sense with a server.
    pub(super) fn is_given(&self) -> bool {
        self.token.token_file.is_some() || self.cacert.is_some()
    }
}

pub(super) struct StoreClient {
    http: Client<HttpsConnector<HttpConnector>, Body>,
    /// The server's address, with any path prefix but without a trailing slash.
    address: String,
    token: Option<Token>,
}

impl StoreClient {
    /// Whether `text` looks like an address, meaning that it has a scheme or starts with a host and
    /// a port.
    pub(super) fn is_address(text: &str) -> bool {
        let authority = text.split('/').next().unwrap_or_default();
        let has_port =
            authority.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        text.contains("://") || has_port
    }

    pub(super) fn new(url: &str, args: &ClientArgs) -> Result<Self> {
        let Some(address) = normalize_address(url, args.cacert.is_some()) else {
            bail!("{url} isn't an HTTP address. Use an address such as http://localhost:8080.");
        };

        let is_https = address.starts_with("https://");
        let trust = match &args.cacert {
            Some(file) => {
                ensure!(is_https, "--cacert requires an address that starts with https://.");
                Trust::File(file)
            }
            None if is_https => Trust::System,
            None => Trust::Nothing,
        };

        let mut tcp = HttpConnector::new();
        tcp.set_nodelay(true);
        tcp.enforce_http(false);
        let connector = HttpsConnectorBuilder::new().with_tls_config(trust.client_config()?);
        let connector = connector.https_or_http().enable_http1().wrap_connector(tcp);
        let http = Client::builder(TokioExecutor::new()).build(connector);
        Ok(Self { http, address, token: args.token.read()? })
    }

    pub(super) fn address(&self) -> &str {
        &self.address
    }

    /// Sends a request and returns the response's body. Anything but a successful response from a
    /// store becomes an error that's ready to show to the user.
    pub(super) async fn send(&self, method: Method, path: &str, body: String) -> Result<Bytes> {
        self.to_body(path, self.fetch_in_time(method, path, body).await?)
    }

    /// Like [`Self::send`], but returns false if this kind of store doesn't have `path`.
    pub(super) async fn post_if_supported(&self, path: &str) -> Result<bool> {
        let response = self.fetch_in_time(Method::POST, path, String::new()).await?;
        if matches!(response.status(), StatusCode::NOT_FOUND | StatusCode::NOT_IMPLEMENTED) {
            return Ok(false);
        }
        self.to_body(path, response).map(|_| true)
    }

    async fn fetch_in_time(
        &self,
        method: Method,
        path: &str,
        body: String,
    ) -> Result<Response<Bytes>> {
        let address = &self.address;
        match timeout(TIMEOUT, self.fetch(method, path, body)).await {
            Ok(result) => result.map_err(|error| anyhow!(explain_failure(address, &error))),
            Err(_) => bail!("{address} didn't respond within {} seconds.", TIMEOUT.as_secs()),
        }
    }

    fn to_body(&self, path: &str, response: Response<Bytes>) -> Result<Bytes> {
        let address = &self.address;
        let status = response.status();
        let body = response.into_body();

        // The status isn't enough, because some servers respond to every request with a web page.
        let looks_like_store = body.is_empty() || body.starts_with(b"{");
        if status == StatusCode::OK && looks_like_store {
            return Ok(body);
        }

        if status == StatusCode::UNAUTHORIZED && self.token.is_none() {
            bail!(
                "{address} requires a token. Set the KVORUM_TOKEN environment variable, or use \
                 --token-file to read the token from a file."
            );
        }

        let text = String::from_utf8_lossy(&body);
        let first_line = text.lines().next().unwrap_or_default().trim_end_matches('.');
        let reason = excerpt(&first_line, MAX_EXCERPT_CHARS);
        bail!("{address}{path} responded with status {}: {reason}.", status.as_u16())
    }

    /// Sends a request, with the token if there is one, and reads the whole response.
    async fn fetch(&self, method: Method, path: &str, body: String) -> Result<Response<Bytes>> {
        let mut request = Request::builder().method(method).uri(format!("{}{path}", self.address));
        if let Some(token) = &self.token {
            request = request.header(AUTHORIZATION, format!("Bearer {}", token.secret()));
        }

        let (head, body) = self.http.request(request.body(body.into())?).await?.into_parts();
        Ok(Response::from_parts(head, to_bytes(Body::new(body), MAX_DUMP_BYTES).await?))
    }
}

/// Describes why a request got no response, and what to do about it.
fn explain_failure(address: &str, error: &anyhow::Error) -> String {
    use rustls::CertificateError::{NotValidForNameContext, Other, UnknownIssuer};
    use rustls::Error::{InvalidCertificate, InvalidMessage};

    let tls_error = find_tls_error(error);
    if let Some(explanation) = tls_error.and_then(explain_unusable_certificate) {
        return format!("Couldn't connect securely to {address}: {explanation}.");
    }

    match tls_error {
        Some(InvalidCertificate(UnknownIssuer | Other(_))) => format!(
            "The certificate of {address} isn't trusted. Copy the file that the server printed \
             when it started, such as my-store/tls/ca.pem, and pass it with --cacert."
        ),
        Some(InvalidCertificate(problem @ NotValidForNameContext { .. })) => format!(
            "Can't use {address}: {problem}. Use one of those names, or start the server with \
             --tls-name."
        ),
        Some(InvalidMessage(_)) => format!(
            "{address} doesn't speak HTTPS. If the server uses --plain-http, start the address \
             with http://."
        ),
        Some(problem) => format!("Couldn't connect securely to {address}: {problem}."),
        None => format!(
            "{address} isn't responding: {}. Check that Kvorum is running at that address.",
            error.root_cause()
        ),
    }
}

/// Turns what the user typed into `SCHEME://HOST:PORT`, followed by any path prefix. Returns `None`
/// if it isn't an HTTP address.
///
/// A missing scheme means HTTPS, except on this machine, so that the token never crosses a network
/// unencrypted unless the user has asked for that.
fn normalize_address(url: &str, has_certificate: bool) -> Option<String> {
    if !StoreClient::is_address(url) {
        return None;
    }

    let has_scheme = url.contains("://");
    let uri: Uri = if has_scheme { url.parse() } else { format!("https://{url}").parse() }.ok()?;
    let scheme = if !has_scheme && !has_certificate && is_loopback(uri.host()?) {
        &Scheme::HTTP
    } else {
        uri.scheme().filter(|scheme| [Scheme::HTTP, Scheme::HTTPS].contains(scheme))?
    };
    Some(format!("{scheme}://{}{}", uri.authority()?, path_prefix(uri.path())))
}

/// Returns the path under which a gateway serves the store. A path that ends in a slash is always
/// kept whole, so a prefix such as `/cluster/` works too.
fn path_prefix(path: &str) -> &str {
    let prefix = SERVER_PATHS.iter().find_map(|server_path| path.strip_suffix(server_path));
    prefix.unwrap_or(path).trim_end_matches('/')
}

/// Runs `work` to completion on a new single-threaded runtime.
pub(super) fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| anyhow!("Couldn't start the HTTP client: {error}."))?.block_on(work)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_without_a_scheme_uses_plain_http_only_on_this_machine() {
        for (typed, address) in [
            ("localhost:8080", "http://localhost:8080"),
            ("[::1]:8080/dump", "http://[::1]:8080"),
            ("10.0.0.1:8080", "https://10.0.0.1:8080"),
            ("localhost.example:8080/kv", "https://localhost.example:8080/kv"),
            ("http://10.0.0.1:8080", "http://10.0.0.1:8080"),
        ] {
            assert_eq!(normalize_address(typed, false).as_deref(), Some(address));
        }
        assert_eq!(normalize_address("localhost:1", true).as_deref(), Some("https://localhost:1"));
        assert_eq!(normalize_address("ftp://localhost:1", false), None);
    }
}
