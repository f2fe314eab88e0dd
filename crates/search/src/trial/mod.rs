//! Generates and runs a trial, which is one run with random faults that's determined by its seed.
//!
//! [`Search`] holds the options, and `setup.rs` draws a trial's cluster size, workload, and faults.
//! Most trials then go through the phases in `long_trial.rs`. The other modules adapt trials to a
//! particular Raft rule or to a user's program.
//!
//! Tests identify a trial by its seed, so changing the order of the random draws means finding new
//! seeds. That's why the modules use separate random streams, and why some values are drawn even
//! when they won't be used.

mod bursts;
mod long_trial;
pub(crate) mod programs;
mod setup;
pub(crate) mod stalls;
mod store_clients;
mod targeted_faults;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{NodeId, Rule};
use kvorum_script::recording::replay::step_to_time;
use kvorum_script::recording::{Instant, Recording, TimedAction};
use kvorum_sim::check::{Property, Run, Violation, WrongStep};
use kvorum_sim::cluster::{Action, Cluster, ClusterConfig, FaultKind, Machine, Status};

use self::setup::Setup;
use self::store_clients::StoreClients;
use self::targeted_faults::Aim;
use crate::faults::{BackgroundFaults, scenarios};

/// The random stream for a trial's setup and faults. The cluster uses other streams of the seed.
const TRIAL_STREAM: u64 = 3;

/// The maximum number of nodes that a trial starts with.
pub const MAX_SWARM_NODES: u32 = 7;

/// In a search for any violation, one in this many trials exercises the store's properties.
const TRIALS_PER_STORE_TRIAL: u64 = 4;

/// How long the cluster has to elect a leader and reach agreement after the faults are repaired.
const QUIET_PERIOD: Duration = Duration::from_secs(10);

/// The options of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Search {
    /// The rules to turn off, or to turn on if they're off by default.
    pub switched: Vec<Rule>,
    /// The property whose violation to search for, or `None` for any property.
    pub wanted: Option<Property>,
    /// The maximum number of nodes that a trial starts with. Values below 3 count as 3.
    pub max_nodes: u32,
    /// The kinds of faults that may be injected.
    pub faults: Vec<FaultKind>,
    /// The rules that about half of the runs target, if `faults` allows the necessary kinds.
    pub aimed_at: Vec<Rule>,
    /// Whether clients use revisions, transactions, expiry, and watches in every trial. Otherwise,
    /// they do so only as far as the wanted properties call for it.
    pub has_store_workload: bool,
}

impl Default for Search {
    /// Searches for a violation of any property, with the default rules, 3 to 7 nodes, and every
    /// kind of fault.
    fn default() -> Self {
        Self {
            switched: Vec::new(),
            wanted: None,
            max_nodes: MAX_SWARM_NODES,
            faults: FaultKind::ALL.to_vec(),
            aimed_at: Vec::new(),
            has_store_workload: false,
        }
    }
}

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    pub seed: u64,
    pub events: u64,
    /// The duration in simulated time.
    pub lasted: Duration,
    /// The cluster's digest at the end.
    pub digest: Digest,
    /// The failure that was found, if any.
    pub finding: Option<Finding>,
    /// If the nodes run a program, its first step that Raft forbids or that violated a property.
    pub wrong_step: Option<WrongStep>,
}

/// A failure found in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Finding {
    /// A property was violated at this time.
    Broken(Time, Violation),
    /// The nodes didn't reach agreement in time after the faults were repaired.
    Stuck,
}

impl std::fmt::Display for Finding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Broken(at, violation) => write!(f, "at {at}: {violation}"),
            Self::Stuck => {
                write!(
                    f,
                    "the nodes still don't agree {QUIET_PERIOD} after all faults were repaired"
                )
            }
        }
    }
}

impl Search {
    /// Creates a search that switches `rule` away from its default, and looks for a violation of
    /// the property that this puts at risk.
    pub fn for_rule(rule: Rule) -> Self {
        let wanted = Property::named(rule.about().falls);
        Self { switched: vec![rule], wanted, ..Self::default() }
    }

