//! A replay of a branch, from its beginning or from a keyframe, that records the causes of every event.
//!
//! A run is a function of its recording, so the first playback records no causes; only a question pays for them. The
//! replay holds only events that can still matter: the cause of each part of a node's state, and of each message in
//! flight. Other events are freed with the last reference to them.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{Seq, SessionId};
use kvorum_raft::{Behavior, Index, Node, NodeId, Rule, Term};
use kvorum_script::recording::replay::{Move, next_move};
use kvorum_script::recording::{Instant, Recording, RunPosition, TimedAction};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{
    Action, Answer, Body, CallEvent, Cluster, Endpoint, Flight, MessageAction, MessageId,
    MessageRef, NextEvent, Operation, RequestId, Server, ServerEvent, Status, TouchedNodes,
};
use kvorum_sim::program::take_time;

use crate::history::bounded::push_bounded;
use crate::history::playback::WORK_PER_PROGRAM_STEP;
use crate::jobs::causality::graph::{CausalDetail, CausalEvent, CauseRef, number};
use crate::jobs::causality::messages::SentMessageCauses;
use crate::jobs::causality::node_causes::NodeCauses;
use crate::jobs::causality::violations::TracedViolation;

/// The maximum number of indexes, terms and answered requests that are stored to explain broken
/// properties.
const MAX_PAST_EVENTS: usize = 512;

/// A branch while it is replayed.
#[derive(Clone, Debug)]
pub(crate) struct CausalReplay {
    pub(crate) run: Run,
    pub(crate) beginning: CauseRef,
    /// The placeholder for events before this replay, if it does not start at the beginning of the branch.
    pub(super) earlier: Option<CauseRef>,
    pub(super) done: usize,
    /// The number of causal events that were recorded.
    pub(super) count: u64,
    /// The latest position, and the number of causal events recorded there.
    pub(super) here: (RunPosition, u64),
    pub(crate) servers: BTreeMap<NodeId, NodeCauses>,
    pub(crate) sent_messages: BTreeMap<MessageId, SentMessageCauses>,
    /// Rules that deviate from their defaults, each with the event that switched it.
    pub(crate) rules: BTreeMap<Rule, CauseRef>,
    /// The event that set each disk's state, and the losses of writes that disks had reported as durable.
    pub(crate) disks: BTreeMap<NodeId, CauseRef>,
    pub(crate) lies: Vec<CauseRef>,
    /// Pending requests: the operation, when it was invoked, and its last sending.
    pub(crate) requests: BTreeMap<RequestId, (Operation, RunPosition, Option<CauseRef>)>,
    pub(crate) past: PastEvents,
    pub(crate) broken: Vec<TracedViolation>,
}

/// A vote: in which term, for whom, and the event.
pub(crate) type Vote = (Term, NodeId, CauseRef);

/// A bounded history of past events, kept to explain broken properties.
#[derive(Clone, Debug, Default)]
pub(crate) struct PastEvents {
    /// The leaders of each term.
    pub(crate) leaders: BTreeMap<Term, Vec<(NodeId, CauseRef)>>,
    /// Each node's votes.
    pub(crate) votes: BTreeMap<NodeId, VecDeque<Vote>>,
    /// The first commit of each index: the node and the commit event.
    pub(crate) commits: BTreeMap<Index, (NodeId, CauseRef)>,
    /// The nodes that applied each index, and the requests in it.
    pub(crate) applied: BTreeMap<Index, Vec<AppliedEntry>>,
    pub(crate) answered: VecDeque<AnsweredRequest>,
    pub(crate) refused: VecDeque<RefusedRequest>,
}

/// The application of an entry by a state machine.
#[derive(Clone, Debug)]
pub(crate) struct AppliedEntry {
    pub(crate) by: NodeId,
    pub(crate) request: Option<(SessionId, Seq, bool)>,
    pub(crate) why: CauseRef,
}

