//! The API's responses. Every kind of cluster reports its results through these types, so they all
//! respond alike.

use kvorum_raft::store::{Key, Outcome, Revision, Value};
use kvorum_raft::{Change, NodeId, Refusal};
use kvorum_sim::cluster::{ActionError, Answer, Operation};
use serde::{Deserialize, Serialize};

/// A response from the store's HTTP API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiResponse {
    pub body: ResponseBody,
    /// The value of the `Kvorum-Revision` header, which every response about one key has.
    pub revision: Option<Revision>,
}

/// The body of a response. An error is sent as plain text, and anything else with status 200.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ResponseBody {
    /// A change that has nothing else to report.
    Success,
    /// A transaction on several keys, and the revision that it gave them.
    Committed(Revision),
    NodeAdded(NodeId),
    Value(Value),
    Cluster(Box<ClusterStatus>),
    Healthy {
        warning: Option<String>,
    },
    /// The commands that `/repair` ran.
    Repaired(Vec<String>),
    /// A listing, or what a watch has found. It can be large and go to thousands of watchers, so
    /// it's formatted in advance, and they share the text.
    Formatted(Box<str>),
    Error {
        status: u16,
        message: String,
    },
}

/// The body of the response to `/cluster`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterStatus {
    pub leader: Option<String>,
    pub nodes: Vec<NodeStatus>,
    /// The names of the properties that have been violated.
    pub broken: Vec<String>,
}

/// One node in the response to `/cluster`. Only a real cluster has the optional fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStatus {
    pub name: String,
    /// A running node's role, such as `leader`, or else its status, such as `paused`.
    pub state: String,
    pub term: u64,
    pub member: Option<String>,
    pub address: Option<String>,
    pub problem: Option<String>,
}

impl From<ResponseBody> for ApiResponse {
    fn from(body: ResponseBody) -> Self {
        Self { body, revision: None }
    }
}

impl ApiResponse {
    /// The response to a finished operation, given its answer and the revision that came with it.
    pub fn of(operation: &Operation, answer: &Answer, revision: Option<Revision>) -> Self {
        let has_several_keys = operation.command().is_some_and(|command| !command.has_one_key());
        let response = match answer {
            Answer::Value(value)
                if let (Operation::Watch { key, .. }, Some(revision)) = (operation, revision) =>
            {
                Self::watched_key(key, value.as_ref().map(Value::as_str), revision)
            }
            Answer::Value(Some(value)) => ResponseBody::Value(value.clone()).into(),
            Answer::Outcome(Outcome::Written)
                if has_several_keys && let Some(revision) = revision =>
            {
                ResponseBody::Committed(revision).into()
            }
            Answer::Changed if let Operation::Change(Change::Add(node)) = operation => {
                ResponseBody::NodeAdded(*node).into()
            }
            Answer::Outcome(Outcome::Written | Outcome::Deleted) | Answer::Changed => {
                Self::success()
            }

            Answer::Value(None) | Answer::Outcome(Outcome::NotFound) => {
                Self::error(404, "Key not found".into())
            }
            Answer::Outcome(Outcome::Mismatch(_) | Outcome::Unmet(_))
            | Answer::Differed
            | Answer::Ended { .. } => Self::error(409, answer.to_string()),
            Answer::Refused(Refusal::LastServer) => {
                Self::error(409, format!("{answer}: add another node first"))
            }
            Answer::Outcome(Outcome::Forgotten | Outcome::Expired(_))
            | Answer::Refused(_)
            | Answer::Unknown
            | Answer::Unread
            | Answer::Failed(_) => Self::unavailable(answer.to_string()),
        };
        if has_several_keys { response } else { Self { revision, ..response } }
    }

    pub fn success() -> Self {
        ResponseBody::Success.into()
    }

    /// The response to `/health` if the cluster can serve requests.
    pub fn healthy(warning: Option<String>) -> Self {
        ResponseBody::Healthy { warning }.into()
    }

    pub fn error(status: u16, message: String) -> Self {
        ResponseBody::Error { status, message }.into()
    }

    /// The response to `/skip-revisions` from anything but the built-in store.
    pub fn cannot_skip_revisions() -> Self {
        let problem =
            "/skip-revisions only works with the built-in store, so start Kvorum with --data";
        Self::error(501, problem.to_string())
    }

    /// The response to `/renew` for a key that has the right revision, but never expires.
    pub fn cannot_renew_permanent(key: &Key, revision: Revision) -> Self {
        let message =
            format!("not changed: {} is permanent, so it has no lifetime to renew", key.shown());
        Self { revision: Some(revision), ..Self::error(409, message) }
    }

