//! A client for etcd's JSON API over HTTP.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::{Request, StatusCode, header};
use base64ct::{Base64, Encoding};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use kvorum_trace::format::Status;
use serde_json::Value;
use tokio::time::timeout;

use super::credentials::Credentials;
use super::login::Login;

/// The size limit of a response, in bytes. A page of a dump fits even with the longest values of
/// etcd.
const MAX_RESPONSE_BYTES: usize = 300 * 1024 * 1024;

pub(super) const SILENT: &str = "no response (it's down or unreachable)";

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum ApiError {
    /// Timed out: the request may or may not have taken effect.
    #[error("the request timed out")]
    Unanswered,
    /// No connection was made, so the request was not sent.
    #[error("{0}")]
    Unreachable(String),
    /// The connection failed, perhaps after the request had arrived.
    #[error("{0}")]
    Broken(String),
    /// The response does not come from the JSON API. `text` is its first line.
    #[error("the response didn't come from the JSON API of etcd 3.4 or later ({status}: {text})")]
    NotApi { status: StatusCode, text: String },
    /// Etcd refuses, with its reason and gRPC's status code.
    #[error("etcd rejected the request: {why}")]
    Refused { why: String, code: u64 },
}

impl ApiError {
    /// Whether etcd's reason for a refusal contains these words.
    pub(super) fn says(&self, words: &str) -> bool {
        matches!(self, Self::Refused { why, .. } if why.contains(words))
    }

    /// Whether etcd refuses because its database has reached its quota.
    pub(super) fn is_out_of_space(&self) -> bool {
        self.says("database space exceeded")
    }

    /// Whether etcd has refused a request without executing it.
    pub(super) fn is_refused_without_effect(&self) -> bool {
        // The codes for an invalid argument, a missing permission, an exhausted resource, a failed
        // precondition, and a missing login. Etcd stores the write that fills its database, but
        // still reports an error.
        matches!(self, Self::Refused { code: 3 | 7 | 8 | 9 | 16, .. }) && !self.is_out_of_space()
    }
}

pub(super) struct Api {
    transport: Transport,
    login: Option<Arc<Login>>,
}

impl Api {
    /// Fails if the credentials are invalid.
    pub(super) fn new(credentials: &Credentials) -> anyhow::Result<Self> {
        let mut plain = HttpConnector::new();
        plain.set_nodelay(true);
        plain.enforce_http(false);
        let connector = HttpsConnectorBuilder::new().with_tls_config(credentials.tls()?);
        let connector = connector.https_or_http().enable_http1().wrap_connector(plain);
        let transport = Transport(Client::builder(TokioExecutor::new()).build(connector));

        let login = credentials
            .login()?
            .map(|(user, password)| Login::new(transport.clone(), user, password));
        Ok(Self { transport, login })
    }

    pub(super) fn has_login(&self) -> bool {
        self.login.is_some()
    }

    /// Sends a request to the member with this client URL, and logs in if etcd demands it.
    pub(super) async fn ask(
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
        timeout(time_limit, response).await.unwrap_or(Err(ApiError::Unanswered))
    }

    /// Reads a JSON page that is not part of the API, such as `version`.
    pub(super) async fn page(&self, url: &str, path: &str, time_limit: Duration) -> Option<Value> {
        let request = Request::get(format!("{url}/{path}")).body(Body::empty()).ok()?;
        timeout(time_limit, self.transport.send(request)).await.ok()?.ok()
    }
}

/// Sends individual requests, without a timeout. Its clones share one pool of connections.
#[derive(Clone)]
pub(super) struct Transport(Client<HttpsConnector<HttpConnector>, Body>);

impl Transport {
    pub(super) async fn post(
        &self,
        url: &str,
        path: &str,
        body: &Value,
        token: Option<&str>,
    ) -> Result<Value, ApiError> {
        let mut request = Request::post(format!("{url}/v3/{path}"))
            .header(header::CONTENT_TYPE, "application/json");
        if let Some(token) = token {
            request = request.header(header::AUTHORIZATION, token);
        }
        self.send(request.body(Body::from(body.to_string())).map_err(broken)?).await
    }

