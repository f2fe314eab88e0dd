//! A discrete-event simulation of a cluster's machines, network, and clients.
//!
//! Start reading at [`Cluster::step`], which handles exactly one event. Events are handled in time
//! order, with ties going to the one that was scheduled first. Node timers come last within each
//! instant and fire in node ID order. Nothing here reads a real clock, so a run depends only on the
//! cluster's size and seed, the actions applied to it, and their timing.
//!
//! The rest of the simulator is organized as follows:
//!
//! * `actions` defines what you can do to a cluster, and `facts` defines what it reports back.
//! * `machine`, `network.rs`, and `clients` simulate the parts of the cluster. They all use
//!   `environment.rs` to send messages, schedule events, and report what happened.
//! * `event.rs` implements the event queue, and `timers.rs` finds the next node timer to expire.
//! * `membership.rs` decides which machines can be added and which should be shut down.
//! * `hold.rs` suspends timers and messages so that the user can choose what happens next.
//! * `checkpoint` captures a cluster so that a new run can continue from it.

mod actions;
mod checkpoint;
mod clients;
mod environment;
mod event;
mod facts;
mod hold;
mod machine;
mod membership;
mod network;
mod timers;

use std::sync::Arc;

pub use actions::action::{Action, ActionError, ClockChange, MessageAction, Timing};
use actions::random_faults::Chaos;
pub use actions::random_faults::{FaultKind, FaultMix, drift, later_fault};
pub use checkpoint::{Checkpoint, InheritedData};
use clients::Clients;
pub use clients::client::{
    Answer, CLIENT_TIMEOUT, CallEvent, ClientAnswer, Consistency, Hop, Operation, Postponement,
    Reply, RequestId, RequestTrace,
};
use clients::workload::LoadGenerator;
pub use clients::workload::Workload;
use environment::Environment;
use event::Event;
pub use event::NextEvent;
pub use facts::blocked::{Blockage, BlockedOn, DiskWaiter, Obstacle, ObstacleKind};
pub use facts::fact::{Fact, FactKind, Fault, MailKind, Topic};
pub use facts::fields::{Field, Value as FieldValue, what};
pub use facts::programs::RaftChange;
pub use facts::requests::client_sentence;
pub use facts::simple_sentences::no_op_commit_in_plain_words;
pub use hold::Hold;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{ClientId, Seq, SessionId, Store};
use kvorum_raft::{
    Behavior, ByNode, Change, Config, Effects, Index, Input, Node, NodeId, Settings, Term,
};
use machine::apply::RequestCache;
pub use machine::builtin::SnapshotPolicy;
pub use machine::clock::{Clock, Offset, Rate};
use machine::disk::FsyncResult;
pub use machine::disk::{Disk, DiskRecovery, DiskState};
pub use machine::program_step::ProgramStep;
pub use machine::raft_fields::{RaftFields, RoleKind};
use machine::server::InboxItem;
pub use machine::server::{Server, Status};
pub use machine::wal::{RecordError, decode as decode_write};
use membership::Membership;
pub use network::{Body, Endpoint, Flight, Link, LinkChange, Loss, MessageId, MessageRef, Network};
use timers::TimerCache;
pub use timers::TouchedNodes;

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

/// An action of a node that the judges can't read from its state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerEvent {
    /// The server gave its vote; to itself when it asked others for theirs.
    Voted { by: NodeId, term: Term, candidate: NodeId },
    /// The server's state machine has come to an entry. `request` is the request in the entry, if
    /// there is one, and whether it was executed now; a duplicate is not.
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
    env: Environment,
    events: u64,
    /// Whether the run began at a [`Checkpoint`].
    is_continued: bool,
    /// Caches the next event until the next step or action.
    next: Option<(Time, Event)>,
    timers: TimerCache,
    servers: ByNode<Server>,
    membership: Membership,
    clients: Clients,
    load: LoadGenerator,
    chaos: Chaos,
    hold: Hold,
    settings: Settings,
    snapshots: SnapshotPolicy,
    /// How long a client session lasts that is not used.
    session_lasts: Duration,
    disk_rng: Rng,
    /// The most advanced store of any dead process, and its last applied index.
    ended_store: Option<(Index, Arc<Store>)>,
    finished: Vec<RequestTrace>,
    calls: Vec<CallEvent>,
    server_events: Vec<ServerEvent>,
    program_steps: Vec<ProgramStep>,
    decoded: RequestCache,
    committed_log: machine::compacted::CommittedLog,
    /// Kept between steps for its allocations.
    effects: Option<Box<Effects>>,
}

