//! The `curl` command in scripts.
//!
//! For example, `curl "http://localhost:8080/set?key=k&value=v"` writes a key, and `/get?key=k`
//! reads it. To send a request to a specific node, use the node's name as the host. The parameters
//! `reads=stale`, `from=n3`, and `via=n3` mean the same as they do in the script language.

use kvorum_api::{ApiResponse, Route, Watch, WatchTarget, copy_served_store, parse_node_name};
use kvorum_raft::store::TtlClock;
use kvorum_raft::{Change, NodeId};
use kvorum_sim::cluster::{Cluster, Operation};

/// The effect of a `curl` command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Curl {
    /// Sends an operation to the cluster, through the node that the request names, if any.
    Send { operation: Operation, via: Option<NodeId> },
    /// Prints a listing, which is read directly from the store.
    Listed(ApiResponse),
    /// Reports a bad request.
    Rejected(ApiResponse),
}

/// Parses the URL in a `curl` command. Returns `None` if the URL doesn't point to the store, and an
/// error response if it does but the request is invalid.
pub(crate) fn parse_url(method: &str, url: &str) -> Option<Result<Route, ApiResponse>> {
    let url = url.strip_prefix("http://").unwrap_or(url);
    let (authority, path_and_query) = url.split_once('/')?;
    let host = authority.split_once(':').map_or(authority, |(host, _port)| host);
    let host_node = parse_node_name(host);
    if host_node.is_none() && host != "localhost" && host != "127.0.0.1" {
        return None;
    }

    let path = path_and_query.split_once('?').map_or(path_and_query, |(path, _query)| path);
    let mut route =
        Route::check_method(method, path).and_then(|()| Route::parse_with_query(path_and_query));

    // A `via` or `from` parameter takes precedence over the host.
    if let Ok(Route::Request(operation, via)) = &mut route {
        *via = via.or(host_node);

        // A script may have no server to time its lifetimes, so they follow the simulated clock.
        if let Operation::Write(command) = operation {
            *command = command.clone().with_ttl_clock(TtlClock::Simulated);
        }
    }
    Some(route)
}

impl Curl {
    /// Decides what to do with a parsed URL. Adding a node and listing keys both need `cluster`.
    /// Any route that can't be handled here gets a 404 response.
    pub(crate) fn of(route: Result<Route, ApiResponse>, cluster: Option<&Cluster>) -> Self {
        match (route, cluster) {
            (Ok(Route::Request(operation, via)), _) => Self::Send { operation, via },
            (Ok(Route::Watch(Watch { target: WatchTarget::Key(key), seen, wait })), _) => {
                Self::Send { operation: Operation::Watch { key, seen, wait }, via: None }
            }
            (Ok(Route::AddNode), Some(cluster)) => {
                let operation = Operation::Change(Change::Add(cluster.next_node_id()));
                Self::Send { operation, via: None }
            }
            (Ok(Route::List(listing)), Some(cluster)) if !cluster.has_programs() => {
                Self::Listed(listing.of_store(&copy_served_store(cluster)))
            }
            (Ok(_), _) => {
                let reason =
                    "only the Kvorum server can handle this request, so send it from a terminal";
                Self::Rejected(ApiResponse::error(404, reason.to_string()))
            }
            (Err(response), _) => Self::Rejected(response),
        }
    }

    /// The operation that the command sends to the cluster, if any.
    pub fn operation(&self) -> Option<&Operation> {
        match self {
            Self::Send { operation, .. } => Some(operation),
            Self::Listed(_) | Self::Rejected(_) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use kvorum_sim::cluster::Consistency;

    use super::*;

    fn parse(url: &str) -> Option<Curl> {
        parse_url("GET", url).map(|route| Curl::of(route, None))
    }

    /// Returns the operation that a `curl` command sends, and the node that it's sent to.
    fn request_of(url: &str) -> (Operation, Option<NodeId>) {
        let Some(Curl::Send { operation, via }) = parse(url) else { panic!("{url} isn't sent") };
        (operation, via)
    }

    fn rejection_of(url: &str) -> ApiResponse {
        let Some(Curl::Rejected(response)) = parse(url) else { panic!("{url} isn't rejected") };
        response
    }

    #[test]
    fn a_set_url_becomes_a_write_with_its_parameters_decoded() {
        let (operation, _) = request_of("http://localhost:8080/set?key=my+Key&value=a%26b");

        assert_eq!(operation.to_string(), "set \"my Key\" a&b");
    }

    #[test]
    fn a_lifetime_in_a_script_follows_the_simulated_clock() {
        let (operation, _) = request_of("http://localhost:8080/set?key=k&value=v&ttl=5s");

        assert_eq!(operation.to_string(), "set k v ttl 5s");
    }

    #[test]
    fn a_node_name_as_the_host_selects_that_node() {
        let (operation, via) = request_of("http://n3:8080/get?key=k");

        assert_eq!(operation.to_string(), "get k");
        assert_eq!(via, Some(NodeId(3)));
    }

    #[test]
    fn a_url_with_an_unrelated_host_does_not_parse() {
        assert_eq!(parse("http://example.org/get?key=k"), None);
    }

    #[test]
    fn a_bad_request_gets_an_error_status_without_reaching_the_cluster() {
        let status = |url| rejection_of(url).status();

        assert_eq!(status("http://localhost:8080/set?key=k"), 400);
        assert_eq!(status("http://localhost:8080/set?key=k&value=100%acid"), 400);
        assert_eq!(status("http://localhost:8080/get"), 400);
        assert_eq!(status("http://localhost:8080/get?key="), 400);
        assert_eq!(status("http://localhost:8080/shutdown"), 404);
    }

    #[test]
    fn a_read_can_choose_its_consistency_and_its_node() {
        let (operation, via) = request_of("http://localhost:8080/get?key=k&reads=stale&from=n3");

        assert!(matches!(operation, Operation::Read { consistency: Consistency::Stale, .. }));
        assert_eq!(via, Some(NodeId(3)));
    }

    #[test]
    fn the_via_parameter_overrides_the_host() {
        let (_, via) = request_of("http://n1:8080/set?key=k&value=v&via=n2");

        assert_eq!(via, Some(NodeId(2)));
    }

    #[test]
    fn an_error_response_names_the_offending_parameter() {
        for (path, expected) in [
            ("set?key=k", expect!["the parameter `value` is missing"]),
            ("set?key=k&vlaue=v", expect!["unknown parameter `vlaue`; did you mean `value`?"]),
            (
                "get?key=k&cached=yes",
                expect!["unknown parameter `cached`; the valid ones are key, reads, from, client"],
            ),
            ("get?key=k&key=l", expect!["the parameter `key` was given more than once"]),
            (
                "get?key=k&reads=fast",
                expect!["`reads` must be one of linearizable, lease, leader, stale, not `fast`"],
            ),
            ("get?key=k&from=3", expect!["`from` must be a node such as n1, not `3`"]),
        ] {
            let response = rejection_of(&format!("http://localhost:8080/{path}"));

            expected.assert_eq(&response.into_text());
        }
    }
}
