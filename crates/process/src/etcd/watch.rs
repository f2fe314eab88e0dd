//! Polls the members' status and stores, and records changes in the journal.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kvorum_raft::NodeId;
use kvorum_trace::TraceEventKind;
use kvorum_trace::format::Status;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::api::{decoded, number, status};
use super::cluster::Cluster;
use super::ports::Ports;

/// How often each member is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Short, because a paused member never answers.
const POLL_TIMEOUT: Duration = Duration::from_millis(1_000);

/// How many keys of a store are shown.
const MAX_KEYS: u32 = 100;

/// The limit of those keys and their values together.
const MAX_BYTES: usize = 256 * 1024;

/// A digest takes a pass over the whole database, so a large one is read less often.
const HASHED_BYTES_PER_MS: u64 = 4_000;

/// A compaction changes the digest some time after its entry, so even an idle store is read again.
const MAX_STORE_AGE: Duration = Duration::from_secs(5);

/// The last read of a member's store.
struct StoreRead {
    at: Instant,
    /// The member's applied index; `None` if the read failed.
    applied: Option<u64>,
}

impl StoreRead {
    fn is_due(&self, status: &Status, database_bytes: u64) -> bool {
        // A snapshot replaces the store, but etcd's applied index stays behind until the next
        // entry.
        let may_differ = self.applied != Some(status.last_applied)
            || status.last_applied < status.commit_index
            || self.at.elapsed() > MAX_STORE_AGE;
        may_differ
            && self.at.elapsed() > Duration::from_millis(database_bytes / HASHED_BYTES_PER_MS)
    }
}

/// The state that was last written to the journal.
#[derive(Default)]
struct RecordedState {
    statuses: BTreeMap<u32, Status>,
    stores: BTreeMap<u32, TraceEventKind>,
    reads: BTreeMap<u32, StoreRead>,
    /// Maps etcd's member ids to node numbers.
    ids: BTreeMap<u64, u32>,
}

impl Cluster {
    /// Polls until the task is aborted.
    pub(super) async fn watch(self: Arc<Self>) {
        let mut recorded = RecordedState::default();
        loop {
            for (node, ports) in self.addresses.all() {
                if self.processes.is_up(node) {
                    self.poll(node, ports, &mut recorded).await;
                } else {
                    recorded.statuses.remove(&node);
                    recorded.stores.remove(&node);
                    recorded.reads.remove(&node);
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn poll(&self, node: u32, ports: Ports, recorded: &mut RecordedState) {
        let ask = |path, body| async move {
            self.client.api.ask(&ports.url(), path, &body, POLL_TIMEOUT).await
        };
        let Ok(answer) = ask("maintenance/status", json!({})).await else { return };
        let leader = number(&answer, "leader");
        let is_unknown = leader != 0 && !recorded.ids.contains_key(&leader);
        // The list is read locally, because a linearizable read fails without a majority.
        let leads = self.journal.leader() == Some(NodeId(node));
        if (is_unknown || leads)
            && let Ok(members) = ask("cluster/member/list", json!({ "linearizable": false })).await
        {
            self.update_members(&members, recorded);
        }
        let status = status(node, &answer, &recorded.ids);
        if recorded.statuses.get(&node) != Some(&status) {
            recorded.statuses.insert(node, status.clone());
            self.journal.record(TraceEventKind::Status(status.clone()));
        }
        let size = number(&answer, "dbSize");
        if recorded.reads.get(&node).is_some_and(|read| !read.is_due(&status, size)) {
            return;
        }
        let stored = self.store_of(node, ports).await;
        let applied = stored.as_ref().map(|_| status.last_applied);
        recorded.reads.insert(node, StoreRead { at: Instant::now(), applied });
        let Some(stored) = stored else { return };
        if recorded.stores.get(&node) != Some(&stored) {
            recorded.stores.insert(node, stored.clone());
            self.journal.record(stored);
        }
    }

    /// Reads a member's local store.
    async fn store_of(&self, node: u32, ports: Ports) -> Option<TraceEventKind> {
        // From the first key (a zero byte) on, without an end.
        let all =
            json!({ "key": "AA==", "range_end": "AA==", "limit": MAX_KEYS, "serializable": true });
        let answer =
            self.client.api.ask(&ports.url(), "kv/range", &all, POLL_TIMEOUT).await.ok()?;
        // Learners refuse this request.
        let hash =
            self.client.api.ask(&ports.url(), "maintenance/hash", &json!({}), POLL_TIMEOUT).await;
        let pairs = answer["kvs"].as_array().into_iter().flatten();
        let text = |pair, name| String::from_utf8_lossy(&decoded(pair, name)).into_owned();
        let mut entries = Vec::new();
        let mut bytes = 0;
        for pair in pairs {
            let (key, value) = (text(pair, "key"), text(pair, "value"));
            bytes += key.len() + value.len();
            if bytes > MAX_BYTES {
                break;
            }
            entries.push((key, value));
        }
        let len = usize::try_from(number(&answer, "count")).unwrap_or(entries.len());
        let digest =
            hash.map(|hash| format!("{:08x}", number(&hash, "hash")).chars().take(4).collect());
        let digest = digest.unwrap_or_default();
        Some(TraceEventKind::Stored { node, entries, len, digest })
    }

    fn update_members(&self, answer: &Value, recorded: &mut RecordedState) {
        let (mut voters, mut learners) = (Vec::new(), Vec::new());
        for (node, member) in self.members(answer) {
            recorded.ids.insert(number(member, "ID"), node);
            if member["isLearner"] == true { learners.push(node) } else { voters.push(node) }
        }
        voters.sort_unstable();
        learners.sort_unstable();
        self.journal.record_members(voters, learners);
    }
}
