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
//! * `actors` has the clients that run routines, such as taking a lock.
//! * `event.rs` implements the event queue, and `timers.rs` finds the next node timer to expire.
//! * `membership.rs` decides which machines can be added and which should be shut down.
//! * `hold.rs` suspends timers and messages so that the user can choose what happens next.
//! * `checkpoint` captures a cluster so that a new run can continue from it.

mod actions;
mod actors;
mod changed_keys;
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
pub use actions::warning::{timing_warning, warning_after};
use actors::Actors;
pub use actors::{
    ACTOR_STEP, Account, Actor, ActorAction, ActorError, ActorEvent, ActorFact, ActorName,
    ActorRequest, Anomaly, BadActorName, Belief, LockedWrite, MAX_ACTORS, Reading, Response,
    Routine, Transfer,
};
use changed_keys::ChangedKeys;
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
pub use facts::fact::{Fact, FactKind, Fault, MessageType, Topic};
pub use facts::fields::{Field, Value as FieldValue, what};
pub use facts::programs::RaftChange;
pub use facts::requests::client_sentence;
pub use facts::simple_sentences::describe_no_op_commit_plainly;
pub use hold::Hold;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{ClientId, Revision, Seq, SessionId, SharedExecutions, Store};
use kvorum_raft::{
    ByNode, Change, Config, Effects, Index, Input, Node, NodeId, Settings, SimulationVersion, Term,
};
use machine::apply::RequestCache;
pub use machine::builtin::SnapshotPolicy;
pub use machine::clock::{Clock, Offset, Rate};
use machine::disk::FsyncResult;
pub use machine::disk::{Disk, DiskRecovery, DiskState};
pub use machine::executed::{Executed, KeyHistory};
pub use machine::program_step::ProgramStep;
pub use machine::raft_fields::{RaftFields, RoleKind};
use machine::state::{InboxItem, Process};
pub use machine::state::{Machine, Status};
pub use machine::wal::{RecordError, decode as decode_write};
use membership::Membership;
pub use network::{
    Body, Endpoint, Flight, Link, LinkChange, Loss, MessageId, MessageRef, Network, Reach,
};
use timers::TimerCache;
pub use timers::TouchedNodes;

/// The maximum number of nodes in a cluster.
pub const MAX_NODES: usize = 51;

/// This leaves room for trillions of writes below 2^53, above which JavaScript rounds integers.
pub const MAX_REVISION_OFFSET: u64 = 9_000_000_000_000_000;

/// The user's own client.
pub const YOU: ClientId = ClientId::YOU;

/// The initial size and the seed of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClusterConfig {
    /// The number of nodes, from 1 to [`MAX_NODES`]. They're named n1, n2, and so on.
    pub nodes: u32,
    /// The seed for all of the run's random choices.
    pub seed: u64,
}

/// Something a node did that the checkers can't infer from its state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerEvent {
    /// The node cast its vote. A candidate votes for itself when it requests votes from the others.
    Voted { by: NodeId, term: Term, candidate: NodeId },
    /// The node's state machine applied an entry. If the entry contains a client request, `request`
    /// holds its session, its sequence number, and whether it was executed. Duplicates aren't.
    Applied { by: NodeId, index: Index, request: Option<(SessionId, Seq, bool)> },
    /// The node was the first to execute a request.
    Executed(Executed),
    /// The leader accepted a client's membership change, or a write if `change` is `None`.
    Accepted { by: NodeId, term: Term, id: RequestId, change: Option<Change> },
    /// The leader rejected a client's write or membership change.
    Refused { by: NodeId, term: Term, id: RequestId },
}

