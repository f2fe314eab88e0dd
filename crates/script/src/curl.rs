//! The store's HTTP interface, as lines of `curl`. Its routes and answers are those of the small store in Go from which Kvorum grew.
//!
//! `curl "http://localhost:8080/set?key=k&value=v"` and `.../get?key=k`.
//! A host named after a node asks that node. Further parameters are `reads=stale`, and `from=n3` and
//! `via=n3`, which mean what they mean in the script language.

use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Key, LimitError, Outcome, Value};
use kvorum_sim::cluster::{Answer, Consistency, Operation};

use super::mistake::nearest;
use super::text::decode_form;

/// A request to the store's HTTP interface.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Curl {
    /// The operation, or the immediate answer to a bad request.
    pub call: Result<Operation, CurlAnswer>,
    /// The node that is to be asked, if the request names one.
    pub via: Option<NodeId>,
}

/// An answer of the store's HTTP interface.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CurlAnswer {
    /// The HTTP status.
    pub status: u16,
    pub body: String,
}

impl Curl {
    /// Reads a URL; `None` where it is none.
    pub(super) fn parse(url: &str) -> Option<Self> {
        let rest = url.strip_prefix("http://").unwrap_or(url);
        let (host, path) = rest.split_once('/')?;
        let name = host.split_once(':').map_or(host, |(name, _)| name);
        let via = node(name);
        if via.is_none() && name != "localhost" && name != "127.0.0.1" {
            return None;
        }
        let (path, query) = path.split_once('?').unwrap_or((path, ""));
        let request = Self::from_request(path, &decode_form(query));
        Some(Self { via: request.via.or(via), ..request })
    }

    /// Parses an HTTP request: the path without its first slash, and the parameters from the query or the body.
    pub fn from_request(path: &str, parameters: &[(String, String)]) -> Self {
        match read(path, parameters) {
            Ok((operation, via)) => Self { call: Ok(operation), via },
            Err(answer) => Self { call: Err(answer), via: None },
        }
    }
}

/// The node of a name such as `n3`.
fn node(name: &str) -> Option<NodeId> {
    name.strip_prefix('n').and_then(|digits| digits.parse().ok()).map(NodeId)
}

/// Parses a request. The error is the HTTP answer to a bad one.
fn read(
    path: &str,
    parameters: &[(String, String)],
) -> Result<(Operation, Option<NodeId>), CurlAnswer> {
    let known: &[&str] = match path {
        "set" => &["key", "value", "via"],
        "get" => &["key", "reads", "from"],
        _ => return Err(CurlAnswer { status: 404, body: "404 page not found".to_string() }),
    };
    check_names(parameters, known)?;
    let optional = |name: &str| {
        let found = parameters.iter().find(|(key, _)| key == name);
        found.map(|(_, value)| value.clone())
    };
    let required = |name: &str| {
        optional(name)
            .ok_or_else(|| CurlAnswer::bad_request(format!("the parameter `{name}` is missing")))
    };
    let refuse = |error: LimitError| CurlAnswer::bad_request(error.to_string());
    let named_node = |name: &str| match optional(name) {
        None => Ok(None),
        Some(value) => node(&value).map(Some).ok_or_else(|| {
            CurlAnswer::bad_request(format!("`{name}` must be a node such as n1, not `{value}`"))
        }),
    };
    let key = Key::new(required("key")?).map_err(refuse)?;
    if path == "set" {
        let value = Value::new(required("value")?).map_err(refuse)?;
        return Ok((Operation::Write(Command::Set { key, value }), named_node("via")?));
    }
    let consistency = optional("reads").map_or(Ok(Consistency::default()), |mode| {
        Consistency::ALL.into_iter().find(|known| known.name() == mode).ok_or_else(|| {
            let names = Consistency::ALL.map(Consistency::name).join(", ");
            CurlAnswer::bad_request(format!("`reads` must be one of {names}, not `{mode}`"))
        })
    })?;
    Ok((Operation::Read { key, consistency }, named_node("from")?))
}