    async fn send(&self, request: Request<Body>) -> Result<Value, ApiError> {
        let response = self.0.request(request).await.map_err(|error| {
            if error.is_connect() {
                ApiError::Unreachable(root_cause(error))
            } else {
                broken(error)
            }
        })?;
        let status = response.status();
        let bytes =
            to_bytes(Body::new(response.into_body()), MAX_RESPONSE_BYTES).await.map_err(broken)?;
        match serde_json::from_slice(&bytes) {
            Ok(answer) if status.is_success() => Ok(answer),
            answer => Err(answer.ok().as_ref().and_then(refusal).unwrap_or_else(|| {
                let text = String::from_utf8_lossy(&bytes);
                let text = text.trim().lines().take(1).flat_map(str::chars).take(160).collect();
                ApiError::NotApi { status, text }
            })),
        }
    }
}

fn broken(error: impl std::error::Error + Send + Sync + 'static) -> ApiError {
    ApiError::Broken(root_cause(error))
}

/// Keeps only the root cause, and puts the usual ones into plain words.
fn root_cause(error: impl std::error::Error + Send + Sync + 'static) -> String {
    let error = anyhow::Error::new(error);
    let cause = error.root_cause();
    match cause.downcast_ref::<io::Error>().map(io::Error::kind) {
        Some(ErrorKind::ConnectionRefused) => "Connection refused: etcd is not running".into(),
        Some(ErrorKind::HostUnreachable | ErrorKind::NetworkUnreachable) => SILENT.into(),
        Some(ErrorKind::ConnectionReset | ErrorKind::BrokenPipe) => {
            "the connection was lost".into()
        }
        _ => cause.to_string(),
    }
}

/// Parses an error response. Returns `None` if it has no reason, as etcd's always have.
fn refusal(answer: &Value) -> Option<ApiError> {
    let why = answer.get("error").or(answer.get("message"))?.as_str()?;
    // After these errors, the outcome is unknown.
    let is_open =
        ["timed out", "no leader", "leader changed", "unavailable", "deadline", "canceled"]
            .iter()
            .any(|words| why.contains(words));
    if is_open {
        return Some(ApiError::Unanswered);
    }
    let why = why.trim_start_matches("etcdserver: ").trim_start_matches("mvcc: ").to_string();
    Some(ApiError::Refused { why, code: number(answer, "code") })
}

/// Parses a response to `maintenance/status`. `ids` maps etcd's member ids to node numbers.
pub(super) fn status(node: u32, answer: &Value, ids: &BTreeMap<u64, u32>) -> Status {
    Status {
        node,
        // Despite its name, this field is the term of the last applied entry.
        term: number(answer, "raftTerm"),
        leader: ids.get(&number(answer, "leader")).copied(),
        commit_index: number(answer, "raftIndex"),
        last_applied: number(answer, "raftAppliedIndex"),
    }
}

/// Base64, as etcd's JSON API expects for keys and values.
pub(super) fn encoded(bytes: impl AsRef<[u8]>) -> String {
    Base64::encode_string(bytes.as_ref())
}

/// Decodes the Base64 field `name`. Etcd omits an empty one.
pub(super) fn decoded(value: &Value, name: &str) -> Vec<u8> {
    Base64::decode_vec(value[name].as_str().unwrap_or_default()).unwrap_or_default()
}

/// Reads the numeric field `name`. Etcd writes 64-bit numbers as strings, and omits zeros.
pub(super) fn number(value: &Value, name: &str) -> u64 {
    let field = value.get(name);
    let text = field.and_then(Value::as_str).and_then(|text| text.parse().ok());
    text.or(field.and_then(Value::as_u64)).unwrap_or_default()
}
