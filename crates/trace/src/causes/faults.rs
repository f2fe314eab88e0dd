//! Tracks the faults that can explain a node's behavior: stops, restarts, cut links, and drops.

use kvorum_determinism::sorted::SortedMap;
use kvorum_playground::jobs::causality::graph::{CausalDetail, CauseRef};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{FactKind, Fault};

use super::Event;
use crate::format::{System, TraceEventKind};

#[derive(Clone, Debug, Default)]
pub(super) struct Faults {
    /// Each node's latest kill, wipe, pause, or exit. The node may be running again.
    stops: SortedMap<NodeId, CauseRef>,
    restarts: SortedMap<NodeId, CauseRef>,
    /// The fault that cut each link that is currently down.
    cuts: SortedMap<(NodeId, NodeId), CauseRef>,
    /// The last time that a message from a leader was dropped on each link.
    drops: SortedMap<(NodeId, NodeId), CauseRef>,
}

impl Faults {
    /// Adds the faults in `event` to the graph, and remembers them as possible causes.
    pub(super) fn record_event(&mut self, event: &Event<'_>) {
        // Logs don't report restarts. They only show that one process ended and another started.
        if let TraceEventKind::Started { node } = *event.kind
            && let Some(stop) = self.last_stop(NodeId(node))
        {
            let restart = event.add_state(NodeId(node), "starts again", [stop]);
            self.restarts.insert(NodeId(node), restart);
        }

        // A custom program may not use Raft, so its faults are described in general terms.
        let is_program = event.cluster.system() == System::Program;
        let describe = if is_program { CausalDetail::General } else { CausalDetail::Fact };
        for fact in event.cluster.facts() {
            let FactKind::Fault(fault) = &fact.what else { continue };
            let add_fault = |cause: Option<CauseRef>| event.add(describe(fact.what.clone()), cause);
            match (fault, fact.what.node()) {
                (Fault::Resumed(_), _) => {}
                (Fault::Restarted { .. } | Fault::Relaunched { .. }, Some(node)) => {
                    self.restarts.insert(node, add_fault(self.last_stop(node)));
                }
                // Any other fault on a node, such as a kill or a pause, stops it.
                (_, Some(node)) => {
                    self.stops.insert(node, add_fault(None));
                }
                // This is a network change. Links that were already cut keep their original cause.
                (_, None) => {
                    let network_change = add_fault(None);
                    let cause_of = |link| self.cuts.get(link).unwrap_or(&network_change).clone();
                    self.cuts =
                        event.cluster.cuts.iter().map(|link| (*link, cause_of(link))).collect();
                }
            }
        }
    }

    pub(super) fn record_drop(&mut self, event: &Event<'_>, from: NodeId, to: NodeId) {
        let mut facts = event.cluster.facts().iter();
        if let Some(lost) = facts.find(|fact| matches!(fact.what, FactKind::Lost { .. })) {
            self.drops.insert((from, to), event.add(CausalDetail::Fact(lost.what.clone()), []));
        }
    }

    pub(super) fn last_stop(&self, node: NodeId) -> Option<CauseRef> {
        self.stops.get(&node).cloned()
    }

    pub(super) fn last_restart(&self, node: NodeId) -> Option<CauseRef> {
        self.restarts.get(&node).cloned()
    }

    /// Returns the faults that may have kept `node` from hearing `leader` since the event numbered
    /// `last_contact`. A cut link counts however old it is, because it's still down.
    pub(super) fn causes_of_lost_contact(
        &self,
        node: NodeId,
        leader: NodeId,
        last_contact: u64,
    ) -> Vec<CauseRef> {
        let link = (leader, node);
        let own_fault = self.restarts.get(&node).or(self.stops.get(&node));
        let faults = [self.stops.get(&leader), own_fault, self.drops.get(&link)];
        let recent_faults = faults
            .into_iter()
            .flatten()
            .filter(|fault| fault.position.instant.events > last_contact);
        recent_faults.chain(self.cuts.get(&link)).cloned().collect()
    }

    /// Returns the fault behind each cut link to or from `node`.
    pub(super) fn cuts_affecting(&self, node: NodeId) -> impl Iterator<Item = CauseRef> + '_ {
        let cuts = self.cuts.iter().filter(move |((from, to), _)| *from == node || *to == node);
        cuts.map(|(_, fault)| fault.clone())
    }
}
