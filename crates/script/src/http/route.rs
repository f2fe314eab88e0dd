//! The routes of the store's HTTP API, with their methods and parameters.

use kvorum_raft::store::{ClientId, Command, Key, Value};
use kvorum_raft::{Change, NodeId};
use kvorum_sim::cluster::{Action, Consistency, Operation};

use super::{CurlAnswer, Listing};
use crate::spelling::closest_spelling;

/// An error response repeats at most this much of an unknown parameter's name.
const MAX_ECHOED_NAME_CHARS: usize = 40;

/// What an HTTP request asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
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
}

impl Route {
    /// Returns the methods that `path` accepts. Paths here have no leading slash.
    pub fn methods(path: &str) -> &'static [&'static str] {
        match path {
            "set" => &["GET", "POST"],
            "delete" => &["GET", "POST", "DELETE"],
            "nodes" | "repair" => &["POST"],
            // HAProxy's health checks use OPTIONS by default.
            "health" => &["GET", "HEAD", "POST", "OPTIONS"],
            _ if path.starts_with("nodes/") => &["DELETE"],
            _ => &["GET", "HEAD", "POST"],
        }
    }

    /// Checks that `path` accepts `method`. The error response says what to use instead.
    pub fn check_method(method: &str, path: &str) -> Result<(), CurlAnswer> {
        if Self::methods(path).contains(&method) {
            return Ok(());
        }

        let body = if path.starts_with("nodes") {
            "use POST /nodes to add a node, DELETE /nodes/n3 to remove one, or GET /cluster to \
             list them"
                .to_string()
        } else if path == "repair" {
            "/repair requires POST because it changes the cluster".to_string()
        } else if method == "HEAD" {
            "a HEAD request can't change the store; use GET or POST".to_string()
        } else {
            format!("this path doesn't support {method}; use GET or POST")
        };
        Err(CurlAnswer { status: 405, body })
    }

    /// Parses a request's path and parameters. The error is the response to send for a bad request.
    pub fn parse(path: &str, parameters: &[(String, String)]) -> Result<Self, CurlAnswer> {
        let allow_only = |names| check_names(parameters, names).map(|()| Parameters(parameters));

        if let Some(name) = path.strip_prefix("nodes/") {
            allow_only(&[])?;
            let Some(node) = parse_node_name(name) else {
                let problem = "the path must end with a node's name, as in /nodes/n3";
                return Err(CurlAnswer::bad_request(problem.to_string()));
            };
            return Ok(Self::Request(Operation::Change(Change::Remove(node)), None));
        }

        match path {
            "set" => parse_set(allow_only(&["key", "value", "expected", "via"])?),
            "get" => parse_get(allow_only(&["key", "reads", "from"])?),
            "delete" => parse_delete(allow_only(&["key", "via"])?),
            "keys" => parse_keys(Parameters(parameters)),
            "dump" => allow_only(&[]).map(|_| Self::List(Listing::Dump)),
            "nodes" => allow_only(&[]).map(|_| Self::AddNode),
            "repair" => allow_only(&[]).map(|_| Self::Repair),
            "health" => Ok(Self::Health),
            "cluster" => Ok(Self::Cluster),
            _ => Err(CurlAnswer { status: 404, body: "404 page not found".to_string() }),
        }
    }
}

/// Returns the simulator action that sends `operation`. Adding a node takes more than a plain
/// request, because the node also has to be started.
pub fn action_of(client: ClientId, operation: Operation, via: Option<NodeId>) -> Action {
    match operation {
        Operation::Change(Change::Add(node)) => Action::Add(node),
        Operation::Change(Change::Remove(node)) if via.is_none() => Action::Remove(node),
        operation => Action::Request { client, operation, via },
    }
}

/// Parses `/set`, which is a compare-and-set if it has an `expected` parameter.
fn parse_set(parameters: Parameters<'_>) -> Result<Route, CurlAnswer> {
    let key = parameters.key()?;
    let new = parse_value(parameters.required("value")?)?;
    let command = match parameters.optional("expected") {
        Some(old) => Command::Cas { key, old: parse_value(old)?, new },
        None => Command::Set { key, value: new },
    };
    Ok(Route::Request(Operation::Write(command), parameters.node("via")?))
}

fn parse_get(parameters: Parameters<'_>) -> Result<Route, CurlAnswer> {
    let key = parameters.key()?;
    let mode = parameters.optional("reads").unwrap_or(Consistency::default().name());
    let Some(consistency) = Consistency::ALL.into_iter().find(|known| known.name() == mode) else {
        let names = Consistency::ALL.map(Consistency::name).join(", ");
        return Err(CurlAnswer::bad_request(format!(
            "`reads` must be one of {names}, not `{mode}`"
        )));
    };
    Ok(Route::Request(Operation::Read { key, consistency }, parameters.node("from")?))
}

