//! Generates and runs a trial, which is one run with random faults that's determined by its seed.
//!
//! [`Search`] holds the options, and `setup.rs` draws a trial's cluster size, workload, and faults.
//! The other modules adapt trials to a particular Raft rule or to a user's program.

mod bursts;
pub(crate) mod programs;
mod setup;
pub(crate) mod stalls;
mod targeted_faults;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{Behavior, Index, Node, NodeId, Rule};
use kvorum_script::recording::replay::step_to_time;
use kvorum_script::recording::{Instant, Recording, TimedAction};
use kvorum_sim::check::{Property, Run, Violation, WrongStep};
use kvorum_sim::cluster::{Action, Cluster, ClusterConfig, FaultKind, Server, Status};

use self::setup::{LaterFaults, Setup};
use self::targeted_faults::Aim;
use crate::faults::{Background, scenarios};

/// The random stream of the swarm; the cluster uses others of the same seed.
const STREAM: u64 = 3;

/// The maximum number of nodes at the beginning.
pub const MAX_SWARM_NODES: u32 = 7;

/// The duration of the faults.
const FAULT_PERIOD: Duration = Duration::from_secs(8);

/// After the repair a node may still stop for this long, because of an earlier failed fsync.
const LAST_STOPS: Duration = Duration::from_millis(500);

/// How long the repaired cluster has to elect a leader and to agree.
const QUIET: Duration = Duration::from_secs(10);

/// The shorter quiet period of a search that is not about liveness: enough for the faults'
/// consequences to play out.
const SETTLING: Duration = Duration::from_secs(2);

/// The parameters of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Search {
    /// The rules that are switched away from their defaults.
    pub switched: Vec<Rule>,
    /// The property that is searched for; `None` for any.
    pub wanted: Option<Property>,
    /// The maximum number of nodes at the beginning, at least 3.
    pub most_nodes: u32,
    /// The kinds of faults that may be injected.
    pub faults: Vec<FaultKind>,
    /// The rules that about half of the runs target, if `faults` allows the necessary kinds.
    pub aimed_at: Vec<Rule>,
}

impl Default for Search {
    /// All rules on, any property, 3 to 7 nodes, all faults.
    fn default() -> Self {
        let faults = FaultKind::ALL.to_vec();
        let (switched, aimed_at) = (Vec::new(), Vec::new());
        Self { switched, wanted: None, most_nodes: MAX_SWARM_NODES, faults, aimed_at }
    }
}

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    pub seed: u64,
    pub events: u64,
    /// The duration in cluster time.
    pub lasted: Duration,
    /// The cluster's digest at the end.
    pub digest: Digest,
    /// The failure that was found, if any.
    pub finding: Option<Finding>,
    /// Where nodes run a program: the first step that Raft forbids, or that broke a property.
    pub wrong_step: Option<WrongStep>,
}

/// A failure found in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Finding {
    /// A property broke.
    Broken(Time, Violation),
    /// After the repair the nodes did not agree in time.
    Stuck,
}

impl std::fmt::Display for Finding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Broken(at, violation) => write!(f, "at {at}: {violation}"),
            Self::Stuck => {
                write!(f, "the nodes still do not agree {QUIET} after all faults were repaired")
            }
        }
    }
}

impl Search {
    /// A search for the property that can break without this rule (with it, if it is not a rule of
    /// Raft).
    pub fn for_rule(rule: Rule) -> Self {
        let wanted = Property::named(rule.about().falls);
        let faults = Self::usual_faults(&[rule]);
        Self { switched: vec![rule], wanted, faults, ..Self::default() }
    }

    /// A search for any bug in a program. In about half of the runs, each new leader is attacked.
    pub fn for_programs() -> Self {
        let aimed_at = vec![Rule::CurrentTermCommit, Rule::VoteOnDisk, Rule::ReadConfirmation];
        Self { aimed_at, ..Self::default() }
    }

    /// The default kinds of faults: all, but with switched rules only the original ones, so that
    /// seeds known to find something remain valid.
    pub fn usual_faults(switched: &[Rule]) -> Vec<FaultKind> {
        if switched.is_empty() { FaultKind::ALL.to_vec() } else { FaultKind::first() }
    }

    /// Runs the cluster of a seed.
    pub fn run(&self, seed: u64) -> Report {
        self.record(seed).0
    }

    /// Runs the cluster of a seed, and returns its actions too.
    pub fn record(&self, seed: u64) -> (Report, Recording) {
        self.record_after(seed, &[])
    }

    /// Runs the cluster of a seed after these actions, such as [`Action::Program`], and returns all
    /// actions too.
    pub fn record_after(&self, seed: u64, first: &[Action]) -> (Report, Recording) {
        record_trial(self, Background::ALL, seed, first)
    }

