//! A client for etcd's JSON API over HTTP.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::{HeaderValue, Request, Response, StatusCode, header};
use base64ct::{Base64, Encoding};
use futures_util::{Stream, StreamExt, stream};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use kvorum_tls::{explain_unusable_certificate, find_tls_error, rustls};
use kvorum_trace::format::Status;
use serde_json::Value;
use tokio::time::timeout;

use super::credentials::Credentials;
use super::login::Login;
use super::web_pages::API_HOST;

/// Large enough for one page of a dump, even with the longest values that etcd allows.
const MAX_RESPONSE_BYTES: usize = 300 * 1024 * 1024;

/// How many characters of an unexpected response are quoted in the error.
const MAX_EXCERPT_CHARS: usize = 160;

pub(super) const NO_RESPONSE: &str = "no response (it's down or unreachable)";

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum ApiError {
    /// Timed out: the request may or may not have taken effect.
    #[error("the request timed out")]
    NoResponse,
    /// No connection was made, so the request was not sent.
    #[error("{0}")]
    Unreachable(String),
    /// The connection failed, perhaps after the request had arrived.
    #[error("{0}")]
    Broken(String),
    /// The response does not come from the JSON API. `text` is its first line.
    #[error("the response didn't come from the JSON API of etcd 3.4 or later ({status}: {text})")]
    NotApi { status: StatusCode, text: String },
    /// etcd rejected the request. `code` is the gRPC status code.
    #[error("etcd rejected the request: {why}")]
    Rejected { why: String, code: u64 },
}

impl ApiError {
    /// Whether etcd rejected the request with a reason that contains `phrase`.
    pub(super) fn reason_contains(&self, phrase: &str) -> bool {
        matches!(self, Self::Rejected { why, .. } if why.contains(phrase))
    }

    /// Whether etcd rejected the request because its database has reached its quota.
    pub(super) fn is_out_of_space(&self) -> bool {
        self.reason_contains("database space exceeded")
    }

    /// Whether etcd rejected the request without executing it.
    pub(super) fn is_rejected_without_effect(&self) -> bool {
        // etcd stores the write that fills its database, even though it reports an error.
        if self.is_out_of_space() {
            return false;
        }
        // Before 3.4.17, the JSON API drops a response of over 4 MiB after the request has run.
        if self.reason_contains("received message larger than max") {
            return false;
        }

        // These are gRPC's codes for an invalid argument, a missing permission, an exhausted
        // resource, a failed precondition, and a missing login.
        matches!(self, Self::Rejected { code: 3 | 7 | 8 | 9 | 16, .. })
    }
}

/// Sends requests to individual members, with a timeout and an optional login.
#[derive(Clone)]
pub(super) struct Api {
    transport: Transport,
    login: Option<Arc<Login>>,
    highest_revision: Arc<AtomicU64>,
}

impl Api {
    /// Fails if the credentials are invalid.
    pub(super) fn new(credentials: &Credentials) -> anyhow::Result<Self> {
        let mut tcp = HttpConnector::new();
        tcp.set_nodelay(true);
        tcp.enforce_http(false);
        let connector = HttpsConnectorBuilder::new().with_tls_config(credentials.tls_config()?);
        let connector = connector.https_or_http().enable_http1().wrap_connector(tcp);
        let client = Client::builder(TokioExecutor::new()).build(connector);
        let transport = Transport { client, host: None };

        let login = credentials
            .user_and_password()?
            .map(|(user, password)| Login::new(transport.clone(), user, password));
        Ok(Self { transport, login, highest_revision: Arc::default() })
    }

    /// Creates a client for the members that Kvorum starts, which accept only one host name.
    pub(super) fn for_own_members() -> anyhow::Result<Self> {
        let mut api = Self::new(&Credentials::default())?;
        api.transport.host = Some(API_HOST);
        Ok(api)
    }

    pub(super) fn has_login(&self) -> bool {
        self.login.is_some()
    }

    /// Logs in at `url`, unless there's no user or we already have a token.
    pub(super) async fn log_in(&self, url: &str) -> Result<(), ApiError> {
        match &self.login {
            Some(login) => login.replace_token(url, None).await,
            None => Ok(()),
        }
    }

    /// The highest revision that any response has reported, so the store has at least reached it.
    pub(super) fn highest_revision(&self) -> u64 {
        self.highest_revision.load(Ordering::Relaxed)
    }

    /// Sends a request to the member whose client URL is `url`, logging in if etcd requires it.
    pub(super) async fn call(
        &self,
        url: &str,
        path: &str,
        body: &Value,
        time_limit: Duration,
    ) -> Result<Value, ApiError> {
        let response = async {
            match &self.login {
                Some(login) => login.post(url, path, body).await,
                None => self.transport.post(url, path, body, None).await,
            }
        };
        let response = timeout(time_limit, response).await.unwrap_or(Err(ApiError::NoResponse))?;

        let revision = u64_field(&response["header"], "revision");
        self.highest_revision.fetch_max(revision, Ordering::Relaxed);
        Ok(response)
    }

