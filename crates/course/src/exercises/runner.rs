//! A running trial, and the building blocks of the scenarios in `scenarios.rs`.
//!
//! A trial steers (it makes a certain node time out, but continues if another one wins) and demands
//! (a leader, an answer). The demands make a program fail that does nothing, and every correct
//! program meets them.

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
const STREAM: u64 = 40;

/// How long a trial waits for a demand to be met, in milliseconds. Shorter than the clients'
/// timeout.
const DEMAND_TIMEOUT_MS: u64 = 2_000;

/// How long a steady leader may take for an answer, in milliseconds. Shorter than the time after
/// which a client asks again.
const PROMPT_ANSWER_MS: u64 = 450;

/// About twenty times the events that a solution needs.
const MAX_EVENTS: u64 = 3_000;

/// Why a trial ends early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Halt {
    /// A property is broken.
    Broken,
    /// The program has not met a demand, which the sentence describes.
    Unmet(&'static str),
    /// The trial has too many events.
    Endless,
    /// The caller has canceled the trial.
    Stopped,
}

pub(super) type Flow<T = ()> = Result<T, Halt>;

pub(super) struct TrialRunner<'a> {
    pub(super) replay: Replay,
    /// The explanation of a wrong answer to a client in the current phase of the trial.
    pub(super) wrong_answer: Option<&'static str>,
    now: Time,
    rng: Rng,
    /// How many values and clients were used.
    values: u32,
    clients: u32,
    goes_on: &'a dyn Fn() -> bool,
}

impl<'a> TrialRunner<'a> {
    pub(super) fn new(
        config: ClusterConfig,
        source: &Source,
        goes_on: &'a dyn Fn() -> bool,
    ) -> Self {
        let (replay, rng) = (Replay::new(config), Rng::new(config.seed, STREAM));
        let mut trial = Self {
            replay,
            wrong_answer: None,
            now: Time::ZERO,
            rng,
            values: 0,
            clients: 0,
            goes_on,
        };
        trial.act(Action::Program { nodes: Vec::new(), source: source.clone() });
        trial
    }

    pub(super) fn cluster(&self) -> &Cluster {
        self.replay.run().cluster()
    }

    pub(super) fn draw(&mut self, range: RangeInclusive<u64>) -> u64 {
        self.rng.range(range)
    }

    /// True with probability 1 / `cases`.
    pub(super) fn one_in(&mut self, cases: u64) -> bool {
        self.draw(1..=cases) == 1
    }

    /// All nodes, in a random order.
    pub(super) fn nodes(&mut self) -> Vec<NodeId> {
        let mut nodes = Vec::new();
        for number in 1..=self.cluster().cluster_config().nodes {
            let place = self.draw(0..=nodes.len() as u64);
            nodes.insert(usize::try_from(place).unwrap_or(0), NodeId(number));
        }
        nodes
    }

    /// Performs an action, unless a property is broken; in that case the next wait ends the trial.
    pub(super) fn act(&mut self, action: Action) {
        if self.replay.run().violation().is_none() {
            self.replay.act(self.now, &action);
        }
    }

    /// Lets time pass until a condition holds, for at most so many milliseconds. Returns whether it
    /// does.
    pub(super) fn until(&mut self, millis: u64, holds: impl Fn(&Cluster) -> bool) -> Flow<bool> {
        let (end, goes_on) = (self.now + Duration::from_millis(millis), self.goes_on);
        let halt = |run: &Run| match run.violation() {
            Some(_) => Some(Halt::Broken),
            None if run.cluster().events() > MAX_EVENTS => Some(Halt::Endless),
            None => (!goes_on()).then_some(Halt::Stopped),
        };
        let is_over = self.replay.pass(end, |run| halt(run).is_none() && !holds(run.cluster()));
        self.now = if is_over { end } else { self.now.max(self.cluster().now()) };
        halt(self.replay.run()).map_or(Ok(!is_over), Err)
    }

    pub(super) fn wait(&mut self, millis: RangeInclusive<u64>) -> Flow {
        let millis = self.draw(millis);
        self.until(millis, |_| false).map(drop)
    }

    fn demand(&mut self, unmet: &'static str, holds: impl Fn(&Cluster) -> bool) -> Flow {
        if self.until(DEMAND_TIMEOUT_MS, holds)? { Ok(()) } else { Err(Halt::Unmet(unmet)) }
    }

    /// Sets the latency of all links in milliseconds, and how many percent of the messages arrive
    /// twice.
    pub(super) fn network(&mut self, latency: RangeInclusive<u64>, twice: u32) {
        let duplicate = Chance::from_ppm(twice * 10_000);
        self.act(Action::Network(LinkChange { duplicate, ..latency_change(latency) }));
    }

    pub(super) fn link(&mut self, from: NodeId, to: NodeId, latency: RangeInclusive<u64>) {
        self.act(Action::Link { from, to, change: latency_change(latency) });
    }

