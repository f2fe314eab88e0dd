//! The simulated world that hosts the servers: machines, network and clients under one clock.
//!
//! A run is a pure function of the configuration (size and seed) and the timed actions. [`Cluster::step`] handles
//! exactly one event. Events are ordered by time, then by when they were scheduled; the nodes' own timers come last at
//! each instant, in the order of the nodes' ids. Nothing here reads a real clock.
//!
//! `actions` has everything that can be done to a cluster, `machine` its machines, `network.rs` the messages between
//! them, `clients` the clients, and `facts` the cluster's reports. `event.rs` is the queue of scheduled events, and
//! `next_event.rs` finds the one that happens next.

mod actions;
mod clients;
mod event;
mod facts;
mod machine;
mod network;
mod next_event;

use std::sync::Arc;

use kvorum_determinism::rng::Rng;
use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{ClientId, Seq, SessionId, Store};
use kvorum_raft::{
    Behavior, ByNode, Change, Config, Effects, Envelope, Index, Input, Message, Node, NodeId, Note,
    Settings, Term,
};

use actions::random_faults::Chaos;
use clients::client::Clients;
use event::{Event, Queue};
use machine::apply::RequestCache;
use machine::server::Process;

pub use actions::action::{Action, ActionError, ClockChange, MessageAction, Timing};
pub use actions::random_faults::{FaultKind, FaultMix, drift, later_fault};
pub use clients::client::{
    Answer, CLIENT_TIMEOUT, CallEvent, ClientAnswer, Consistency, Hop, Operation, Postponement,
    Reply, RequestId, RequestTrace,
};
pub use clients::workload::Workload;
pub use event::NextEvent;
pub use facts::blocked::{Blockage, BlockedOn, DiskWaiter, Obstacle, ObstacleKind};
pub use facts::fact::{Fact, FactKind, Fault, MailKind, Topic};
pub use facts::fields::{Field, Value as FieldValue, what};
pub use facts::programs::RaftChange;
pub use machine::clock::{Clock, Offset, Rate};
pub use machine::disk::{Disk, DiskRecovery, DiskState};
pub use machine::program_step::ProgramStep;
pub use machine::raft_fields::{RaftFields, RoleKind};
pub use machine::server::{Server, Status};
pub use machine::wal::{RecordError, decode as decode_write};
pub use network::{Body, Endpoint, Flight, Link, LinkChange, Loss, MessageId, MessageRef, Network};

/// The most servers of a cluster.
pub const MAX_NODES: usize = 51;

/// The user's own client.
pub const YOU: ClientId = ClientId::YOU;

/// The initial size and the seed of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClusterConfig {
    /// How many servers, from n1 on; 1 to [`MAX_NODES`].
    pub nodes: u32,
    /// The seed of everything that happens by chance.
    pub seed: u64,
}

/// The nodes whose state an event may have changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TouchedNodes {
    /// No server.
    Nobody,
    /// This server's state may have changed.
    Server(NodeId),
    /// The state of any server may have changed, and servers may have come or gone.
    Anybody,
}

/// How often nodes take snapshots automatically.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotPolicy {
    /// After so many applied entries; `None` for never.
    pub every: Option<u64>,
}

impl Default for SnapshotPolicy {
    fn default() -> Self {
        Self { every: Some(256) }
    }
}

impl SnapshotPolicy {
    /// How many entries before a snapshot stay in the log, for followers that are a little behind.
    fn keep(self) -> u64 {
        self.every.unwrap_or_default() / 4
    }
}

/// An action of a node that the judges can't read from its state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerEvent {
    /// The server gave its vote; to itself when it asked others for theirs.
    Voted { by: NodeId, term: Term, candidate: NodeId },
    /// The server's state machine has come to an entry. `request` is the request in the entry, if there is
    /// one, and whether it was executed now; a duplicate is not.
    Applied { by: NodeId, index: Index, request: Option<(SessionId, Seq, bool)> },
    /// The leader accepted a client's membership change, or a write if `change` is `None`.
    Accepted { by: NodeId, term: Term, id: RequestId, change: Option<Change> },
    /// The leader refused a client's write or membership change.
    Refused { by: NodeId, term: Term, id: RequestId },
}