    /// Plays the faults, aimed or not, and then the quiet period.
    fn long_trial(
        &self,
        trial: &mut Trial,
        setup: &Setup,
        aim: Option<(Aim, Rng)>,
        rng: &mut Rng,
    ) -> Outcome {
        let seed = trial.recording.cluster_config.seed;
        let mut later = LaterFaults::new(self, seed);
        if trial.cluster().has_programs() {
            self.contest(trial, seed)?;
        }
        trial.attempt_all(setup.beginning(trial.cluster(), trial.background, rng));
        match aim {
            Some((aim, mut aimed)) => trial.attack_leaders(&aim, &mut aimed)?,
            None => trial.random_faults(setup, &mut later, rng)?,
        }
        let keys = trial.cluster().workload().map_or(1, |workload| workload.keys);
        if trial.cluster().has_programs() {
            self.cut_power(trial, rng);
        }
        let deaf = setup.repair(trial, &later, rng);
        // A node that was paused or busy while its disk failed notices that only now, and stops.
        trial.pass(LAST_STOPS, false)?;
        trial.revive(Status::Down);
        if trial.cluster().has_programs() {
            trial.read_back(keys)
        } else {
            trial.await_agreement(deaf)
        }
    }
}

/// Plays a trial as [`Search::record_after`] does, with only some of the background faults.
pub fn record_trial(
    search: &Search,
    background: Background,
    seed: u64,
    first: &[Action],
) -> (Report, Recording) {
    let (report, recording, _) = play_trial(search, background, seed, first);
    (report, recording)
}

/// Like [`record_trial`], and also returns the run with its judges.
pub fn play_trial(
    search: &Search,
    background: Background,
    seed: u64,
    first: &[Action],
) -> (Report, Recording, Run) {
    let new_run = |cluster_config| Run::about(cluster_config, search.wanted);
    play_trial_on(new_run, search, background, seed, first)
}

/// Like [`Search::run`], but uses the given simulation version. A seed draws its faults in the same
/// way in every version, so this reproduces a report from an earlier release.
pub fn run_with_behavior(search: &Search, seed: u64, behavior: Behavior) -> Report {
    let new_run = |cluster_config| {
        let mut run = Run::with_behavior(cluster_config, behavior);
        run.cluster_mut().be_quiet();
        run
    };
    play_trial_on(new_run, search, Background::ALL, seed, &[]).0
}

fn play_trial_on(
    new_run: impl FnOnce(ClusterConfig) -> Run,
    search: &Search,
    background: Background,
    seed: u64,
    first: &[Action],
) -> (Report, Recording, Run) {
    let mut rng = Rng::new(seed, STREAM);
    let setup = Setup::new(search, &mut rng);
    let aim = Aim::draw(search, seed);
    let setup = match &aim {
        Some((aim, _)) => setup.aimed(aim),
        None => setup,
    };
    let run = new_run(ClusterConfig { nodes: setup.nodes, seed });
    let mut trial = Trial::on(run, search.wanted, background);
    trial.attempt_all(first.to_vec());
    for rule in &search.switched {
        trial.attempt(Action::Rule { rule: *rule, on: !rule.on_by_default() });
    }
    let mut outcome = if bursts::is_due(trial.cluster(), seed) {
        search.burst(&mut trial, seed)
    } else {
        search.long_trial(&mut trial, &setup, aim, &mut rng)
    };
    if outcome.is_ok() {
        trial.run.audit();
        outcome = trial.check();
    }
    (trial.report(outcome.err()), trial.recording, trial.run)
}

/// A part of a trial ends early with its finding.
pub(crate) type Outcome = Result<(), Finding>;

/// A run in simulated time, and its actions.
#[derive(Clone)]
pub(crate) struct Trial {
    pub(crate) run: Run,
    pub(crate) recording: Recording,
    pub(crate) wanted: Option<Property>,
    pub(crate) background: Background,
}

impl Trial {
    pub(crate) fn new(
        cluster_config: ClusterConfig,
        wanted: Option<Property>,
        background: Background,
    ) -> Self {
        Self::on(Run::about(cluster_config, wanted), wanted, background)
    }

    /// Starts a trial on a run in which nothing has happened yet.
    fn on(run: Run, wanted: Option<Property>, background: Background) -> Self {
        let cluster_config = run.cluster().cluster_config();
        let recording = Recording { cluster_config, actions: Vec::new() };
        Self { run, recording, wanted, background }
    }

    pub(crate) fn cluster(&self) -> &Cluster {
        self.run.cluster()
    }

    /// Fails if the wanted property is broken.
    pub(crate) fn check(&self) -> Outcome {
        let broken = match self.wanted {
            Some(property) => self.run.violation_of(property),
            None => self.run.violation(),
        };
        broken.map_or(Ok(()), |(at, violation)| Err(Finding::Broken(*at, *violation)))
    }

    /// Lets time pass; with `hunts` only until there is a new leader.
    pub(crate) fn pass(&mut self, span: Duration, hunts: bool) -> Outcome {
        let (until, before) = (self.cluster().now() + span, self.cluster().leader());
        while step_to_time(&mut self.run, until) {
            if self.run.violation().is_some() {
                self.check()?;
            }
            if hunts && self.has_leader_other_than(before) {
                break;
            }
        }
        Ok(())
    }

