//! A client of the store's HTTP interface.

use std::time::Duration;

use anyhow::{Result, anyhow, bail};
use axum::body::{Body, Bytes, to_bytes};
use axum::http::header::AUTHORIZATION;
use axum::http::{Method, Request, StatusCode, Uri};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use kvorum_playground::view::excerpt;
use kvorum_server::Token;
use tokio::time::timeout;

use super::TokenArgs;
use super::lines::MAX_DUMP_BYTES;

/// Longer than the server itself waits for an answer.
const TIMEOUT: Duration = Duration::from_secs(60);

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
    /// Whether a text is meant as an address: it has a scheme, or starts with a host and a port.
    pub(super) fn is_address(text: &str) -> bool {
        let port = text.split('/').next().and_then(|host| host.rsplit_once(':'));
        text.contains("://") || port.is_some_and(|(_, port)| port.parse::<u16>().is_ok())
    }

    pub(super) fn new(url: &str, token: &TokenArgs) -> Result<Self> {
        let whole = if url.contains("://") { url.to_string() } else { format!("http://{url}") };
        let uri = whole
            .parse::<Uri>()
            .ok()
            .filter(|uri| Self::is_address(url) && uri.scheme_str() == Some("http"));
        let address = uri.and_then(|uri| {
            Some(format!("http://{}{}", uri.authority()?, path_prefix(uri.path())))
        });
        let Some(address) = address else {
            bail!(
                "{url} isn't a plain HTTP address. Use an address such as http://localhost:8080."
            );
        };
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        let http = Client::builder(TokioExecutor::new()).build(connector);
        Ok(Self { http, address, token: token.read()? })
    }

    /// Returns the body of a successful answer, or else a sentence.
    pub(super) async fn ask(&self, method: Method, path: &str, body: String) -> Result<Bytes> {
        let address = &self.address;
        let exchange = async {
            let mut request = Request::builder().method(method).uri(format!("{address}{path}"));
            if let Some(token) = &self.token {
                request = request.header(AUTHORIZATION, format!("Bearer {}", token.secret()));
            }
            let (head, body) = self.http.request(request.body(body.into())?).await?.into_parts();
            anyhow::Ok((head.status, to_bytes(Body::new(body), MAX_DUMP_BYTES).await?))
        };
        match timeout(TIMEOUT, exchange).await {
            // A server that answers everything with a page is no store.
            Ok(Ok((StatusCode::OK, body))) if body.is_empty() || body.starts_with(b"{") => Ok(body),
            Ok(Ok((StatusCode::UNAUTHORIZED, _))) if self.token.is_none() => bail!(
                "{address} requires a token. Set the KVORUM_TOKEN environment variable, or use \
                 --token-file to read the token from a file."
            ),
            Ok(Ok((status, body))) => {
                let text = String::from_utf8_lossy(&body);
                let line =
                    excerpt(&text.lines().next().unwrap_or_default().trim_end_matches('.'), 300);
                bail!("{address}{path} responded with status {}: {line}.", status.as_u16())
            }
            Ok(Err(error)) => bail!(
                "{address} isn't responding: {}. Check that Kvorum is running at that address.",
                error.root_cause()
            ),
            Err(_) => {
                bail!("{address} didn't respond within {} seconds.", TIMEOUT.as_secs())
            }
        }
    }
}

/// Returns the path under which a gateway serves the store. A path that ends in a slash is always
/// kept whole, so a prefix such as `/cluster/` works too.
fn path_prefix(path: &str) -> &str {
    let prefix = SERVER_PATHS.iter().find_map(|server_path| path.strip_suffix(server_path));
    prefix.unwrap_or(path).trim_end_matches('/')
}

/// Runs requests to their end.
pub(super) fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| anyhow!("Couldn't start the HTTP client: {error}."))?.block_on(work)
}