/// A cluster and the world around it.
#[derive(Clone, Debug)]
pub struct Cluster {
    cluster_config: ClusterConfig,
    now: Time,
    events: u64,
    queue: Queue,
    /// Caches the next event until the next step or action.
    next: Option<(Time, Event)>,
    /// Caches the earliest timer of all nodes.
    first_timer: Option<(Time, NodeId)>,
    /// The nodes touched since `first_timer` was computed.
    touched: TouchedNodes,
    servers: ByNode<Server>,
    /// The highest node id so far. Ids are never reused: a vote or an acknowledgment of an earlier node may still be in
    /// the network.
    last_name: NodeId,
    network: Network,
    clients: Clients,
    workload: Option<Workload>,
    workload_rng: Rng,
    chaos: Chaos,
    settings: Settings,
    snapshots: SnapshotPolicy,
    /// How long a client session lasts that is not used.
    session_lasts: Duration,
    disk_rng: Rng,
    /// The groups of the current partition.
    sides: Vec<Vec<NodeId>>,
    /// The latest configuration that any node has applied, and its index.
    committed_config: (Option<Index>, Config),
    /// The most advanced store of any dead process, and its last applied index.
    ended_store: Option<(Index, Arc<Store>)>,
    /// Removed nodes that still run, because no node that knows of the removal can reach them.
    retired: SortedSet<NodeId>,
    /// Whether to skip recording facts and request traces.
    is_quiet: bool,
    facts: Vec<Fact>,
    finished: Vec<RequestTrace>,
    calls: Vec<CallEvent>,
    server_events: Vec<ServerEvent>,
    program_steps: Vec<ProgramStep>,
    decoded: RequestCache,
    /// Kept between steps for its allocations.
    effects: Option<Box<Effects>>,
}

/// The streams of the run's randomness.
const NETWORK_STREAM: u64 = 1;
const WORKLOAD_STREAM: u64 = 2;
const DISK_STREAM: u64 = 4;
const SERVER_STREAMS: u64 = 16;

impl Cluster {
    /// A cluster in which nothing has happened yet; its servers run and know each other.
    pub fn new(cluster_config: ClusterConfig) -> Self {
        Self::with_behavior(cluster_config, Behavior::NEWEST)
    }

    /// Like [`Self::new`], with the behavior of a recorded run.
    pub fn with_behavior(cluster_config: ClusterConfig, behavior: Behavior) -> Self {
        let size = cluster_config.nodes.clamp(1, u32::try_from(MAX_NODES).unwrap_or(u32::MAX));
        let cluster_config = ClusterConfig { nodes: size, ..cluster_config };
        let config = Config::new((1..=size).map(NodeId));
        let mut cluster = Self {
            cluster_config,
            now: Time::ZERO,
            events: 0,
            queue: Queue::default(),
            next: None,
            first_timer: None,
            touched: TouchedNodes::Anybody,
            servers: ByNode::new(),
            last_name: NodeId(size),
            network: Network::new(Rng::new(cluster_config.seed, NETWORK_STREAM)),
            clients: Clients::default(),
            workload: None,
            workload_rng: Rng::new(cluster_config.seed, WORKLOAD_STREAM),
            chaos: Chaos::new(cluster_config.seed),
            settings: Settings::of(behavior),
            snapshots: SnapshotPolicy::default(),
            session_lasts: Duration::from_secs(60),
            disk_rng: Rng::new(cluster_config.seed, DISK_STREAM),
            sides: Vec::new(),
            committed_config: (None, config.clone()),
            ended_store: None,
            retired: SortedSet::new(),
            is_quiet: false,
            facts: Vec::new(),
            finished: Vec::new(),
            calls: Vec::new(),
            server_events: Vec::new(),
            program_steps: Vec::new(),
            decoded: RequestCache::default(),
            effects: None,
        };
        for id in config.voters() {
            cluster.install(*id, config.clone());
            cluster.boot(*id);
        }
        cluster
    }