    fn has_leader_other_than(&self, before: Option<NodeId>) -> bool {
        self.cluster().leader().is_some_and(|leader| Some(leader) != before)
    }

    fn random_faults(&mut self, setup: &Setup, later: &mut LaterFaults, rng: &mut Rng) -> Outcome {
        let end = self.cluster().now() + FAULT_PERIOD;
        while self.cluster().now() < end {
            let pace = if rng.range(0..=4) == 0 { Duration::from_secs(1) } else { setup.pace };
            let pause = Duration::from_micros(rng.range(1_000..=pace.as_micros()));
            self.pass(pause, setup.mix.hunts)?;
            self.attempt_all(setup.mix.draw(self.cluster(), rng).unwrap_or_default());
            if let Some(action) = later.draw(self.cluster()) {
                self.attempt(action);
            }
        }
        Ok(())
    }

    /// Attacks each new leader in turn.
    fn attack_leaders(&mut self, aim: &Aim, rng: &mut Rng) -> Outcome {
        self.attempt_all(aim.beginning(self.cluster(), rng));
        let (lasts, timeout) = aim.spans();
        let end = self.cluster().now() + lasts;
        while self.cluster().now() < end {
            let before = self.cluster().leader();
            self.pass(timeout, true)?;
            if self.has_leader_other_than(before) {
                self.pass(aim.pause(rng), false)?;
                self.attempt_all(aim.strike(self.cluster(), rng));
            } else {
                self.attempt_all(targeted_faults::recovery(self.cluster()));
            }
        }
        Ok(())
    }

    /// Plays the rest of the quiet period, after which all nodes but the deaf one must agree.
    fn await_agreement(&mut self, deaf: Option<NodeId>) -> Outcome {
        let is_about_progress = self.wanted.is_none_or(|wanted| wanted == Property::Liveness);
        let quiet = if is_about_progress { QUIET } else { SETTLING };
        self.pass(Duration::from_micros(quiet.as_micros() - LAST_STOPS.as_micros()), false)?;
        // A node that is far behind may take longer, as long as it makes progress.
        while self.wanted.is_none() && !agrees(self.cluster(), deaf) {
            let before = min_applied(self.cluster(), deaf);
            self.pass(QUIET, false)?;
            if min_applied(self.cluster(), deaf) <= before {
                return Err(Finding::Stuck);
            }
        }
        Ok(())
    }

    pub(crate) fn report(&self, finding: Option<Finding>) -> Report {
        let cluster = self.cluster();
        let (seed, lasted) = (cluster.cluster_config().seed, cluster.now().since(Time::ZERO));
        let (events, digest) = (cluster.events(), cluster.digest());
        Report { seed, events, lasted, digest, finding, wrong_step: self.run.wrong_step() }
    }

    /// Performs an action if the cluster accepts it: random actions may make no sense.
    pub(crate) fn attempt(&mut self, action: Action) {
        if !self.background.allows(&action) {
            return;
        }
        let cluster = self.cluster();
        let Some(action) = programs::fitted(action, cluster) else { return };
        let when = Instant { events: cluster.events(), at: cluster.now() };
        if self.run.apply(&action).is_ok() {
            self.recording.actions.push(TimedAction { when, action });
        }
    }

    fn attempt_all(&mut self, actions: Vec<Action>) {
        for action in actions {
            self.attempt(action);
        }
    }

    /// Revives the nodes that have this status.
    pub(crate) fn revive(&mut self, status: Status) {
        let servers = self.cluster().servers().filter(|server| server.status() == status);
        self.attempt_all(
            servers.filter_map(|server| scenarios::revive(server.id(), status)).collect(),
        );
    }
}

pub(crate) fn node_ids(cluster: &Cluster) -> Vec<NodeId> {
    cluster.servers().map(Server::id).collect()
}

pub(crate) fn others(nodes: &[NodeId], except: NodeId) -> Vec<NodeId> {
    nodes.iter().copied().filter(|node| *node != except).collect()
}

/// Whether there is a leader and all voters have the same store.
fn agrees(cluster: &Cluster, deaf: Option<NodeId>) -> bool {
    let stores = voters(cluster, deaf).filter_map(Server::store).map(|store| store.digest());
    let stores: std::collections::BTreeSet<_> = stores.collect();
    cluster.leader().is_some() && stores.len() == 1
}

/// The lowest index that a voter has applied up to.
fn min_applied(cluster: &Cluster, deaf: Option<NodeId>) -> Option<Index> {
    let nodes = voters(cluster, deaf).filter_map(Server::node);
    nodes.map(Node::last_applied).min().flatten()
}

/// The nodes that have to agree.
fn voters(cluster: &Cluster, deaf: Option<NodeId>) -> impl Iterator<Item = &Server> {
    let members = cluster.members();
    cluster
        .servers()
        .filter(move |server| members.is_voter(server.id()) && Some(server.id()) != deaf)
}
