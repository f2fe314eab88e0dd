//! The checkers that verify a run.
//!
//! Checkers observe the cluster from the outside and share no logic with the nodes, so a bug in
//! Raft isn't simply repeated in the code that checks it.
//!
//! Start with [`Run`], which pairs a cluster with its checkers. After every event or action, it
//! shows them what changed and records the first violation of each property (see `dispatch.rs`).
//! Some things, such as votes and executed requests, can't be read from the cluster's state, so the
//! cluster reports them as `ServerEvent`s. The liveness and catch-up checks run periodically
//! instead of after every event.
//!
//! A checker may forget a fact only if no later event can depend on it, and it must never conclude
//! that something didn't happen from having forgotten it.
//!
//! Checking linearizability can be slow. If you're searching for violations of a different
//! property, create the run with [`Run::about`] to skip that check.

mod catch_up;
mod changes;
mod check_result;
mod clients;
mod continued;
mod coverage;
mod dispatch;
mod evidence;
mod invariants;
mod linearizability;
mod liveness;
mod lost_logs;
mod machines;
mod paged_map;
mod program_catch_up;
mod property;
mod steps;
mod store;
#[cfg(test)]
mod store_tests;
mod tally;
#[cfg(test)]
mod test_support;
mod window;

pub use catch_up::CatchUp;
pub use changes::Changes;
pub use check_result::{CheckResult, CheckResults, MissingEvidence, Unit, check_result_of};
pub use clients::Clients;
use coverage::Coverage;
pub use evidence::{Evidence, Violation};
pub use invariants::{Invariants, Observation};
use kvorum_determinism::time::Time;
use kvorum_raft::{Index, SimulationVersion};
pub use linearizability::{Linearizability, Linearization, conflict};
pub use liveness::{Liveness, has_connected_leader};
pub use machines::Machines;
use program_catch_up::ProgramCatchUp;
pub use program_catch_up::{applied_entries, has_lagging_program};
pub use property::Property;
use steps::Steps;
pub use steps::{MiscountedVote, Misstep, WrongStep};
pub use tally::{Metric, SLOW_WRITE_THRESHOLD, Tally};

use crate::cluster::{
    Action, ActionError, ClockChange, Cluster, ClusterConfig, Machine, ProgramStep, RequestId,
    TouchedNodes,
};

/// A cluster together with its checkers.
#[derive(Clone, Debug)]
pub struct Run {
    cluster: Cluster,
    invariants: Invariants,
    machines: Machines,
    clients: Clients,
    changes: Changes,
    linearizability: Linearizability,
    /// Checking linearizability can cost more than everything else combined, so it's optional.
    checks_linearizability: bool,
    catch_up: CatchUp,
    program_catch_up: ProgramCatchUp,
    liveness: Liveness,
    tally: Tally,
    coverage: Coverage,
    steps: Steps,
    store: store::StoreChecks,
    /// Whether a program has compacted its log in a way that the checkers can't follow.
    has_lost_logs: bool,
    /// The log index of the last committed configuration that the checkers have seen.
    committed_config_index: Option<Index>,
    /// The first violation of each property, in the order in which they happened.
    violations: Vec<(Time, Violation)>,
}

impl Run {
    /// Creates a new cluster that uses the newest simulation version.
    pub fn new(cluster_config: ClusterConfig) -> Self {
        Self::with_simulation_version(cluster_config, SimulationVersion::NEWEST)
    }

    /// Creates a new cluster that uses the given simulation version, so that a run recorded with
    /// that version replays exactly.
    pub fn with_simulation_version(
        cluster_config: ClusterConfig,
        simulation_version: SimulationVersion,
    ) -> Self {
        Self::from_cluster(Cluster::with_simulation_version(cluster_config, simulation_version))
    }

    /// Pairs a cluster with checkers that haven't observed anything yet.
    fn from_cluster(cluster: Cluster) -> Self {
        Self {
            cluster,
            invariants: Invariants::default(),
            machines: Machines::default(),
            clients: Clients::default(),
            changes: Changes::default(),
            linearizability: Linearizability::default(),
            checks_linearizability: true,
            catch_up: CatchUp::default(),
            program_catch_up: ProgramCatchUp::default(),
            liveness: Liveness::default(),
            tally: Tally::default(),
            coverage: Coverage::default(),
            steps: Steps::default(),
            store: store::StoreChecks::default(),
            has_lost_logs: false,
            committed_config_index: None,
            violations: Vec::new(),
        }
    }