    /// Handles the next event, and returns the nodes that it touched. `None` if no event is pending.
    pub fn step(&mut self) -> Option<TouchedNodes> {
        let (at, event) = self.next_event()?;
        self.next = None;
        self.now = at;
        self.events += 1;
        // The servers' own timers are not in the queue.
        if !matches!(event, Event::Timer(_)) {
            self.queue.pop();
        }
        self.touched = match event {
            Event::Timer(node) | Event::Fsync(node, _) | Event::Inbox(node, _) => {
                TouchedNodes::Server(node)
            }
            // `deliver` marks a message's receiver as touched.
            Event::Mail(..) | Event::ClientTimer(..) | Event::Turn(..) => TouchedNodes::Nobody,
            Event::Chaos(_) => TouchedNodes::Anybody,
        };
        let node = match event {
            Event::Timer(node) => self.tick(node),
            Event::Mail(slot, id) => {
                self.network.take(slot, id).and_then(|flight| self.deliver(flight))
            }
            Event::Fsync(node, _) => self.finish_fsync(node),
            Event::Inbox(node, _) => self.open_inbox(node),
            Event::ClientTimer(request, _) => {
                self.on_client_timer(request);
                None
            }
            Event::Turn(client, _) => {
                self.take_turn(client);
                None
            }
            Event::Chaos(_) => {
                self.inject_chaos();
                return Some(TouchedNodes::Anybody);
            }
        };
        let is_down =
            |id| self.servers.get(&id).is_some_and(|server| server.status() == Status::Down);
        Some(match node {
            None => TouchedNodes::Nobody,
            // A process that has ended holds no lease any more.
            Some(id) if is_down(id) => TouchedNodes::Anybody,
            Some(id) => TouchedNodes::Server(id),
        })
    }

    /// Steps a node and carries out its effects.
    fn step_node(&mut self, id: NodeId, input: Input) -> Option<NodeId> {
        self.step_node_and(id, input, |_, _| ()).map(|()| id)
    }

    /// Steps a node, and lets `inspect` read the effects before they are carried out.
    fn step_node_and<T>(
        &mut self,
        id: NodeId,
        input: Input,
        inspect: impl FnOnce(&mut Self, &mut Effects) -> T,
    ) -> Option<T> {
        let mut effects = self.effects.take().unwrap_or_default();
        let server = self.servers.get_mut(&id)?;
        let steady = server.clock.steady(self.now);
        server.process.as_mut()?.node.step(steady, input, &mut effects);
        let is_blocked = server.may_be_blocked(self.now, self.settings.election_timeout_min);
        let result = inspect(self, &mut effects);
        self.carry_out(id, &mut effects);
        effects.clear();
        self.effects = Some(effects);
        if is_blocked {
            self.report_blocked(id);
        }
        Some(result)
    }

    fn tick(&mut self, id: NodeId) -> Option<NodeId> {
        let server = self.servers.get_mut(&id)?;
        server.busy_until = server.busy_until.max(self.now) + server.cpu;
        if server.hosted.is_some() {
            return self.fire_timer(id);
        }
        // If a candidate's timer expires, its election has failed: report why.
        let may_wait = server.node().is_some_and(Node::may_wait_for_others);
        let stepped = self.step_node(id, Input::Tick);
        if may_wait {
            self.report_blocked(id);
        }
        stepped
    }

