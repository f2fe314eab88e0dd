//! The causes of faults, and the switched rules and failing disks that can explain later events.

use std::collections::BTreeMap;
use std::rc::Rc;

use kvorum_raft::{NodeId, Rule};
use kvorum_sim::cluster::{Cluster, FactKind, Fault};

use super::event::Event;
use super::graph::{CausalDetail, CauseRef};
use super::node_causes::NodeCauses;

/// The deviations from Raft's rules and from reliable disks.
#[derive(Clone, Debug, Default)]
pub(crate) struct FaultCauses {
    /// Rules that deviate from their defaults, each with the event that switched it.
    pub(crate) rules: BTreeMap<Rule, CauseRef>,
    /// The event that set each disk's state.
    disks: BTreeMap<NodeId, CauseRef>,
    /// The losses of writes that disks had reported as durable.
    pub(crate) lies: Vec<CauseRef>,
}

impl FaultCauses {
    pub(super) fn add_switch(&mut self, event: &Event, rule: Rule, on: bool) -> CauseRef {
        let why = event.record_fact(FactKind::Switched(rule, on), Vec::new());
        if on == rule.on_by_default() {
            self.rules.remove(&rule);
        } else {
            self.rules.insert(rule, Rc::clone(&why));
        }
        why
    }

    /// Adds a fault, and updates the notes on its node. `earlier` is the placeholder for events
    /// before the replay.
    pub(super) fn add_fault(
        &mut self,
        event: &Event,
        fault: &Fault,
        cluster: &Cluster,
        servers: &mut BTreeMap<NodeId, NodeCauses>,
        earlier: Option<&CauseRef>,
    ) -> CauseRef {
        // The disk's state causes a node's stop and the loss of writes.
        let cause = match fault {
            Fault::Stopped { node, .. } | Fault::Ended { node, .. } | Fault::Lied { node, .. } => {
                self.disks.get(node).or(earlier).cloned()
            }
            _ => None,
        };
        let fact = FactKind::Fault(fault.clone());
        let server = fact.node().and_then(|node| cluster.server(node));
        let detail =
            if cluster.has_programs() { CausalDetail::General } else { CausalDetail::Told };
        let why = event.record(detail(fact), Vec::from_iter(cause));
        match fault {
            Fault::DiskSet(node, _) => {
                self.disks.insert(*node, Rc::clone(&why));
            }
            Fault::Lied { .. } => self.lies.push(Rc::clone(&why)),
            _ => {}
        }
        let Some(server) = server else { return why };
        let Some(notes) = servers.get_mut(&server.id()) else { return why };
        match fault {
            Fault::Killed { .. }
            | Fault::Paused(_)
            | Fault::Wiped(_)
            | Fault::Stopped { .. }
            | Fault::Ended { .. } => notes.stopped = Some(Rc::clone(&why)),
            Fault::Restarted { .. } => notes.boot(server, &why),
            Fault::Resumed(_) => notes.stopped = None,
            _ => {}
        }
        why
    }
}