    /// Creates a new cluster to search for violations of the `target` property, or of any property
    /// if it's `None`. The cluster behaves as usual but runs faster, because it doesn't record
    /// facts and checks linearizability only if the search needs that.
    pub fn about(cluster_config: ClusterConfig, target: Option<Property>) -> Self {
        let mut run = Self::new(cluster_config);
        run.checks_linearizability = matches!(target, None | Some(Property::Linearizability));
        run.cluster.be_quiet();
        run
    }

    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// Saves memory by sharing identical logs. Call this on a copy that you're going to store, such
    /// as a keyframe.
    pub fn share(&mut self) {
        self.cluster.share_logs();
        self.invariants.share();
    }

    /// Returns the linearizability checker, which holds the clients' history.
    pub fn linearizability(&self) -> &Linearizability {
        &self.linearizability
    }

    /// Returns the current value of a counter.
    pub fn count(&self, metric: Metric) -> u64 {
        match metric {
            Metric::Leaders => {
                // `leads` returns the leader's term, but a custom program may not use terms at all.
                let is_leader = |machine: &&Machine| {
                    machine.leads().is_some()
                        || machine.shown().is_some_and(|fields| fields.is_leader())
                };
                self.cluster.machines().filter(is_leader).count() as u64
            }
            Metric::OverwrittenEntries => self.invariants.overwritten_entries(),
            _ => self.tally.count(metric, self.cluster.now()),
        }
    }

    /// Returns the cluster so that you can ask for its next event or take its facts. Don't use this
    /// to run events or actions, because only [`Run::step`] and [`Run::apply`] check them.
    pub fn cluster_mut(&mut self) -> &mut Cluster {
        &mut self.cluster
    }

    /// Runs the next event and checks its effects. Returns the nodes that it touched, or `None` if
    /// there are no more events.
    pub fn step(&mut self) -> Option<TouchedNodes> {
        // Clear the previous reports, so that the checkers see each one only once.
        self.cluster.clear_reports();
        let touched = self.cluster.step()?;

        self.check_programs();
        self.check_machine_events();
        match touched {
            TouchedNodes::Nobody => {}
            TouchedNodes::Machine(node) => self.check_node(node),
            TouchedNodes::Anybody => self.check_all_nodes(),
        }
        self.check_clients();

        if self.liveness.is_due(self.cluster.now()) {
            self.check_progress();
        }
        Some(touched)
    }

    /// Performs an action and checks its effects. Returns the same result as [`Cluster::apply`].
    pub fn apply(&mut self, action: &Action) -> Result<Option<RequestId>, ActionError> {
        // Clear the previous reports, so that the checkers see each one only once.
        self.cluster.clear_reports();
        let result = self.cluster.apply(action);

        // Dropping or holding a message can keep a response from arriving, and that isn't the
        // leader's fault.
        if matches!(action, Action::Message { .. } | Action::Hold(_)) {
            self.changes.disturb();
        }
        if let Action::Clock { change: ClockChange { rate: Some(rate), .. }, .. } = action {
            self.store.observe_clock(*rate);
        }
        // Anything other than a client request may be a fault, so allow time to recover from it.
        if action.operation().is_none() {
            self.liveness.restart_timeouts(&self.cluster);
            self.program_catch_up.restart_timeouts();
        }

        self.check_programs();
        self.check_machine_events();
        self.check_all_nodes();
        self.check_clients();
        result
    }

    /// Returns the first violation of each property and its time, in chronological order.
    pub fn violations(&self) -> &[(Time, Violation)] {
        &self.violations
    }

    /// Returns the first violation of any property and its time.
    pub fn violation(&self) -> Option<&(Time, Violation)> {
        self.violations.first()
    }

    /// Returns the first violation of the given property and its time.
    pub fn violation_of(&self, property: Property) -> Option<&(Time, Violation)> {
        self.violations.iter().find(|(_, violation)| violation.property == property)
    }

    /// If the cluster should be making progress but isn't, returns the time when the stall began.
    pub fn stalled_since(&self) -> Option<Time> {
        self.liveness.stalled_since()
    }

    /// Returns the first step in which a custom program did something that Raft forbids or that
    /// violated a property. There can be a wrong step before any property is violated.
    pub fn wrong_step(&self) -> Option<WrongStep> {
        self.steps.first_wrong_step()
    }

    /// Returns whether there's a [wrong step](Self::wrong_step). This is much cheaper than getting
    /// the step, which requires tracing it.
    pub fn has_wrong_step(&self) -> bool {
        self.steps.misstep().is_some()
    }

    /// Returns the mistake that was made in the [wrong step](Self::wrong_step), and the step
    /// itself.
    pub fn misstep(&self) -> Option<(&Misstep, &ProgramStep)> {
        self.steps.misstep()
    }
}