    fn carry_out(&mut self, id: NodeId, effects: &mut Effects) {
        let at = self.now;
        self.report_notes(id, &mut effects.notes);
        if let Some(write) = effects.write.take()
            && let Some(server) = self.servers.get_mut(&id)
            && server.disk.submit(at, write)
        {
            server.schedule_fsync(at, &mut self.queue);
        }
        for envelope in effects.messages.drain(..) {
            let Envelope { from: by, to, term, .. } = envelope;
            let vote = |candidate| ServerEvent::Voted { by, term, candidate };
            match envelope.message {
                Message::RequestVoteResponse { vote_granted: true } => {
                    self.server_events.push(vote(to))
                }
                Message::RequestVote { .. } => self.server_events.push(vote(by)),
                _ => {}
            }
            self.send(Endpoint::Node(id), Endpoint::Node(to), Body::Raft(envelope));
        }
        if let Some(data) = effects.restore.take() {
            self.restore_store(id, &data);
        }
        self.apply_committed(id);
        for answer in effects.reads.drain(..) {
            self.finish_read(id, answer);
        }
        self.redirect_waiting_clients(id);
    }

    /// Reports a step's notes as facts. A node that has lost entries, or whose responses are lost, rejects the leader's
    /// entries again and again; that is reported only once.
    fn report_notes(&mut self, id: NodeId, notes: &mut Vec<Note>) {
        let refuses = notes.iter().any(|note| matches!(note, Note::Conflicted { .. }));
        if refuses && self.has_reported_refusals(id) {
            notes.retain(|note| !matches!(note, Note::Conflicted { .. }));
        }
        if !self.is_quiet {
            let at = self.now;
            let fact = |note| Fact { at, what: FactKind::Server(id, note) };
            self.facts.extend(notes.drain(..).map(fact));
        }
        if refuses {
            self.report_blocked(id);
        }
    }

    fn send(&mut self, from: Endpoint, to: Endpoint, body: Body) {
        let (first, second) = self.network.send(self.now, from, to, body);
        self.schedule(first);
        second.into_iter().for_each(|second| self.schedule(second));
    }

    fn schedule(&mut self, departure: network::Departure) {
        self.queue.push(departure.at, Event::Mail(departure.slot, departure.id));
    }

    fn report(&mut self, what: FactKind) {
        if !self.is_quiet {
            self.facts.push(Fact { at: self.now, what });
        }
    }

    /// Puts a machine into the world, switched off.
    fn install(&mut self, id: NodeId, initial: Config) {
        let server = Server {
            id,
            initial,
            disk: Disk::new(Disk::FSYNC),
            clock: Clock::default(),
            cpu: Duration::ZERO,
            busy_until: self.now,
            process: None,
            program: None,
            hosted: None,
            failure: None,
            paused: false,
            inbox: std::collections::VecDeque::new(),
            known_committed: None,
            reported_blockages: Vec::new(),
            incarnation: 0,
        };
        self.servers.insert(id, server);
    }

    /// Starts the process of a machine with what is on its disk.
    fn boot(&mut self, id: NodeId) -> DiskRecovery {
        let (now, settings, seed) = (self.now, self.settings, self.cluster_config.seed);
        let Some(server) = self.servers.get_mut(&id) else {
            return DiskRecovery::default();
        };
        server.incarnation += 1;
        server.paused = false;
        server.reported_blockages.clear();
        server.busy_until = now;
        server.failure = None;
        let recovered = server.disk.recover();
        let stream = SERVER_STREAMS + u64::from(id.0) + (u64::from(server.incarnation) << 32);
        let rng = Rng::new(seed, stream);
        if let Some(program) = server.program.clone() {
            self.start_program(id, program, rng);
            return recovered;
        }
        let durable = server.disk.durable().clone();
        let snapshot = durable.snapshot.as_ref();
        let store = snapshot.map(|snapshot| Store::restore(snapshot.data.as_bytes()));
        assert!(!matches!(store, Some(Err(_))), "{id}: the snapshot on disk must contain a store");
        let store = store.and_then(Result::ok).unwrap_or_default();
        let steady = server.clock.steady(now);
        let node = Node::start(id, settings, server.initial.clone(), durable, rng, steady);
        let (proposals, changing, reads) = (SortedMap::new(), Vec::new(), SortedMap::new());
        server.process = Some(Process { node, store, proposals, changing, reads });
        recovered
    }
}

#[cfg(test)]
mod tests;
