//! Deletes keys whose lifetimes are over.
//!
//! We can't leave that to etcd. If its leader is frozen for longer than a lease lasts, it revokes
//! the lease when it wakes up, even though the next leader has been renewing it. So our leases last
//! [much longer](super::own_lease::BACKSTOP_SECONDS) than their keys should. We ask etcd for a
//! lease's *age*, the time since its last renewal, and revoke it once that exceeds the lifetime.
//! A new leader resets every age, and any Kvorum server can expire any other's keys.
//!
//! A revocation has no condition, so it could overtake a renewal. To rule that out, an expiry first
//! *claims* the lease, by granting an empty one with a related ID:
//!
//! - An expiry makes the claim, sees it on the leader, and then checks the age again.
//! - A renewal resets the age, and then succeeds only if the leader has no claim.
//!
//! Whichever comes second notices the other. A claim stays until its lease is gone, because a
//! revocation may still be on its way. So if a late renewal gets in just ahead of the claim, the key
//! lasts for one more lifetime, but it can't be renewed again.
//!
//! A key could serve as the claim too, but other etcd clients would see it, and a limited user
//! might not be allowed to write it.

use std::time::Duration;

use futures_util::future::{join, join_all};
use futures_util::{StreamExt, stream};
use kvorum_trace::format::System;
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use super::failover::{Access, Target};
use super::leases::lease_body;
use super::own_lease::{BACKSTOP_SECONDS, OwnLease};
use super::pair::Pair;
use super::{Client, ClientError};
use crate::etcd::api::{array_field, u64_field};

const MAX_CONCURRENT_CHECKS: usize = 32;

const RETRY_DELAY: Duration = Duration::from_secs(1);

/// How often we look for the leases of other servers. A longer list is fetched less often.
const MIN_SEARCH_INTERVAL: Duration = Duration::from_secs(2);
const SEARCH_INTERVAL_PER_LEASE: Duration = Duration::from_millis(1);

impl Client {
    /// Expires keys until the task is aborted.
    pub(in crate::etcd) async fn expire_keys(&self) {
        join(self.search_for_leases(), self.check_due_leases()).await;
    }

    /// Finds the leases of other servers, which may have stopped, and those from before a restart.
    async fn search_for_leases(&self) {
        loop {
            // Recent versions of etcd deny this unless the user may read every key that has a lease.
            // Such a server learns about a lease when it reads the key.
            let list = self.read("lease/leases", &json!({})).await.unwrap_or_default();

            let mut interval = MIN_SEARCH_INTERVAL;
            for entry in array_field(&list, "leases") {
                self.notice_lease(u64_field(entry, "ID").cast_signed());
                interval += SEARCH_INTERVAL_PER_LEASE;
            }
            sleep(interval).await;
        }
    }

    /// Takes care of the keys in etcd's response to a read or a transaction.
    pub(super) fn notice_leases_in(&self, response: &Value) {
        for lease in self.leases_in(response) {
            self.notice_lease(lease.id());
        }
    }

    /// The leases that this server should end among the keys that etcd has read for `response`.
    pub(super) fn leases_in(&self, response: &Value) -> Vec<OwnLease> {
        // A read-only server expires nothing.
        if self.journal.system() == System::Endpoints {
            return Vec::new();
        }

        let nested = array_field(response, "responses").map(|result| &result["response_range"]);
        let pairs = nested.chain([response]).flat_map(|range| array_field(range, "kvs")).map(Pair);
        pairs.filter_map(Pair::own_lease).collect()
    }

    /// Like [`Self::send`], but if etcd reads a key that should have expired, this deletes the key
    /// and sends the request again. So a transaction may read keys only in its `failure` branch.
    pub(super) async fn send_after_expiries(
        &self,
        target: &Target,
        access: Access,
        path: &str,
        body: &Value,
    ) -> Result<Value, ClientError> {
        let response = self.send(target, access, path, body).await?;

        // An expiry needs a majority, which a stale read mustn't wait for.
        if access != Access::LocalRead && self.expire_overdue(self.leases_in(&response)).await {
            return self.send(target, access, path, body).await;
        }
        Ok(response)
    }

    /// Checks those of the `leases` whose check is due, and returns whether any lease has ended.
    /// A key may outlast its lifetime, so a check that fails or takes long doesn't fail the request.
    pub(super) async fn expire_overdue(&self, leases: Vec<OwnLease>) -> bool {
        let due = Vec::from_iter(leases.iter().copied().filter(|it| self.schedule.is_due(*it)));
        if !due.is_empty() {
            // A lease is due again right after it has been claimed.
            let check = |lease| async move {
                while self.schedule.is_due(lease) && self.check_lease(lease).await.is_ok() {}
            };
            let checks = stream::iter(due).for_each_concurrent(MAX_CONCURRENT_CHECKS, check);
            let _ = timeout(self.timeout / 2, Box::pin(checks)).await;
        }
        leases.into_iter().any(|lease| !self.schedule.contains(lease))
    }

