//! Drops the old revisions of an etcd that Kvorum has started.
//!
//! Etcd's own compaction goes by time, and large overwrites fill the quota within a minute. This
//! one goes by size, so it also adds no entry to the short log that a class watches.

use std::time::Duration;

use serde_json::json;
use tokio::time::sleep;

use super::failover::Access;
use super::{Client, ClientError};
use crate::etcd::api::number;

const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// The growth of the database that causes a compaction, in bytes.
const MAX_GROWTH: u64 = 8_000_000;

impl Client {
    /// Runs until the task is aborted.
    pub(in crate::etcd) async fn keep_compact(&self) {
        let mut smallest = 0;
        loop {
            sleep(CHECK_INTERVAL).await;
            // After a failure, the next round tries again.
            smallest = self.compact_if_grown(smallest).await.unwrap_or(smallest);
        }
    }

    /// Takes and returns the smallest size since the last compaction.
    async fn compact_if_grown(&self, smallest: u64) -> Result<u64, ClientError> {
        let leader = self.fixed_target(self.journal.leader().ok_or(ClientError::NoMajority)?);
        let status = self.send(&leader, Access::Read, "maintenance/status", &json!({})).await?;
        let size = number(&status, "dbSizeInUse");
        if size < smallest + MAX_GROWTH {
            return Ok(smallest.min(size));
        }
        // Later listings read later revisions, so only the running ones have to end.
        drop(self.history.write().await);
        let body = json!({ "revision": status["header"]["revision"], "physical": true });
        match self.send(&leader, Access::Write, "kv/compaction", &body).await {
            // An earlier run may have compacted the same revision.
            Ok(_) | Err(ClientError::MissingRevision) => Ok(size),
            Err(error) => Err(error),
        }
    }
}