    /// Cuts these nodes off from the others, replacing any earlier partition.
    pub(super) fn isolate(&mut self, nodes: &[NodeId]) {
        self.act(Action::Partition(vec![nodes.to_vec()]));
    }

    /// The node crashes and starts again.
    pub(super) fn reboot(&mut self, node: NodeId) {
        for action in scenarios::reboot(&[node]) {
            self.act(action);
        }
    }

    /// Lets a node time out until it leads, a few times at most.
    pub(super) fn favor(&mut self, node: NodeId) -> Flow {
        for _ in 0..3 {
            self.act(Action::Timeout(node));
            if self.until(45, |cluster| cluster.leader() == Some(node))? {
                break;
            }
        }
        Ok(())
    }

    /// Demands a leader that is not among these nodes.
    pub(super) fn leader(&mut self, but: &[NodeId]) -> Flow<NodeId> {
        let leader = |cluster: &Cluster| cluster.leader().filter(|leader| !but.contains(leader));
        let unmet = "a connected majority fails to elect a leader within two seconds";
        self.demand(unmet, |cluster| leader(cluster).is_some())?;
        leader(self.cluster()).ok_or(Halt::Unmet(unmet))
    }

    /// Sends a request and demands its answer.
    pub(super) fn ask(&mut self, via: NodeId, operation: Option<Operation>) -> Flow {
        let unmet = "a client gets no response within two seconds";
        self.ask_or(unmet, via, operation)
    }

    /// Like `ask`, with a custom sentence for a missing answer.
    pub(super) fn ask_or(
        &mut self,
        unmet: &'static str,
        via: NodeId,
        operation: Option<Operation>,
    ) -> Flow {
        self.request(YOU, Some(via), operation);
        self.answer(YOU, unmet)
    }

    /// Demands an answer from a leader with a connected majority. Unless it is deposed, it must
    /// answer before the client asks again, because a second entry would hide that the last one is
    /// never committed.
    pub(super) fn ask_leader(&mut self, leader: NodeId, operation: Option<Operation>) -> Flow {
        self.request(YOU, Some(leader), operation);
        let is_over =
            |cluster: &Cluster| has_answer(cluster, YOU) || cluster.leader() != Some(leader);
        if !self.until(PROMPT_ANSWER_MS, is_over)? {
            return Err(Halt::Unmet(
                "the leader doesn't respond to a request, even though a majority is connected",
            ));
        }
        self.answer(
            YOU,
            "a client gets no response within two seconds, even though a majority is connected",
        )
    }

    /// Demands that a client has its answer.
    pub(super) fn answer(&mut self, client: ClientId, unmet: &'static str) -> Flow {
        self.demand(unmet, |cluster| has_answer(cluster, client))
    }

    /// Sends a request from a new client without waiting for the answer. Without `via`, the client
    /// asks n1 first and any node later.
    pub(super) fn send_request(
        &mut self,
        via: Option<NodeId>,
        operation: Option<Operation>,
    ) -> ClientId {
        self.clients += 1;
        let client = ClientId::named(self.clients).unwrap_or(YOU);
        self.request(client, via, operation);
        client
    }

    fn request(&mut self, client: ClientId, via: Option<NodeId>, operation: Option<Operation>) {
        if let Some(operation) = operation {
            self.act(Action::Request { client, operation, via });
        }
    }

    /// A write of a value that no other write has.
    pub(super) fn set(&mut self, key: &str) -> Option<Operation> {
        Some(Operation::Write(Command::Set { key: Key::new(key).ok()?, value: self.value()? }))
    }

    /// A write to a fresh key, starting with `k1`, so executing it twice does no harm.
    pub(super) fn set_another(&mut self) -> Option<Operation> {
        self.set(&format!("k{}", self.values + 1))
    }

    /// A compare and set that expects the value which was used last.
    pub(super) fn cas(&mut self, key: &str) -> Option<Operation> {
        let old = Value::new(format!("v{}", self.values)).ok()?;
        Some(Operation::Write(Command::Cas { key: Key::new(key).ok()?, old, new: self.value()? }))
    }

    /// A random operation on a key.
    pub(super) fn any(&mut self, key: &str) -> Option<Operation> {
        match self.draw(0..=5) {
            0 => get(key),
            1 => Some(Operation::Write(Command::Delete { key: Key::new(key).ok()? })),
            2 | 3 => self.cas(key),
            _ => self.set(key),
        }
    }

    fn value(&mut self) -> Option<Value> {
        self.values += 1;
        Value::new(format!("v{}", self.values)).ok()
    }
}

pub(super) fn get(key: &str) -> Option<Operation> {
    Some(Operation::Read { key: Key::new(key).ok()?, consistency: Consistency::Linearizable })
}

fn has_answer(cluster: &Cluster, client: ClientId) -> bool {
    cluster.request_traces().all(|request| request.client != client)
}

fn latency_change(millis: RangeInclusive<u64>) -> LinkChange {
    let latency = (Duration::from_millis(*millis.start()), Duration::from_millis(*millis.end()));
    LinkChange { latency: Some(latency), ..LinkChange::default() }
}
