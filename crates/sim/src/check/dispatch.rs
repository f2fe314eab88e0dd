//! Passes the effects of each event or action to the checkers, and records the violations that
//! they report.
//!
//! The app downloads the functions that handle client calls and program steps only when they're
//! first needed, so each of them is guarded by a cheap check that there's something to do.

use kvorum_determinism::digest::Digest;
use kvorum_raft::{Node, NodeId};

use super::evidence::{Evidence, Violation, violation};
use super::property::Property;
use super::{Observation, Run, lost_logs};
use crate::cluster::{
    Answer, CallEvent, Cluster, Machine, Operation, ProgramStep, RaftFields, ServerEvent, Status,
};

impl Run {
    /// Runs the liveness and catch-up checkers, which run periodically instead of after every
    /// event.
    #[inline(never)]
    pub(super) fn check_progress(&mut self) {
        let liveness = self.liveness.check(&self.cluster);
        let catch_up = self.catch_up.check(&self.cluster);
        self.record(liveness);
        self.record(catch_up);

        if self.cluster.has_programs() && !self.has_lost_logs {
            let program_catch_up = self.program_catch_up.check(&self.cluster);
            self.record(program_catch_up);
        }
    }

    /// Checks every node. Use this when any node may have changed, crashed, or been removed.
    pub(super) fn check_all_nodes(&mut self) {
        // Forget the logs of removed nodes and the leases of crashed ones.
        let cluster = &self.cluster;
        self.invariants.keep_only(|node| cluster.machine(node).is_some());
        self.machines.keep_only(|node| {
            cluster.machine(node).is_some_and(|machine| machine.status() != Status::Down)
        });

        let nodes: Vec<NodeId> = self.cluster.machines().map(Machine::id).collect();
        for node in nodes {
            self.check_node(node);
        }
    }

    /// Checks the entire log of every node that's up. For speed, the check after each event looks
    /// only at the end of a log, so it can miss a change in the middle.
    pub fn audit(&mut self) {
        let up = self.cluster.machines().filter(|machine| machine.status() != Status::Down);
        let nodes: Vec<NodeId> = up.map(Machine::id).collect();

        for node in nodes {
            if let Some(machine) = self.cluster.machine(node)
                && let Some(observation) = observe_machine(machine, &self.cluster)
            {
                let result = self.invariants.audit(&observation);
                self.record(result);
            }
        }
    }

    /// Checks the steps that custom programs took in the last event or action. Usually there are
    /// none.
    pub(super) fn check_programs(&mut self) {
        if !self.cluster.program_steps().is_empty() {
            self.check_program_steps();
        }
    }

    /// Checks that no custom program crashed or broke Raft's rules in the last event or action.
    #[inline(never)]
    fn check_program_steps(&mut self) {
        self.coverage.program_steps += self.cluster.program_steps().len() as u64;

        // Every step has to be observed, but only the first violation is recorded.
        let instant = (self.cluster.now(), self.cluster.events());
        let mut result = Ok(());
        for step in self.cluster.program_steps() {
            if lost_logs::takes_unforeseen_snapshot(step) {
                self.has_lost_logs = true;
            }
            if !self.has_lost_logs {
                result = result.and(self.steps.observe(instant, step));
            }

            if let Some(failure) = &step.failed {
                // A compiled module has no source text for a line number to refer to.
                let is_module = step.source.module().is_some();
                let line = if is_module { None } else { failure.place.map(|(line, _)| line) };
                let evidence = Evidence::Failed { node: step.node(), line };
                result = result.and(violation(Property::Program, evidence));
            }
        }
        self.record(result);

        // A snapshot can replace the middle of a program's log without changing its end, which is
        // all that the regular check looks at.
        if self.cluster.program_steps().iter().any(ProgramStep::may_rewrite_log) {
            self.audit();
        }
    }

    /// Shows a node's current state to each checker that tracks nodes. Does nothing if the state
    /// can't be read, for example because the node is down.
    pub(super) fn check_node(&mut self, node: NodeId) {
        let Some(machine) = self.cluster.machine(node) else { return };
        let Some(observation) = observe_machine(machine, &self.cluster) else { return };
        let unfinished_changes = machine.node().map_or(&[][..], Node::goals);

        let invariants = self.invariants.observe(&observation);
        let machines = self.machines.observe(self.cluster.now(), &observation);
        let changes = self.changes.observe(&observation, unfinished_changes);
        self.tally.observe(&observation);

        self.record(invariants);
        self.record(machines);
        self.record(changes);
    }