    fn notice_lease(&self, id: i64) {
        if let Some(lease) = OwnLease::guess(id)
            && !self.schedule.contains(lease)
        {
            self.schedule.check_after(lease, Duration::ZERO);
        }
    }

    async fn check_due_leases(&self) {
        loop {
            let leases = self.schedule.wait_for_due(MAX_CONCURRENT_CHECKS).await;
            let results = join_all(leases.into_iter().map(|lease| self.check_lease(lease))).await;
            // If etcd is full or has no majority, the other leases would fail too.
            if results.iter().any(Result::is_err) {
                sleep(RETRY_DELAY).await;
            }
        }
    }

    /// Expires a lease if it's time, and otherwise schedules its next check.
    async fn check_lease(&self, lease: OwnLease) -> Result<(), ClientError> {
        // As with a read, every step is safe to repeat.
        let attempt = |target| async move { self.expire_if_due(lease, &target).await };
        let result = self.with_failover(Access::Read, attempt).await;

        let delay = match result {
            Ok(None) => {
                self.schedule.forget(lease);
                return Ok(());
            }
            Ok(Some(seconds_left)) => seconds_left,
            // The key belongs to another user, whose server can finish the job.
            Err(ClientError::Denied(_)) => BACKSTOP_SECONDS,
            Err(error) => {
                self.schedule.check_after(lease, RETRY_DELAY);
                return Err(error);
            }
        };
        self.schedule.check_after(lease, Duration::from_secs(delay));
        Ok(())
    }

    /// Returns the seconds until the next check, or `None` if the lease is gone.
    async fn expire_if_due(
        &self,
        lease: OwnLease,
        target: &Target,
    ) -> Result<Option<u64>, ClientError> {
        let claim_age = self.claim_age(lease, target).await?;
        let Some(age) = self.age(lease.id(), lease, target).await? else {
            if claim_age.is_some() {
                self.revoke(lease.claim_id(), target).await?;
            }
            return Ok(None);
        };

        // Rejected renewals reset the age too, but all the successful ones came before the claim.
        let age = age.max(claim_age.unwrap_or_default());
        if age < lease.seconds() {
            return Ok(Some(lease.seconds() - age));
        }

        if claim_age.is_none() {
            self.claim(lease, target).await?;
            return Ok(Some(0));
        }

        self.revoke(lease.id(), target).await?;
        self.revoke(lease.claim_id(), target).await?;
        Ok(None)
    }

    /// Claims a lease that seems to be due, unless a second opinion says otherwise.
    async fn claim(&self, lease: OwnLease, target: &Target) -> Result<(), ClientError> {
        // A leader that has just woken up reports old ages until it hears from a majority.
        self.check_majority(target).await?;
        if self.age(lease.id(), lease, target).await? < Some(lease.seconds()) {
            return Ok(());
        }

        let body = json!({ "ID": lease.claim_id().to_string(), "TTL": lease.granted_seconds() });
        match self.send(target, Access::Read, "lease/grant", &body).await {
            Ok(_) | Err(ClientError::LeaseExists) => Ok(()),
            Err(error) => Err(error),
        }
    }

    async fn revoke(&self, id: i64, target: &Target) -> Result<(), ClientError> {
        match self.send(target, Access::Read, "lease/revoke", &lease_body(id)).await {
            Ok(_) | Err(ClientError::MissingLease) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// The age of the lease's claim in seconds, or `None` if there's no claim.
    pub(super) async fn claim_age(
        &self,
        lease: OwnLease,
        target: &Target,
    ) -> Result<Option<u64>, ClientError> {
        self.age(lease.claim_id(), lease, target).await
    }

    /// The age in whole seconds of `lease` or its claim, whichever has this `id`. Returns `None` if
    /// it doesn't exist, or if it turns out to be another program's.
    async fn age(
        &self,
        id: i64,
        lease: OwnLease,
        target: &Target,
    ) -> Result<Option<u64>, ClientError> {
        let response = self.send(target, Access::Read, "lease/timetolive", &lease_body(id)).await?;
        if u64_field(&response, "grantedTTL") != lease.granted_seconds() {
            return Ok(None);
        }

        // etcd rounds the remaining time down. After an election, it can exceed the granted time.
        let seconds_left = u64_field(&response, "TTL") + 1;
        Ok(Some(lease.granted_seconds().saturating_sub(seconds_left)))
    }
}