    pub fn bad_request(message: String) -> Self {
        Self::error(400, message)
    }

    /// The response to a request whose `via` or `from` names a node that doesn't exist.
    pub fn unknown_via(node: NodeId) -> Self {
        Self::bad_request(ActionError::Unknown(node).to_string())
    }

    /// The response to a request to remove a node that doesn't exist.
    pub fn unknown_member(node: NodeId) -> Self {
        Self::error(
            404,
            format!("{}; see /cluster for a list of nodes", ActionError::Unknown(node)),
        )
    }

    /// The response for when the cluster can't be reached or doesn't respond.
    pub fn unavailable(message: String) -> Self {
        Self::error(503, message)
    }

    /// The response for when `limit` requests are already waiting.
    pub fn busy(limit: usize) -> Self {
        Self::unavailable(format!(
            "the server is busy with {limit} other requests; try again later"
        ))
    }

    /// The response for when `limit` watches are already waiting.
    pub fn too_many_watches(limit: usize) -> Self {
        Self::unavailable(format!(
            "the server has reached its limit of {limit} watches; try again later"
        ))
    }

    pub fn status(&self) -> u16 {
        if let ResponseBody::Error { status, .. } = self.body { status } else { 200 }
    }

    pub fn is_success(&self) -> bool {
        self.status() == 200
    }

    /// The text of a [`ResponseBody::Formatted`]. It's empty for any other body.
    pub fn formatted_text(&self) -> &str {
        if let ResponseBody::Formatted(text) = &self.body { text } else { "" }
    }

    /// Writes the body as the client receives it, except for the final newline.
    pub fn into_text(self) -> String {
        match self.body {
            ResponseBody::Success => r#"{"status":"success"}"#.to_string(),
            ResponseBody::Committed(revision) => {
                format!(r#"{{"status":"success","revision":{revision}}}"#)
            }
            ResponseBody::NodeAdded(node) => format!(r#"{{"status":"success","node":"{node}"}}"#),
            ResponseBody::Value(value) => format!(r#"{{"value":{}}}"#, to_json(value.as_str())),
            ResponseBody::Cluster(status) => to_json(&status),
            ResponseBody::Healthy { warning: None } => r#"{"status":"healthy"}"#.to_string(),
            ResponseBody::Healthy { warning: Some(warning) } => {
                format!(r#"{{"status":"healthy","warning":{}}}"#, to_json(warning.as_str()))
            }
            ResponseBody::Repaired(commands) => {
                format!(r#"{{"status":"success","done":{}}}"#, to_json(&commands))
            }
            ResponseBody::Formatted(text) => text.into(),
            ResponseBody::Error { message, .. } => message,
        }
    }

    /// Returns the lines to print for a `curl` command: the status, unless it's 200, and the body.
    pub fn into_lines(self) -> Vec<String> {
        if self.is_success() {
            vec![self.into_text()]
        } else {
            vec![format!("HTTP status {}", self.status()), self.into_text()]
        }
    }
}

pub(super) fn to_json(value: &(impl Serialize + ?Sized)) -> String {
    // This can't fail, because responses contain only strings, numbers, lists, and structs.
    serde_json::to_string(value).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use kvorum_raft::store::Command;

    use super::*;

    fn response_to(answer: Answer) -> Vec<String> {
        let operation = Operation::Write(Command::Delete { key: Key::new("k").unwrap() });
        ApiResponse::of(&operation, &answer, None).into_lines()
    }

    #[test]
    fn a_response_is_json_unless_the_key_is_missing() {
        assert_eq!(response_to(Answer::Outcome(Outcome::Written)), [r#"{"status":"success"}"#]);

        let value = Answer::Value(Some(Value::new("a\"b").unwrap()));
        assert_eq!(response_to(value), [r#"{"value":"a\"b"}"#]);

        assert_eq!(response_to(Answer::Value(None)), ["HTTP status 404", "Key not found"]);
    }

    #[test]
    fn a_failed_compare_and_set_quotes_any_value_that_could_be_misread() {
        for (value, shown) in [
            ("green", "green"),
            ("green\n", r#""green\n""#),
            ("green ", r#""green ""#),
            ("\u{feff}green", r#""\u{feff}green""#),
            ("\"green\"", r#""\"green\"""#),
            ("", r#""""#),
        ] {
            let mismatch = Answer::Outcome(Outcome::Mismatch(Some(Value::new(value).unwrap())));

            let body = format!("not changed: the value is {shown}");
            assert_eq!(response_to(mismatch), ["HTTP status 409", &body]);
        }
    }
}
