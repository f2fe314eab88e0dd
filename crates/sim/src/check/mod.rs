//! The checkers that verify a run, which the code calls *judges*.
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
//! Checking linearizability can be slow. If you're searching for violations of a different
//! property, create the run with [`Run::about`] to skip that check.

mod bounded_map;
mod catch_up;
mod changes;
mod clients;
mod continued;
mod coverage;
mod dispatch;
mod invariants;
mod judgment;
mod linearizability;
mod liveness;
mod program_catch_up;
mod property;
mod servers;
mod steps;
mod tally;
#[cfg(test)]
mod test_support;
mod window;

pub use catch_up::CatchUp;
pub use changes::Changes;
pub use clients::Clients;
use coverage::Coverage;
pub use invariants::{Invariants, Observation};
pub use judgment::{Judgment, Judgments, MissingEvidence, Unit, judgment_of};
use kvorum_determinism::time::Time;
use kvorum_raft::{Behavior, Index};
pub use linearizability::{Linearizability, Linearization, conflict};
pub use liveness::{Liveness, has_connected_leader};
use program_catch_up::ProgramCatchUp;
pub use program_catch_up::{applied_entries, has_lagging_program};
pub use property::{Evidence, Property, Violation, evidence_of};
pub use servers::Servers;
use steps::Steps;
pub use steps::{MiscountedVote, Misstep, WrongStep};
pub use tally::{Metric, SLOW_WRITE_THRESHOLD, Tally};

use crate::cluster::{
    Action, ActionError, Cluster, ClusterConfig, ProgramStep, RequestId, Server, TouchedNodes,
};

/// A cluster with its judges.
#[derive(Clone, Debug)]
pub struct Run {
    cluster: Cluster,
    invariants: Invariants,
    servers: Servers,
    clients: Clients,
    changes: Changes,
    linearizability: Linearizability,
    /// Whether the clients' history is judged: that may cost more than everything else.
    checks_linearizability: bool,
    catch_up: CatchUp,
    program_catch_up: ProgramCatchUp,
    liveness: Liveness,
    tally: Tally,
    coverage: Coverage,
    steps: Steps,
    /// The index of the last configuration seen to be committed.
    committed_config: Option<Index>,
    /// The first violation of each property, the earliest first.
    violations: Vec<(Time, Violation)>,
}

impl Run {
    /// A new cluster.
    pub fn new(cluster_config: ClusterConfig) -> Self {
        Self::with_behavior(cluster_config, Behavior::NEWEST)
    }

    /// A new cluster with the behavior that a recorded run was made with.
    pub fn with_behavior(cluster_config: ClusterConfig, behavior: Behavior) -> Self {
        Self::judging(Cluster::with_behavior(cluster_config, behavior))
    }

    fn judging(cluster: Cluster) -> Self {
        Self {
            cluster,
            invariants: Invariants::default(),
            servers: Servers::default(),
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
            committed_config: None,
            violations: Vec::new(),
        }
    }

    /// A new cluster for a search for one property (`None` for any). It plays like any run of this
    /// configuration, but records no facts, and checks linearizability only if the search may be
    /// for it.
    pub fn about(cluster_config: ClusterConfig, wanted: Option<Property>) -> Self {
        let checks_linearizability =
            wanted.is_none_or(|wanted| wanted == Property::Linearizability);
        let mut run = Self { checks_linearizability, ..Self::new(cluster_config) };
        run.cluster.be_quiet();
        run
    }

    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// Shares the memory of equal logs. Call this on a copy that is stored, such as a keyframe.
    pub fn share(&mut self) {
        self.cluster.share_logs();
        self.invariants.share();
    }

    /// The state of the judge of the clients' history.
    pub fn linearizability(&self) -> &Linearizability {
        &self.linearizability
    }

    /// The current value of a counter.
    pub fn count(&self, counted: Metric) -> u64 {
        match counted {
            Metric::Leaders => {
                // A program can lead without terms.
                let leads = |server: &&Server| {
                    server.leads().is_some()
                        || server.shown().is_some_and(|shown| shown.is_leader())
                };
                self.cluster.servers().filter(leads).count() as u64
            }
            Metric::OverwrittenEntries => self.invariants.overwritten_entries(),
            _ => self.tally.count(counted, self.cluster.now()),
        }
    }

    /// The cluster, to ask for its next event or to take its facts. Events and actions must go
    /// through [`Run::step`] and [`Run::apply`], so that they are judged.
    pub fn cluster_mut(&mut self) -> &mut Cluster {
        &mut self.cluster
    }

    /// Handles one event and judges it. Returns what it touched, or `None` if nothing will ever
    /// happen again.
    pub fn step(&mut self) -> Option<TouchedNodes> {
        self.cluster.forget_deeds();
        let touched = self.cluster.step()?;
        self.judge_programs();
        self.judge_server_events();
        match touched {
            TouchedNodes::Nobody => {}
            TouchedNodes::Server(node) => self.judge(node),
            TouchedNodes::Anybody => self.judge_all(),
        }
        self.judge_clients();
        if self.liveness.is_due(self.cluster.now()) {
            self.judge_progress();
        }
        Some(touched)
    }

    /// Performs an action and judges the result. Fails like [`Cluster::apply`].
    pub fn apply(&mut self, action: &Action) -> Result<Option<RequestId>, ActionError> {
        self.cluster.forget_deeds();
        let result = self.cluster.apply(action);
        // This includes a hold, which also keeps messages from arriving.
        if matches!(action, Action::Mail { .. }) {
            self.changes.disturb();
        }
        if !matches!(action, Action::Request { .. }) {
            self.liveness.disturb(&self.cluster);
            self.program_catch_up.disturb();
        }
        self.judge_programs();
        self.judge_server_events();
        self.judge_all();
        self.judge_clients();
        result
    }

    /// The first violation of each property and its time, the earliest first.
    pub fn violations(&self) -> &[(Time, Violation)] {
        &self.violations
    }

    /// The first violation and its time.
    pub fn violation(&self) -> Option<&(Time, Violation)> {
        self.violations.first()
    }

    /// The first violation of this property and its time.
    pub fn violation_of(&self, property: Property) -> Option<&(Time, Violation)> {
        self.violations.iter().find(|(_, violation)| violation.property == property)
    }

    /// Since when the judge of liveness has been waiting for progress that is due.
    pub fn stalled_since(&self) -> Option<Time> {
        self.liveness.waiting_since()
    }

    /// The first step of a program that Raft forbids, or that broke a property. It may be found
    /// before any property breaks.
    pub fn wrong_step(&self) -> Option<WrongStep> {
        self.steps.first()
    }

    /// Whether there is a [wrong step](Self::wrong_step). This does not trace the step, and so
    /// costs nothing.
    pub fn has_wrong_step(&self) -> bool {
        self.steps.misstep().is_some()
    }

    /// The mistake of the [wrong step](Self::wrong_step), and the step itself.
    pub fn misstep(&self) -> Option<(&Misstep, &ProgramStep)> {
        self.steps.misstep()
    }
}
