//! Gives keys lifetimes, using etcd's leases. [`expiry`](super::expiry) ends them.
//!
//! Each write with a lifetime gets a new lease for each key, so renewing one key never affects
//! another. A lease stays in etcd's memory even if it has no key, so we revoke it when its write
//! fails or a later write replaces its key.

use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use kvorum_determinism::time::Duration as Lifetime;
use kvorum_raft::store::{Condition, Expected, Key, KeyChange, Revision, Ttl};
use kvorum_trace::format::TraceAnswer;
use serde_json::{Value, json};

use super::failover::{Access, Target};
use super::own_lease::OwnLease;
use super::pair::{Pair, range_of};
use super::txn::unmet_response;
use super::{Client, ClientError};
use crate::etcd::api::u64_field;
use crate::live::Response;

/// The serial number of the next lease. It starts at random, so that servers rarely choose the same
/// ID. If they do, etcd rejects the second lease, and its write is retried.
static NEXT_SERIAL: LazyLock<AtomicU64> =
    LazyLock::new(|| AtomicU64::new(getrandom::u64().unwrap_or_default()));

impl Client {
    /// Returns a new lease for each change that has a lifetime, and `None` for the others.
    pub(super) async fn grant_leases(
        &self,
        changes: &[KeyChange],
        target: &Target,
    ) -> Result<Vec<Option<OwnLease>>, ClientError> {
        let results = join_all(changes.iter().map(|change| self.grant(change, target))).await;
        if results.iter().any(Result::is_err) {
            self.revoke_in_background(results.iter().flatten().flatten().copied(), target);
        }
        results.into_iter().collect()
    }

    async fn grant(
        &self,
        change: &KeyChange,
        target: &Target,
    ) -> Result<Option<OwnLease>, ClientError> {
        let Some(ttl) = change.ttl else { return Ok(None) };
        let serial = NEXT_SERIAL.fetch_add(1, Ordering::Relaxed);
        let lease = OwnLease::new(change.key.as_str(), ttl.duration(), serial);

        // The lease stays empty until the write arrives, which mustn't count toward its lifetime.
        self.schedule.check_after(lease, 2 * self.timeout + Duration::from_secs(lease.seconds()));

        let body = json!({ "ID": lease.id().to_string(), "TTL": lease.granted_seconds() });
        match self.send(target, Access::Write, "lease/grant", &body).await {
            Ok(_) => Ok(Some(lease)),
            // At worst, this leaves an empty lease behind. The write itself hasn't been sent.
            Err(ClientError::UnknownOutcome(why)) => Err(ClientError::NotSent(why)),
            Err(error) => Err(error),
        }
    }

    /// Revokes the leases of pairs that were just overwritten or deleted, if they're ours.
    pub(super) fn revoke_replaced_leases<'a>(
        &self,
        old_pairs: impl Iterator<Item = Pair<'a>>,
        target: &Target,
    ) {
        self.revoke_in_background(old_pairs.filter_map(Pair::own_lease), target);
    }

    /// Revokes leases that have no key. A failure is harmless, because they expire anyway.
    pub(super) fn revoke_in_background(
        &self,
        leases: impl Iterator<Item = OwnLease>,
        target: &Target,
    ) {
        for lease in leases {
            self.schedule.forget(lease);
            let Some(url) = self.url(target.node) else { return };
            let api = self.api.clone();
            let time_limit = self.timeout;
            tokio::spawn(async move {
                let _ = api.call(&url, "lease/revoke", &lease_body(lease.id()), time_limit).await;
            });
        }
    }

    /// Starts the lifetime of a key that was just written with `lease`.
    ///
    /// The lease is older than the write, so we restart it. The write has succeeded even if that
    /// fails, which usually means that there's a new leader, and it restarts every lease anyway.
    pub(super) async fn start_lifetime(&self, lease: OwnLease, target: &Target) {
        let _ = self.keep_alive(lease.id(), target).await;
        self.schedule.check_after(lease, Duration::from_secs(lease.seconds()));
    }

    /// Restarts a lease, and returns whether it still exists.
    async fn keep_alive(&self, id: i64, target: &Target) -> Result<bool, ClientError> {
        let response = self.send(target, Access::Read, "lease/keepalive", &lease_body(id)).await?;
        Ok(u64_field(&response["result"], "TTL") > 0)
    }

    /// Restarts the lifetime of `key` if it has `revision`.
    ///
    /// etcd renews a lease without its log and without a condition, so we read the key before and
    /// afterward. The first read proves that the member knew the current leader, and any later
    /// leader restarts every lease. The second one proves that the key has survived.
    pub(super) async fn renew(
        &self,
        key: &Key,
        revision: Revision,
        target: &Target,
    ) -> Result<Response, ClientError> {
        let range = range_of(key);
        let read = || self.send(target, Access::Read, "kv/range", &range);
        let is_unchanged = |pair: Pair<'_>| pair.exists() && pair.revision() == revision;
        let condition = Condition { key: key.clone(), expected: Expected::Revision(revision) };

        let before = read().await?;
        let pair = Pair::in_range(&before);
        if !is_unchanged(pair) {
            return Ok(unmet_response(condition, pair));
        }
        let id = pair.lease().ok_or_else(|| ClientError::Permanent(key.clone(), revision))?;

        let is_alive = self.keep_alive(id, target).await?;
        let own_lease = OwnLease::recognize(key.as_str(), id);
        let is_claimed = match own_lease {
            Some(lease) => self.claim_age(lease, target).await?.is_some(),
            None => false,
        };

        let after = read().await?;
        let pair = Pair::in_range(&after);
        if !is_unchanged(pair) {
            return Ok(unmet_response(condition, pair));
        }
        // The key's expiry can't be stopped anymore, so it's as good as gone.
        if is_claimed {
            return Ok(unmet_response(condition, Pair(&Value::Null)));
        }
        // A new leader may not have applied the entry that granted the lease or its claim yet.
        if !is_alive || before["header"]["raft_term"] != after["header"]["raft_term"] {
            return Err(ClientError::NoResponse("the leader changed during the renewal".into()));
        }

        if let Some(lease) = own_lease {
            self.schedule.check_after(lease, Duration::from_secs(lease.seconds()));
        }
        Ok(Response::new(TraceAnswer::Written, revision))
    }

    /// The full lifetime of a key that has `lease`, for a dump. If another program has given it more
    /// than [`Ttl::MAX`], this returns `None`, because a shorter time would make it expire early.
    pub(super) async fn lifetime(
        &self,
        key: &str,
        lease: i64,
        foreign_leases: &mut BTreeMap<i64, u64>,
    ) -> Result<Option<Lifetime>, ClientError> {
        if let Some(own) = OwnLease::recognize(key, lease) {
            return Ok(Some(Lifetime::from_secs(own.seconds())));
        }

        let seconds = match foreign_leases.get(&lease) {
            Some(seconds) => *seconds,
            None => {
                let response = self.read("lease/timetolive", &lease_body(lease)).await?;
                // If the lease has just expired, its keys still mustn't become permanent.
                u64_field(&response, "grantedTTL").max(1)
            }
        };
        foreign_leases.insert(lease, seconds);
        Ok(Some(Lifetime::from_secs(seconds)).filter(|ttl| *ttl <= Ttl::MAX))
    }
}

pub(super) fn lease_body(lease: i64) -> Value {
    json!({ "ID": lease.to_string() })
}