    /// Creates a search for any bug in a program. About half of its trials attack each new leader.
    pub fn for_programs() -> Self {
        let aimed_at = vec![Rule::CurrentTermCommit, Rule::VoteOnDisk, Rule::ReadConfirmation];
        Self { aimed_at, ..Self::default() }
    }

    /// Runs the trial for `seed`.
    pub fn run(&self, seed: u64) -> Report {
        self.record(seed).0
    }

    /// Runs the trial for `seed`, and also returns a recording of its actions.
    pub fn record(&self, seed: u64) -> (Report, Recording) {
        self.record_after(seed, &[])
    }

    /// Like [`Search::record`], but first performs `initial_actions`, such as [`Action::Program`].
    pub fn record_after(&self, seed: u64, initial_actions: &[Action]) -> (Report, Recording) {
        record_trial(self, BackgroundFaults::ALL, seed, initial_actions)
    }

    /// Whether the trial for `seed` has clients that exercise the store's properties.
    fn uses_store_features(&self, seed: u64) -> bool {
        match self.wanted {
            _ if self.has_store_workload => true,
            Some(property) => Property::OF_STORE.contains(&property),
            // These clients make a counterexample longer, so the first seeds go without them.
            None => seed % TRIALS_PER_STORE_TRIAL == TRIALS_PER_STORE_TRIAL - 1,
        }
    }

    fn allows_fault(&self, kind: FaultKind) -> bool {
        self.faults.contains(&kind)
    }
}

/// Like [`Search::record_after`], but injects only the given background faults.
pub fn record_trial(
    search: &Search,
    background: BackgroundFaults,
    seed: u64,
    initial_actions: &[Action],
) -> (Report, Recording) {
    let (report, recording, _) = run_trial(search, background, seed, initial_actions);
    (report, recording)
}

/// Like [`record_trial`], but also returns the finished run, including its checkers.
pub fn run_trial(
    search: &Search,
    background: BackgroundFaults,
    seed: u64,
    initial_actions: &[Action],
) -> (Report, Recording, Run) {
    let mut rng = Rng::new(seed, TRIAL_STREAM);
    let mut setup = Setup::draw(search, &mut rng);
    let aim = Aim::draw(search, seed);
    if let Some((aim, _)) = &aim {
        setup.adapt_to(aim);
    }

    let cluster_config = ClusterConfig { nodes: setup.nodes, seed };
    let mut trial = Trial::new(cluster_config, search.wanted, background);
    trial.try_actions(initial_actions.to_vec());
    if search.uses_store_features(seed) && !trial.cluster().has_programs() {
        trial.store_clients = Some(StoreClients::new(seed));
    }
    for rule in &search.switched {
        trial.try_action(Action::Rule { rule: *rule, on: !rule.on_by_default() });
    }

    let mut outcome = if bursts::is_burst(trial.cluster(), seed) {
        search.run_burst(&mut trial, seed)
    } else {
        search.run_long_trial(&mut trial, &setup, aim, &mut rng)
    };

    // The checks after each event look only at the ends of the logs, so finish with a full check.
    if outcome.is_ok() {
        trial.run.audit();
        outcome = trial.check();
    }
    (trial.report(outcome.err()), trial.recording, trial.run)
}

/// The result of one phase of a trial. A finding is an error, so that `?` ends the trial early.
pub(crate) type Outcome = Result<(), Finding>;

/// A simulated run in progress, together with a recording of its actions.
#[derive(Clone)]
pub(crate) struct Trial {
    pub(crate) run: Run,
    pub(crate) recording: Recording,
    /// The property whose violation ends the trial, or `None` for any property.
    pub(crate) wanted: Option<Property>,
    pub(crate) background: BackgroundFaults,
    pub(crate) store_clients: Option<StoreClients>,
}

impl Trial {
    pub(crate) fn new(
        cluster_config: ClusterConfig,
        wanted: Option<Property>,
        background: BackgroundFaults,
    ) -> Self {
        let run = Run::about(cluster_config, wanted);
        let recording = Recording { cluster_config, actions: Vec::new() };
        Self { run, recording, wanted, background, store_clients: None }
    }