/// A request that has ended.
#[derive(Clone, Debug)]
pub(crate) struct AnsweredRequest {
    pub(crate) id: RequestId,
    pub(crate) operation: Operation,
    pub(crate) answer: Answer,
    /// The session and the number of a write.
    pub(crate) wrote: Option<(SessionId, Seq)>,
    pub(crate) began: RunPosition,
    pub(crate) why: CauseRef,
}

/// A request that a leader has refused.
#[derive(Clone, Debug)]
pub(crate) struct RefusedRequest {
    pub(crate) id: RequestId,
    pub(crate) by: NodeId,
    pub(crate) term: Term,
    pub(crate) operation: Operation,
    pub(crate) why: CauseRef,
}

/// The trigger of an event.
#[derive(Debug)]
pub(crate) enum Trigger {
    /// A message arrives or is lost; `waits` if its receiver is busy or paused and queues it.
    Mail {
        id: MessageId,
        to: Endpoint,
        body: Body,
        waits: bool,
    },
    Fsync(NodeId),
    Chance,
    /// An action, and the message it is about, if any.
    Action {
        why: CauseRef,
        message: Option<MessageId>,
    },
    /// A timer, a client's turn, or queued work without a message.
    Other,
}

/// An event while its consequences are collected.
#[derive(Debug)]
pub(crate) struct Event {
    pub(crate) trigger: Trigger,
    /// The causes of the message that has arrived.
    pub(crate) sent_message: Option<SentMessageCauses>,
    /// The fsync of entries in this event.
    pub(crate) persisted: Option<CauseRef>,
    /// The last fact of this event.
    pub(crate) last: Option<CauseRef>,
    /// The number of its node events that were handled.
    server_events: usize,
    /// The executions of commands in this event.
    pub(crate) executed: Vec<CauseRef>,
}

impl Event {
    fn new(trigger: Trigger, sent_message: Option<SentMessageCauses>) -> Self {
        let executed = Vec::new();
        Self { trigger, sent_message, persisted: None, last: None, server_events: 0, executed }
    }

    /// The default causes of its consequences: the message, or the action.
    pub(crate) fn causes(&self) -> Vec<CauseRef> {
        match &self.trigger {
            Trigger::Action { why, .. } => vec![Rc::clone(why)],
            _ => self.carried(|sent| &sent.main),
        }
    }

    /// The cause of one part of the message that has arrived, if it is known.
    pub(crate) fn carried(
        &self,
        part: fn(&SentMessageCauses) -> &Option<CauseRef>,
    ) -> Vec<CauseRef> {
        self.sent_message.iter().flat_map(part).cloned().collect()
    }

    pub(crate) fn is_random(&self) -> bool {
        matches!(self.trigger, Trigger::Chance)
    }
}

impl CausalReplay {
    /// A replay at the beginning of a branch.
    pub(crate) fn new(recording: &Recording, behavior: Behavior) -> Self {
        let run = Run::with_behavior(recording.cluster_config, behavior);
        let detail = CausalDetail::Founded(recording.cluster_config.nodes);
        let (position, kind) = (RunPosition::default(), detail.kind(false, true));
        let beginning =
            Rc::new(CausalEvent { number: 0, position, detail, kind, causes: Vec::new() });
        let servers = run.cluster().servers().map(|it| (it.id(), NodeCauses::new(&beginning)));
        Self { servers: servers.collect(), ..Self::empty(run, beginning) }
    }

    /// A replay at the position of `beginning` that knows no causes yet.
    pub(super) fn empty(run: Run, beginning: CauseRef) -> Self {
        Self {
            run,
            earlier: None,
            done: beginning.position.done,
            count: 0,
            here: (beginning.position, 0),
            beginning,
            servers: BTreeMap::new(),
            sent_messages: BTreeMap::new(),
            rules: BTreeMap::new(),
            disks: BTreeMap::new(),
            lies: Vec::new(),
            requests: BTreeMap::new(),
            past: PastEvents::default(),
            broken: Vec::new(),
        }
    }