/// A simulated cluster, including its network and clients.
#[derive(Clone, Debug)]
pub struct Cluster {
    cluster_config: ClusterConfig,
    env: Environment,
    /// The number of events handled so far.
    events: u64,
    /// Whether the run started from a [`Checkpoint`].
    is_continued: bool,
    /// Whether leaders give new writes a revision. Once this is set, it stays set.
    has_revisions: bool,
    /// See [`Action::RevisionOffset`].
    revision_offset: u64,
    /// The next event, cached until the next step or action.
    next: Option<(Time, Event)>,
    timers: TimerCache,
    machines: ByNode<Machine>,
    membership: Membership,
    clients: Clients,
    /// `None` until the first actor is added.
    actors: Option<Arc<Actors>>,
    load: LoadGenerator,
    chaos: Chaos,
    hold: Hold,
    settings: Settings,
    snapshots: SnapshotPolicy,
    /// How long a client session can be idle before it expires.
    session_timeout: Duration,
    disk_rng: Rng,
    /// The most up-to-date store of any process that has exited, with its last applied index.
    latest_dead_store: Option<(Index, Arc<Store>)>,
    /// Completed requests that haven't been collected yet.
    finished: Vec<RequestTrace>,
    /// The starts and ends of client operations, for the checkers.
    calls: Vec<CallEvent>,
    machine_events: Vec<ServerEvent>,
    program_steps: Vec<ProgramStep>,
    request_cache: RequestCache,
    shared_executions: SharedExecutions,
    changed_keys: ChangedKeys,
    committed_log: machine::compacted::CommittedLog,
    /// A buffer that's reused between steps to avoid allocating.
    effects: Option<Box<Effects>>,
}

// Each part of the simulation has its own random stream, so that its draws don't affect the others.
const NETWORK_STREAM: u64 = 1;
const WORKLOAD_STREAM: u64 = 2;
const DISK_STREAM: u64 = 4;
const FIRST_SERVER_STREAM: u64 = 16;

const DEFAULT_SESSION_TIMEOUT: Duration = Duration::from_secs(60);

/// Creates the random number generator for a node's process. Each node gets its own stream, and a
/// different one every time it restarts.
fn machine_rng(seed: u64, machine: &Machine) -> Rng {
    let node_offset = u64::from(machine.id.0);
    let incarnation_offset = u64::from(machine.incarnation) << 32;
    Rng::new(seed, FIRST_SERVER_STREAM + node_offset + incarnation_offset)
}

impl Cluster {
    /// Creates a cluster at time zero, with every node running and configured as a voter.
    pub fn new(cluster_config: ClusterConfig) -> Self {
        Self::with_simulation_version(cluster_config, SimulationVersion::NEWEST)
    }

    /// Like [`Self::new`], but uses the given simulation version so that a recorded run replays
    /// exactly.
    pub fn with_simulation_version(
        cluster_config: ClusterConfig,
        simulation_version: SimulationVersion,
    ) -> Self {
        let size = cluster_config.nodes.clamp(1, u32::try_from(MAX_NODES).unwrap_or(u32::MAX));
        let cluster_config = ClusterConfig { nodes: size, ..cluster_config };
        let config = Config::new((1..=size).map(NodeId));

        let mut cluster = Self {
            cluster_config,
            env: Environment::new(Network::new(Rng::new(cluster_config.seed, NETWORK_STREAM))),
            events: 0,
            is_continued: false,
            has_revisions: simulation_version.starts_with_revisions(),
            revision_offset: 0,
            next: None,
            timers: TimerCache::EMPTY,
            machines: ByNode::new(),
            membership: Membership::new(config.clone(), NodeId(size)),
            clients: Clients::default(),
            actors: None,
            load: LoadGenerator::new(Rng::new(cluster_config.seed, WORKLOAD_STREAM)),
            chaos: Chaos::new(cluster_config.seed),
            hold: Hold::Off,
            settings: Settings::of(simulation_version),
            snapshots: SnapshotPolicy::default(),
            session_timeout: DEFAULT_SESSION_TIMEOUT,
            disk_rng: Rng::new(cluster_config.seed, DISK_STREAM),
            latest_dead_store: None,
            finished: Vec::new(),
            calls: Vec::new(),
            machine_events: Vec::new(),
            program_steps: Vec::new(),
            request_cache: RequestCache::default(),
            shared_executions: SharedExecutions::default(),
            changed_keys: ChangedKeys::default(),
            committed_log: Default::default(),
            effects: None,
        };

        for id in config.voters() {
            cluster.machines.insert(*id, Machine::new(*id, config.clone(), Time::ZERO));
            cluster.boot(*id);
        }
        cluster
    }