    /// Sends a request whose response is a series of messages, which ends at the first error. This
    /// has no timeout, and it doesn't log in, so send an ordinary request first.
    pub(super) async fn stream(
        &self,
        url: &str,
        path: &str,
        body: &Value,
    ) -> Result<impl Stream<Item = Value> + use<>, ApiError> {
        let token = match &self.login {
            Some(login) => login.latest_token(url).await,
            None => None,
        };
        let request = api_request(url, path, body, token.as_deref())?;
        Ok(json_lines(self.transport.open(request).await?.into_body()))
    }

    /// Reads a JSON page that is not part of the API, such as `version`.
    pub(super) async fn get_page(
        &self,
        url: &str,
        path: &str,
        time_limit: Duration,
    ) -> Option<Value> {
        let request = Request::get(format!("{url}/{path}")).body(Body::empty()).ok()?;
        timeout(time_limit, self.transport.send(request)).await.ok()?.ok()
    }
}

/// Sends individual requests, without a timeout. Its clones share one pool of connections.
#[derive(Clone)]
pub(super) struct Transport {
    client: Client<HttpsConnector<HttpConnector>, Body>,
    /// The `Host` header to send instead of the URL's host.
    host: Option<&'static str>,
}

impl Transport {
    pub(super) async fn post(
        &self,
        url: &str,
        path: &str,
        body: &Value,
        token: Option<&str>,
    ) -> Result<Value, ApiError> {
        self.send(api_request(url, path, body, token)?).await
    }

    async fn send(&self, request: Request<Body>) -> Result<Value, ApiError> {
        let (head, body) = self.open(request).await?.into_parts();
        let bytes = to_bytes(body, MAX_RESPONSE_BYTES).await.map_err(broken_connection)?;
        parse_response(head.status, &bytes)
    }

    /// Sends a request, and returns as soon as the response's headers have arrived.
    async fn open(&self, mut request: Request<Body>) -> Result<Response<Body>, ApiError> {
        if let Some(host) = self.host {
            request.headers_mut().insert(header::HOST, HeaderValue::from_static(host));
        }

        let response = self.client.request(request).await.map_err(|error| {
            if error.is_connect() {
                ApiError::Unreachable(root_cause(error))
            } else {
                broken_connection(error)
            }
        })?;
        Ok(response.map(Body::new))
    }
}

fn api_request(
    url: &str,
    path: &str,
    body: &Value,
    token: Option<&str>,
) -> Result<Request<Body>, ApiError> {
    // etcd recognizes its own JSON gateway by the `Accept` header. Without one, a request that has no
    // token runs as the user whose name is in the member's own certificate.
    let mut request = Request::post(format!("{url}/v3/{path}"))
        .header(header::ACCEPT, "application/json")
        .header(header::CONTENT_TYPE, "application/json");
    if let Some(token) = token {
        request = request.header(header::AUTHORIZATION, token);
    }
    request.body(Body::from(body.to_string())).map_err(broken_connection)
}

/// Parses each line of a body as it arrives. The stream ends at the first line that isn't JSON.
fn json_lines(body: Body) -> impl Stream<Item = Value> {
    stream::unfold((body.into_data_stream(), Vec::new()), |(mut chunks, mut unread)| async move {
        let mut searched = 0;
        loop {
            if let Some(offset) = unread[searched..].iter().position(|byte| *byte == b'\n') {
                let rest = unread.split_off(searched + offset + 1);
                return Some((serde_json::from_slice(&unread).ok()?, (chunks, rest)));
            }
            if unread.len() > MAX_RESPONSE_BYTES {
                return None;
            }
            searched = unread.len();
            unread.extend_from_slice(&chunks.next().await?.ok()?);
        }
    })
}

/// Returns the JSON in a successful response. Anything else is either one of etcd's errors or a
/// sign that we aren't talking to its API.
fn parse_response(status: StatusCode, body: &[u8]) -> Result<Value, ApiError> {
    if let Ok(json) = serde_json::from_slice::<Value>(body) {
        // A streaming method, such as `lease/keepalive`, nests its error and may have any status.
        if let Some(error) = parse_error(&json["error"]) {
            return Err(error);
        }
        if status.is_success() {
            return Ok(json);
        }
        if let Some(error) = parse_error(&json) {
            return Err(error);
        }
    }

    let body = String::from_utf8_lossy(body);
    let first_line = body.trim().lines().next().unwrap_or_default();
    Err(ApiError::NotApi { status, text: first_line.chars().take(MAX_EXCERPT_CHARS).collect() })
}