    /// A node that is up and runs Kvorum's own Raft.
    pub(super) fn node(&self, id: NodeId) -> Option<&Node> {
        self.run.cluster().server(id)?.node()
    }

    /// Changes the causes of a node's state, unless the node was removed.
    pub(super) fn update(&mut self, id: NodeId, change: impl FnOnce(&mut NodeCauses)) {
        if let Some(notes) = self.servers.get_mut(&id) {
            change(notes);
        }
    }

    /// The position of the replay.
    pub(crate) fn position(&self) -> RunPosition {
        let cluster = self.run.cluster();
        let instant = Instant { events: cluster.events(), at: cluster.now() };
        RunPosition { instant, done: self.done }
    }

    /// Plays towards a position of the branch, by at most `work`: each event, each action and each
    /// causal event recorded counts one. Returns whether it has arrived.
    pub(crate) fn approach(&mut self, recording: &Recording, to: RunPosition, work: u64) -> bool {
        let mut steps = 0;
        let before = self.count;
        while steps + (self.count - before) < work {
            if !self.go_on(recording, to) {
                return true;
            }
            steps += 1 + WORK_PER_PROGRAM_STEP * self.run.cluster().program_steps().len() as u64;
            // A slow step counts by its time, as in a playback.
            steps += take_time().as_micros() as u64;
        }
        false
    }

    fn go_on(&mut self, recording: &Recording, to: RunPosition) -> bool {
        let events = self.run.cluster().events();
        // An action recorded for an instant that never occurs is never done.
        let is_due = |timed: &&TimedAction| self.done < to.done && timed.when.events == events;
        let due = recording.actions.get(self.done).filter(is_due);
        match (due, next_move(&mut self.run, due.map(|timed| timed.when), Time::END)) {
            (Some(timed), Some(Move::Action)) => {
                self.done += 1;
                self.act(&timed.action);
                true
            }
            _ if events < to.instant.events => self.step(),
            _ => false,
        }
    }

    fn act(&mut self, action: &Action) {
        let message = match action {
            Action::Mail { which, .. } => find(self.run.cluster(), *which),
            _ => None,
        };
        let sent = self.run.cluster().network().sent();
        // The cluster accepted this action when it was recorded, so it accepts it again.
        let _request = self.run.apply(action);
        let why = self.record_event(CausalDetail::Action(action.clone()), Vec::new(), false);
        if let Action::Timeout(node) = action {
            self.update(*node, |notes| notes.forced_timeout = Some(Rc::clone(&why)));
        }
        let is_copy = matches!(action, Action::Mail { handling: MessageAction::Duplicate, .. });
        let mut event = Event::new(Trigger::Action { why, message }, None);
        self.look(&mut event, TouchedNodes::Anybody, sent, message.filter(|_| is_copy));
    }

    /// Handles the next event. Returns `false` if nothing will ever happen again.
    fn step(&mut self) -> bool {
        let Some(trigger) = self.trigger() else { return false };
        let sent_message = match &trigger {
            Trigger::Mail { id, body, waits: false, .. } => {
                let earlier = || Some(SentMessageCauses::earlier(body, self.earlier.as_ref()?));
                self.sent_messages.remove(id).or_else(earlier)
            }
            _ => None,
        };
        let sent = self.run.cluster().network().sent();
        let Some(touched) = self.run.step() else { return false };
        let mut event = Event::new(trigger, sent_message);
        self.look(&mut event, touched, sent, None);
        true
    }

