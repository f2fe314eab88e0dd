//! The store's HTTP interface, as lines of `curl`. Its routes and answers are those of the small
//! store in Go from which Kvorum grew.
//!
//! `curl "http://localhost:8080/set?key=k&value=v"` and `.../get?key=k`. A host named after a node
//! asks that node. Further parameters are `reads=stale`, and `from=n3` and `via=n3`, which mean
//! what they mean in the script language.

mod listing;
mod parameters;
mod route;

use kvorum_raft::store::Outcome;
use kvorum_raft::{Change, NodeId, Refusal};
use kvorum_sim::cluster::{Answer, Cluster, Operation};

pub use listing::{Listing, served_store};
pub use parameters::{parameter_text, parse_form};
pub use route::{Route, action_of};

/// A request to the store's HTTP interface.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Curl {
    /// The operation, or the immediate answer to a listing or a bad request.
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

/// Reads the URL of a `curl` line; `None` if it is no address of the store.
pub(super) fn parse_url(method: &str, url: &str) -> Option<Result<Route, CurlAnswer>> {
    let rest = url.strip_prefix("http://").unwrap_or(url);
    let (host, path) = rest.split_once('/')?;
    let name = host.split_once(':').map_or(host, |(name, _)| name);
    let node = route::node(name);
    if node.is_none() && name != "localhost" && name != "127.0.0.1" {
        return None;
    }
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    let mut route = Route::check_method(method, path)
        .and_then(|()| Route::parse(path, &parse_form(query.as_bytes())?));
    if let Ok(Route::Request(_, via)) = &mut route {
        *via = via.or(node);
    }
    Some(route)
}

impl Curl {
    /// Parses an HTTP request: the path without its first slash, and the parameters from the query
    /// or the body.
    pub fn from_request(path: &str, parameters: &[(String, String)]) -> Self {
        Self::of(Route::parse(path, parameters), None)
    }

    /// A listing, and the name of a new node, need a simulated cluster.
    pub(super) fn of(route: Result<Route, CurlAnswer>, cluster: Option<&Cluster>) -> Self {
        let call = match (route, cluster) {
            (Ok(Route::Request(operation, via)), _) => return Self { call: Ok(operation), via },
            (Ok(Route::AddNode), Some(cluster)) => {
                Ok(Operation::Change(Change::Add(cluster.next_node_id())))
            }
            (Ok(Route::List(listing)), Some(cluster)) if !cluster.has_programs() => {
                Err(listing.of_cluster(cluster))
            }
            (Ok(_), _) => {
                let body =
                    "only the Kvorum server can handle this request, so send it from a terminal"
                        .to_string();
                Err(CurlAnswer { status: 404, body })
            }
            (Err(answer), _) => Err(answer),
        };
        Self { call, via: None }
    }
}

/// The HTTP answer to an operation that has ended. A participant of a class gets
/// [`CurlAnswer::from_answer`] instead.
pub fn http_answer(operation: &Operation, answer: &Answer) -> CurlAnswer {
    let (status, body) = match (answer, operation) {
        (Answer::Changed, Operation::Change(Change::Add(node))) => {
            (200, format!(r#"{{"status":"success","node":"{node}"}}"#))
        }
        (Answer::Changed, _) => (200, SUCCESS.to_string()),
        (Answer::Refused(Refusal::LastServer), _) => {
            (409, format!("{answer}: add another node first"))
        }
        (Answer::Outcome(Outcome::Mismatch(_)) | Answer::Differed | Answer::Ended { .. }, _) => {
            (409, answer.to_string())
        }
        _ => return CurlAnswer::from_answer(answer),
    };
    CurlAnswer { status, body }
}

const SUCCESS: &str = r#"{"status":"success"}"#;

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
            Answer::Outcome(Outcome::Written | Outcome::Deleted) => (200, SUCCESS.to_string()),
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
    use kvorum_raft::store::Value;
    use kvorum_sim::cluster::Consistency;

    use super::*;

    fn parse(url: &str) -> Option<Curl> {
        parse_url("GET", url).map(|route| Curl::of(route, None))
    }

    #[test]
    fn the_originals_urls_are_understood() {
        let curl = parse("http://localhost:8080/set?key=my+Key&value=a%26b").unwrap();
        assert_eq!(curl.call.unwrap().to_string(), "set \"my Key\" a&b");
        let get = parse("http://n3:8080/get?key=k").unwrap();
        assert_eq!((get.call.unwrap().to_string().as_str(), get.via), ("get k", Some(NodeId(3))));
        assert_eq!(parse("http://example.org/get?key=k"), None);
    }

    #[test]
    fn bad_requests_are_answered_at_once() {
        let status = |url| parse(url).unwrap().call.unwrap_err().status;
        assert_eq!(status("http://localhost:8080/set?key=k"), 400);
        assert_eq!(status("http://localhost:8080/set?key=k&value=Köln-50%de"), 400);
        assert_eq!(status("http://localhost:8080/get"), 400);
        assert_eq!(status("http://localhost:8080/get?key="), 400);
        assert_eq!(status("http://localhost:8080/shutdown"), 404);
    }

    #[test]
    fn a_read_says_how_it_reads_and_a_request_whom_it_asks() {
        let url = "http://localhost:8080/get?key=k&reads=stale&from=n3";
        let curl = parse(url).unwrap();
        let is_stale =
            |call| matches!(call, Operation::Read { consistency: Consistency::Stale, .. });
        assert!(is_stale(curl.call.unwrap()) && curl.via == Some(NodeId(3)));
        let curl = parse("http://n1:8080/set?key=k&value=v&via=n2").unwrap();
        assert_eq!(curl.via, Some(NodeId(2)));
    }

    #[test]
    fn what_is_not_understood_is_named() {
        let body = |path| {
            let url = format!("http://localhost:8080/{path}");
            parse(&url).unwrap().call.unwrap_err().body
        };
        assert_eq!(body("set?key=k"), "the parameter `value` is missing");
        let vlaue = "unknown parameter `vlaue`; did you mean `value`?";
        assert_eq!(body("set?key=k&vlaue=v"), vlaue);
        let ttl = "unknown parameter `ttl`; the valid ones are key, value, expected, via";
        assert_eq!(body("set?key=k&value=v&ttl=3"), ttl);
        assert_eq!(body("get?key=k&key=l"), "the parameter `key` was given more than once");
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