/// The streams of the run's randomness.
const NETWORK_STREAM: u64 = 1;
const WORKLOAD_STREAM: u64 = 2;
const DISK_STREAM: u64 = 4;
const SERVER_STREAMS: u64 = 16;

fn server_rng(seed: u64, server: &Server) -> Rng {
    Rng::new(seed, SERVER_STREAMS + u64::from(server.id.0) + (u64::from(server.incarnation) << 32))
}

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
            env: Environment::new(Network::new(Rng::new(cluster_config.seed, NETWORK_STREAM))),
            events: 0,
            is_continued: false,
            next: None,
            timers: TimerCache::EMPTY,
            servers: ByNode::new(),
            membership: Membership::new(config.clone(), NodeId(size)),
            clients: Clients::default(),
            load: LoadGenerator::new(Rng::new(cluster_config.seed, WORKLOAD_STREAM)),
            chaos: Chaos::new(cluster_config.seed),
            hold: Hold::Off,
            settings: Settings::of(behavior),
            snapshots: SnapshotPolicy::default(),
            session_lasts: Duration::from_secs(60),
            disk_rng: Rng::new(cluster_config.seed, DISK_STREAM),
            ended_store: None,
            finished: Vec::new(),
            calls: Vec::new(),
            server_events: Vec::new(),
            program_steps: Vec::new(),
            decoded: RequestCache::default(),
            committed_log: Default::default(),
            effects: None,
        };
        for id in config.voters() {
            cluster.servers.insert(*id, Server::new(*id, config.clone(), Time::ZERO));
            cluster.boot(*id);
        }
        cluster
    }

    /// Handles the next event, and returns the nodes that it touched. `None` if no event is
    /// pending.
    pub fn step(&mut self) -> Option<TouchedNodes> {
        let (at, event) = self.next_event()?;
        self.next = None;
        self.env.now = at;
        self.events += 1;
        // The servers' own timers are not in the queue.
        if !matches!(event, Event::Timer(_)) {
            self.env.queue.pop();
        }
        self.timers.touched = match event {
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
                self.env.network.take(slot, id).and_then(|flight| self.deliver(flight))
            }
            Event::Fsync(node, _) => self.finish_fsync(node),
            Event::Inbox(node, _) => self.open_inbox(node),
            Event::ClientTimer(request, _) => {
                if let Some(answer) = self.clients.on_timer(request, &self.servers, &mut self.env) {
                    self.finish_request(request, answer);
                }
                None
            }
            Event::Turn(client, _) => {
                let is_busy = self.clients.is_busy(client);
                let operation = self.load.take_turn(client, is_busy, self.events, &mut self.env);
                if let Some(operation) = operation {
                    self.begin_request(client, operation, None);
                }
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

    /// The next event and its time. An action before then may change it.
    pub fn upcoming(&mut self) -> Option<(Time, NextEvent<'_>)> {
        let (at, event) = self.next_event()?;
        let upcoming = match event {
            Event::Timer(node) => NextEvent::Timer(node),
            Event::Mail(slot, id) => NextEvent::Mail(self.env.network.flight(slot, id)?),
            Event::Fsync(node, _) => NextEvent::Fsync(node),
            Event::Inbox(node, _) => {
                let mail = self.servers.get(&node).and_then(Server::waiting_mail);
                NextEvent::Inbox { node, mail }
            }
            Event::ClientTimer(request, _) => NextEvent::ClientTimer(request),
            Event::Turn(client, _) => NextEvent::Turn(client),
            Event::Chaos(_) => NextEvent::Chaos,
        };
        Some((at, upcoming))
    }

    /// When the next event happens.
    pub fn next_time(&mut self) -> Option<Time> {
        self.next_event().map(|(at, _)| at)
    }

    /// Lets time pass up to `until`, with no event in between.
    pub fn rest_until(&mut self, until: Time) {
        assert!(
            self.next_time().is_none_or(|next| next >= until),
            "time must not pass over an event"
        );
        self.env.now = self.env.now.max(until);
    }

    fn next_event(&mut self) -> Option<(Time, Event)> {
        if self.next.is_none() {
            self.next = self.look_for_next();
        }
        self.next
    }

    fn look_for_next(&mut self) -> Option<(Time, Event)> {
        let mut queued = self.env.queue.peek();
        while queued.is_some_and(|(at, event)| self.is_stale(at, event)) {
            self.env.queue.pop();
            queued = self.env.queue.peek();
        }
        let timer = self.timers.earliest(&self.servers);
        let timer = timer.map(|(at, id)| (at.max(self.env.now), Event::Timer(id)));
        match (queued, timer) {
            (Some(queued), Some(timer)) if timer.0 < queued.0 => Some(timer),
            (None, timer) => timer,
            (queued, _) => queued,
        }
    }

    /// Whether a scheduled event is stale and must be skipped.
    fn is_stale(&self, at: Time, event: Event) -> bool {
        match event {
            Event::Timer(_) => false,
            Event::Mail(slot, id) => !self.env.network.is_due(at, slot, id),
            Event::Fsync(node, incarnation) => {
                self.servers.get(&node).is_none_or(|server| server.incarnation != incarnation)
            }
            Event::Inbox(node, incarnation) => self.servers.get(&node).is_none_or(|server| {
                server.incarnation != incarnation || server.paused || server.inbox.is_empty()
            }),
            Event::ClientTimer(request, timer) => {
                self.clients.pending.get(&request).is_none_or(|pending| pending.timer != timer)
            }
            Event::Turn(client, generation) => self.load.is_stale(client, generation),
            Event::Chaos(setting) => self.chaos.level.is_none() || setting != self.chaos.setting,
        }
    }

    fn tick(&mut self, id: NodeId) -> Option<NodeId> {
        let server = self.servers.get_mut(&id)?;
        server.busy_until = server.busy_until.max(self.env.now) + server.cpu;
        if server.hosted.is_some() {
            return self.fire_timer(id);
        }
        server.expire_released_timer(self.env.now);
        // If a candidate's timer expires, its election has failed: report why.
        let may_wait = server.node().is_some_and(Node::may_wait_for_others);
        let stepped = self.step_node(id, Input::Tick);
        if may_wait {
            self.report_blocked(id);
        }
        stepped
    }

    /// Delivers a message that is due, or reports its loss.
    fn deliver(&mut self, flight: Flight) -> Option<NodeId> {
        if flight.lost.is_some() {
            return self.lose(flight);
        }
        match flight.to {
            Endpoint::Client(_) => {
                let Body::Answer(reply) = flight.body else { return None };
                let id = reply.id;
                let answer = self.clients.on_answer(reply, &self.servers, &mut self.env)?;
                self.finish_request(id, answer);
                None
            }
            Endpoint::Node(to) => {
                self.timers.touched = TouchedNodes::Server(to);
                let Some(server) =
                    self.servers.get_mut(&to).filter(|server| server.status() != Status::Down)
                else {
                    return self.lose(Flight { lost: Some(Loss::Unreachable), ..flight });
                };
                server.open_call(&flight);
                if server.queues_inputs() {
                    server.enqueue(InboxItem::Mail(flight), &mut self.env);
                    return None;
                }
                self.receive(to, flight.from, flight.body)
            }
        }
    }

    fn receive(&mut self, to: NodeId, from: Endpoint, body: Body) -> Option<NodeId> {
        match body {
            Body::Raft(_) if self.is_mixed() && self.runs_program(to) => {
                self.receive_by_program(to, from, body)
            }
            Body::Raft(envelope) => self.step_node(to, Input::Receive(envelope)),
            Body::Program(_) | Body::Request(_) if self.runs_program(to) => {
                self.receive_by_program(to, from, body)
            }
            Body::Request(request) => self.serve(to, request),
            Body::Program(_) | Body::Answer(_) => None,
        }
    }

    fn finish_fsync(&mut self, id: NodeId) -> Option<NodeId> {
        let server = self.servers.get_mut(&id)?;
        let item = match server.disk.complete(self.env.now) {
            FsyncResult::Done { last, next } => {
                if next {
                    server.schedule_fsync(&mut self.env);
                }
                InboxItem::Durable(last?)
            }
            FsyncResult::Refused => InboxItem::Refused,
        };
        if server.queues_inputs() {
            server.enqueue(item, &mut self.env);
            return None;
        }
        self.handle_input(id, item)
    }

    /// Hands one input to a process.
    fn handle_input(&mut self, id: NodeId, item: InboxItem) -> Option<NodeId> {
        match item {
            InboxItem::Mail(flight) => self.receive(id, flight.from, flight.body),
            InboxItem::Durable(ticket) if self.runs_program(id) => self.on_saved(id, ticket),
            InboxItem::Durable(ticket) => self.step_node(id, Input::Durable(ticket)),
            InboxItem::Refused => Some(self.stop_for_disk(id)),
        }
    }

    /// Stops a node whose write failed, as etcd and databases do: it can't keep its promises, and
    /// doesn't know how much of the write is on disk.
    fn stop_for_disk(&mut self, id: NodeId) -> NodeId {
        let state = self.servers.get(&id).map_or(DiskState::Good, |server| server.disk.state());
        self.env.report(FactKind::Fault(Fault::Stopped { node: id, state }));
        self.end_process(id, false);
        id
    }

    fn open_inbox(&mut self, id: NodeId) -> Option<NodeId> {
        let item = self.servers.get_mut(&id)?.inbox.pop_front()?;
        self.handle_input(id, item)
    }

    /// Starts the process of a machine with the contents of its disk.
    fn boot(&mut self, id: NodeId) -> DiskRecovery {
        let Some(server) = self.servers.get_mut(&id) else { return DiskRecovery::default() };
        server.incarnation += 1;
        server.paused = false;
        server.hold = self.hold;
        server.released_timer = None;
        server.reported_blockages.clear();
        server.busy_until = self.env.now;
        server.failure = None;
        let recovered = server.disk.recover();
        let rng = server_rng(self.cluster_config.seed, server);
        match server.program.clone() {
            Some(program) => self.start_program(id, program, rng),
            None => self.start_node(id, rng),
        }
        recovered
    }

    fn end_process(&mut self, node: NodeId, torn: bool) {
        let Some(server) = self.servers.get_mut(&node) else { return };
        let committed = server.known_committed();
        let ended = server.process.take();
        server.hosted = None;
        server.paused = false;
        server.inbox.clear();
        let lost = server.disk.crash(Some(&mut self.disk_rng).filter(|_| torn));
        server.known_committed = match server.program {
            Some(_) => committed,
            None => committed.min(server.disk.durable().log.last_index()),
        };
        // Invalidate the events scheduled for the old process.
        server.incarnation += 1;
        if let Some((applied, store)) =
            ended.and_then(|process| Some((process.node.last_applied()?, process.store)))
            && self.ended_store.as_ref().is_none_or(|(highest, _)| applied > *highest)
        {
            self.ended_store = Some((applied, Arc::new(store)));
        }
        if lost > 0 {
            self.env.report(FactKind::Fault(Fault::Lied { node, lost }));
        }
    }

    /// Lets a client send a new request.
    #[inline(never)]
    fn begin_request(
        &mut self,
        client: ClientId,
        operation: Operation,
        via: Option<NodeId>,
    ) -> RequestId {
        let (id, call) =
            self.clients.new_call(client, &operation, self.env.now, self.session_lasts);
        self.calls.push(CallEvent::Began { id, client, operation: operation.clone() });
        let trace = RequestTrace { id, client, operation, hops: Vec::new(), answer: None };
        self.clients.begin(trace, call, via, &self.servers, &mut self.env);
        id
    }

    fn finish_request(&mut self, id: RequestId, answer: Answer) {
        let Some((request_trace, wrote)) = self.clients.finish(self.env.now, id, answer.clone())
        else {
            return;
        };
        let operation = &request_trace.operation;
        if let (Operation::Change(Change::Remove(node)), Answer::Changed) = (operation, &answer) {
            self.membership.retire(*node);
            self.switch_off_retired();
        }
        if !self.env.is_quiet {
            let (client, operation) = (request_trace.client, operation.clone());
            self.env.report(FactKind::Answered { id, client, operation, answer: answer.clone() });
            self.finished.push(request_trace);
        }
        self.calls.push(CallEvent::Ended { id, answer, wrote });
    }

    /// Takes the retired machines that can learn of their removal out of the world.
    fn switch_off_retired(&mut self) {
        let leader = self.leader().and_then(|leader| self.servers.get(&leader));
        for node in self.membership.take_reachable(leader, &self.servers, &self.env.network) {
            if self.servers.remove(&node).is_some() {
                self.timers.touched = TouchedNodes::Anybody;
                self.env.report(FactKind::SwitchedOff(node));
            }
        }
    }
}

#[cfg(test)]
mod tests;
