//! The HTTP client that `kvorum dump` and `kvorum load` use to talk to a running store.

use std::time::Duration;

use anyhow::{Result, anyhow, bail};
use axum::body::{Body, Bytes, to_bytes};
use axum::http::header::AUTHORIZATION;
use axum::http::{Method, Request, Response, StatusCode, Uri};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use kvorum_playground::view::excerpt;
use kvorum_server::Token;
use tokio::time::timeout;

use super::TokenArgs;
use super::lines::MAX_DUMP_BYTES;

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

pub(super) struct StoreClient {
    http: Client<HttpConnector, Body>,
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

    pub(super) fn new(url: &str, token: &TokenArgs) -> Result<Self> {
        let Some(address) = normalize_address(url) else {
            bail!(
                "{url} isn't a plain HTTP address. Use an address such as http://localhost:8080."
            );
        };

        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        let http = Client::builder(TokioExecutor::new()).build(connector);
        Ok(Self { http, address, token: token.read()? })
    }

    /// Sends a request and returns the response's body. Anything but a successful response from a
    /// store becomes an error that's ready to show to the user.
    pub(super) async fn send(&self, method: Method, path: &str, body: String) -> Result<Bytes> {
        let address = &self.address;
        let response = match timeout(TIMEOUT, self.fetch(method, path, body)).await {
            Ok(Ok(response)) => response,
            Ok(Err(error)) => bail!(
                "{address} isn't responding: {}. Check that Kvorum is running at that address.",
                error.root_cause()
            ),
            Err(_) => bail!("{address} didn't respond within {} seconds.", TIMEOUT.as_secs()),
        };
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

/// Turns what the user typed into `http://HOST:PORT`, followed by any path prefix. Returns `None`
/// if it isn't a plain HTTP address.
fn normalize_address(url: &str) -> Option<String> {
    if !StoreClient::is_address(url) {
        return None;
    }

    let full_url = if url.contains("://") { url.to_string() } else { format!("http://{url}") };
    let uri: Uri = full_url.parse().ok()?;
    if uri.scheme_str() != Some("http") {
        return None;
    }
    Some(format!("http://{}{}", uri.authority()?, path_prefix(uri.path())))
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