fn parse_delete(parameters: Parameters<'_>) -> Result<Route, CurlAnswer> {
    let command = Command::Delete { key: parameters.key()? };
    Ok(Route::Request(Operation::Write(command), parameters.node("via")?))
}

fn parse_keys(parameters: Parameters<'_>) -> Result<Route, CurlAnswer> {
    const NAMES: &[&str] = &["prefix", "after", "offset", "limit"];

    // Programs may rely on `/keys` ignoring other parameters, so reject only typos and duplicates.
    let resembles_valid_name =
        |name: &str| NAMES.contains(&name) || closest_spelling(name, NAMES).is_some();
    let relevant: Vec<(String, String)> =
        parameters.0.iter().filter(|(name, _)| resembles_valid_name(name)).cloned().collect();
    check_names(&relevant, NAMES)?;

    Ok(Route::List(Listing::Keys {
        prefix: parameters.optional("prefix").unwrap_or_default().to_string(),
        after: parameters.optional("after").unwrap_or_default().to_string(),
        offset: parameters.whole_number("offset", 0)?.unwrap_or(0),
        limit: parameters.whole_number("limit", 1)?.unwrap_or(usize::MAX),
    }))
}

fn parse_value(text: &str) -> Result<Value, CurlAnswer> {
    Value::new(text).map_err(|error| CurlAnswer { status: 413, body: error.to_string() })
}

/// Parses a name such as `n3`.
pub(super) fn parse_node_name(name: &str) -> Option<NodeId> {
    name.strip_prefix('n').and_then(|digits| digits.parse().ok()).map(NodeId)
}

#[derive(Clone, Copy)]
struct Parameters<'a>(&'a [(String, String)]);

impl<'a> Parameters<'a> {
    fn optional(self, name: &str) -> Option<&'a str> {
        self.0.iter().find(|(given, _)| given == name).map(|(_, value)| value.as_str())
    }

    fn required(self, name: &str) -> Result<&'a str, CurlAnswer> {
        self.optional(name)
            .ok_or_else(|| CurlAnswer::bad_request(format!("the parameter `{name}` is missing")))
    }

    /// Parses the optional parameter `name` as a whole number of at least `min`.
    fn whole_number(self, name: &str, min: u64) -> Result<Option<usize>, CurlAnswer> {
        let Some(text) = self.optional(name) else { return Ok(None) };

        // Parse 64 bits, so that the app's 32-bit build accepts the same numbers as the server.
        match text.parse::<u64>() {
            Ok(number) if number >= min => Ok(Some(usize::try_from(number).unwrap_or(usize::MAX))),
            _ => Err(CurlAnswer::bad_request(format!(
                "`{name}` must be a whole number of at least {min}, not `{text}`"
            ))),
        }
    }

    fn key(self) -> Result<Key, CurlAnswer> {
        Key::new(self.required("key")?).map_err(|error| CurlAnswer::bad_request(error.to_string()))
    }

    /// Parses the optional parameter `name` as a node's name.
    fn node(self, name: &str) -> Result<Option<NodeId>, CurlAnswer> {
        let Some(text) = self.optional(name) else { return Ok(None) };
        parse_node_name(text).map(Some).ok_or_else(|| {
            CurlAnswer::bad_request(format!("`{name}` must be a node such as n1, not `{text}`"))
        })
    }
}

/// Rejects a parameter that isn't one of `valid_names` or that appears more than once.
fn check_names(
    parameters: &[(String, String)],
    valid_names: &[&'static str],
) -> Result<(), CurlAnswer> {
    for (index, (name, _)) in parameters.iter().enumerate() {
        if !valid_names.contains(&name.as_str()) {
            return Err(unknown_parameter_error(name, valid_names));
        }

        let is_duplicate = parameters[..index].iter().any(|(earlier, _)| earlier == name);
        if is_duplicate {
            let problem = format!("the parameter `{name}` was given more than once");
            return Err(CurlAnswer::bad_request(problem));
        }
    }
    Ok(())
}

/// Builds an error response that suggests a similar name, or else lists the valid ones.
fn unknown_parameter_error(name: &str, valid_names: &[&'static str]) -> CurlAnswer {
    let hint = match closest_spelling(name, valid_names) {
        Some(suggestion) => format!("did you mean `{suggestion}`?"),
        None if valid_names.is_empty() => "this path doesn't take any".to_string(),
        None => format!("the valid ones are {}", valid_names.join(", ")),
    };
    let name: String = name.chars().take(MAX_ECHOED_NAME_CHARS).collect();
    CurlAnswer::bad_request(format!("unknown parameter `{name}`; {hint}"))
}
