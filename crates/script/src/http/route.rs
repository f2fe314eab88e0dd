//! The routes of the store's HTTP interface, with their methods and parameters.

use kvorum_raft::store::{ClientId, Command, Key, Value};
use kvorum_raft::{Change, NodeId};
use kvorum_sim::cluster::{Action, Consistency, Operation};

use super::{CurlAnswer, Listing};
use crate::spelling::nearest;

/// The meaning of an HTTP request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Route {
    /// A client's operation, and the node to send it to if the request names one.
    Request(Operation, Option<NodeId>),
    /// The cluster chooses the node's name.
    AddNode,
    List(Listing),
    Cluster,
    Health,
    /// Ends all faults and experiments.
    Repair,
}

impl Route {
    /// The methods that a path accepts. Paths have no first slash.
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

    pub fn check_method(method: &str, path: &str) -> Result<(), CurlAnswer> {
        let body = match method {
            _ if Self::methods(path).contains(&method) => return Ok(()),
            _ if path.starts_with("nodes") => {
                "use POST /nodes to add a node, DELETE /nodes/n3 to remove one, or GET \
                 /cluster to list them"
                    .into()
            }
            _ if path == "repair" => "/repair requires POST because it changes the cluster".into(),
            "HEAD" => "a HEAD request can't change the store; use GET or POST".into(),
            _ => format!("this path doesn't support {method}; use GET or POST"),
        };
        Err(CurlAnswer { status: 405, body })
    }

    /// Parses a request. The error is the HTTP answer to a bad one.
    pub fn parse(path: &str, parameters: &[(String, String)]) -> Result<Self, CurlAnswer> {
        let among = |known| check_names(parameters, known).map(|()| Parameters(parameters));
        if let Some(name) = path.strip_prefix("nodes/") {
            among(&[])?;
            let why = "the path must end with a node's name, as in /nodes/n3";
            let node = node(name).ok_or_else(|| CurlAnswer::bad_request(why.to_string()))?;
            return Ok(Self::Request(Operation::Change(Change::Remove(node)), None));
        }
        match path {
            "set" => set(among(&["key", "value", "expected", "via"])?),
            "get" => get(among(&["key", "reads", "from"])?),
            "delete" => delete(among(&["key", "via"])?),
            "keys" => keys(Parameters(parameters)),
            "dump" => among(&[]).map(|_| Self::List(Listing::Dump)),
            "nodes" => among(&[]).map(|_| Self::AddNode),
            "repair" => among(&[]).map(|_| Self::Repair),
            "health" => Ok(Self::Health),
            "cluster" => Ok(Self::Cluster),
            _ => Err(CurlAnswer { status: 404, body: "404 page not found".to_string() }),
        }
    }
}

/// The action that sends an operation. A node that is added also has to be started.
pub fn action_of(client: ClientId, operation: Operation, via: Option<NodeId>) -> Action {
    match operation {
        Operation::Change(Change::Add(node)) => Action::Add(node),
        Operation::Change(Change::Remove(node)) if via.is_none() => Action::Remove(node),
        operation => Action::Request { client, operation, via },
    }
}

fn set(parameters: Parameters<'_>) -> Result<Route, CurlAnswer> {
    let key = parameters.key()?;
    let new = value(parameters.required("value")?)?;
    let command = match parameters.optional("expected") {
        Some(old) => Command::Cas { key, old: value(old)?, new },
        None => Command::Set { key, value: new },
    };
    Ok(Route::Request(Operation::Write(command), parameters.node("via")?))
}

fn get(parameters: Parameters<'_>) -> Result<Route, CurlAnswer> {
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

fn delete(parameters: Parameters<'_>) -> Result<Route, CurlAnswer> {
    let command = Command::Delete { key: parameters.key()? };
    Ok(Route::Request(Operation::Write(command), parameters.node("via")?))
}

fn keys(parameters: Parameters<'_>) -> Result<Route, CurlAnswer> {
    // Programs may rely on `/keys` to ignore other parameters, so only a misspelled one is refused.
    const KNOWN: &[&str] = &["prefix", "after", "offset", "limit"];
    let is_meant = |name: &str| KNOWN.contains(&name) || nearest(name, KNOWN).is_some();
    let meant = parameters.0.iter().filter(|(name, _)| is_meant(name));
    check_names(&meant.cloned().collect::<Vec<_>>(), KNOWN)?;

    Ok(Route::List(Listing::Keys {
        prefix: parameters.optional("prefix").unwrap_or_default().to_string(),
        after: parameters.optional("after").unwrap_or_default().to_string(),
        offset: parameters.count("offset", 0)?.unwrap_or(0),
        limit: parameters.count("limit", 1)?.unwrap_or(usize::MAX),
    }))
}

fn value(text: &str) -> Result<Value, CurlAnswer> {
    Value::new(text).map_err(|why| CurlAnswer { status: 413, body: why.to_string() })
}

/// The node of a name such as `n3`.
pub(super) fn node(name: &str) -> Option<NodeId> {
    name.strip_prefix('n').and_then(|digits| digits.parse().ok()).map(NodeId)
}

#[derive(Clone, Copy)]
struct Parameters<'a>(&'a [(String, String)]);

impl<'a> Parameters<'a> {
    fn optional(self, name: &str) -> Option<&'a str> {
        self.0.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    fn required(self, name: &str) -> Result<&'a str, CurlAnswer> {
        self.optional(name)
            .ok_or_else(|| CurlAnswer::bad_request(format!("the parameter `{name}` is missing")))
    }

    fn count(self, name: &str, min: u64) -> Result<Option<usize>, CurlAnswer> {
        let Some(text) = self.optional(name) else { return Ok(None) };

        // Parse 64 bits, so that the app's 32-bit build accepts the same numbers as the server.
        match text.parse::<u64>() {
            Ok(count) if count >= min => Ok(Some(usize::try_from(count).unwrap_or(usize::MAX))),
            _ => Err(CurlAnswer::bad_request(format!(
                "`{name}` must be a whole number of at least {min}, not `{text}`"
            ))),
        }
    }

    fn key(self) -> Result<Key, CurlAnswer> {
        Key::new(self.required("key")?).map_err(|why| CurlAnswer::bad_request(why.to_string()))
    }

    fn node(self, name: &str) -> Result<Option<NodeId>, CurlAnswer> {
        let Some(text) = self.optional(name) else { return Ok(None) };
        node(text).map(Some).ok_or_else(|| {
            CurlAnswer::bad_request(format!("`{name}` must be a node such as n1, not `{text}`"))
        })
    }
}

/// Fails with an HTTP answer if a parameter is unknown or occurs twice.
fn check_names(parameters: &[(String, String)], known: &[&'static str]) -> Result<(), CurlAnswer> {
    for (place, (name, _)) in parameters.iter().enumerate() {
        if !known.contains(&name.as_str()) {
            let meant = match nearest(name, known) {
                Some(meant) => format!("did you mean `{meant}`?"),
                None if known.is_empty() => "this path doesn't take any".to_string(),
                None => format!("the valid ones are {}", known.join(", ")),
            };
            let name: String = name.chars().take(40).collect();
            let body = format!("unknown parameter `{name}`; {meant}");
            return Err(CurlAnswer::bad_request(body));
        }
        if parameters[..place].iter().any(|(before, _)| before == name) {
            return Err(CurlAnswer::bad_request(format!(
                "the parameter `{name}` was given more than once"
            )));
        }
    }
    Ok(())
}
