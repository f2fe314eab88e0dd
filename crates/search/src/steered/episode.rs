//! An episode: a run that consists of moves. It turns each move into ordinary actions, which its
//! recording keeps.
//!
//! The network is fast and timers are made to run out, so a move takes a few milliseconds and has
//! hardly any idle heartbeats.

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_script::recording::replay::{has_event_by, rest};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{
    Action, Cluster, ClusterConfig, Disk, Endpoint, FaultKind, Flight, LinkChange, MessageAction,
    MessageId, MessageRef, Operation, ProgramStep, Server, Status,
};
use kvorum_sim::program::{Effect, EffectKind};

use super::Subject;
use super::features::{self, Feature, History};
use super::moves::{Hold, KEYS, Move};
use crate::faults::{requests, scenarios};
use crate::statistics::activity::Activity;
use crate::trial::{Finding, Trial, node_ids};

/// Every message takes equally long, so that shrinking can leave one out without moving the others.
const LATENCY: Duration = Duration::from_millis(2);

/// How long a message is held back, unless a move releases it: longer than any episode.
const HOLD: Duration = Duration::from_secs(60);

/// The most messages that one move holds back.
const MAX_HELD: usize = 5;

/// The limits of an episode. Its faults end well before the judge of liveness would miss an answer.
const MAX_MOVES: usize = 40;
const MAX_DURATION: Duration = Duration::from_secs(3);

/// The most events of a move, for programs whose messages never come to rest.
const MAX_MOVE_EVENTS: u64 = 400;

/// The further events of a move for each request of the episode, because a follower may need an
/// exchange for each entry.
const EVENTS_PER_REQUEST: u64 = 10;

/// How often a candidate tries. It may first have to step down, and to learn the voters' term.
const MAX_ATTEMPTS: u32 = 3;

/// How often a node's timer is made to run out before it sends. A program may count ticks.
const MAX_TIMEOUTS: u32 = 40;

/// How long to wait for a node whose timer does nothing before its time.
const MAX_TIMER_WAIT: Duration = Duration::from_millis(700);

#[derive(Clone)]
pub(super) struct Episode {
    trial: Trial,
    moves: Vec<Move>,
    /// One for each node, in order.
    histories: Vec<History>,
    held: Vec<MessageId>,
    requests: u64,
    finding: Option<Finding>,
}

impl Episode {
    pub(super) fn new(subject: &Subject, cluster_config: ClusterConfig) -> Self {
        let mut trial = Trial::new(cluster_config, subject.search.wanted, subject.background);
        let histories = trial.cluster().servers().map(|_| History::default()).collect();
        trial.attempt(subject.program());
        if subject.background.delay {
            let latency = Some((LATENCY, LATENCY));
            trial.attempt(Action::Network(LinkChange { latency, ..LinkChange::default() }));
        }
        let finding = trial.check().err();
        Self { trial, moves: Vec::new(), histories, held: Vec::new(), requests: 0, finding }
    }

    pub(super) fn run(&self) -> &Run {
        &self.trial.run
    }

    pub(super) fn trial(&self) -> &Trial {
        &self.trial
    }

    pub(super) fn activity(&self) -> Activity {
        Activity::of(&self.trial.recording, self.run())
    }

    pub(super) fn moves(&self) -> &[Move] {
        &self.moves
    }

    pub(super) fn history(&self, node: NodeId) -> History {
        self.histories.get(place(node)).copied().unwrap_or_default()
    }

    /// The messages that are held back, the oldest first.
    pub(super) fn held(&self) -> Vec<&Flight> {
        let flights = self.run().cluster().network().flights();
        let mut held: Vec<&Flight> =
            flights.filter(|flight| self.held.contains(&flight.id)).collect();
        held.sort_by_key(|flight| flight.id);
        held
    }

    /// The number of requests so far.
    pub(super) fn requests(&self) -> u64 {
        self.requests
    }

    pub(super) fn finding(&self) -> Option<Finding> {
        self.finding
    }

    /// Whether a forbidden step has brought a broken property within one election.
    pub(super) fn has_usurper(&self) -> bool {
        self.run().has_wrong_step()
            && !features::usurpers(&features::nodes(self.run().cluster())).is_empty()
    }

    /// The measure by which episodes are compared: a shorter one has more room for further moves,
    /// and shorter logs.
    pub(super) fn length(&self) -> (usize, u64) {
        (self.moves.len(), self.events())
    }

    pub(super) fn is_new(&self) -> bool {
        self.moves.is_empty()
    }

    pub(super) fn is_over(&self) -> bool {
        self.finding.is_some()
            || self.moves.len() >= MAX_MOVES
            || matches!(self.moves.last(), Some(Move::ReadBack | Move::ReadAmong { .. }))
            || self.run().cluster().now() >= Time::ZERO + MAX_DURATION
    }

