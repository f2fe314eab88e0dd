//! Builds the API's responses. Every kind of cluster reports its results through these functions,
//! so they all respond alike.

use kvorum_raft::store::{Key, Outcome, Revision};
use kvorum_raft::{Change, NodeId, Refusal};
use kvorum_sim::cluster::{Action, ActionError, Answer, Operation};
use serde::{Deserialize, Serialize};

const SUCCESS_BODY: &str = r#"{"status":"success"}"#;

/// A response from the store's HTTP API. The body is JSON if the status is 200, and otherwise
/// explains the problem in plain text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CurlAnswer {
    pub status: u16,
    pub body: String,
    /// The value of the [`Self::REVISION_HEADER`], which every response about one key has.
    pub revision: Option<Revision>,
}

/// Builds the response to a finished operation from its answer and the revision that came with it.
pub fn http_answer(
    operation: &Operation,
    answer: &Answer,
    revision: Option<Revision>,
) -> CurlAnswer {
    match operation {
        Operation::Watch { key, .. }
            if let (Answer::Value(value), Some(revision)) = (answer, revision) =>
        {
            CurlAnswer::watched_key(key, value.as_ref().map(|value| value.as_str()), revision)
        }
        Operation::Write(command) if !command.has_one_key() => match revision {
            Some(revision) if *answer == Answer::Outcome(Outcome::Written) => {
                CurlAnswer::ok(format!(r#"{{"status":"success","revision":{revision}}}"#))
            }
            Some(_) | None => without_revision(operation, answer),
        },
        Operation::Write(_)
        | Operation::Read { .. }
        | Operation::Watch { .. }
        | Operation::Change(_) => without_revision(operation, answer).with_revision(revision),
    }
}

fn without_revision(operation: &Operation, answer: &Answer) -> CurlAnswer {
    match answer {
        Answer::Outcome(Outcome::Written | Outcome::Deleted) => CurlAnswer::success(),
        Answer::Value(Some(value)) => {
            CurlAnswer::ok(format!(r#"{{"value":{}}}"#, to_json(value.as_str())))
        }
        Answer::Changed => match operation {
            Operation::Change(Change::Add(node)) => {
                CurlAnswer::ok(format!(r#"{{"status":"success","node":"{node}"}}"#))
            }
            Operation::Change(_)
            | Operation::Write(_)
            | Operation::Read { .. }
            | Operation::Watch { .. } => CurlAnswer::success(),
        },

        Answer::Value(None) | Answer::Outcome(Outcome::NotFound) => {
            CurlAnswer::new(404, "Key not found".into())
        }
        Answer::Outcome(Outcome::Mismatch(_) | Outcome::Unmet(_))
        | Answer::Differed
        | Answer::Ended { .. } => CurlAnswer::new(409, answer.to_string()),
        Answer::Refused(Refusal::LastServer) => {
            CurlAnswer::new(409, format!("{answer}: add another node first"))
        }
        Answer::Outcome(Outcome::Forgotten | Outcome::Expired(_))
        | Answer::Refused(_)
        | Answer::Unknown
        | Answer::Unread
        | Answer::Failed(_) => CurlAnswer::unavailable(answer.to_string()),
    }
}

/// The body of the response to `/cluster`.
#[derive(Serialize)]
pub struct ClusterStatus<'a> {
    pub leader: Option<String>,
    pub nodes: Vec<NodeStatus<'a>>,
    /// The names of the properties that have been violated.
    pub broken: Vec<&'a str>,
}

/// One node in the response to `/cluster`. Only a real cluster has the optional fields.
#[derive(Default, Serialize)]
pub struct NodeStatus<'a> {
    pub name: String,
    /// A running node's role, such as `leader`, or else its status, such as `paused`.
    pub state: String,
    pub term: u64,
    pub member: Option<&'a str>,
    pub address: Option<&'a str>,
    pub problem: Option<&'a str>,
}

impl CurlAnswer {
    pub const REVISION_HEADER: &str = "Kvorum-Revision";

    pub fn new(status: u16, body: String) -> Self {
        Self { status, body, revision: None }
    }

    #[must_use]
    pub fn with_revision(self, revision: Option<Revision>) -> Self {
        Self { revision, ..self }
    }

    pub(super) fn ok(json: String) -> Self {
        Self::new(200, json)
    }

    /// The response to a change that has nothing else to report.
    pub fn success() -> Self {
        Self::ok(SUCCESS_BODY.into())
    }

    /// The response to `/skip-revisions` from anything but the built-in store.
    pub fn cannot_skip_revisions() -> Self {
        let problem =
            "/skip-revisions only works with the built-in store, so start Kvorum with --data";
        Self::new(501, problem.to_string())
    }

    /// The response to `/renew` for a key that has the right revision, but never expires.
    pub fn cannot_renew_permanent(key: &Key, revision: Revision) -> Self {
        let body =
            format!("not changed: {} is permanent, so it has no lifetime to renew", key.shown());
        Self::new(409, body).with_revision(Some(revision))
    }

    /// The response to `/cluster`.
    pub fn cluster(status: &ClusterStatus<'_>) -> Self {
        Self::ok(to_json(status))
    }

    /// The response to `/health` if the cluster can serve requests.
    pub fn healthy(warning: Option<&str>) -> Self {
        Self::ok(match warning {
            Some(warning) => format!(r#"{{"status":"healthy","warning":{}}}"#, to_json(warning)),
            None => r#"{"status":"healthy"}"#.into(),
        })
    }

    /// The response to `/repair`, which lists the actions that were performed.
    pub fn repaired<'a>(actions: impl Iterator<Item = &'a Action>) -> Self {
        let lines: Vec<String> = actions.map(Action::to_string).collect();
        Self::ok(format!(r#"{{"status":"success","done":{}}}"#, to_json(&lines)))
    }

    pub fn bad_request(body: String) -> Self {
        Self::new(400, body)
    }

    /// The response to a request whose `via` or `from` names a node that doesn't exist.
    pub fn unknown_via(node: NodeId) -> Self {
        Self::bad_request(ActionError::Unknown(node).to_string())
    }

    /// The response to a request to remove a node that doesn't exist.
    pub fn unknown_member(node: NodeId) -> Self {
        Self::new(404, format!("{}; see /cluster for a list of nodes", ActionError::Unknown(node)))
    }

    /// The response for when the cluster can't be reached or doesn't respond.
    pub fn unavailable(body: String) -> Self {
        Self::new(503, body)
    }

    /// The response for when `limit` requests are already waiting.
    pub fn busy(limit: usize) -> Self {
        Self::unavailable(format!(
            "the server is busy with {limit} other requests; try again later"
        ))
    }

    pub fn is_success(&self) -> bool {
        self.status == 200
    }

    /// Returns the lines to print for a `curl` command: the status, unless it's 200, and the body.
    pub fn lines(&self) -> Vec<String> {
        if self.is_success() {
            vec![self.body.clone()]
        } else {
            vec![format!("HTTP status {}", self.status), self.body.clone()]
        }
    }
}

pub(super) fn to_json(value: &(impl Serialize + ?Sized)) -> String {
    // This can't fail, because responses contain only strings, numbers, lists, and structs.
    serde_json::to_string(value).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use kvorum_raft::store::{Command, Value};

    use super::*;

    fn response_to(answer: Answer) -> Vec<String> {
        let operation = Operation::Write(Command::Delete { key: Key::new("k").unwrap() });
        http_answer(&operation, &answer, None).lines()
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