    pub(crate) fn cluster(&self) -> &Cluster {
        self.run.cluster()
    }

    /// Whether a violation of `property` would end this trial.
    fn searches_for(&self, property: Property) -> bool {
        self.wanted.is_none_or(|wanted| wanted == property)
    }

    /// Fails if the run has violated a property that this trial is searching for.
    pub(crate) fn check(&self) -> Outcome {
        let violation = match self.wanted {
            Some(property) => self.run.violation_of(property),
            None => self.run.violation(),
        };
        match violation {
            Some(&(at, violation)) => Err(Finding::Broken(at, violation)),
            None => Ok(()),
        }
    }

    /// Runs the cluster for `duration`, checking for violations after each event.
    fn run_for(&mut self, duration: Duration) -> Outcome {
        let stops_at_new_leader = false;
        self.run_for_at_most(duration, stops_at_new_leader)
    }

    /// Like [`Self::run_for`], but can stop as soon as a different node becomes the leader.
    fn run_for_at_most(&mut self, duration: Duration, stops_at_new_leader: bool) -> Outcome {
        let deadline = self.cluster().now() + duration;
        let previous_leader = self.cluster().leader();

        while step_to_time(&mut self.run, deadline) {
            if self.store_clients.is_some() {
                self.send_store_request_if_due();
            }
            if self.run.violation().is_some() {
                self.check()?;
            }
            if stops_at_new_leader && self.has_leader_other_than(previous_leader) {
                break;
            }
        }
        Ok(())
    }

    /// The store's clients are active for as long as the background workload is.
    #[inline(never)]
    fn send_store_request_if_due(&mut self) {
        let cluster = self.run.cluster();
        if let Some(clients) = &mut self.store_clients
            && cluster.workload().is_some()
            && clients.next_request_at <= cluster.now()
            && let Some(request) = clients.take_turn(cluster)
        {
            self.try_action(request);
        }
    }

    fn has_leader_other_than(&self, previous_leader: Option<NodeId>) -> bool {
        self.cluster().leader().is_some_and(|leader| Some(leader) != previous_leader)
    }

    /// Summarizes the run so far, which ended with `finding` if there is one.
    pub(crate) fn report(&self, finding: Option<Finding>) -> Report {
        let cluster = self.cluster();
        Report {
            seed: cluster.cluster_config().seed,
            events: cluster.events(),
            lasted: cluster.now().since(Time::ZERO),
            digest: cluster.digest(),
            finding,
            wrong_step: self.run.wrong_step(),
        }
    }

    /// Performs and records `action` if possible. Random actions don't always make sense, so one
    /// that's not allowed, doesn't apply to programs, or is rejected by the cluster is skipped.
    pub(crate) fn try_action(&mut self, action: Action) {
        if !self.background.allows(&action) {
            return;
        }
        let cluster = self.cluster();
        let Some(action) = programs::adapt_action(action, cluster) else { return };

        let when = Instant { events: cluster.events(), at: cluster.now() };
        if self.run.apply(&action).is_ok() {
            self.recording.actions.push(TimedAction { when, action });
        }
    }

    fn try_actions(&mut self, actions: Vec<Action>) {
        for action in actions {
            self.try_action(action);
        }
    }

    /// Restarts all the nodes that are down, or resumes all that are paused, depending on `status`.
    pub(crate) fn revive(&mut self, status: Status) {
        let machines = self.cluster().machines().filter(|machine| machine.status() == status);
        let actions =
            machines.filter_map(|machine| scenarios::revive(machine.id(), status)).collect();
        self.try_actions(actions);
    }
}

pub(crate) fn node_ids(cluster: &Cluster) -> Vec<NodeId> {
    cluster.machines().map(Machine::id).collect()
}

pub(crate) fn nodes_except(nodes: &[NodeId], except: NodeId) -> Vec<NodeId> {
    nodes.iter().copied().filter(|node| *node != except).collect()
}

/// Returns true with a probability of one in `n`.
pub(crate) fn one_in(n: u64, rng: &mut Rng) -> bool {
    let max = n - 1;
    rng.range(0..=max) == 0
}
