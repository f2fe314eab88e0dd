//! Runs one trial, and provides the building blocks for the scenarios in `scenarios.rs`.
//!
//! A scenario can steer the cluster or require something of it. Steering never fails: if the
//! scenario makes one node time out and another node wins the election, the trial simply continues.
//! A requirement, such as a leader or a response, ends the trial if it isn't met in time. Every
//! correct program meets the requirements, and they keep a program from passing by doing nothing.

use std::ops::RangeInclusive;

use kvorum_determinism::rng::{Chance, Rng};
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, Value};
use kvorum_search::Replay;
use kvorum_search::faults::scenarios;
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{
    Action, Cluster, ClusterConfig, Consistency, LinkChange, Operation, YOU,
};
use kvorum_sim::program::Source;

/// The number of the random stream that trials use.
const RNG_STREAM: u64 = 40;

/// How long a trial waits for a requirement to be met. This is shorter than the clients' timeout.
const REQUIREMENT_TIMEOUT_MS: u64 = 2_000;

/// How long a stable leader may take to respond. This is shorter than the clients' retry interval.
const LEADER_RESPONSE_TIMEOUT_MS: u64 = 450;

/// A trial fails after this many events, which is about twenty times what a solution needs.
const MAX_EVENTS: u64 = 3_000;

/// How many elections [`TrialRunner::try_to_elect`] starts, and how long it waits for each one.
const MAX_ELECTION_ATTEMPTS: u32 = 3;
const ELECTION_WAIT_MS: u64 = 45;

const PPM_PER_PERCENT: u32 = 10_000;

/// Why a trial ends early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Halt {
    /// The checker found a violation of a property.
    Violation,
    /// The program didn't meet a requirement. The text explains this to the student.
    UnmetRequirement(&'static str),
    /// The trial exceeded [`MAX_EVENTS`].
    TooManyEvents,
    /// The caller canceled the trial.
    Canceled,
}

/// The result of a part of a scenario, in which an error ends the trial.
pub(super) type TrialResult<T = ()> = Result<T, Halt>;

/// One trial in progress, on a simulated cluster that runs the student's program.
///
/// [`Player`](crate::Player) and [`LessonTranscript`](crate::LessonTranscript) follow the script of
/// a lesson. A trial has no script. Instead, a scenario function calls these methods, choosing its
/// faults at random and reacting to what the cluster does.
pub(super) struct TrialRunner<'a> {
    pub(super) replay: Replay,
    /// What to tell the student if a client gets a wrong response in this phase of the trial.
    pub(super) wrong_response_reason: Option<&'static str>,
    now: Time,
    rng: Rng,
    values_used: u32,
    clients_used: u32,
    /// Returns false once the caller wants to cancel the trial.
    should_continue: &'a dyn Fn() -> bool,
}

impl<'a> TrialRunner<'a> {
    /// Starts a cluster and loads the program on every node.
    pub(super) fn new(
        config: ClusterConfig,
        source: &Source,
        should_continue: &'a dyn Fn() -> bool,
    ) -> Self {
        let mut trial = Self {
            replay: Replay::new(config),
            wrong_response_reason: None,
            now: Time::ZERO,
            rng: Rng::new(config.seed, RNG_STREAM),
            values_used: 0,
            clients_used: 0,
            should_continue,
        };
        trial.act(Action::Program { nodes: Vec::new(), source: source.clone() });
        trial
    }

    pub(super) fn cluster(&self) -> &Cluster {
        self.replay.run().cluster()
    }

    /// Draws a random number. The order of the draws determines which trial a seed produces.
    pub(super) fn draw(&mut self, range: RangeInclusive<u64>) -> u64 {
        self.rng.range(range)
    }

    /// Returns true with a probability of 1 in `cases`.
    pub(super) fn one_in(&mut self, cases: u64) -> bool {
        self.draw(1..=cases) == 1
    }

    /// All nodes, in a random order.
    pub(super) fn shuffled_nodes(&mut self) -> Vec<NodeId> {
        let mut nodes = Vec::new();
        for number in 1..=self.cluster().cluster_config().nodes {
            let position = self.draw(0..=nodes.len() as u64);
            nodes.insert(usize::try_from(position).unwrap_or(0), NodeId(number));
        }
        nodes
    }

    /// Performs an action, unless a property has been violated. In that case, the next wait ends
    /// the trial.
    pub(super) fn act(&mut self, action: Action) {
        if self.replay.run().violation().is_none() {
            self.replay.act(self.now, &action);
        }
    }

