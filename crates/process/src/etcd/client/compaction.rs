//! Discards old revisions in a cluster that Kvorum started.
//!
//! etcd's automatic compaction runs on a timer, but overwriting large values can fill the quota
//! within a minute. We compact based on size instead, which also avoids adding entries to the short
//! log that a class is watching.

use std::time::Duration;

use serde_json::json;
use tokio::time::sleep;

use super::failover::Access;
use super::{Client, ClientError};
use crate::etcd::api::u64_field;

const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// A compaction starts once the database has grown by this many bytes.
const MAX_GROWTH: u64 = 8_000_000;

impl Client {
    /// Compacts the database whenever it has grown too much, until the task is aborted.
    pub(in crate::etcd) async fn compact_periodically(&self) {
        let mut min_size = 0;
        loop {
            sleep(CHECK_INTERVAL).await;
            // After a failure, the next round tries again.
            min_size = self.compact_if_grown(min_size).await.unwrap_or(min_size);
        }
    }

    /// Compacts the database if it's at least [`MAX_GROWTH`] larger than `min_size`, its smallest
    /// size since the last compaction. Returns the value of `min_size` for the next call.
    async fn compact_if_grown(&self, min_size: u64) -> Result<u64, ClientError> {
        let leader = self.fixed_target(self.journal.leader().ok_or(ClientError::NoMajority)?);
        let status = self.send(&leader, Access::Read, "maintenance/status", &json!({})).await?;
        let size = u64_field(&status, "dbSizeInUse");
        if size < min_size + MAX_GROWTH {
            return Ok(min_size.min(size));
        }

        // Wait for the running listings to finish. New ones read a revision that we're keeping.
        drop(self.compaction_lock.write().await);

        let body = json!({ "revision": status["header"]["revision"], "physical": true });
        match self.send(&leader, Access::Write, "kv/compaction", &body).await {
            // An earlier run may have compacted the same revision.
            Ok(_) | Err(ClientError::MissingRevision) => Ok(size),
            Err(error) => Err(error),
        }
    }
}