    /// Advances the clock to the next event and handles it. Returns the nodes whose state may have
    /// changed, or `None` if there are no more events.
    pub fn step(&mut self) -> Option<TouchedNodes> {
        let (at, event) = self.next_event()?;
        self.next = None;
        self.env.now = at;
        self.events += 1;

        // Node timers aren't in the queue.
        if !matches!(event, Event::Timer(_)) {
            self.env.queue.pop();
        }

        // Tell the timer cache whose deadlines this event can change.
        self.timers.touched = match event {
            Event::Timer(node) | Event::Fsync(node, _) | Event::Inbox(node, _) => {
                TouchedNodes::Machine(node)
            }
            // For a message, `deliver` marks the recipient later.
            Event::Message(..) | Event::ClientTimer(..) | Event::Turn(..) => TouchedNodes::Nobody,
            Event::Chaos(_) => TouchedNodes::Anybody,
        };

        let stepped_node = match event {
            Event::Timer(node) => self.on_node_timer(node),
            Event::Message(slot, id) => {
                self.env.network.take(slot, id).and_then(|flight| self.deliver(flight))
            }
            Event::Fsync(node, _) => self.finish_fsync(node),
            Event::Inbox(node, _) => self.handle_queued_input(node),
            Event::ClientTimer(request, _) => {
                self.on_client_timer(request);
                None
            }
            Event::Turn(client, _) if client.is_actor() => {
                self.on_actor_turn(client);
                None
            }
            Event::Turn(client, _) => {
                self.on_workload_turn(client);
                None
            }
            Event::Chaos(_) => {
                self.inject_chaos();
                return Some(TouchedNodes::Anybody);
            }
        };

        let is_down =
            |id| self.machines.get(&id).is_some_and(|machine| machine.status() == Status::Down);
        Some(match stepped_node {
            None => TouchedNodes::Nobody,
            // A process that exits also loses its lease, so every node needs to be rechecked.
            Some(id) if is_down(id) => TouchedNodes::Anybody,
            Some(id) => TouchedNodes::Machine(id),
        })
    }

    /// Previews the next event and its time. Applying an action in the meantime may change it.
    pub fn upcoming(&mut self) -> Option<(Time, NextEvent<'_>)> {
        let (at, event) = self.next_event()?;
        let upcoming = match event {
            Event::Timer(node) => NextEvent::Timer(node),
            Event::Message(slot, id) => NextEvent::Message(self.env.network.flight(slot, id)?),
            Event::Fsync(node, _) => NextEvent::Fsync(node),
            Event::Inbox(node, _) => {
                let message = self.machines.get(&node).and_then(Machine::next_queued_message);
                NextEvent::Inbox { node, message }
            }
            Event::ClientTimer(request, _) => NextEvent::ClientTimer(request),
            Event::Turn(client, _) => NextEvent::Turn(client),
            Event::Chaos(_) => NextEvent::Chaos,
        };
        Some((at, upcoming))
    }

    /// Returns the time of the next event, if there is one.
    pub fn next_time(&mut self) -> Option<Time> {
        self.next_event().map(|(at, _)| at)
    }

    /// Advances the clock to `until`. Panics if that would skip an event.
    pub fn rest_until(&mut self, until: Time) {
        assert!(
            self.next_time().is_none_or(|next| next >= until),
            "time must not pass over an event"
        );
        self.env.now = self.env.now.max(until);
    }

    /// Returns the next event and its time without removing it.
    fn next_event(&mut self) -> Option<(Time, Event)> {
        if self.next.is_none() {
            self.next = self.find_next_event();
        }
        self.next
    }

    /// Finds the earliest queued event or node timer, discarding stale events along the way. If the
    /// two are due at the same time, the queued event goes first.
    fn find_next_event(&mut self) -> Option<(Time, Event)> {
        let mut queued = self.env.queue.peek();
        while queued.is_some_and(|(at, event)| self.is_stale(at, event)) {
            self.env.queue.pop();
            queued = self.env.queue.peek();
        }

        let Some((deadline, node)) = self.timers.earliest(&self.machines) else { return queued };
        // An overdue timer fires now, because the clock can't go backward.
        let timer_at = deadline.max(self.env.now);
        match queued {
            Some((queued_at, _)) if queued_at <= timer_at => queued,
            _ => Some((timer_at, Event::Timer(node))),
        }
    }

