//! Turns faults and fsyncs into causal events.

use std::rc::Rc;

use kvorum_sim::cluster::{FactKind, Fault};

use crate::jobs::causality::graph::{CausalDetail, CauseRef};
use crate::jobs::causality::replay::{CausalReplay, Event, Trigger};

impl CausalReplay {
    /// The disk's state causes a node's stop and the loss of writes.
    fn causes_of_fault(&self, fault: &Fault) -> Vec<CauseRef> {
        match fault {
            Fault::Stopped { node, .. } | Fault::Ended { node, .. } | Fault::Lied { node, .. } => {
                self.disks.get(node).or(self.earlier.as_ref()).cloned().into_iter().collect()
            }
            _ => Vec::new(),
        }
    }

    pub(super) fn add_fault(&mut self, event: &Event, fault: Fault) -> CauseRef {
        let (fact, causes) = (FactKind::Fault(fault.clone()), self.causes_of_fault(&fault));
        let (node, has_programs) = (fact.node(), self.run.cluster().has_programs());
        let detail = if has_programs { CausalDetail::General } else { CausalDetail::Told };
        let why = self.record_event(detail(fact), causes, event.is_random());
        match &fault {
            Fault::DiskSet(node, _) => {
                self.disks.insert(*node, Rc::clone(&why));
            }
            Fault::Lied { .. } => self.lies.push(Rc::clone(&why)),
            _ => {}
        }
        let Some(server) = node.and_then(|node| self.run.cluster().server(node)) else {
            return why;
        };
        let Some(notes) = self.servers.get_mut(&server.id()) else { return why };
        match &fault {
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

    /// Adds an event if an fsync made a term or a vote durable. The cluster reports no fact for that.
    pub(super) fn look_at_disk(&mut self, trigger: &Trigger) {
        let Trigger::Fsync(id) = trigger else { return };
        let Some(server) = self.run.cluster().server(*id) else { return };
        let Some(notes) = self.servers.get_mut(id) else { return };
        if server.program().is_some() || !notes.look_at_disk(server) {
            return;
        }
        let (term, vote) = (notes.disk.term.0, notes.disk.vote.as_ref().map(|(vote, _)| *vote));
        let cause = notes.disk.vote.as_ref().map_or(&notes.disk.term.1, |(_, why)| why);
        let causes = vec![Rc::clone(cause)];
        let why = self.record_event(CausalDetail::Durable { node: *id, term, vote }, causes, false);
        self.update(*id, |notes| notes.persisted = Some(why));
    }
}
