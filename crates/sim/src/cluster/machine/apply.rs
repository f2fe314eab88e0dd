//! Applies committed entries to the nodes' stores, takes and restores snapshots, and switches off removed nodes.
//!
//! A machine that is no longer a member is switched off only when a node that knows of the removal can reach it. If
//! the simulation did this at once, it would hide the problem that Ongaro's correction of 2015 solves.

use std::collections::VecDeque;
use std::sync::Arc;

use kvorum_raft::store::{Outcome, Request, Seq, SessionId, Store};
use kvorum_raft::{Config, Data, Index, Input, Node, NodeId, Payload, Rule};

use super::translation::carried;
use crate::cluster::{Answer, Cluster, ServerEvent};

/// A request's session and sequence number, and whether it was executed now (`false` for a duplicate).
type Execution = (SessionId, Seq, bool);

/// A cache of recently decoded requests. All nodes apply the same entries at about the same time, so each request is
/// decoded only once.
#[derive(Clone, Debug, Default)]
pub(in crate::cluster) struct RequestCache(VecDeque<(Data, Arc<Request>)>);

impl RequestCache {
    const CAPACITY: usize = 8;

    /// Executes the request in an entry, and returns its identity and outcome; `None` if the entry is not a request.
    #[inline(never)]
    fn execute(&mut self, data: &Data, store: &mut Store) -> Option<(Execution, Outcome)> {
        let request = self.request(data)?;
        let (outcome, now) = store.apply(&request);
        Some(((request.session, request.seq, now), outcome))
    }

    /// The request in an entry; `None` where there is none.
    fn request(&mut self, data: &Data) -> Option<Arc<Request>> {
        if let Some((_, request)) = self.0.iter().find(|(known, _)| known.is_same(data)) {
            return Some(Arc::clone(request));
        }
        let request = Arc::new(Request::decode(data.as_bytes())?);
        self.0.truncate(Self::CAPACITY - 1);
        self.0.push_front((data.clone(), Arc::clone(&request)));
        Some(request)
    }
}

impl Cluster {
    /// Replaces a node's store with the contents of a snapshot.
    pub(in crate::cluster) fn restore_store(&mut self, id: NodeId, data: &Data) {
        let Some(process) = self.process_mut(id) else { return };
        let restored = Store::restore(data.as_bytes());
        assert!(restored.is_ok(), "{id}: a snapshot whose checksum fits must be one of a store");
        process.store = restored.unwrap_or_default();
    }

    /// Takes a snapshot of a node's store, and compacts its log.
    #[inline(never)]
    pub(in crate::cluster) fn take_snapshot(&mut self, id: NodeId, keep: u64) {
        let with_sessions = self.settings.rules.on(Rule::SessionsInSnapshots);
        if let Some(process) = self.process_mut(id) {
            let data = Data::new(process.store.snapshot(with_sessions));
            self.step_node(id, Input::Snapshot { data, keep });
        }
    }

    /// Brings a server's state machine up to its commit index.
    pub(in crate::cluster) fn apply_committed(&mut self, id: NodeId) {
        let since_snapshot = self.apply_all(id);
        if self.snapshots.every.is_some_and(|every| since_snapshot >= every) && !self.is_mixed() {
            self.take_snapshot(id, self.snapshots.keep());
        }
    }

    /// Returns how many entries were applied since the last snapshot.
    fn apply_all(&mut self, id: NodeId) -> u64 {
        loop {
            let Some(process) =
                self.servers.get_mut(&id).and_then(|server| server.process.as_mut())
            else {
                return 0;
            };
            let Some((index, entry)) = process.node.apply_next() else {
                return process.node.applied_since_snapshot();
            };
            let term = entry.term;
            let mut executed = None;
            match &entry.payload {
                Payload::Noop => self.finish_proposal(id, index, term, None, false),
                Payload::Command(data) => {
                    let done = self.decoded.execute(data, &mut process.store);
                    assert!(
                        done.is_some() || carried(data).is_some(),
                        "entry {index} of {id} must be a request"
                    );
                    let (request, outcome) = done.unzip();
                    executed = request;
                    let is_repeated = request.is_some_and(|(.., now)| !now);
                    let answer = outcome.map(Answer::Outcome);
                    self.finish_proposal(id, index, term, answer, is_repeated);
                }
                Payload::Config(config) => {
                    let config = config.clone();
                    self.finish_change(id, index, term, &config);
                    self.on_committed_config(index, config);
                }
            }
            self.server_events.push(ServerEvent::Applied { by: id, index, request: executed });
        }
    }

    /// A configuration is committed: machines that are no longer members are to be switched off.
    fn on_committed_config(&mut self, index: Index, config: Config) {
        if Some(index) > self.committed_config.0 {
            let before = std::mem::replace(&mut self.committed_config, (Some(index), config));
            let config = &self.committed_config.1;
            self.retired.extend(before.1.members().filter(|gone| !config.contains(*gone)));
            // A machine that became a member again before it learned of its removal keeps running.
            self.retired.retain(|gone| !config.contains(*gone));
        }
        self.switch_off_retired();
    }

    /// Whether the node's removal is committed. The node may not know yet, and may still run.
    pub fn is_removed(&self, node: NodeId) -> bool {
        self.retired.contains(&node)
            || (node <= self.last_name && !self.servers.contains_key(&node))
    }

    /// Retires a node whose removal was acknowledged to a client. This covers nodes that never appeared in a
    /// configuration. The node may have become a member while the answer was in flight.
    pub(in crate::cluster) fn retire(&mut self, node: NodeId) {
        if !self.committed_config.1.contains(node) {
            self.retired.insert(node);
        }
        self.switch_off_retired();
    }

    /// Switches off each removed node that can be reached by a running node that knows of the removal. A blank node,
    /// which has no configuration, doesn't count as knowing. A node in the leader's configuration keeps running,
    /// because it is about to rejoin.
    pub(in crate::cluster) fn switch_off_retired(&mut self) {
        let leader = self.leader().and_then(|leader| self.servers.get(&leader));
        let reached = |gone: &NodeId| {
            let comes_back = leader.is_some_and(|leader| leader.counts_on(*gone));
            !comes_back
                && self.servers.values().any(|server| {
                    let config = server.node().map(Node::config);
                    let knows = config.is_some_and(|config| {
                        config.members().next().is_some() && !config.contains(*gone)
                    });
                    server.id != *gone
                        && !server.paused
                        && knows
                        && !self.network.is_cut(server.id, *gone)
                })
        };
        let reached: Vec<NodeId> = self.retired.iter().copied().filter(reached).collect();
        for gone in reached {
            self.retired.remove(&gone);
            self.switch_off(gone);
        }
    }
}
