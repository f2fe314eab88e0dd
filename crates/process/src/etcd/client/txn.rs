//! Runs the store's general write as one etcd transaction.
//!
//! By default, etcd allows 128 items in each of a transaction's three lists. Ours have at most 64.

use futures_util::future::join_all;
use kvorum_raft::store::{Condition, Expected, Key, KeyChange, Revision, Txn, Unmet};
use kvorum_trace::format::TraceAnswer;
use serde_json::{Value, json};

use super::failover::{Access, Target};
use super::listing::VALUES_PER_PAGE;
use super::operations::{delete_response, put_of};
use super::own_lease::OwnLease;
use super::pair::{Pair, range_of, store_revision};
use super::{Client, ClientError};
use crate::etcd::api::{array_field, to_base64};
use crate::live::Response;

impl Client {
    pub(super) async fn transact(
        &self,
        txn: &Txn,
        target: &Target,
    ) -> Result<Response, ClientError> {
        let leases = self.grant_leases(txn.changes(), target).await?;
        let new_leases = || leases.iter().flatten().copied();

        // Only the old pairs tell us which leases are no longer needed, but they have to fit in the
        // response, and the user may not be allowed to read them. Otherwise, those leases expire.
        let wants_old_pairs = txn.changes().len() <= VALUES_PER_PAGE;
        let body = request(txn, &leases, wants_old_pairs);
        let mut response = self.send_after_expiries(target, Access::Write, "kv/txn", &body).await;
        if wants_old_pairs && matches!(response, Err(ClientError::Denied(_))) {
            let body = request(txn, &leases, false);
            response = self.send_after_expiries(target, Access::Write, "kv/txn", &body).await;
        }

        // If the write may have happened, revoking a lease could delete its key.
        if response.as_ref().is_err_and(ClientError::had_no_effect) {
            self.revoke_in_background(new_leases(), target);
        }
        let response = response?;

        if response["succeeded"] != true {
            self.revoke_in_background(new_leases(), target);
            return Ok(failure_response(txn, &response));
        }

        self.revoke_replaced_leases(old_pairs(&response), target);
        join_all(new_leases().map(|lease| self.start_lifetime(lease, target))).await;
        Ok(success_response(txn, &response))
    }
}

/// Builds the transaction. `leases` has an element for each change.
fn request(txn: &Txn, leases: &[Option<OwnLease>], wants_old_pairs: bool) -> Value {
    let to_operation = |(change, lease): (&KeyChange, &Option<OwnLease>)| {
        let (name, mut operation) = match &change.value {
            Some(value) => ("requestPut", put_of(change.key.as_str(), value.as_str())),
            None => ("requestDeleteRange", range_of(&change.key)),
        };
        operation["prev_kv"] = wants_old_pairs.into();
        if let Some(lease) = lease {
            operation["lease"] = lease.id().to_string().into();
        }
        json!({ name: operation })
    };

    let conditions = txn.conditions().iter();
    json!({
        "compare": Vec::from_iter(conditions.clone().map(|it| comparison(&it.key, &it.expected))),
        "success": Vec::from_iter(txn.changes().iter().zip(leases).map(to_operation)),
        // etcd doesn't say which comparison failed, so we read the keys to find out. These reads
        // also keep a transaction without changes from being served as a stale read.
        "failure": Vec::from_iter(conditions.map(|it| json!({ "requestRange": range_of(&it.key) }))),
    })
}

/// As in our own store, a missing key has revision 0 and fails every comparison with a value.
pub(super) fn comparison(key: &Key, expected: &Expected) -> Value {
    let (target, field, operand) = match expected {
        // etcd's revisions are signed, and never reach the maximum.
        Expected::Revision(Revision(number)) => {
            ("MOD", "mod_revision", i64::try_from(*number).unwrap_or(i64::MAX).to_string())
        }
        Expected::Value(value) => ("VALUE", "value", to_base64(value.as_str())),
    };
    json!({ "target": target, "result": "EQUAL", "key": to_base64(key.as_str()), field: operand })
}

/// The pairs that a successful transaction has overwritten or deleted.
pub(super) fn old_pairs(response: &Value) -> impl Iterator<Item = Pair<'_>> {
    array_field(response, "responses").flat_map(|result| {
        [&result["response_put"], &result["response_delete_range"]].map(old_pair)
    })
}

/// The pair that a put has overwritten, or that a delete has removed.
pub(super) fn old_pair(response: &Value) -> Pair<'_> {
    Pair(response.get("prev_kv").unwrap_or(&response["prev_kvs"][0]))
}

fn success_response(txn: &Txn, response: &Value) -> Response {
    let is_single_delete = txn.is_single() && txn.changes().iter().all(|it| it.value.is_none());
    if is_single_delete {
        return delete_response(&response["responses"][0]["response_delete_range"]);
    }
    Response::new(TraceAnswer::Written, store_revision(response))
}

fn failure_response(txn: &Txn, response: &Value) -> Response {
    let pairs =
        array_field(response, "responses").map(|result| Pair::in_range(&result["response_range"]));
    let failed = txn
        .conditions()
        .iter()
        .zip(pairs)
        .find(|(condition, pair)| !pair.meets(&condition.expected));

    match failed {
        Some((condition, pair)) => unmet_response(condition.clone(), pair),
        None => TraceAnswer::Differed.into(),
    }
}

/// Reports that `condition` didn't hold, and what was there unless Kvorum can't show it.
pub(super) fn unmet_response(condition: Condition, found: Pair<'_>) -> Response {
    let revision = found.revision();
    match found.value() {
        Ok(value) => Response::unmet(Unmet { condition, value, revision }, revision),
        Err(_) => Response::new(TraceAnswer::Differed, revision),
    }
}