    /// Runs the cluster until `condition` holds or the timeout expires, and returns whether the
    /// condition was met.
    pub(super) fn wait_until(
        &mut self,
        timeout_ms: u64,
        condition: impl Fn(&Cluster) -> bool,
    ) -> TrialResult<bool> {
        let should_continue = self.should_continue;
        let reason_to_halt = |run: &Run| {
            if run.violation().is_some() {
                Some(Halt::Violation)
            } else if run.cluster().events() > MAX_EVENTS {
                Some(Halt::TooManyEvents)
            } else if should_continue() {
                None
            } else {
                Some(Halt::Canceled)
            }
        };

        let deadline = self.now + Duration::from_millis(timeout_ms);
        let keeps_waiting = |run: &Run| reason_to_halt(run).is_none() && !condition(run.cluster());
        let timed_out = self.replay.pass(deadline, keeps_waiting);
        self.now = if timed_out { deadline } else { self.now.max(self.cluster().now()) };

        match reason_to_halt(self.replay.run()) {
            Some(halt) => Err(halt),
            None => Ok(!timed_out),
        }
    }

    /// Runs the cluster for a random number of milliseconds in this range.
    pub(super) fn wait(&mut self, millis: RangeInclusive<u64>) -> TrialResult {
        let millis = self.draw(millis);
        self.wait_until(millis, |_| false).map(drop)
    }

    /// Waits for `condition`, and fails the trial with the message `failure` if it takes too long.
    fn require(
        &mut self,
        failure: &'static str,
        condition: impl Fn(&Cluster) -> bool,
    ) -> TrialResult {
        if self.wait_until(REQUIREMENT_TIMEOUT_MS, condition)? {
            Ok(())
        } else {
            Err(Halt::UnmetRequirement(failure))
        }
    }

    /// Sets the latency of all links, and the percentage of messages that arrive twice.
    pub(super) fn set_network(&mut self, latency_ms: RangeInclusive<u64>, duplicate_percent: u32) {
        let duplicate = Chance::from_ppm(duplicate_percent * PPM_PER_PERCENT);
        self.act(Action::Network(LinkChange { duplicate, ..latency_change(latency_ms) }));
    }

    pub(super) fn set_link_latency(
        &mut self,
        from: NodeId,
        to: NodeId,
        latency_ms: RangeInclusive<u64>,
    ) {
        self.act(Action::Link { from, to, change: latency_change(latency_ms) });
    }

    /// Cuts these nodes off from the others, replacing any earlier partition.
    pub(super) fn isolate(&mut self, nodes: &[NodeId]) {
        self.act(Action::Partition(vec![nodes.to_vec()]));
    }

    /// Crashes a node and restarts it.
    pub(super) fn reboot(&mut self, node: NodeId) {
        for action in scenarios::reboot(&[node]) {
            self.act(action);
        }
    }

    /// Makes a node time out until it becomes the leader. If it still hasn't won after a few
    /// elections, the trial continues anyway.
    pub(super) fn try_to_elect(&mut self, node: NodeId) -> TrialResult {
        for _ in 0..MAX_ELECTION_ATTEMPTS {
            self.act(Action::Timeout(node));
            if self.wait_until(ELECTION_WAIT_MS, |cluster| cluster.leader() == Some(node))? {
                break;
            }
        }
        Ok(())
    }

    /// Requires the cluster to have a leader that isn't one of the `excluded` nodes, and returns
    /// it.
    pub(super) fn require_leader(&mut self, excluded: &[NodeId]) -> TrialResult<NodeId> {
        let eligible_leader =
            |cluster: &Cluster| cluster.leader().filter(|leader| !excluded.contains(leader));
        let failure = "a connected majority fails to elect a leader within two seconds";
        self.require(failure, |cluster| eligible_leader(cluster).is_some())?;
        eligible_leader(self.cluster()).ok_or(Halt::UnmetRequirement(failure))
    }

    /// Sends a request to the node `via`, and requires a response.
    pub(super) fn request_and_wait(
        &mut self,
        via: NodeId,
        operation: Option<Operation>,
    ) -> TrialResult {
        let failure = "a client gets no response within two seconds";
        self.request_or_fail_with(failure, via, operation)
    }