    /// Plays a move, and returns the features of its steps and of the state after it.
    pub(super) fn play(&mut self, subject: &Subject, next: Move) -> Vec<Feature> {
        let new_requests =
            if let Move::Serve { requests, .. } = &next { requests.len() } else { 0 };
        let requests = self.requests + new_requests as u64;
        let mut player = MovePlayer {
            last_event: self.events() + MAX_MOVE_EVENTS + requests * EVENTS_PER_REQUEST,
            ends_with_usurper: !self.has_usurper(),
            max_held: self.held.len() + MAX_HELD,
            episode: self,
            subject,
            hold: None,
            ends_with_leader: false,
            features: Vec::new(),
        };
        player.play(&next);
        let mut features = player.features;
        self.moves.push(next);
        features.extend(features::of_cluster(self.run(), &self.histories, &self.held()));
        features.sort_unstable();
        features.dedup();
        features
    }

    /// A new episode in the same cluster.
    pub(super) fn beginning(&self, subject: &Subject) -> Self {
        Self::new(subject, self.trial.recording.cluster_config)
    }

    /// A copy that can go on. Processes can't be copied, so they play all moves again.
    pub(super) fn resumed(&self, subject: &Subject) -> Self {
        if subject.source.can_be_copied() {
            self.clone()
        } else {
            self.beginning(subject).continued(subject, &self.moves)
        }
    }

    /// The same moves, of which the last ends with the first wrong step. `None` unless that is a
    /// move in which a node serves.
    pub(super) fn up_to_wrong_step(&self, subject: &Subject) -> Option<Self> {
        let wrong = self.run().wrong_step()?.events;
        let mut episode = self.beginning(subject);
        for mut next in self.moves.iter().cloned() {
            if let Move::Serve { max_events, .. } = &mut next {
                *max_events = wrong.saturating_sub(episode.events()).min(*max_events);
            }
            episode.play(subject, next);
            if episode.run().has_wrong_step() {
                return (episode.events() == wrong && !episode.is_over()).then_some(episode);
            }
        }
        None
    }

    /// The events that a [resumed](Self::resumed) episode does not have to play.
    pub(super) fn shared_events(&self, subject: &Subject) -> u64 {
        if subject.source.can_be_copied() { self.events() } else { 0 }
    }

    pub(super) fn events(&self) -> u64 {
        self.run().cluster().events()
    }

    /// The episode after these further moves, or as many of them as it takes.
    pub(super) fn continued(mut self, subject: &Subject, moves: &[Move]) -> Self {
        for next in moves {
            if !self.is_over() {
                self.play(subject, next.clone());
            }
        }
        self
    }
}

fn place(node: NodeId) -> usize {
    node.0 as usize - 1
}

/// Plays one move. Its functions return `None` when the move is over.
struct MovePlayer<'a> {
    episode: &'a mut Episode,
    subject: &'a Subject,
    hold: Option<Hold>,
    /// The move holds no more messages once the episode has this many.
    max_held: usize,
    /// The move ends after the event with this number.
    last_event: u64,
    /// Whether the move ends when a node becomes the leader.
    ends_with_leader: bool,
    /// Whether the move ends as soon as there is a usurper. The next message could repair the logs.
    ends_with_usurper: bool,
    features: Vec<Feature>,
}