    /// Checks the things that nodes did but that can't be read from their state afterward: casting
    /// votes, applying entries, and accepting or rejecting requests.
    pub(super) fn check_machine_events(&mut self) {
        // Every event has to be observed, but only the first violation is recorded.
        let mut result = Ok(());
        for event in self.cluster.machine_events() {
            match event {
                ServerEvent::Voted { by, term, candidate } => {
                    result = result.and(self.machines.voted(*by, *term, *candidate));
                }
                ServerEvent::Applied { by, index, request } => {
                    result = result.and(self.clients.applied(*by, *index, *request));
                }
                ServerEvent::Executed(executed) => {
                    let offset = self.cluster.revision_offset();
                    result = result.and(self.store.executed(self.cluster.now(), executed, offset));
                }
                ServerEvent::Accepted { by, term, id, change } => {
                    self.changes.accepted(*by, *term, *id, change.as_ref());
                }
                ServerEvent::Refused { by, term, id } => {
                    self.changes.refused(*by, *term, *id);
                    self.coverage.refusals += 1;
                }
            }
        }
        self.record(result);

        self.observe_membership();
    }

    /// Updates the checkers that depend on the committed configuration.
    fn observe_membership(&mut self) {
        let (config_index, config) = self.cluster.committed_config();
        if config_index > self.committed_config_index {
            self.committed_config_index = config_index;
            self.machines.committed(config);
            self.coverage.committed_configs += 1;

            // The new configuration may have removed a node.
            let cluster = &self.cluster;
            self.invariants.keep_only(|node| cluster.machine(node).is_some());
        }

        if !self.changes.is_idle() {
            self.changes.look(&self.cluster);
        }
    }

    /// Checks the client operations that began or ended in the last event or action. Usually there
    /// are none.
    pub(super) fn check_clients(&mut self) {
        if !self.cluster.calls().is_empty() {
            self.check_calls();
        }
    }

    /// Passes the client operations that just began or ended to each checker that tracks them.
    #[inline(never)]
    fn check_calls(&mut self) {
        let now = self.cluster.now();
        let mut writes_result = Ok(());
        let mut linearizability_result = Ok(());
        let mut changes_result = Ok(());
        let mut watches_result = Ok(());

        for event in self.cluster.calls() {
            match event {
                CallEvent::Began { id, operation, .. } => {
                    if let Operation::Change(change) = operation {
                        self.changes.began(*id, change, self.cluster.members());
                        self.coverage.requested_changes += 1;
                    }
                    if matches!(operation, Operation::Watch { .. }) {
                        self.store.watch_began(*id);
                    }
                    self.tally.began(now, *id, operation);
                    if self.cluster.has_programs() {
                        self.steps.begin_request(*id);
                    }
                    if self.checks_linearizability {
                        self.linearizability.began(*id, operation);
                    }
                }
                CallEvent::Ended { id, answer, revision, wrote } => {
                    watches_result = watches_result.and(self.store.ended(*id, *revision));
                    changes_result =
                        changes_result.and(self.changes.ended(*id, answer, &self.cluster));

                    // We can't see a custom program execute a write, so `steps` looks for the
                    // write in the program's log instead.
                    let is_acked =
                        matches!(answer, Answer::Outcome(outcome) if outcome.is_conclusive());
                    if let Some(write) = wrote
                        && is_acked
                        && !self.cluster.has_programs()
                    {
                        writes_result = writes_result.and(self.clients.answered(*id, *write));
                    }

                    if answer.has_come() {
                        self.liveness.answered();
                        self.coverage.answers += 1;
                    }
                    self.tally.ended(now, *id, (answer, *wrote), &self.clients);

                    if self.linearizability.ended(*id, answer).is_err() {
                        let evidence = Evidence::NoOrder { request: *id };
                        linearizability_result = violation(Property::Linearizability, evidence);
                    }
                }
            }
        }

        self.record(writes_result);
        self.record(linearizability_result);
        self.record(changes_result);
        self.record(watches_result);
        self.steps.record_ended_requests(self.cluster.calls());
    }

    /// Records the violation that a checker reported, if any.
    fn record(&mut self, result: Result<(), Violation>) {
        if let Err(violation) = result {
            self.record_violation(violation);
        }
    }