    /// Returns whether a queued event no longer applies and should be skipped. For example, its
    /// message may have been delayed, or its process may have crashed.
    fn is_stale(&self, at: Time, event: Event) -> bool {
        match event {
            Event::Timer(_) => false,
            Event::Message(slot, id) => !self.env.network.is_due(at, slot, id),
            Event::Fsync(node, incarnation) => {
                self.machines.get(&node).is_none_or(|machine| machine.incarnation != incarnation)
            }
            Event::Inbox(node, incarnation) => self.machines.get(&node).is_none_or(|machine| {
                machine.incarnation != incarnation || machine.paused || machine.inbox.is_empty()
            }),
            Event::ClientTimer(request, generation) => {
                let pending = self.clients.pending.get(&request);
                pending.is_none_or(|pending| pending.timer_generation != generation)
            }
            Event::Turn(client, generation) if client.is_actor() => {
                self.is_actor_turn_stale(client, generation)
            }
            Event::Turn(client, generation) => self.load.is_stale(client, generation),
            Event::Chaos(generation) => {
                self.chaos.level.is_none() || generation != self.chaos.generation
            }
        }
    }

    /// Fires a node's timer, and returns the node's ID if it handled the timeout.
    fn on_node_timer(&mut self, id: NodeId) -> Option<NodeId> {
        let machine = self.machines.get_mut(&id)?;
        // Handling a timeout takes CPU time, like any other input.
        machine.busy_until = machine.busy_until.max(self.env.now) + machine.cpu;

        let runs_program = machine.hosted.is_some();
        if runs_program {
            return self.fire_timer(id);
        }

        machine.expire_released_timer(self.env.now);
        let may_be_blocked = machine.node().is_some_and(Node::may_wait_for_others);
        let stepped_node = self.step_node(id, Input::Tick);

        // Explain what's holding the node up, such as why a candidate's election just timed out.
        if may_be_blocked {
            self.report_blocked(id);
        }
        stepped_node
    }

    /// Lets a client retry a request, and finishes the request if the client gives up instead.
    fn on_client_timer(&mut self, request: RequestId) {
        if self.actors.is_some() && self.put_off_actor_timer(request) {
            return;
        }
        if let Some(answer) = self.clients.on_timer(request, &self.machines, &mut self.env) {
            self.finish_request(request, answer, None);
        }
    }

    /// Sends a workload client's next request, unless it's still waiting for the previous one.
    fn on_workload_turn(&mut self, client: ClientId) {
        let is_busy = self.clients.is_busy(client);
        if let Some(operation) = self.load.take_turn(client, is_busy, self.events, &mut self.env) {
            self.begin_request(client, operation, None);
        }
    }

    /// Delivers a message that's due, or reports it as lost. Returns the node that handled the
    /// message or its loss, if any.
    fn deliver(&mut self, flight: Flight) -> Option<NodeId> {
        if flight.lost.is_some() {
            return self.handle_lost_message(flight);
        }

        match flight.to {
            Endpoint::Node(to) => self.deliver_to_node(to, flight),
            Endpoint::Client(client) => {
                let Body::Answer(response) = flight.body else { return None };
                if client.is_actor() {
                    self.on_actor_reply(client, response);
                } else {
                    self.deliver_to_client(response);
                }
                None
            }
        }
    }

    /// Lets a client handle a node's reply, and finishes the request if that was the final one.
    fn deliver_to_client(&mut self, response: ClientAnswer) {
        let id = response.id;
        if let Some((answer, revision)) =
            self.clients.on_answer(response, &self.machines, &mut self.env)
        {
            self.finish_request(id, answer, revision);
        }
    }

    /// Delivers a message to a node. The message is lost if the node is down, and waits in its
    /// inbox if it's paused or slow. Returns the node that handled the message or its loss, if any.
    fn deliver_to_node(&mut self, to: NodeId, flight: Flight) -> Option<NodeId> {
        self.timers.touched = TouchedNodes::Machine(to);
        let machine = match self.machines.get_mut(&to) {
            Some(machine) if machine.status() != Status::Down => machine,
            _ => {
                return self
                    .handle_lost_message(Flight { lost: Some(Loss::Unreachable), ..flight });
            }
        };

        // Track RPCs from other programs, so that a crash can fail the ones that have no reply yet.
        machine.open_call(&flight);

        if machine.queues_inputs() {
            machine.enqueue(InboxItem::Message(flight), &mut self.env);
            return None;
        }
        self.receive(to, flight.from, flight.body)
    }