    /// Like [`Self::request_and_wait`], but reports a missing response with the message `failure`.
    pub(super) fn request_or_fail_with(
        &mut self,
        failure: &'static str,
        via: NodeId,
        operation: Option<Operation>,
    ) -> TrialResult {
        self.send_request(YOU, Some(via), operation);
        self.require_response(YOU, failure)
    }

    /// Sends a request to a leader that's connected to a majority, and requires a prompt response.
    ///
    /// Unless the leader is deposed, it has to respond before the client retries. A retry would add
    /// a second entry, which would hide a bug that never commits the last entry.
    pub(super) fn request_from_leader(
        &mut self,
        leader: NodeId,
        operation: Option<Operation>,
    ) -> TrialResult {
        self.send_request(YOU, Some(leader), operation);
        let responded_or_deposed =
            |cluster: &Cluster| has_response(cluster, YOU) || cluster.leader() != Some(leader);
        if !self.wait_until(LEADER_RESPONSE_TIMEOUT_MS, responded_or_deposed)? {
            return Err(Halt::UnmetRequirement(
                "the leader doesn't respond to a request, even though a majority is connected",
            ));
        }
        self.require_response(
            YOU,
            "a client gets no response within two seconds, even though a majority is connected",
        )
    }

    /// Requires a response to the client's request, and reports a missing one with `failure`.
    pub(super) fn require_response(
        &mut self,
        client: ClientId,
        failure: &'static str,
    ) -> TrialResult {
        self.require(failure, |cluster| has_response(cluster, client))
    }

    /// Sends a request from a new client without waiting for the response. If `via` is `None`, the
    /// client tries n1 first and may retry with any node.
    pub(super) fn request_in_background(
        &mut self,
        via: Option<NodeId>,
        operation: Option<Operation>,
    ) -> ClientId {
        self.clients_used += 1;
        let client = ClientId::named(self.clients_used).unwrap_or(YOU);
        self.send_request(client, via, operation);
        client
    }

    /// Sends a request. The operation is `None` only if its key or value was invalid.
    fn send_request(
        &mut self,
        client: ClientId,
        via: Option<NodeId>,
        operation: Option<Operation>,
    ) {
        if let Some(operation) = operation {
            self.act(Action::Request { client, operation, via });
        }
    }

    /// Builds a write of a value that no other write uses.
    pub(super) fn set_op(&mut self, key: &str) -> Option<Operation> {
        Some(Operation::Write(Command::Set { key: Key::new(key).ok()?, value: self.next_value()? }))
    }

    /// Builds a write to an unused key, so executing it twice does no harm. The key has the same
    /// number as its value, as in `k1 = v1`.
    pub(super) fn set_new_key_op(&mut self) -> Option<Operation> {
        self.set_op(&format!("k{}", self.values_used + 1))
    }

    /// Builds a compare-and-set that expects the most recently used value.
    pub(super) fn cas_op(&mut self, key: &str) -> Option<Operation> {
        let old = Value::new(format!("v{}", self.values_used)).ok()?;
        Some(Operation::Write(Command::Cas {
            key: Key::new(key).ok()?,
            old,
            new: self.next_value()?,
        }))
    }

    /// Builds a random operation. Sets and compare-and-sets are twice as likely as reads and
    /// deletes.
    pub(super) fn random_op(&mut self, key: &str) -> Option<Operation> {
        match self.draw(0..=5) {
            0 => get_op(key),
            1 => Some(Operation::Write(Command::Delete { key: Key::new(key).ok()? })),
            2 | 3 => self.cas_op(key),
            _ => self.set_op(key),
        }
    }

    /// Returns `v1`, then `v2`, and so on.
    fn next_value(&mut self) -> Option<Value> {
        self.values_used += 1;
        Value::new(format!("v{}", self.values_used)).ok()
    }
}

/// Builds a linearizable read.
pub(super) fn get_op(key: &str) -> Option<Operation> {
    Some(Operation::Read { key: Key::new(key).ok()?, consistency: Consistency::Linearizable })
}

/// Whether the client is no longer waiting for any request.
fn has_response(cluster: &Cluster, client: ClientId) -> bool {
    cluster.request_traces().all(|request| request.client != client)
}

fn latency_change(millis: RangeInclusive<u64>) -> LinkChange {
    let latency = (Duration::from_millis(*millis.start()), Duration::from_millis(*millis.end()));
    LinkChange { latency: Some(latency), ..LinkChange::default() }
}