    /// Stores a violation if it's the first one of its property, and looks for a program step to
    /// blame for it.
    #[cold]
    fn record_violation(&mut self, violation: Violation) {
        if self.violation_of(violation.property).is_some() {
            return;
        }
        if self.has_lost_logs && violation.rests_on_fields() {
            return;
        }

        let now = self.cluster.now();
        self.violations.push((now, violation));

        let instant = (now, self.cluster.events());
        self.steps.blame_violation(instant, violation, self.cluster.program_steps());
    }
}

/// Collects the parts of a node's state that the checkers need. Returns `None` if the node is down
/// or runs a custom program whose state can't be read.
fn observe_machine<'a>(machine: &'a Machine, cluster: &'a Cluster) -> Option<Observation<'a>> {
    if let Some(fields) = machine.shown() {
        return observe_program(machine, fields, cluster);
    }

    let node = machine.node()?;
    let store = machine.store()?;
    // Raft as described in the paper makes no promises about leases, so there's nothing to check.
    let lease_end = if cluster.is_paper() { None } else { machine.lease_end() };

    Some(Observation {
        node: machine.id(),
        incarnation: machine.incarnation(),
        is_leader: node.is_leader(),
        current_term: node.current_term(),
        config: node.config(),
        lease_end,
        transfer: node.transfer(),
        free_at: machine.free_at(cluster.now()),
        base: node.log().base(),
        compacted_on_disk: machine.disk().durable().log.base().map(|base| base.index),
        log: node.log().entries(),
        commit_index: node.commit_index(),
        last_applied: node.last_applied(),
        store_digest: store.digest(),
    })
}

/// Builds an observation from the Raft fields that were found in a custom program's memory.
/// Returns `None` unless they're up to date and include a role and a term.
#[inline(never)]
fn observe_program<'a>(
    machine: &Machine,
    fields: &'a RaftFields,
    cluster: &'a Cluster,
) -> Option<Observation<'a>> {
    let has_role = fields.role.is_some();
    if !has_role || fields.reported.is_stale {
        return None;
    }

    // In a single-node cluster, the node commits an entry in the same step that starts saving it.
    // Only its response waits for the disk, so we check the response and ignore the commit index.
    let can_check_commits = cluster.machines().len() > 1 && fields.has_log();
    let commit_index = if can_check_commits { fields.commit_index } else { None };

    Some(Observation {
        node: machine.id(),
        incarnation: machine.incarnation(),
        is_leader: fields.is_leader(),
        current_term: fields.current_term?,
        config: cluster.members(),
        lease_end: None,
        transfer: None,
        free_at: None,
        base: None,
        compacted_on_disk: None,
        log: fields.comparable_log(),
        commit_index,
        last_applied: None,
        store_digest: Digest::default(),
    })
}

#[cfg(test)]
mod tests {
    use kvorum_raft::{Data, Index, Payload};

    use super::*;
    use crate::check::Invariants;
    use crate::check::test_support::workload;
    use crate::cluster::ClusterConfig;

    /// The checker is shown a different first entry than the leader really has. The regular check
    /// misses the difference because it compares only the end of the log.
    #[test]
    fn an_audit_finds_what_has_changed_in_the_middle_of_a_log() {
        let mut run = Run::new(ClusterConfig { nodes: 3, seed: 5 });
        let last_index = |run: &Run| {
            let leader = run.cluster.leader().and_then(|id| run.cluster.machine(id));
            leader.and_then(Machine::node).and_then(|node| node.log().last_index())
        };

        // Run until the leader has three entries.
        run.apply(&workload(1, 1, 100, 50)).unwrap();
        while last_index(&run) < Index::new(3) {
            run.step().unwrap();
        }

        // Show a fresh checker that log with its first entry replaced.
        let leader = run.cluster.leader().and_then(|id| run.cluster.machine(id)).unwrap();
        let (id, seen) = (leader.id(), observe_machine(leader, &run.cluster).unwrap());
        let mut log = seen.log.to_vec();
        log[0].payload = Payload::Command(Data::new(*b"another"));
        run.invariants = Invariants::default();
        assert_eq!(run.invariants.observe(&Observation { log: &log, ..seen }), Ok(()));

        run.check_node(id);
        assert_eq!(run.violation(), None);

        run.audit();
        assert!(run.violation_of(Property::LeaderAppendOnly).is_some());
    }
}