    /// Passes a message to the node's program if it runs one, or else to the built-in Raft. Returns
    /// the node's ID if it handled the message.
    fn receive(&mut self, to: NodeId, from: Endpoint, body: Body) -> Option<NodeId> {
        match body {
            // In a mixed cluster, programs also get messages from the built-in Raft.
            Body::Raft(_) if self.is_mixed() && self.runs_program(to) => {
                self.deliver_to_program(to, from, body)
            }
            Body::Raft(envelope) => self.step_node(to, Input::Receive(envelope)),
            Body::Program(_) | Body::Request(_) if self.runs_program(to) => {
                self.deliver_to_program(to, from, body)
            }
            Body::Request(request) => self.serve(to, request),
            Body::Program(_) | Body::Answer(_) => None,
        }
    }

    /// Completes a node's fsync and passes the result to its process. Returns the node's ID if it
    /// handled the result right away.
    fn finish_fsync(&mut self, id: NodeId) -> Option<NodeId> {
        let machine = self.machines.get_mut(&id)?;
        let item = match machine.disk.finish_fsync(self.env.now) {
            FsyncResult::Done { newest_ticket, started_next_fsync } => {
                if started_next_fsync {
                    machine.schedule_fsync(&mut self.env);
                }
                InboxItem::Durable(newest_ticket?)
            }
            FsyncResult::Refused => InboxItem::WriteRejected,
        };

        if machine.queues_inputs() {
            machine.enqueue(item, &mut self.env);
            return None;
        }
        self.handle_input(id, item)
    }

    /// Passes a message or the result of a disk write to a node's process. Returns the node's ID if
    /// it handled the input.
    fn handle_input(&mut self, id: NodeId, item: InboxItem) -> Option<NodeId> {
        match item {
            InboxItem::Message(flight) => self.receive(id, flight.from, flight.body),
            InboxItem::Durable(ticket) if self.runs_program(id) => self.on_saved(id, ticket),
            InboxItem::Durable(ticket) => self.step_node(id, Input::Durable(ticket)),
            InboxItem::WriteRejected => Some(self.stop_after_disk_error(id)),
        }
    }

    /// Stops a node after a failed write, as etcd and most databases do. It isn't safe to continue,
    /// because the node can't persist its state and doesn't know how much of the write reached the
    /// disk.
    fn stop_after_disk_error(&mut self, id: NodeId) -> NodeId {
        let state = self.machines.get(&id).map_or(DiskState::Good, |machine| machine.disk.state());
        self.env.report(FactKind::Fault(Fault::Stopped { node: id, state }));
        self.end_process(id, false);
        id
    }

    /// Handles the oldest input in a paused or slow node's inbox.
    fn handle_queued_input(&mut self, id: NodeId) -> Option<NodeId> {
        let item = self.machines.get_mut(&id)?.inbox.pop_front()?;
        self.handle_input(id, item)
    }

    /// Starts a node's process from the data on its disk. Returns what disk recovery found.
    fn boot(&mut self, id: NodeId) -> DiskRecovery {
        let Some(machine) = self.machines.get_mut(&id) else { return DiskRecovery::default() };

        // Nothing that belonged to the previous process may carry over to the new one.
        machine.incarnation += 1;
        machine.paused = false;
        machine.hold = self.hold;
        machine.released_timer = None;
        machine.reported_blockages.clear();
        machine.busy_until = self.env.now;
        machine.failure = None;

        let recovery = machine.disk.recover();
        let rng = machine_rng(self.cluster_config.seed, machine);
        match machine.program.clone() {
            Some(program) => self.start_program(id, program, rng),
            None => self.start_node(id, rng),
        }
        recovery
    }

