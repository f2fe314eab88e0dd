//! The store's HTTP API, which both the server and the `curl` command in scripts use. Its routes
//! and responses follow those of the small Go store that Kvorum grew out of.
//!
//! For example, `curl "http://localhost:8080/set?key=k&value=v"` writes a key, and `/get?key=k`
//! reads it. To send a request to a specific node, use the node's name as the host. The parameters
//! `reads=stale`, `from=n3`, and `via=n3` mean the same as they do in the script language.

mod listing;
mod parameters;
mod route;

use kvorum_raft::store::Outcome;
use kvorum_raft::{Change, NodeId, Refusal};
use kvorum_sim::cluster::{Answer, Cluster, Operation};

pub use listing::{Listing, served_store};
pub use parameters::{parameter_text, parse_form};
pub use route::{Route, action_of};

const SUCCESS_BODY: &str = r#"{"status":"success"}"#;

/// A parsed request to the store's HTTP API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Curl {
    /// The operation to send to the cluster, or the response if it's already known, as it is for a
    /// listing or a bad request.
    pub call: Result<Operation, CurlAnswer>,
    /// The node to send the operation to, if the request names one.
    pub via: Option<NodeId>,
}

/// A response from the store's HTTP API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CurlAnswer {
    pub status: u16,
    pub body: String,
}

/// Parses the URL in a `curl` command. Returns `None` if the URL doesn't point to the store, and an
/// error response if it does but the request is invalid.
pub(super) fn parse_url(method: &str, url: &str) -> Option<Result<Route, CurlAnswer>> {
    let url = url.strip_prefix("http://").unwrap_or(url);
    let (authority, path_and_query) = url.split_once('/')?;
    let host = authority.split_once(':').map_or(authority, |(host, _port)| host);
    let host_node = route::parse_node_name(host);
    if host_node.is_none() && host != "localhost" && host != "127.0.0.1" {
        return None;
    }

    let (path, query) = path_and_query.split_once('?').unwrap_or((path_and_query, ""));
    let mut route = Route::check_method(method, path)
        .and_then(|()| Route::parse(path, &parse_form(query.as_bytes())?));

    // A `via` or `from` parameter takes precedence over the host.
    if let Ok(Route::Request(_, via)) = &mut route {
        *via = via.or(host_node);
    }
    Some(route)
}

impl Curl {
    /// Parses an HTTP request from its path, without the leading slash, and the parameters in its
    /// query or body.
    pub fn from_request(path: &str, parameters: &[(String, String)]) -> Self {
        Self::of(Route::parse(path, parameters), None)
    }

    /// Converts a route to an operation or an immediate response. Adding a node and listing keys
    /// both need `cluster`. Any route that can't be handled here gets a 404 response.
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
                let reason =
                    "only the Kvorum server can handle this request, so send it from a terminal";
                Err(CurlAnswer { status: 404, body: reason.to_string() })
            }
            (Err(answer), _) => Err(answer),
        };
        Self { call, via: None }
    }
}

