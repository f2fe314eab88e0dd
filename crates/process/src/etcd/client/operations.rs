//! Translates a client's operation to etcd's API, and etcd's answer back.

use kvorum_raft::store::{self, Command};
use kvorum_sim::cluster::{Consistency, Operation};
use kvorum_trace::format::TraceAnswer;
use serde_json::{Value, json};

use super::failover::{Access, Target};
use super::{Client, ClientError};
use crate::etcd::api::{decoded, encoded, number};

impl Client {
    pub(super) async fn operate(
        &self,
        operation: &Operation,
        target: &Target,
    ) -> Result<TraceAnswer, ClientError> {
        let (path, body) = api_request(operation)
            .ok_or_else(|| ClientError::Refused("a client can't change the membership".into()))?;
        match self.send_raw(target, path, &body).await {
            Ok(answer) => parse_response(operation, &answer),
            // A learner serves only stale reads.
            Err(error) if error.says("for learner") => {
                Ok(TraceAnswer::NoVote { node: target.node.0 })
            }
            Err(error) => Err(self.classify(&error, Access::of(operation), target)),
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
            let is_old = json!({
                "target": "VALUE",
                "result": "EQUAL",
                "key": key,
                "value": encoded(old.as_str()),
            });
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

fn parse_response(operation: &Operation, answer: &Value) -> Result<TraceAnswer, ClientError> {
    Ok(match operation {
        Operation::Write(Command::Delete { .. }) if number(answer, "deleted") == 0 => {
            TraceAnswer::NotFound
        }
        Operation::Write(Command::Delete { .. }) => TraceAnswer::Deleted,
        Operation::Write(Command::Cas { .. }) if answer["succeeded"] != true => {
            found_value(&answer["responses"][0]["response_range"])
                .map_or(TraceAnswer::Differed, TraceAnswer::Mismatch)
        }
        Operation::Read { .. } => TraceAnswer::Value(found_value(answer)?),
        _ => TraceAnswer::Written,
    })
}

/// The value in the answer to a range of one key. Other clients of etcd can store any bytes.
fn found_value(range: &Value) -> Result<Option<String>, ClientError> {
    let Some(pair) = range["kvs"].get(0) else { return Ok(None) };
    let value = value_of(pair)?;
    match store::Value::new(value.as_str()) {
        Ok(_) => Ok(Some(value)),
        Err(why) => Err(ClientError::Unreadable(format!("{why}; use etcdctl to read it"))),
    }
}

pub(super) fn key_of(pair: &Value) -> Result<String, ClientError> {
    String::from_utf8(decoded(pair, "key")).map_err(|_| no_text("the key", pair))
}

pub(super) fn value_of(pair: &Value) -> Result<String, ClientError> {
    String::from_utf8(decoded(pair, "value")).map_err(|_| no_text("the value of", pair))
}

fn no_text(subject: &str, pair: &Value) -> ClientError {
    let key = String::from_utf8(decoded(pair, "key"))
        .unwrap_or_else(|key| key.as_bytes().escape_ascii().to_string());
    ClientError::Unreadable(format!(
        "{subject} `{key}` is not UTF-8, and Kvorum only supports text; use etcdctl to read it"
    ))
}