    /// Kills a node's process, losing its memory and any unsynced writes. If `torn` is set, a
    /// random prefix of the unsynced data survives.
    fn end_process(&mut self, node: NodeId, torn: bool) {
        let Some(machine) = self.machines.get_mut(&node) else { return };
        let commit_index = machine.known_committed();
        let process = machine.process.take();
        machine.hosted = None;
        machine.paused = false;
        machine.inbox.clear();

        let tear_rng = if torn { Some(&mut self.disk_rng) } else { None };
        let lost_synced_writes = machine.disk.crash(tear_rng);

        // Remember the commit index so that it can be displayed while the node is down.
        machine.known_committed = match machine.program {
            Some(_) => commit_index,
            None => commit_index.min(machine.disk.durable().log.last_index()),
        };

        // Invalidate the events scheduled for the old process.
        machine.incarnation += 1;

        self.keep_store_if_latest(process);

        if lost_synced_writes > 0 {
            self.env.report(FactKind::Fault(Fault::Lied { node, lost: lost_synced_writes }));
        }
    }

    /// Keeps an exited process's store if no other exited process had applied more. It may have been
    /// the only one to apply its last entries, which [`Self::latest_store`] has to include, and
    /// which the checkers must not hear of again when the next node applies them.
    fn keep_store_if_latest(&mut self, process: Option<Process>) {
        if let Some(process) = process
            && let Some(last_applied) = process.node.last_applied()
            && self.latest_dead_store.as_ref().is_none_or(|(highest, _)| last_applied > *highest)
        {
            self.latest_dead_store = Some((last_applied, Arc::new(process.store)));
        }
    }

    /// Records the start of a client's operation and sends the request to `via`, or to a node of
    /// the client's choice if that's `None`.
    #[inline(never)]
    fn begin_request(
        &mut self,
        client: ClientId,
        operation: Operation,
        via: Option<NodeId>,
    ) -> RequestId {
        let actor_name = if client.is_actor() { self.name_unless_in_routine(client) } else { None };
        if operation.needs_revisions() {
            self.has_revisions = true;
        }

        let (id, call) =
            self.clients.new_call(client, &operation, self.env.now, self.session_timeout);
        // An expiry enters the history only if it removes a key, and at the moment when it does.
        if client != ClientId::TIMER {
            self.calls.push(CallEvent::Began { id, client, operation: operation.clone() });
        }

        let trace = RequestTrace {
            id,
            client,
            actor_name,
            operation,
            hops: Vec::new(),
            answer: None,
            revision: None,
        };
        self.clients.begin(
            trace,
            call,
            via,
            self.settings.simulation_version,
            &self.machines,
            &mut self.env,
        );
        id
    }

    /// Completes a pending request and records its result for the event log and the checkers.
    fn finish_request(&mut self, id: RequestId, answer: Answer, revision: Option<Revision>) {
        let Some((trace, write_id)) = self.clients.finish(self.env.now, id, answer.clone()) else {
            return;
        };

        if trace.client == ClientId::TIMER {
            if !self.env.is_quiet {
                self.finished.push(trace);
            }
            return;
        }

        // Once a node's removal is acknowledged, its machine can be shut down.
        if let Operation::Change(Change::Remove(node)) = trace.operation
            && matches!(answer, Answer::Changed)
        {
            self.membership.retire(node);
            self.shut_down_retired_nodes();
        }

        let client = trace.client;
        let actor_response = client.is_actor().then(|| Response {
            operation: trace.operation.clone(),
            answer: answer.clone(),
            revision,
        });

        if !self.env.is_quiet {
            self.env.report(FactKind::Answered {
                id,
                client,
                actor_name: trace.actor_name.clone(),
                operation: trace.operation.clone(),
                answer: answer.clone(),
            });
            self.finished.push(RequestTrace { revision, ..trace });
        }
        self.calls.push(CallEvent::Ended { id, answer, revision, wrote: write_id });

        if let Some(response) = actor_response {
            self.on_actor_response(client, id, response);
        }
    }

    /// Shuts down the machines of nodes that have been removed from the cluster. A node that can't
    /// learn of its removal yet, because of a partition for example, keeps running.
    fn shut_down_retired_nodes(&mut self) {
        let leader = self.leader().and_then(|leader| self.machines.get(&leader));
        for node in
            self.membership.take_ready_for_shutdown(leader, &self.machines, &self.env.network)
        {
            if let Some(machine) = self.machines.remove(&node) {
                self.keep_store_if_latest(machine.process);
                self.timers.touched = TouchedNodes::Anybody;
                self.env.report(FactKind::SwitchedOff(node));
            }
        }
    }
}

#[cfg(test)]
mod tests;
