//! Translates client operations to etcd's API, and records them in the journal.

use std::time::Duration;

use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command};
use kvorum_sim::cluster::{Consistency, Operation};
use kvorum_trace::TraceEventKind;
use kvorum_trace::trace::TraceAnswer;
use serde_json::{Value, json};

use super::api::{Api, ApiError, decoded, encoded, number};
use super::cluster::Cluster;
use crate::live::unanswered;

impl Cluster {
    /// Sends a client's request to `via` or to the leader, and waits for the answer.
    pub(super) async fn request(
        &self,
        client: ClientId,
        operation: &Operation,
        via: Option<NodeId>,
    ) -> TraceAnswer {
        let to = via.map_or_else(|| self.default_target(), |node| node.0);
        let answer = async {
            let Some(ports) = self.addresses.of_node(to) else { return unanswered(operation) };
            let timeout = self.options.pace.client_timeout();
            let answer = self.api.operate((to, &ports.url()), operation, timeout).await;
            answer.unwrap_or_else(|error| {
                if error.is_refused_without_effect() {
                    return TraceAnswer::Failed(error.to_string());
                }
                if error.is_out_of_space() {
                    // The write may have been stored, and the judge of linearizability relies on a failure having no effect.
                    let sentence = format!("{error}, in answer to `{operation}`");
                    self.journal.record(TraceEventKind::Problem { node: to, sentence });
                }
                unanswered(operation)
            })
        };
        self.requests.follow(client, operation, via, to, answer).await
    }

    /// The default target of a request: the leader, or any running member.
    fn default_target(&self) -> u32 {
        let leader = self.journal.leader().map(|node| node.0);
        let mut nodes = leader.into_iter().chain(self.addresses.all().into_keys());
        nodes.find(|node| self.processes.is_up(*node)).unwrap_or(1)
    }
}

impl Api {
    /// Performs a client's operation on the member with this number and URL.
    pub(super) async fn operate(
        &self,
        (node, url): (u32, &str),
        operation: &Operation,
        timeout: Duration,
    ) -> Result<TraceAnswer, ApiError> {
        let (path, body) = api_request(operation).ok_or(ApiError::Unanswered)?;
        match self.ask(url, path, &body, timeout).await {
            Ok(answer) => Ok(parse_response(operation, &answer)),
            // A learner serves only stale reads.
            Err(error) if error.says("for learner") => Ok(TraceAnswer::NoVote { node }),
            Err(error) => Err(error),
        }
    }
}

/// The API path and request body for an operation.
fn api_request(operation: &Operation) -> Option<(&'static str, Value)> {
    Some(match operation {
        Operation::Write(Command::Set { key, value }) => {
            ("kv/put", json!({ "key": encoded(key.as_str()), "value": encoded(value.as_str()) }))
        }
        Operation::Write(Command::Delete { key }) => {
            ("kv/deleterange", json!({ "key": encoded(key.as_str()) }))
        }
        Operation::Write(Command::Cas { key, old, new }) => {
            let key = encoded(key.as_str());
            let is_old = json!({ "target": "VALUE", "result": "EQUAL", "key": key, "value": encoded(old.as_str()) });
            let put = json!({ "requestPut": { "key": key, "value": encoded(new.as_str()) } });
            let get = json!({ "requestRange": { "key": key } });
            ("kv/txn", json!({ "compare": [is_old], "success": [put], "failure": [get] }))
        }
        Operation::Read { key, consistency } => {
            let serializable = *consistency == Consistency::Stale;
            ("kv/range", json!({ "key": encoded(key.as_str()), "serializable": serializable }))
        }
        Operation::Change(_) => return None,
    })
}

fn parse_response(operation: &Operation, answer: &Value) -> TraceAnswer {
    let value = |answer: &Value| {
        answer.get("kvs")?.get(0).map(|kv| decoded(kv, "value").unwrap_or_default())
    };
    match operation {
        Operation::Write(Command::Delete { .. }) if number(answer, "deleted") == 0 => {
            TraceAnswer::NotFound
        }
        Operation::Write(Command::Delete { .. }) => TraceAnswer::Deleted,
        Operation::Write(Command::Cas { .. }) if answer["succeeded"] != true => {
            let range = answer.pointer("/responses/0/response_range");
            TraceAnswer::Mismatch(range.and_then(value))
        }
        Operation::Read { .. } => TraceAnswer::Value(value(answer)),
        _ => TraceAnswer::Written,
    }
}
