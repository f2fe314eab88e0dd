//! The API's endpoints, with their methods and parameters.

use kvorum_raft::store::{ClientId, Command, Expected, KeyChange};
use kvorum_raft::{Change, NodeId};
use kvorum_sim::cluster::{Action, Consistency, Operation};
use serde::{Deserialize, Serialize};

use super::parameters::{MAX_COUNT, Parameters, parse_node_name, to_ttl};
use super::{ApiResponse, Listing, Watch, WatchTarget, WatchedPrefix, parse_form, txn};

/// A valid HTTP request, after parsing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Route {
    /// A client's operation, and the node to send it to if the request names one.
    Request(Operation, Option<NodeId>),
    /// Adds a node, whose name the cluster chooses.
    AddNode,
    List(Listing),
    Cluster,
    Health,
    /// Ends all faults and experiments.
    Repair,
    Watch(Watch),
    /// Makes every later revision higher than any that another store can have given out so far.
    SkipRevisions,
}

/// A request that the server has parsed, on its way to whichever side is running the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveRequest {
    pub route: Route,
    /// The simulated client that sends the request, or `None` if any free one will do.
    pub client: Option<ClientId>,
    /// Whether an HTTP client is waiting for the response. A tab speeds up for a stream of those.
    pub is_http: bool,
}

impl LiveRequest {
    pub fn http(route: Route) -> Self {
        Self { route, client: None, is_http: true }
    }
}

struct Endpoint {
    /// The path without its leading slash.
    path: &'static str,
    methods: &'static [&'static str],
    /// Parses a request's actual path and its parameters.
    parse: fn(&str, Parameters<'_>) -> Result<Route, ApiResponse>,
}

const READ_METHODS: &[&str] = &["GET", "HEAD", "POST"];

/// This stands for every path that starts with `nodes/`.
const NODE_PATH: &str = "nodes/{node}";

/// The whole API. Each path also needs a proxy in `Trunk.toml`.
static ENDPOINTS: &[Endpoint] = &[
    Endpoint { path: "set", methods: &["GET", "POST"], parse: parse_set },
    Endpoint { path: "get", methods: READ_METHODS, parse: parse_get },
    Endpoint { path: "delete", methods: &["GET", "POST", "DELETE"], parse: parse_delete },
    Endpoint { path: "renew", methods: &["GET", "POST"], parse: parse_renew },
    Endpoint { path: "txn", methods: &["POST"], parse: parse_txn },
    Endpoint { path: "watch", methods: READ_METHODS, parse: parse_watch },
    Endpoint { path: "keys", methods: READ_METHODS, parse: parse_keys },
    Endpoint {
        path: "dump",
        methods: READ_METHODS,
        parse: |_, parameters| parameters.allow_only(&[]).map(|()| Route::List(Listing::Dump)),
    },
    Endpoint { path: "cluster", methods: READ_METHODS, parse: |_, _| Ok(Route::Cluster) },
    Endpoint {
        path: "health",
        // HAProxy's health checks use OPTIONS by default.
        methods: &["GET", "HEAD", "POST", "OPTIONS"],
        parse: |_, _| Ok(Route::Health),
    },
    Endpoint {
        path: "nodes",
        methods: &["POST"],
        parse: |_, parameters| parameters.allow_only(&[]).map(|()| Route::AddNode),
    },
    Endpoint { path: NODE_PATH, methods: &["DELETE"], parse: parse_remove_node },
    Endpoint {
        path: "repair",
        methods: &["POST"],
        parse: |_, parameters| parameters.allow_only(&[]).map(|()| Route::Repair),
    },
    Endpoint {
        path: "skip-revisions",
        methods: &["POST"],
        parse: |_, parameters| parameters.allow_only(&[]).map(|()| Route::SkipRevisions),
    },
];

fn find_endpoint(path: &str) -> Option<&'static Endpoint> {
    let path = if path.starts_with("nodes/") { NODE_PATH } else { path };
    ENDPOINTS.iter().find(|endpoint| endpoint.path == path)
}

impl Route {
    /// `/txn` takes nested JSON instead of parameters, so its whole body is passed to
    /// [`Self::parse`] as a parameter with this name.
    pub const TXN_BODY: &str = "json";