    /// The trigger of the next event.
    fn trigger(&mut self) -> Option<Trigger> {
        let is_busy = |it: &&Server| it.status() == Status::Paused || it.cpu() > Duration::ZERO;
        let busy: Vec<_> = self.run.cluster().servers().filter(is_busy).map(Server::id).collect();
        let mail = |flight: &Flight, waits: bool| Trigger::Mail {
            id: flight.id,
            to: flight.to,
            body: flight.body.clone(),
            waits,
        };
        let (_, upcoming) = self.run.cluster_mut().upcoming()?;
        Some(match upcoming {
            NextEvent::Mail(flight) => {
                mail(flight, flight.to.node().is_some_and(|node| busy.contains(&node)))
            }
            NextEvent::Fsync(node) => Trigger::Fsync(node),
            NextEvent::Inbox { mail: Some(flight), .. } => mail(flight, false),
            NextEvent::Chaos => Trigger::Chance,
            _ => Trigger::Other,
        })
    }

    /// Creates a causal event here and now.
    pub(crate) fn record_event(
        &mut self,
        detail: CausalDetail,
        causes: Vec<CauseRef>,
        by_chance: bool,
    ) -> CauseRef {
        let (kind, position) = (detail.kind(by_chance, causes.is_empty()), self.position());
        self.count += 1;
        if self.here.0 != position {
            self.here = (position, 0);
        }
        self.here.1 += 1;
        let number = number(position, self.here.1);
        Rc::new(CausalEvent { number, position, detail, kind, causes })
    }

    /// Collects the consequences of an event or an action.
    fn look(
        &mut self,
        event: &mut Event,
        touched: TouchedNodes,
        sent: u64,
        copied: Option<MessageId>,
    ) {
        self.look_at_calls_begun();
        self.look_at_disk(&event.trigger);
        self.look_at_acknowledgment(event);
        let facts: Vec<_> = self.run.cluster_mut().take_facts().collect();
        for fact in facts {
            self.add_fact(event, fact.what);
        }
        self.look_at_programs(event);
        let touched: Vec<NodeId> = match touched {
            TouchedNodes::Nobody => Vec::new(),
            TouchedNodes::Server(node) => vec![node],
            TouchedNodes::Anybody => self.servers.keys().copied().collect(),
        };
        for node in touched {
            self.look_at_term(event, node);
        }
        self.look_at_server_events(event);
        self.look_at_messages(event, sent, copied);
        self.run.cluster_mut().take_finished();
        self.look_at_verdicts();
    }

    fn look_at_calls_begun(&mut self) {
        let position = self.position();
        for call in self.run.cluster().calls() {
            if let CallEvent::Began { id, operation, .. } = call {
                self.requests.insert(*id, (operation.clone(), position, None));
            }
        }
    }

    /// Adds an event if a node has adopted a term from a message.
    fn look_at_term(&mut self, event: &Event, id: NodeId) {
        let Some(server) = self.run.cluster().server(id) else {
            self.servers.remove(&id);
            return;
        };
        let Some(notes) = self.servers.get_mut(&id) else { return };
        notes.prune(server);
        let Some(term) = server.node().map(Node::current_term) else { return };
        if notes.term.0 == term {
            return;
        }
        let from = match &event.trigger {
            Trigger::Mail { body: Body::Raft(envelope), .. } => envelope.from,
            _ => id,
        };
        let detail = CausalDetail::TookTerm { node: id, term, from };
        let why = self.record_event(detail, event.carried(|sent| &sent.term), false);
        if let Some(notes) = self.servers.get_mut(&id) {
            // A vote granted in this very event stays.
            notes.vote = notes.vote.take().filter(|(_, vote)| vote.position == why.position);
            notes.enters(term, &why);
        }
    }

    /// Adds the entries that were applied and the requests that were refused. Before a snapshot is
    /// recorded this is called too, since the snapshot contains what was executed before it.
    pub(crate) fn look_at_server_events(&mut self, event: &mut Event) {
        let server_events: Vec<ServerEvent> =
            self.run.cluster().server_events()[event.server_events..].to_vec();
        event.server_events += server_events.len();
        for server_event in server_events {
            match server_event {
                ServerEvent::Applied { by, index, request } => {
                    self.executed(event, by, index, request)
                }
                ServerEvent::Refused { by, term, id } => self.refused(event, by, term, id),
                ServerEvent::Accepted { .. } | ServerEvent::Voted { .. } => {}
            }
        }
    }