fn broken_connection(error: impl std::error::Error + Send + Sync + 'static) -> ApiError {
    ApiError::Broken(root_cause(error))
}

/// Returns the message of an error's root cause, using plainer wording for the common ones.
fn root_cause(error: impl std::error::Error + Send + Sync + 'static) -> String {
    let error = anyhow::Error::new(error);
    if let Some(explanation) = find_tls_error(&error).and_then(explain_tls_error) {
        return explanation;
    }

    let cause = error.root_cause();
    match cause.downcast_ref::<io::Error>().map(io::Error::kind) {
        Some(ErrorKind::ConnectionRefused) => "Connection refused: etcd is not running".into(),
        Some(ErrorKind::HostUnreachable | ErrorKind::NetworkUnreachable) => NO_RESPONSE.into(),
        Some(ErrorKind::ConnectionReset | ErrorKind::BrokenPipe) => {
            "the connection was lost".into()
        }
        _ => cause.to_string(),
    }
}

fn explain_tls_error(error: &rustls::Error) -> Option<String> {
    use rustls::CertificateError::{NotValidForNameContext, Other, UnknownIssuer};

    explain_unusable_certificate(error).or_else(|| match error {
        rustls::Error::InvalidCertificate(UnknownIssuer | Other(_)) => Some(
            "etcd's certificate isn't trusted. Pass the certificate of the CA that signed it with \
             --cacert"
                .to_string(),
        ),
        rustls::Error::InvalidCertificate(problem @ NotValidForNameContext { .. }) => Some(format!(
            "{problem}. Use an address that's in the certificate's subjectAltName, or issue a new \
             certificate"
        )),
        _ => None,
    })
}

/// Parses an error response. Returns `None` if it gives no reason, because etcd always gives one.
fn parse_error(response: &Value) -> Option<ApiError> {
    let why = response.get("error").or(response.get("message"))?.as_str()?;

    // After these errors the request may still take effect, just as if there were no response.
    let is_outcome_unknown =
        ["timed out", "no leader", "leader changed", "unavailable", "deadline", "canceled"]
            .iter()
            .any(|phrase| why.contains(phrase));
    if is_outcome_unknown {
        return Some(ApiError::NoResponse);
    }

    let why = why.trim_start_matches("etcdserver: ").trim_start_matches("mvcc: ").to_string();
    let code = u64_field(response, "code").max(u64_field(response, "grpc_code"));
    Some(ApiError::Rejected { why, code })
}

/// Parses a response to `maintenance/status`. `ids` maps etcd's member IDs to node numbers.
pub(super) fn parse_status(node: u32, response: &Value, ids: &BTreeMap<u64, u32>) -> Status {
    Status {
        node,
        // Despite its name, this field is the term of the last applied entry.
        term: u64_field(response, "raftTerm"),
        leader: ids.get(&u64_field(response, "leader")).copied(),
        commit_index: u64_field(response, "raftIndex"),
        last_applied: u64_field(response, "raftAppliedIndex"),
    }
}

/// Iterates over the array field `name`. etcd omits empty arrays.
pub(super) fn array_field<'a>(value: &'a Value, name: &'a str) -> impl Iterator<Item = &'a Value> {
    value[name].as_array().into_iter().flatten()
}

/// Encodes a key or a value for etcd's JSON API.
pub(super) fn to_base64(bytes: impl AsRef<[u8]>) -> String {
    Base64::encode_string(bytes.as_ref())
}

/// Decodes the Base64 field `name`. etcd omits an empty one.
pub(super) fn bytes_field(value: &Value, name: &str) -> Vec<u8> {
    Base64::decode_vec(value[name].as_str().unwrap_or_default()).unwrap_or_default()
}

/// Reads the numeric field `name`. etcd writes 64-bit numbers as strings, and omits zeros.
pub(super) fn u64_field(value: &Value, name: &str) -> u64 {
    let field = value.get(name);
    let from_string = field.and_then(Value::as_str).and_then(|text| text.parse().ok());
    from_string.or(field.and_then(Value::as_u64)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Api {
        pub(in crate::etcd) fn logging_in_as(user: &str) -> Self {
            let api = Self::new(&Credentials::default()).unwrap();
            let login = Login::new(api.transport.clone(), user.into(), "password".into());
            Self { login: Some(login), ..api }
        }
    }

    #[test]
    fn a_request_whose_response_was_too_large_may_have_had_an_effect() {
        let body = br#"{"code":8,"error":"grpc: received message larger than max (5 vs. 4)"}"#;

        let error = parse_response(StatusCode::TOO_MANY_REQUESTS, body).unwrap_err();

        assert!(!error.is_rejected_without_effect());
    }
}