    /// Returns the API's paths. Here and below, a path has no leading slash.
    pub fn paths() -> impl Iterator<Item = &'static str> {
        ENDPOINTS.iter().map(|endpoint| endpoint.path)
    }

    pub fn is_path(path: &str) -> bool {
        find_endpoint(path).is_some()
    }

    /// Returns the methods that `path` accepts.
    pub fn methods(path: &str) -> &'static [&'static str] {
        find_endpoint(path).map_or(READ_METHODS, |endpoint| endpoint.methods)
    }

    /// Checks that `path` accepts `method`. The error response says what to use instead.
    pub fn check_method(method: &str, path: &str) -> Result<(), ApiResponse> {
        if Self::methods(path).contains(&method) {
            return Ok(());
        }

        let body = if path.starts_with("nodes") {
            "use POST /nodes to add a node, DELETE /nodes/n3 to remove one, or GET /cluster to \
             list them"
                .to_string()
        } else if path == "repair" || path == "skip-revisions" {
            format!("/{path} requires POST because it changes the cluster")
        } else if path == "txn" {
            "/txn requires POST, with the transaction as JSON in the body".to_string()
        } else if method == "HEAD" {
            "a HEAD request can't change the store; use GET or POST".to_string()
        } else {
            format!("this path doesn't support {method}; use GET or POST")
        };
        Err(ApiResponse::error(405, body))
    }

    /// Parses a request's path and parameters. The error is the response to send for a bad request.
    pub fn parse(path: &str, parameters: &[(String, String)]) -> Result<Self, ApiResponse> {
        let Some(endpoint) = find_endpoint(path) else {
            return Err(ApiResponse::error(404, "404 page not found".to_string()));
        };
        (endpoint.parse)(path, Parameters(parameters))
    }

    /// Parses a path with an optional query, such as `get?key=color`.
    pub fn parse_with_query(path_and_query: &str) -> Result<Self, ApiResponse> {
        let (path, query) = path_and_query.split_once('?').unwrap_or((path_and_query, ""));
        Self::parse(path, &parse_form(query.as_bytes())?)
    }

    /// Returns the request's command if it's a write.
    pub fn write(&self) -> Option<&Command> {
        if let Self::Request(Operation::Write(command), _) = self { Some(command) } else { None }
    }

    /// Whether the request uses more than a plain `set`, `get`, `delete`, `cas`, or list of keys.
    pub fn needs_revisions(&self) -> bool {
        match self {
            Self::Request(operation, _) => operation.needs_revisions(),
            Self::List(Listing::Keys { with_values, .. }) => *with_values,
            Self::Watch(_) | Self::SkipRevisions => true,
            Self::List(Listing::Dump)
            | Self::AddNode
            | Self::Cluster
            | Self::Health
            | Self::Repair => false,
        }
    }

    /// Whether the response tells the client a revision.
    pub fn reports_revisions(&self) -> bool {
        let is_about_key = matches!(self, Self::Request(operation, _) if operation.key().is_some());
        is_about_key || self.needs_revisions()
    }

    /// Whether the response can depend on the stored keys.
    pub fn depends_on_keys(&self) -> bool {
        !matches!(self, Self::Cluster)
    }
}

/// Returns the simulator action that sends `operation`. Adding a node takes more than a plain
/// request, because the node also has to be started.
pub fn action_of(client: ClientId, operation: Operation, via: Option<NodeId>) -> Action {
    match operation {
        Operation::Change(Change::Add(node)) => Action::Add(node),
        Operation::Change(Change::Remove(node)) if via.is_none() => Action::Remove(node),
        Operation::Write(_)
        | Operation::Read { .. }
        | Operation::Watch { .. }
        | Operation::Change(_) => Action::Request { client, operation, via },
    }
}

fn write_route(command: Command, parameters: Parameters<'_>) -> Result<Route, ApiResponse> {
    Ok(Route::Request(Operation::Write(command), parameters.node("via")?))
}

/// Parses `/set`, which is a compare-and-set if `expected` is its only option.
fn parse_set(_path: &str, parameters: Parameters<'_>) -> Result<Route, ApiResponse> {
    parameters.allow_only(&["key", "value", "expected", "revision", "ttl", "via", "client"])?;

    let key = parameters.key()?;
    let value = parameters.value("value")?;
    let ttl = parameters.optional("ttl").map(to_ttl).transpose()?;
    let conditions = parameters.conditions()?;
    let command = match (conditions.as_slice(), ttl) {
        ([Expected::Value(old)], None) => Command::Cas { key, old: old.clone(), new: value },
        _ => Command::single(KeyChange { key, value: Some(value), ttl }, conditions),
    };
    write_route(command, parameters)
}

