//! The faults that can explain what a node does: stops, restarts, cut links and dropped messages.

use std::collections::BTreeMap;

use kvorum_playground::jobs::causality::graph::{CausalDetail, CauseRef};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{FactKind, Fault};

use super::Event;
use crate::format::{System, TraceEventKind};

/// The latest faults of each node and link.
#[derive(Clone, Debug, Default)]
pub(super) struct Faults {
    /// The last time that each node was killed, wiped or paused, or has ended; it may run again.
    stops: BTreeMap<NodeId, CauseRef>,
    restarts: BTreeMap<NodeId, CauseRef>,
    /// The links that are cut.
    cuts: BTreeMap<(NodeId, NodeId), CauseRef>,
    /// The last message of a leader that was dropped on each link.
    drops: BTreeMap<(NodeId, NodeId), CauseRef>,
}

impl Faults {
    pub(super) fn take(&mut self, event: &Event<'_>) {
        // Logs have no restarts: a process ends, and another one starts.
        if let TraceEventKind::Started { node } = *event.what
            && let Some(stop) = self.stop(NodeId(node))
        {
            self.restarts
                .insert(NodeId(node), event.add_state(NodeId(node), "starts again", [stop]));
        }
        for fact in event.cluster.facts() {
            let FactKind::Fault(fault) = &fact.what else { continue };
            let is_program = event.cluster.system() == System::Program;
            let detail = if is_program { CausalDetail::General } else { CausalDetail::Told };
            let add = |cause: Option<CauseRef>| event.add(detail(fact.what.clone()), cause);
            match (fault, fact.what.node()) {
                (Fault::Resumed(_), _) => {}
                (Fault::Restarted { .. } | Fault::Relaunched { .. }, Some(node)) => {
                    self.restarts.insert(node, add(self.stop(node)));
                }
                (_, Some(node)) => {
                    self.stops.insert(node, add(None));
                }
                (_, None) => {
                    let (why, cuts) = (add(None), &event.cluster.cuts);
                    self.cuts.retain(|link, _| cuts.contains(link));
                    for link in cuts {
                        self.cuts.entry(*link).or_insert_with(|| why.clone());
                    }
                }
            }
        }
    }

    /// Records that this event dropped a leader's message.
    pub(super) fn dropped(&mut self, event: &Event<'_>, from: NodeId, to: NodeId) {
        let mut facts = event.cluster.facts().iter();
        if let Some(lost) = facts.find(|fact| matches!(fact.what, FactKind::Lost { .. })) {
            self.drops.insert((from, to), event.add(CausalDetail::Told(lost.what.clone()), []));
        }
    }

    pub(super) fn stop(&self, node: NodeId) -> Option<CauseRef> {
        self.stops.get(&node).cloned()
    }

    pub(super) fn restart(&self, node: NodeId) -> Option<CauseRef> {
        self.restarts.get(&node).cloned()
    }

    /// The faults that kept a node from hearing its leader since event number `since`.
    pub(super) fn silence(&self, node: NodeId, leader: NodeId, since: u64) -> Vec<CauseRef> {
        let link = (leader, node);
        let own = self.restarts.get(&node).or(self.stops.get(&node));
        let passing = [self.stops.get(&leader), own, self.drops.get(&link)].into_iter().flatten();
        let passing = passing.filter(|why| why.position.instant.events > since);
        passing.chain(self.cuts.get(&link)).cloned().collect()
    }

    /// The faults that cut the links from and to a node.
    pub(super) fn isolation(&self, node: NodeId) -> impl Iterator<Item = CauseRef> + '_ {
        let own = self.cuts.iter().filter(move |((from, to), _)| *from == node || *to == node);
        own.map(|(_, why)| why.clone())
    }
}
