//! The state machines: applying what is committed, snapshots of it, and what a committed configuration
//! means for the machines.
//!
//! A machine that is no longer a member is switched off only when a node that knows of the removal can reach it. If
//! the simulation did this at once, it would hide the problem that Ongaro's correction of 2015 solves.

use std::collections::VecDeque;
use std::sync::Arc;

use kvorum_raft::store::{Outcome, Request, Seq, SessionId, Store};
use kvorum_raft::{Config, Data, Index, Input, Node, NodeId, Payload, Rule};

use super::super::clients::client::Answer;
use super::super::{Cluster, ServerEvent};
use super::translation::carried;

/// Whose request was executed, which one, and whether it was executed now and not before.
type Executed = (SessionId, Seq, bool);

/// The requests in the entries that were applied last. All servers apply the same entries, mostly shortly after each
/// other: so a request is decoded once, and not once on each of them.
#[derive(Clone, Debug, Default)]
pub(in crate::cluster) struct Decoded(VecDeque<(Data, Arc<Request>)>);

impl Decoded {
    const MOST: usize = 8;

    /// Executes the request in an entry, and tells which it was, whether it was executed now, and its outcome. `None`
    /// where there is no request.
    #[inline(never)]
    fn execute(&mut self, data: &Data, store: &mut Store) -> Option<(Executed, Outcome)> {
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
        self.0.truncate(Self::MOST - 1);
        self.0.push_front((data.clone(), Arc::clone(&request)));
        Some(request)
    }
}

impl Cluster {
    /// A server goes on from a snapshot: whoever waited for what it stands for is sent on.
    pub(in crate::cluster) fn restore_store(&mut self, id: NodeId, data: &Data) {
        let Some(process) = self.servers.get_mut(&id).and_then(|server| server.process.as_mut())
        else {
            return;
        };
        let restored = Store::restore(data.as_bytes());
        assert!(restored.is_ok(), "{id}: a snapshot whose checksum fits must be one of a store");
        process.store = restored.unwrap_or_default();
    }

    /// Takes a snapshot of a server's state machine, and lets its log forget what that stands for.
    #[inline(never)]
    pub(in crate::cluster) fn take_snapshot(&mut self, id: NodeId, keep: u64) {
        let with_sessions = self.settings.rules.on(Rule::SessionsInSnapshots);
        let process = self.servers.get(&id).and_then(|server| server.process.as_ref());
        if let Some(process) = process {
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
    pub(in crate::cluster) fn apply_all(&mut self, id: NodeId) -> u64 {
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
    pub(in crate::cluster) fn on_committed_config(&mut self, index: Index, config: Config) {
        if Some(index) <= self.committed_config.0 {
            self.switch_off_retired();
            return;
        }
        let before = std::mem::replace(&mut self.committed_config, (Some(index), config));
        let config = &self.committed_config.1;
        self.retired.extend(before.1.members().filter(|gone| !config.contains(*gone)));
        // A machine that became a member again before it learned of its removal keeps running.
        self.retired.retain(|gone| !config.contains(*gone));
        self.switch_off_retired();
    }

    /// Whether the cluster has agreed to go on without this machine, which may not know it yet and run on.
    pub fn is_removed(&self, node: NodeId) -> bool {
        self.retired.contains(&node)
            || (node <= self.last_name && !self.servers.contains_key(&node))
    }

    /// A client was told that this machine is no member, and of one that never was any the configurations
    /// don't tell. It may have become a member while the answer travelled.
    pub(in crate::cluster) fn retire(&mut self, node: NodeId) {
        if !self.committed_config.1.contains(node) {
            self.retired.insert(node);
        }
        self.switch_off_retired();
    }

    /// Switches off the machines that are no longer members, as far as a running server that knows it
    /// reaches them: nobody else could tell them. One that has just come knows of no members at all; and whom
    /// the leader counts on is about to come back.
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