fn parse_get(_path: &str, parameters: Parameters<'_>) -> Result<Route, ApiResponse> {
    parameters.allow_only(&["key", "reads", "from", "client"])?;

    let key = parameters.key()?;
    let mode = parameters.optional("reads").unwrap_or(Consistency::default().name());
    let Some(consistency) = Consistency::ALL.into_iter().find(|known| known.name() == mode) else {
        let names = Consistency::ALL.map(Consistency::name).join(", ");
        return Err(ApiResponse::bad_request(format!(
            "`reads` must be one of {names}, not `{mode}`"
        )));
    };
    Ok(Route::Request(Operation::Read { key, consistency }, parameters.node("from")?))
}

fn parse_delete(_path: &str, parameters: Parameters<'_>) -> Result<Route, ApiResponse> {
    parameters.allow_only(&["key", "expected", "revision", "via", "client"])?;

    let change = KeyChange { key: parameters.key()?, value: None, ttl: None };
    write_route(Command::single(change, parameters.conditions()?), parameters)
}

fn parse_renew(_path: &str, parameters: Parameters<'_>) -> Result<Route, ApiResponse> {
    parameters.allow_only(&["key", "revision", "via", "client"])?;

    let key = parameters.key()?;
    let Some(revision) = parameters.revision()? else {
        let problem = "the parameter `revision` is missing; use the Kvorum-Revision header from \
                       the response to your write";
        return Err(ApiResponse::bad_request(problem.to_string()));
    };
    write_route(Command::Renew { key, revision }, parameters)
}

fn parse_txn(_path: &str, parameters: Parameters<'_>) -> Result<Route, ApiResponse> {
    // The client didn't give the body its name, so an error mustn't list that as a parameter.
    let in_query = parameters.0.iter().filter(|(name, _)| name != Route::TXN_BODY);
    Parameters(&Vec::from_iter(in_query.cloned())).allow_only(&["via", "client"])?;
    parameters.allow_only(&[Route::TXN_BODY, "via", "client"])?;

    let txn = txn::parse_body(parameters.optional(Route::TXN_BODY).unwrap_or_default())?;
    write_route(txn.into(), parameters)
}

fn parse_watch(_path: &str, parameters: Parameters<'_>) -> Result<Route, ApiResponse> {
    parameters.allow_only(&["key", "prefix", "limit", "revision", "wait", "client"])?;

    let limit = parameters.whole_number("limit", 1)?;
    let target = match (parameters.optional("key"), parameters.optional("prefix")) {
        (Some(_), None) if limit.is_some() => {
            return Err(ApiResponse::bad_request("`limit` only works with `prefix`".to_string()));
        }
        (Some(_), None) => WatchTarget::Key(parameters.key()?),
        (None, Some(text)) => WatchTarget::Prefix(WatchedPrefix {
            text: text.to_string(),
            limit: limit.unwrap_or(MAX_COUNT),
        }),
        (None, None) | (Some(_), Some(_)) => {
            return Err(ApiResponse::bad_request("give either `key` or `prefix`".to_string()));
        }
    };
    Ok(Route::Watch(Watch { target, seen: parameters.revision()?, wait: parameters.wait()? }))
}

fn parse_keys(_path: &str, parameters: Parameters<'_>) -> Result<Route, ApiResponse> {
    parameters.allow_only(&["prefix", "after", "offset", "limit", "values", "client"])?;

    Ok(Route::List(Listing::Keys {
        prefix: parameters.optional("prefix").unwrap_or_default().to_string(),
        after: parameters.optional("after").unwrap_or_default().to_string(),
        offset: parameters.whole_number("offset", 0)?.unwrap_or(0),
        limit: parameters.whole_number("limit", 1)?.unwrap_or(MAX_COUNT),
        with_values: parameters.flag("values")?,
    }))
}

fn parse_remove_node(path: &str, parameters: Parameters<'_>) -> Result<Route, ApiResponse> {
    parameters.allow_only(&[])?;

    let Some(node) = path.strip_prefix("nodes/").and_then(parse_node_name) else {
        let problem = "the path must end with a node's name, as in /nodes/n3";
        return Err(ApiResponse::bad_request(problem.to_string()));
    };
    Ok(Route::Request(Operation::Change(Change::Remove(node)), None))
}
