//! Remembers when to check each lease. It's only a reminder, because etcd knows a lease's real age.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

use super::own_lease::OwnLease;
use crate::lock;

#[derive(Default)]
pub(super) struct Schedule {
    checks: Mutex<Checks>,
    has_earlier_check: Notify,
}

/// The same checks, sorted in two ways.
#[derive(Default)]
struct Checks {
    by_lease: BTreeMap<OwnLease, Instant>,
    by_time: BTreeSet<(Instant, OwnLease)>,
}

impl Schedule {
    /// Replaces the lease's next check.
    pub(super) fn check_after(&self, lease: OwnLease, delay: Duration) {
        let check = (Instant::now() + delay, lease);
        let mut checks = lock(&self.checks);
        if let Some(old_time) = checks.by_lease.insert(lease, check.0) {
            checks.by_time.remove(&(old_time, lease));
        }
        checks.by_time.insert(check);

        if checks.by_time.first() == Some(&check) {
            self.has_earlier_check.notify_one();
        }
    }

    pub(super) fn contains(&self, lease: OwnLease) -> bool {
        lock(&self.checks).by_lease.contains_key(&lease)
    }

    pub(super) fn is_due(&self, lease: OwnLease) -> bool {
        lock(&self.checks).by_lease.get(&lease).is_some_and(|time| *time <= Instant::now())
    }

    pub(super) fn forget(&self, lease: OwnLease) {
        let mut checks = lock(&self.checks);
        if let Some(time) = checks.by_lease.remove(&lease) {
            checks.by_time.remove(&(time, lease));
        }
    }

    /// Waits until a check is due, and returns up to `limit` of the due leases. They stay due until
    /// they're rescheduled or forgotten.
    pub(super) async fn wait_for_due(&self, limit: usize) -> Vec<OwnLease> {
        loop {
            let now = Instant::now();
            let next_checks =
                Vec::from_iter(lock(&self.checks).by_time.iter().take(limit).copied());
            match next_checks.first() {
                None => self.has_earlier_check.notified().await,
                Some(&(time, _)) if time > now => {
                    let _ = timeout_at(time, self.has_earlier_check.notified()).await;
                }
                Some(_) => {
                    let due = next_checks.into_iter().take_while(|(time, _)| *time <= now);
                    return due.map(|(_, lease)| lease).collect();
                }
            }
        }
    }
}
