//! Translates a client's operation to etcd's API, and etcd's response back.

use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Expected, Key, Revision};
use kvorum_sim::cluster::{Consistency, Operation};
use kvorum_trace::format::TraceAnswer;
use serde_json::{Value, json};

use super::failover::{Access, Target};
use super::pair::{Pair, range_of, store_revision};
use super::txn::{comparison, old_pair, old_pairs};
use super::{Client, ClientError};
use crate::etcd::api::{to_base64, u64_field};
use crate::live::Response;

impl Client {
    /// Sends an operation to `target` once, without recording it. A watch can outlast its target,
    /// so it chooses its own members unless the client has named one with `via`.
    pub(super) async fn send_operation(
        &self,
        operation: &Operation,
        via: Option<NodeId>,
        target: &Target,
    ) -> Result<Response, ClientError> {
        let revision_before = self.api.highest_revision();
        let result = match operation {
            Operation::Write(command) => match self.send_command(command, target).await {
                Err(ClientError::FullButMayBeStored(why))
                    if self.is_store_unchanged(command.key(), revision_before, target).await =>
                {
                    Err(ClientError::Full(why))
                }
                result => result,
            },
            Operation::Read { key, consistency } => {
                let mut range = range_of(key);
                range["serializable"] = (*consistency == Consistency::Stale).into();
                let access = Access::of(operation);
                let response = self.send_after_expiries(target, access, "kv/range", &range).await;
                response.and_then(|response| read_response(&response))
            }
            Operation::Watch { key, seen, wait } => {
                self.watch_key(key, *seen, *wait, via).await.and_then(|range| read_response(&range))
            }
            Operation::Change(_) => {
                Err(ClientError::Rejected("a client can't change the membership".into()))
            }
        };

        if result == Err(ClientError::Learner) {
            return Ok(TraceAnswer::NoVote { node: target.node.0 }.into());
        }
        result
    }

    async fn send_command(
        &self,
        command: &Command,
        target: &Target,
    ) -> Result<Response, ClientError> {
        match command {
            Command::Set { key, value } => {
                let put = put_of(key.as_str(), value.as_str());
                let response = self.replace("kv/put", put, target).await?;
                Ok(Response::new(TraceAnswer::Written, store_revision(&response)))
            }
            Command::Delete { key } => {
                let response = self.replace("kv/deleterange", range_of(key), target).await?;
                Ok(delete_response(&response))
            }
            Command::Cas { key, old, new } => {
                let mut put = put_of(key.as_str(), new.as_str());
                put["prev_kv"] = true.into();
                let body = json!({
                    "compare": [comparison(key, &Expected::Value(old.clone()))],
                    "success": [{ "requestPut": put }],
                    // If the comparison fails, read the current value so that we can report it.
                    "failure": [{ "requestRange": range_of(key) }],
                });
                let response =
                    self.send_after_expiries(target, Access::Write, "kv/txn", &body).await?;
                self.revoke_replaced_leases(old_pairs(&response), target);
                Ok(cas_response(&response))
            }
            Command::Txn(txn) => self.transact(txn, target).await,
            Command::Renew { key, revision } => self.renew(key, *revision, target).await,
            Command::Expire(_) => {
                Err(ClientError::Rejected("the server decides when a key expires".into()))
            }
        }
    }

    /// Sends a put or a delete, and revokes the lease of the pair that it replaces.
    async fn replace(
        &self,
        path: &str,
        mut body: Value,
        target: &Target,
    ) -> Result<Value, ClientError> {
        body["prev_kv"] = true.into();
        let mut result = self.send(target, Access::Write, path, &body).await;

        // A user may be allowed to write a key but not to read it. Any lease is then left to expire.
        if matches!(result, Err(ClientError::Denied(_))) {
            body["prev_kv"] = false.into();
            result = self.send(target, Access::Write, path, &body).await;
        }

        let response = result?;
        self.revoke_replaced_leases([old_pair(&response)].into_iter(), target);
        Ok(response)
    }

    /// Whether the whole store certainly still has `revision`. This asks about `key`, because the
    /// user may not be allowed to read others.
    async fn is_store_unchanged(&self, key: &Key, revision: u64, target: &Target) -> bool {
        let mut range = range_of(key);
        range["count_only"] = true.into();
        let response = self.send(target, Access::Read, "kv/range", &range).await;
        response.is_ok_and(|response| store_revision(&response) == Revision(revision))
    }
}

pub(super) fn put_of(key: &str, value: &str) -> Value {
    json!({ "key": to_base64(key), "value": to_base64(value) })
}

pub(super) fn read_response(range: &Value) -> Result<Response, ClientError> {
    let pair = Pair::in_range(range);
    Ok(Response::new(TraceAnswer::Value(pair.recorded_value()?), pair.revision()))
}

pub(super) fn delete_response(response: &Value) -> Response {
    let existed = u64_field(response, "deleted") > 0;
    let answer = if existed { TraceAnswer::Deleted } else { TraceAnswer::NotFound };
    Response::new(answer, Revision::MISSING)
}

fn cas_response(response: &Value) -> Response {
    if response["succeeded"] == true {
        return Response::new(TraceAnswer::Written, store_revision(response));
    }

    let pair = Pair::in_range(&response["responses"][0]["response_range"]);
    let answer = pair.recorded_value().map_or(TraceAnswer::Differed, TraceAnswer::Mismatch);
    Response::new(answer, pair.revision())
}
