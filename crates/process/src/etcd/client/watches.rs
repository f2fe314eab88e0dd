//! Serves `/watch`, which reads, waits for a [feed](super::feeds) to report a later change, and
//! then reads again. Every response comes from a linearizable read, never from one of etcd's events.

use std::sync::Arc;
use std::time::Duration;

use kvorum_api::{ApiResponse, Watch, WatchTarget, WatchedPrefix};
use kvorum_determinism::time::Duration as Wait;
use kvorum_raft::NodeId;
use kvorum_raft::store::{Key, Revision};
use serde_json::Value;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::failover::{Access, Target};
use super::pair::{Pair, range_of, range_under, start_of, store_revision};
use super::sharing::{SharedReads, UnsentResponses};
use super::{Client, ClientError};

/// One write can wake thousands of watchers, so only this many read from etcd at a time. Otherwise,
/// they would hold up the other requests.
const MAX_WATCHER_READS: usize = 16;

/// The pause after a feed has ended, so that a member that rejects every watch isn't flooded.
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// What all the watchers have in common.
pub(super) struct Watchers {
    turns: Semaphore,
    reads: SharedReads<Result<(Arc<Value>, Target), ClientError>>,
    listings: SharedReads<Result<Arc<ApiResponse>, ClientError>>,
    responses: UnsentResponses,
}

impl Default for Watchers {
    fn default() -> Self {
        Self {
            turns: Semaphore::new(MAX_WATCHER_READS),
            reads: SharedReads::default(),
            listings: SharedReads::default(),
            responses: UnsentResponses::default(),
        }
    }
}

impl Client {
    pub(in crate::etcd) async fn watch(&self, watch: Watch) -> Arc<ApiResponse> {
        let Watch { target, seen, wait } = watch;
        let result = match target {
            WatchTarget::Key(key) => {
                let range = self.watch_key(&key, seen, wait, None).await;
                range.and_then(|range| self.respond_with_key(&key, Pair::in_range(&range)))
            }
            WatchTarget::Prefix(prefix) => self.watch_prefix(&prefix, seen, wait).await,
        };
        result.unwrap_or_else(|error| Arc::new(error.into()))
    }

    fn respond_with_key(&self, key: &Key, pair: Pair<'_>) -> Result<Arc<ApiResponse>, ClientError> {
        let name = format!("{key:?} at {}", pair.revision());
        if let Some(response) = self.watchers.responses.get(&name) {
            return Ok(response);
        }

        let value = pair.recorded_value()?;
        let response = ApiResponse::watched_key(key, value.as_deref(), pair.revision());
        self.watchers.responses.share(name, response)
    }

    /// Returns etcd's response to a read of `key`, once its revision isn't `seen` or `wait` is over.
    pub(super) async fn watch_key(
        &self,
        key: &Key,
        mut seen: Option<Revision>,
        wait: Wait,
        via: Option<NodeId>,
    ) -> Result<Arc<Value>, ClientError> {
        let deadline = deadline_after(wait);
        let range = range_of(key);
        loop {
            let is_last_read = Instant::now() >= deadline;
            let (response, member) = self.read_for_watcher(&range, via).await?;
            let revision = Pair::in_range(&response).revision();
            if *seen.get_or_insert(revision) != revision || is_last_read {
                return Ok(response);
            }

            // Don't hold on to the value while waiting.
            let current = store_revision(&response);
            drop(response);
            self.wait_for_change(&range, current, member, deadline).await;
        }
    }

    async fn watch_prefix(
        &self,
        prefix: &WatchedPrefix,
        seen: Option<Revision>,
        wait: Wait,
    ) -> Result<Arc<ApiResponse>, ClientError> {
        let deadline = deadline_after(wait);
        let range = range_under(&prefix.text);

        let (response, member) = self.read_for_watcher(&start_of(&range), None).await?;
        let current = store_revision(&response);

        // Any other revision isn't from this store, or is from before a backup was restored.
        let seen = seen.unwrap_or(current);
        if (Revision::FIRST..=current).contains(&seen) {
            self.wait_for_change(&range, seen, member, deadline).await;
        }

        self.watchers.listings.read(&format!("{prefix:?}"), || self.list_for_watchers(prefix)).await
    }

    /// Lists a prefix, unless the store hasn't changed since a listing that's still being sent.
    async fn list_for_watchers(
        &self,
        prefix: &WatchedPrefix,
    ) -> Result<Arc<ApiResponse>, ClientError> {
        let (current, _) =
            self.read_for_watcher(&start_of(&range_under(&prefix.text)), None).await?;
        let name = format!("{prefix:?} at {}", store_revision(&current));
        if let Some(response) = self.watchers.responses.get(&name) {
            return Ok(response);
        }

        let _turn = self.watcher_turn().await?;
        self.watchers.responses.share(name, self.list(&prefix.listing()).await?)
    }

    /// Reads `range`, and also returns the member that responded.
    async fn read_for_watcher(
        &self,
        range: &Value,
        via: Option<NodeId>,
    ) -> Result<(Arc<Value>, Target), ClientError> {
        let attempt = |target| async move {
            let response =
                self.send_after_expiries(&target, Access::Read, "kv/range", range).await?;
            Ok((Arc::new(response), target))
        };
        let read = || async {
            let _turn = self.watcher_turn().await?;
            match via {
                Some(node) => attempt(self.fixed_target(node)).await,
                None => self.with_failover(Access::Read, attempt).await,
            }
        };
        self.watchers.reads.read(&format!("{range} via {via:?}"), read).await
    }

    async fn watcher_turn(&self) -> Result<SemaphorePermit<'_>, ClientError> {
        let turn = timeout(self.timeout, self.watchers.turns.acquire()).await;
        turn.ok().and_then(Result::ok).ok_or(ClientError::TooManyWatchers)
    }

    /// Waits until a key in `range` changes after `seen`, or until the deadline. It returns sooner
    /// if we can't tell, because `member` was lost or has compacted that part of its history.
    async fn wait_for_change(&self, range: &Value, seen: Revision, member: Target, until: Instant) {
        if Instant::now() >= until {
            return;
        }

        let mut latest_change = self.subscribe(range, seen, member);
        let change = async {
            let has_ended = latest_change.wait_for(|latest| *latest > seen).await.is_err();
            if has_ended {
                sleep(RETRY_DELAY).await;
            }
        };
        let _ = timeout_at(until, change).await;
    }
}

fn deadline_after(wait: Wait) -> Instant {
    Instant::now() + Duration::from_micros(wait.as_micros())
}