impl MovePlayer<'_> {
    fn play(&mut self, next: &Move) -> Option<()> {
        match next {
            Move::Elect { candidate, voters, hold } => {
                (self.hold, self.ends_with_leader) = (hold.clone(), true);
                self.connect(*candidate, voters)?;
                let is_stalled = hold.as_ref().is_some_and(|hold| !hold.duplicates);
                let attempts = if is_stalled || voters.is_empty() { 1 } else { MAX_ATTEMPTS };
                for attempt in 0..attempts {
                    if attempt > 0 && self.subject.has_pre_vote {
                        self.forget_leader(voters, attempt + 1 == attempts)?;
                        self.connect(*candidate, voters)?;
                    }
                    self.prompt(*candidate, voters)?;
                }
                Some(())
            }
            Move::Serve { node, followers, requests, heartbeats, hold, max_events } => {
                self.hold.clone_from(hold);
                self.connect(*node, followers)?;
                self.last_event =
                    self.last_event.min(self.cluster().events().saturating_add(*max_events));
                for request in requests {
                    self.request(*node, request)?;
                }
                self.settle()?;
                for _ in 0..*heartbeats {
                    self.cluster().server(*node)?.leads()?;
                    self.prompt(*node, &[])?;
                }
                Some(())
            }
            Move::Release { to, from, is_reversed } => self.release(*to, from, *is_reversed),
            Move::Reboot(nodes) => self.act_all(scenarios::reboot(nodes)),
            Move::Wait(span) => self.pass(self.cluster().now() + *span),
            Move::ReadBack => {
                self.act(Action::Heal)?;
                self.read_back()
            }
            Move::ReadAmong { node, peers } => {
                self.connect(*node, peers)?;
                self.read_back();
                // Reads without an entry succeed even if a follower gets no entries.
                let write = requests::set(1, self.episode.requests + 1)?;
                let Episode { trial, finding, .. } = &mut *self.episode;
                if finding.is_none() {
                    *finding = trial.insist(write).err();
                }
                None
            }
        }
    }

    fn read_back(&mut self) -> Option<()> {
        self.episode.finding = self.episode.trial.read_back(KEYS).err();
        None
    }

    fn cluster(&self) -> &Cluster {
        self.episode.run().cluster()
    }

    /// The id of the last message that was sent.
    fn last_sent(&self) -> MessageId {
        MessageId(self.cluster().network().sent())
    }

    /// Separates a node and its peers from all others, unless that is how the links are.
    fn connect(&mut self, node: NodeId, peers: &[NodeId]) -> Option<()> {
        let (all, mut group) = (node_ids(self.cluster()), [&[node], peers].concat());
        group.sort_unstable();
        let is_right = all.iter().all(|from| {
            let is_apart = |to| group.contains(from) != group.contains(to);
            all.iter().all(|to| self.cluster().network().is_cut(*from, *to) == is_apart(to))
        });
        if is_right || !self.subject.allows(FaultKind::Partition) {
            Some(())
        } else if group == all {
            self.act(Action::Heal)
        } else {
            self.act(Action::Partition(vec![group]))
        }
    }

    fn request(&mut self, via: NodeId, operation: &Operation) -> Option<()> {
        let number = self.episode.requests % u64::from(ClientId::MOST_NAMED);
        self.episode.requests += 1;
        let client = ClientId::named(u32::try_from(number).ok()? + 1)?;
        let sent = self.last_sent();
        self.act(Action::Request { client, operation: operation.clone(), via: Some(via) })?;
        self.hold_after(sent)
    }

    /// Lets followers time out alone, because they refuse a pre-vote while they trust a leader.
    /// A leader never times out, so it restarts before the last attempt.
    fn forget_leader(&mut self, voters: &[NodeId], is_last_attempt: bool) -> Option<()> {
        for voter in voters {
            if self.cluster().server(*voter)?.leads().is_none() {
                self.connect(*voter, &[])?;
                self.prompt(*voter, &[])?;
            } else if is_last_attempt && self.subject.allows(FaultKind::Kill) {
                self.act_all(scenarios::reboot(&[*voter]))?;
            }
        }
        Some(())
    }

    /// Makes a node send what its timer is for, and lets the others answer.
    fn prompt(&mut self, node: NodeId, rivals: &[NodeId]) -> Option<()> {
        if !self.hurry(node)? {
            self.await_timer(node, rivals)?;
        }
        self.settle()
    }

    /// Lets a node's timers run out at once until it sends. Returns whether it has.
    fn hurry(&mut self, node: NodeId) -> Option<bool> {
        let memory =
            |player: &Self| player.cluster().server(node).and_then(Server::memory).cloned();
        if !self.subject.allows(FaultKind::Timeout) {
            return Some(false);
        }
        for earlier in 0..MAX_TIMEOUTS {
            let before = memory(self);
            self.act(Action::Timeout(node))?;
            if self.pass_until_sent(node, self.cluster().now())? {
                return Some(true);
            }
            // The program looks at its clock instead of counting. The first timer may only be left
            // from another role.
            if earlier > 0 && memory(self) == before {
                break;
            }
        }
        Some(false)
    }

    /// Waits until a node sends. Its rivals are paused meanwhile, so that they don't time out
    /// first.
    fn await_timer(&mut self, node: NodeId, rivals: &[NodeId]) -> Option<()> {
        let rivals = if self.subject.allows(FaultKind::Pause) { rivals } else { &[] };
        self.act_all(rivals.iter().copied().map(Action::Pause).collect())?;
        let waited = self.pass_until_sent(node, self.cluster().now() + MAX_TIMER_WAIT);
        // The node's request must be waiting when the rivals' own timers run out.
        let waited = waited.and_then(|_| self.pass(self.cluster().now() + self.hop()));
        self.episode.trial.revive(Status::Paused);
        waited
    }

    /// Handles events until a node sends, or up to a time. Returns whether it has sent.
    fn pass_until_sent(&mut self, node: NodeId, until: Time) -> Option<bool> {
        while has_event_by(&mut self.episode.trial.run, until) {
            if self.step()?.contains(&node) {
                return Some(true);
            }
        }
        Some(false)
    }

    /// The longest time from one message to the next one that it causes. A step may save twice.
    fn hop(&self) -> Duration {
        self.cluster().network().default_link().latency_max + Disk::FSYNC * 2
    }

    /// Handles events until the nodes stop sending.
    fn settle(&mut self) -> Option<()> {
        let (mut sent, mut until) = (self.last_sent(), self.cluster().now() + self.hop());
        while has_event_by(&mut self.episode.trial.run, until) {
            self.step()?;
            if sent < self.last_sent() {
                (sent, until) = (self.last_sent(), self.cluster().now() + self.hop());
            }
        }
        Some(())
    }

    fn pass(&mut self, until: Time) -> Option<()> {
        while has_event_by(&mut self.episode.trial.run, until) {
            self.step()?;
        }
        rest(&mut self.episode.trial.run, until);
        Some(())
    }

    fn release(&mut self, to: NodeId, senders: &[NodeId], is_reversed: bool) -> Option<()> {
        let own = self.episode.held().into_iter().filter(|flight| flight.to == Endpoint::Node(to));
        let mut own: Vec<_> = own.map(|flight| (flight.id, flight.from.node())).collect();
        own.retain(|(_, from)| {
            senders.is_empty() || from.is_some_and(|from| senders.contains(&from))
        });
        if is_reversed {
            own.reverse();
        }
        for (id, from) in own {
            if let Some(from) = from
                && self.cluster().network().is_cut(from, to)
            {
                self.act(Action::Mend { from, to })?;
            }
            self.episode.held.retain(|held| *held != id);
            self.handle(id, MessageAction::Deliver)?;
            self.pass(self.cluster().now())?;
        }
        Some(())
    }

    /// Handles the next event. Returns the nodes that have sent in it.
    fn step(&mut self) -> Option<Vec<NodeId>> {
        let sent = self.last_sent();
        self.episode.trial.run.step()?;
        // Holding a message back is an action, after which the cluster no longer has these steps.
        let steps = self.cluster().program_steps().iter();
        let sends = |effect: &Effect| matches!(effect.does, EffectKind::Send { .. });
        let senders =
            steps.filter(|step| step.effects.iter().any(sends)).map(ProgramStep::node).collect();
        let has_new_leader = self.observe()?;
        let is_over = self.cluster().events() >= self.last_event
            || self.ends_with_usurper && self.episode.has_usurper();
        if sent < self.last_sent() {
            self.hold_after(sent)?;
        }
        (!(is_over || has_new_leader && self.ends_with_leader)).then_some(senders)
    }

    /// Holds back the messages after `last` that the move asks for.
    fn hold_after(&mut self, last: MessageId) -> Option<()> {
        let Some(Hold { senders, duplicates }) = self.hold.clone() else { return Some(()) };
        let is_meant = |flight: &&Flight| {
            flight.id > last && senders.have_sent(flight) && flight.lost.is_none()
        };
        let mut ids: Vec<_> =
            self.cluster().network().flights().filter(is_meant).map(|flight| flight.id).collect();
        ids.sort_unstable();
        ids.truncate(self.max_held.saturating_sub(self.episode.held.len()));
        for mut id in ids {
            if duplicates {
                self.handle(id, MessageAction::Duplicate)?;
                id = self.last_sent();
            }
            self.episode.held.push(id);
            self.handle(id, MessageAction::Delay(HOLD))?;
        }
        Some(())
    }

    fn handle(&mut self, id: MessageId, handling: MessageAction) -> Option<()> {
        self.act(Action::Mail { which: MessageRef::Numbered(id), handling })
    }

    fn act_all(&mut self, actions: Vec<Action>) -> Option<()> {
        for action in actions {
            self.act(action)?;
        }
        Some(())
    }

    fn act(&mut self, action: Action) -> Option<()> {
        self.episode.trial.attempt(action);
        self.observe()?;
        Some(())
    }

    /// Looks at the steps of the last event or action. Returns whether a node has become the
    /// leader.
    fn observe(&mut self) -> Option<bool> {
        let Episode { trial, histories, finding, .. } = &mut *self.episode;
        let mut has_new_leader = false;
        for step in trial.cluster().program_steps() {
            if let Some(leader) = features::confirmed_to(step) {
                histories.get_mut(place(leader))?.confirm(&step.after);
            }
            let history = histories.get_mut(place(step.node()))?;
            self.features.extend(features::of_step(step, history));
            history.note(step);
            has_new_leader |= step.after.is_leader() && !step.before.is_leader();
        }
        *finding = trial.check().err();
        finding.is_none().then_some(has_new_leader)
    }
}
