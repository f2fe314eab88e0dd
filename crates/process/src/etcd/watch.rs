//! Polls the members' status and stores, and records changes in the journal.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kvorum_raft::NodeId;
use kvorum_trace::TraceEventKind;
use kvorum_trace::trace::Status;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::api::{decoded, number, status};
use super::cluster::Cluster;
use super::ports::Ports;

/// How often each member is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Short, because a paused member never answers.
const POLL_TIMEOUT: Duration = Duration::from_millis(1_000);

/// How many keys of a store are shown.
const MAX_KEYS: u32 = 100;

/// The state that was last written to the journal.
#[derive(Default)]
struct RecordedState {
    statuses: BTreeMap<u32, Status>,
    stores: BTreeMap<u32, TraceEventKind>,
    /// Maps etcd's member ids to node numbers.
    ids: BTreeMap<u64, u32>,
}

impl Cluster {
    /// Polls until the task is aborted.
    pub(super) async fn watch(self: Arc<Self>) {
        let mut told = RecordedState::default();
        loop {
            for (node, ports) in self.addresses.all() {
                if self.processes.runs(node) && !self.processes.is_paused(node) {
                    self.look_at(node, ports, &mut told).await;
                } else {
                    told.statuses.remove(&node);
                    told.stores.remove(&node);
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn look_at(&self, node: u32, ports: Ports, told: &mut RecordedState) {
        let ask = |path, question| async move {
            self.api.ask(&ports.url(), path, &question, POLL_TIMEOUT).await
        };
        let Ok(answer) = ask("maintenance/status", json!({})).await else { return };
        let leader = number(&answer, "leader");
        let is_strange = leader != 0 && !told.ids.contains_key(&leader);
        // The list is read locally, because a linearizable read fails without a majority.
        let leads = self.journal.look(|cluster| cluster.leader()) == Some(NodeId(node));
        if (is_strange || leads)
            && let Ok(members) = ask("cluster/member/list", json!({ "linearizable": false })).await
        {
            self.take_members(&members, told);
        }
        let status = status(node, &answer, &told.ids);
        let before = told.statuses.insert(node, status.clone());
        if before.as_ref() == Some(&status) {
            return;
        }
        let has_applied = before.is_none_or(|before| before.last_applied != status.last_applied);
        self.journal.record(TraceEventKind::Status(status));
        if has_applied
            && let Some(stored) = self.store_of(node, ports).await
            && told.stores.get(&node) != Some(&stored)
        {
            told.stores.insert(node, stored.clone());
            self.journal.record(stored);
        }
    }

    /// Reads a member's local store.
    async fn store_of(&self, node: u32, ports: Ports) -> Option<TraceEventKind> {
        // From the first key (a zero byte) on, without an end.
        let all =
            json!({ "key": "AA==", "range_end": "AA==", "limit": MAX_KEYS, "serializable": true });
        let answer = self.api.ask(&ports.url(), "kv/range", &all, POLL_TIMEOUT).await.ok()?;
        // Learners refuse this request.
        let hash = self.api.ask(&ports.url(), "maintenance/hash", &json!({}), POLL_TIMEOUT).await;
        let pairs = answer.get("kvs").and_then(Value::as_array).into_iter().flatten();
        let pair =
            |kv: &Value| Some((decoded(kv, "key")?, decoded(kv, "value").unwrap_or_default()));
        let entries: Vec<_> = pairs.filter_map(pair).collect();
        let len = usize::try_from(number(&answer, "count")).unwrap_or(entries.len());
        let digest =
            hash.map(|hash| format!("{:08x}", number(&hash, "hash")).chars().take(4).collect());
        let digest = digest.unwrap_or_default();
        Some(TraceEventKind::Stored { node, entries, len, digest })
    }

    fn take_members(&self, answer: &Value, told: &mut RecordedState) {
        let (mut voters, mut learners) = (Vec::new(), Vec::new());
        for member in answer.get("members").and_then(Value::as_array).into_iter().flatten() {
            let url = member.pointer("/peerURLs/0").and_then(Value::as_str).unwrap_or_default();
            let port = url.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
            let Some(node) = port.and_then(|port| self.addresses.at_gate(port)) else { continue };
            told.ids.insert(number(member, "ID"), node);
            let is_learner = member.get("isLearner") == Some(&Value::Bool(true));
            if is_learner { learners.push(node) } else { voters.push(node) }
        }
        voters.sort_unstable();
        learners.sort_unstable();
        let members = TraceEventKind::Members { voters, learners };
        if self.journal.look(|cluster| cluster.members()) != members {
            self.journal.record(members);
        }
    }
}