/// Fails with an HTTP answer if a parameter is unknown or occurs twice.
fn check_names(parameters: &[(String, String)], known: &[&'static str]) -> Result<(), CurlAnswer> {
    for (place, (name, _)) in parameters.iter().enumerate() {
        if !known.contains(&name.as_str()) {
            let meant = nearest(name, known).map_or_else(
                || format!("use one of {}", known.join(", ")),
                |meant| format!("did you mean `{meant}`?"),
            );
            let name: String = name.chars().take(40).collect();
            let body = format!("there is no parameter `{name}` here: {meant}");
            return Err(CurlAnswer::bad_request(body));
        }
        if parameters[..place].iter().any(|(before, _)| before == name) {
            return Err(CurlAnswer::bad_request(format!("the parameter `{name}` occurs twice")));
        }
    }
    Ok(())
}

impl CurlAnswer {
    /// The answer to a malformed request.
    pub fn bad_request(body: String) -> Self {
        Self { status: 400, body }
    }

    /// The answer where the cluster can't be asked, or does not answer.
    pub fn unavailable(body: String) -> Self {
        Self { status: 503, body }
    }

    /// Translates the cluster's answer to an HTTP answer.
    pub fn from_answer(answer: &Answer) -> Self {
        let (status, body) = match answer {
            Answer::Outcome(Outcome::Written | Outcome::Deleted) => {
                (200, r#"{"status":"success"}"#.to_string())
            }
            Answer::Value(Some(value)) => (200, format!("{{\"value\":{}}}", json(value.as_str()))),
            Answer::Value(None) | Answer::Outcome(Outcome::NotFound) => {
                (404, "Key not found".to_string())
            }
            // The status of a compare and set whose expectation has failed.
            Answer::Outcome(Outcome::Mismatch(_)) => (412, answer.to_string()),
            other => return Self::unavailable(other.to_string()),
        };
        Self { status, body }
    }

    /// The lines that a terminal shows: the body, after the status where that is no success.
    pub fn lines(&self) -> Vec<String> {
        let status = (self.status != 200).then(|| format!("HTTP status {}", self.status));
        status.into_iter().chain([self.body.clone()]).collect()
    }
}

fn json(text: &str) -> String {
    serde_json::to_string(text).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_originals_urls_are_understood() {
        let curl = Curl::parse("http://localhost:8080/set?key=my+Key&value=a%26b").unwrap();
        assert_eq!(curl.call.unwrap().to_string(), "set \"my Key\" a&b");
        let get = Curl::parse("http://n3:8080/get?key=k").unwrap();
        assert_eq!((get.call.unwrap().to_string().as_str(), get.via), ("get k", Some(NodeId(3))));
        assert_eq!(Curl::parse("http://example.org/get?key=k"), None);
    }

    #[test]
    fn bad_requests_are_answered_at_once() {
        let status = |url| Curl::parse(url).unwrap().call.unwrap_err().status;
        assert_eq!(status("http://localhost:8080/set?key=k"), 400);
        assert_eq!(status("http://localhost:8080/get"), 400);
        assert_eq!(status("http://localhost:8080/get?key="), 400);
        assert_eq!(status("http://localhost:8080/shutdown"), 404);
    }

    #[test]
    fn a_read_says_how_it_reads_and_a_request_whom_it_asks() {
        let url = "http://localhost:8080/get?key=k&reads=stale&from=n3";
        let curl = Curl::parse(url).unwrap();
        let is_stale =
            |call| matches!(call, Operation::Read { consistency: Consistency::Stale, .. });
        assert!(is_stale(curl.call.unwrap()) && curl.via == Some(NodeId(3)));
        let curl = Curl::parse("http://n1:8080/set?key=k&value=v&via=n2").unwrap();
        assert_eq!(curl.via, Some(NodeId(2)));
    }

    #[test]
    fn what_is_not_understood_is_named() {
        let body = |path| {
            let url = format!("http://localhost:8080/{path}");
            Curl::parse(&url).unwrap().call.unwrap_err().body
        };
        assert_eq!(body("set?key=k"), "the parameter `value` is missing");
        let vlaue = "there is no parameter `vlaue` here: did you mean `value`?";
        assert_eq!(body("set?key=k&vlaue=v"), vlaue);
        let ttl = "there is no parameter `ttl` here: use one of key, value, via";
        assert_eq!(body("set?key=k&value=v&ttl=3"), ttl);
        assert_eq!(body("get?key=k&key=l"), "the parameter `key` occurs twice");
        let reads = "`reads` must be one of linearizable, lease, leader, stale, not `fast`";
        assert_eq!(body("get?key=k&reads=fast"), reads);
        assert_eq!(body("get?key=k&from=3"), "`from` must be a node such as n1, not `3`");
    }

    #[test]
    fn answers_are_the_originals() {
        let body = |answer| CurlAnswer::from_answer(&answer).lines();
        assert_eq!(body(Answer::Outcome(Outcome::Written)), [r#"{"status":"success"}"#]);
        let value = Answer::Value(Some(Value::new("a\"b").unwrap()));
        assert_eq!(body(value), [r#"{"value":"a\"b"}"#]);
        assert_eq!(body(Answer::Value(None)), ["HTTP status 404", "Key not found"]);
    }
}