    fn refused(&mut self, event: &Event, by: NodeId, term: Term, id: RequestId) {
        let Some((operation, ..)) = self.requests.get(&id).cloned() else { return };
        let detail = CausalDetail::Refuses { by, operation: operation.clone() };
        let why = self.record_event(detail, event.causes(), false);
        let refused = RefusedRequest { id, by, term, operation, why };
        push_bounded(&mut self.past.refused, refused, MAX_PAST_EVENTS);
    }

    fn executed(
        &mut self,
        event: &mut Event,
        by: NodeId,
        index: Index,
        request: Option<(SessionId, Seq, bool)>,
    ) {
        let Some(notes) = self.servers.get(&by) else { return };
        let entry = notes.entries.get(&index);
        let command = entry.and_then(|entry| entry.command.clone());
        let brought = entry.map(|entry| Rc::clone(&entry.why));
        let causes = notes.commit_of(index).cloned().into_iter().chain(brought).collect();
        let detail = match request {
            Some((.., false)) => CausalDetail::Skipped { node: by, index },
            _ => CausalDetail::Executed { node: by, index, command: command.clone() },
        };
        let why = self.record_event(detail, causes, false);
        if let (Some(command), Some((_, _, true))) = (command, request) {
            self.update(by, |notes| notes.executed(&command, &why));
        }
        event.executed.push(Rc::clone(&why));
        let applied = AppliedEntry { by, request, why };
        self.past.applied.entry(index).or_default().push(applied);
        if self.past.applied.len() > MAX_PAST_EVENTS {
            self.past.applied.pop_first();
        }
    }
}

impl PastEvents {
    pub(crate) fn led(&mut self, term: Term, node: NodeId, why: &CauseRef) {
        self.leaders.entry(term).or_default().push((node, Rc::clone(why)));
        if self.leaders.len() > MAX_PAST_EVENTS {
            self.leaders.pop_first();
        }
    }

    pub(crate) fn voted(&mut self, node: NodeId, term: Term, candidate: NodeId, why: &CauseRef) {
        let votes = self.votes.entry(node).or_default();
        push_bounded(votes, (term, candidate, Rc::clone(why)), MAX_PAST_EVENTS);
    }

    /// A node's last vote in this term for a candidate other than `than`.
    pub(crate) fn other_vote(&self, node: NodeId, term: Term, than: NodeId) -> Option<&CauseRef> {
        let votes = self.votes.get(&node)?;
        let other = votes.iter().rfind(|(at, whom, _)| *at == term && *whom != than);
        other.map(|(_, _, why)| why)
    }

    /// Adds a node's commit of an index, unless an earlier one is known.
    pub(crate) fn committed(&mut self, index: Index, by: NodeId, why: &CauseRef) {
        self.commits.entry(index).or_insert_with(|| (by, Rc::clone(why)));
        if self.commits.len() > MAX_PAST_EVENTS {
            self.commits.pop_first();
        }
    }

    pub(crate) fn ended(&mut self, answered: AnsweredRequest) {
        push_bounded(&mut self.answered, answered, MAX_PAST_EVENTS);
    }
}

/// The message that an action is about.
fn find(cluster: &Cluster, which: MessageRef) -> Option<MessageId> {
    match which {
        MessageRef::Numbered(id) => Some(id),
        MessageRef::Oldest { kind, from, to } => {
            let is_meant = |flight: &&Flight| {
                flight.body.raft_kind() == Some(kind)
                    && flight.from == Endpoint::Node(from)
                    && flight.to == Endpoint::Node(to)
            };
            cluster.network().flights().filter(is_meant).map(|flight| flight.id).min()
        }
    }
}