/// Builds the HTTP response for a finished operation. Unlike [`CurlAnswer::from_answer`], which is
/// used for the participants in a class, this handles membership changes and reports conflicts with
/// status 409.
pub fn http_answer(operation: &Operation, answer: &Answer) -> CurlAnswer {
    let (status, body) = match (answer, operation) {
        (Answer::Changed, Operation::Change(Change::Add(node))) => {
            (200, format!(r#"{{"status":"success","node":"{node}"}}"#))
        }
        (Answer::Changed, _) => (200, SUCCESS_BODY.to_string()),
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

impl CurlAnswer {
    pub fn bad_request(body: String) -> Self {
        Self { status: 400, body }
    }

    /// Creates the response for when the cluster can't be reached or doesn't respond.
    pub fn unavailable(body: String) -> Self {
        Self { status: 503, body }
    }

    /// Converts the result of a read or write to an HTTP response. Any other result becomes a 503.
    pub fn from_answer(answer: &Answer) -> Self {
        let (status, body) = match answer {
            Answer::Outcome(Outcome::Written | Outcome::Deleted) => (200, SUCCESS_BODY.to_string()),
            Answer::Value(Some(value)) => {
                (200, format!("{{\"value\":{}}}", json_string(value.as_str())))
            }
            Answer::Value(None) | Answer::Outcome(Outcome::NotFound) => {
                (404, "Key not found".to_string())
            }
            // A compare-and-set found a different value, so its precondition failed.
            Answer::Outcome(Outcome::Mismatch(_)) => (412, answer.to_string()),
            other => return Self::unavailable(other.to_string()),
        };
        Self { status, body }
    }

    /// Returns the lines to print for a `curl` command: the status, unless it's 200, and the body.
    pub fn lines(&self) -> Vec<String> {
        if self.status == 200 {
            vec![self.body.clone()]
        } else {
            vec![format!("HTTP status {}", self.status), self.body.clone()]
        }
    }
}

fn json_string(text: &str) -> String {
    serde_json::to_string(text).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use kvorum_raft::store::Value;
    use kvorum_sim::cluster::Consistency;

    use super::*;

    fn parse(url: &str) -> Option<Curl> {
        parse_url("GET", url).map(|route| Curl::of(route, None))
    }

    #[test]
    fn a_set_url_becomes_a_write_with_its_parameters_decoded() {
        let curl = parse("http://localhost:8080/set?key=my+Key&value=a%26b").unwrap();

        assert_eq!(curl.call.unwrap().to_string(), "set \"my Key\" a&b");
    }

    #[test]
    fn a_node_name_as_the_host_selects_that_node() {
        let curl = parse("http://n3:8080/get?key=k").unwrap();

        assert_eq!(curl.call.unwrap().to_string(), "get k");
        assert_eq!(curl.via, Some(NodeId(3)));
    }

    #[test]
    fn a_url_with_an_unrelated_host_does_not_parse() {
        assert_eq!(parse("http://example.org/get?key=k"), None);
    }

    #[test]
    fn a_bad_request_gets_an_error_status_without_reaching_the_cluster() {
        let status = |url| parse(url).unwrap().call.unwrap_err().status;

        assert_eq!(status("http://localhost:8080/set?key=k"), 400);
        assert_eq!(status("http://localhost:8080/set?key=k&value=Köln-50%de"), 400);
        assert_eq!(status("http://localhost:8080/get"), 400);
        assert_eq!(status("http://localhost:8080/get?key="), 400);
        assert_eq!(status("http://localhost:8080/shutdown"), 404);
    }

    #[test]
    fn a_read_can_choose_its_consistency_and_its_node() {
        let curl = parse("http://localhost:8080/get?key=k&reads=stale&from=n3").unwrap();

        assert!(matches!(curl.call, Ok(Operation::Read { consistency: Consistency::Stale, .. })));
        assert_eq!(curl.via, Some(NodeId(3)));
    }

    #[test]
    fn the_via_parameter_overrides_the_host() {
        let curl = parse("http://n1:8080/set?key=k&value=v&via=n2").unwrap();

        assert_eq!(curl.via, Some(NodeId(2)));
    }

    #[test]
    fn an_error_response_names_the_offending_parameter() {
        for (path, expected) in [
            ("set?key=k", expect!["the parameter `value` is missing"]),
            ("set?key=k&vlaue=v", expect!["unknown parameter `vlaue`; did you mean `value`?"]),
            (
                "set?key=k&value=v&ttl=3",
                expect!["unknown parameter `ttl`; the valid ones are key, value, expected, via"],
            ),
            ("get?key=k&key=l", expect!["the parameter `key` was given more than once"]),
            (
                "get?key=k&reads=fast",
                expect!["`reads` must be one of linearizable, lease, leader, stale, not `fast`"],
            ),
            ("get?key=k&from=3", expect!["`from` must be a node such as n1, not `3`"]),
        ] {
            let curl = parse(&format!("http://localhost:8080/{path}")).unwrap();

            expected.assert_eq(&curl.call.unwrap_err().body);
        }
    }

    #[test]
    fn a_response_is_json_unless_the_key_is_missing() {
        let body = |answer| CurlAnswer::from_answer(&answer).lines();

        assert_eq!(body(Answer::Outcome(Outcome::Written)), [r#"{"status":"success"}"#]);

        let value = Answer::Value(Some(Value::new("a\"b").unwrap()));
        assert_eq!(body(value), [r#"{"value":"a\"b"}"#]);

        assert_eq!(body(Answer::Value(None)), ["HTTP status 404", "Key not found"]);
    }
}
