//! A replay of a branch, from its beginning or from a keyframe, that records the causes of every
//! event.
//!
//! A run is a function of its recording, so the first playback records no causes; only a question
//! pays for them. The replay holds only events that can still matter: the cause of each part of a
//! node's state, and of each message in flight. Other events are freed with the last reference to
//! them.

use std::collections::BTreeMap;
use std::rc::Rc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::Key;
use kvorum_raft::{Behavior, Index, Node, NodeId};
use kvorum_script::Question;
use kvorum_script::recording::replay::{Move, next_move};
use kvorum_script::recording::{Instant, Recording, RunPosition, TimedAction};
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::{
    Action, Cluster, Endpoint, Flight, MessageAction, MessageId, MessageRef, NextEvent, Server,
    Status, TouchedNodes,
};
use kvorum_sim::program::take_time;

use super::event::{Event, Trigger};
use super::faults::FaultCauses;
use super::graph::{CausalDetail, CausalEvent, CausePlaceholder, CauseRef, StateField};
use super::node_causes::{NodeCauses, SentMessageCauses};
use super::past::PastEvents;
use super::programs;
use super::requests::RequestCauses;
use super::violations::TracedViolation;
use crate::history::playback::WORK_PER_PROGRAM_STEP;

/// A branch while it is replayed.
#[derive(Clone, Debug)]
pub(crate) struct CausalReplay {
    pub(crate) run: Run,
    pub(crate) beginning: CauseRef,
    /// The placeholder for events before this replay, if it does not start at the beginning of the
    /// branch.
    pub(super) earlier: Option<CauseRef>,
    /// The number of actions that were performed.
    pub(super) done: usize,
    pub(crate) servers: BTreeMap<NodeId, NodeCauses>,
    pub(crate) sent_messages: BTreeMap<MessageId, SentMessageCauses>,
    pub(crate) faults: FaultCauses,
    pub(crate) requests: RequestCauses,
    pub(crate) past: PastEvents,
    pub(crate) broken: Vec<TracedViolation>,
}

impl CausalReplay {
    /// A replay at the beginning of a branch.
    pub(crate) fn new(recording: &Recording, behavior: Behavior) -> Self {
        let run = Run::with_behavior(recording.cluster_config, behavior);
        let detail = CausalDetail::Founded(recording.cluster_config.nodes);
        let (position, kind) = (RunPosition::default(), detail.kind(false, true));
        let beginning =
            Rc::new(CausalEvent { number: 0, position, detail, kind, causes: Vec::new() });
        let servers =
            run.cluster().servers().map(|server| (server.id(), NodeCauses::new(&beginning)));
        Self { servers: servers.collect(), ..Self::empty(run, beginning) }
    }

    /// A replay at the position of `beginning` that knows no causes yet.
    pub(super) fn empty(run: Run, beginning: CauseRef) -> Self {
        Self {
            run,
            earlier: None,
            done: beginning.position.done,
            beginning,
            servers: BTreeMap::new(),
            sent_messages: BTreeMap::new(),
            faults: FaultCauses::default(),
            requests: RequestCauses::default(),
            past: PastEvents::default(),
            broken: Vec::new(),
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
        while steps < work {
            let Some(event) = self.go_on(recording, to) else { return true };
            steps += event.records.get();
            steps += 1 + WORK_PER_PROGRAM_STEP * self.run.cluster().program_steps().len() as u64;
            // A slow step counts by its time, as in a playback.
            steps += take_time().as_micros() as u64;
        }
        false
    }

    /// Plays the next event or action before `to`, if there is one.
    fn go_on(&mut self, recording: &Recording, to: RunPosition) -> Option<Event> {
        let events = self.run.cluster().events();
        // An action recorded for an instant that never occurs is never done.
        let is_due = |timed: &&TimedAction| self.done < to.done && timed.when.events == events;
        let due = recording.actions.get(self.done).filter(is_due);
        match (due, next_move(&mut self.run, due.map(|timed| timed.when), Time::END)) {
            (Some(timed), Some(Move::Action)) => {
                self.done += 1;
                Some(self.act(&timed.action))
            }
            _ if events < to.instant.events => self.step(),
            _ => None,
        }
    }

    fn act(&mut self, action: &Action) -> Event {
        let message = match action {
            Action::Mail { which, .. } => find(self.run.cluster(), *which),
            _ => None,
        };
        let sent = self.run.cluster().network().sent();
        // The cluster accepted this action when it was recorded, so it accepts it again.
        let _request = self.run.apply(action);
        let mut event = Event { position: self.position(), ..Event::default() };
        let why = event.record(CausalDetail::Action(action.clone()), Vec::new());
        if let Action::Timeout(node) = action
            && let Some(notes) = self.servers.get_mut(node)
        {
            notes.forced_timeout = Some(Rc::clone(&why));
        }
        event.trigger = Trigger::Action { why, message };
        let is_copy = matches!(action, Action::Mail { handling: MessageAction::Duplicate, .. });
        self.look(&mut event, TouchedNodes::Anybody, sent, message.filter(|_| is_copy));
        event
    }

    /// Handles the next event. Returns `None` if nothing will ever happen again.
    fn step(&mut self) -> Option<Event> {
        let trigger = self.trigger()?;
        let sent_message = match &trigger {
            Trigger::Mail { id, body, waits: false, .. } => {
                let earlier = || Some(SentMessageCauses::earlier(body, self.earlier.as_ref()?));
                self.sent_messages.remove(id).or_else(earlier)
            }
            _ => None,
        };
        let sent = self.run.cluster().network().sent();
        let touched = self.run.step()?;
        let mut event =
            Event { trigger, position: self.position(), sent_message, ..Event::default() };
        self.look(&mut event, touched, sent, None);
        Some(event)
    }

    /// The trigger of the next event.
    fn trigger(&mut self) -> Option<Trigger> {
        let is_busy =
            |server: &&Server| server.status() == Status::Paused || server.cpu() > Duration::ZERO;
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

    /// The event that answers a question. If there is none, fails with a sentence about the actual
    /// state.
    pub(super) fn answer(&self, question: &Question) -> Result<CauseRef, String> {
        if let Question::Broken(property) = question {
            let broken = Property::named(property)
                .and_then(|property| self.broken.iter().find(|broken| broken.property == property));
            let why = broken.map(|broken| Rc::clone(&broken.why));
            return why.ok_or_else(|| format!("{property} holds at this point."));
        }
        let Some(node) = question.node() else {
            return Err("There's nothing to explain.".to_string());
        };
        let id = NodeId(node);
        let gone = || format!("{id} doesn't exist at this point.");
        let notes = self.servers.get(&id).ok_or_else(gone)?;
        let server = self.run.cluster().server(id).ok_or_else(gone)?;
        if let Some(refusal) = programs::refusal(server, question) {
            return Err(refusal);
        }
        let is_down = server.status() == Status::Down;
        let found = match question {
            Question::Term(_) if is_down => Some(&notes.disk.term.1),
            Question::Term(_) => Some(&notes.term.1),
            Question::Vote(_) if is_down => notes.disk.vote.as_ref().map(|(_, why)| why),
            Question::Vote(_) => notes.vote.as_ref().map(|(_, why)| why),
            Question::Role(_) => Some(notes.stopped.as_ref().unwrap_or(&notes.role)),
            Question::Commit(_) => {
                let index = server.known_committed().filter(|_| !is_down);
                index.and_then(|index| notes.commit_of(index))
            }
            Question::Entry(_, index) => Index::new(*index).and_then(|index| notes.entry(index)),
            Question::Key(_, key) => {
                let key = Key::new(key.as_str()).ok();
                key.and_then(|key| notes.keys.get(&key)).map(|note| &note.why)
            }
            Question::Field(_, name) => notes.program.fields.get(name.as_str()),
            Question::Broken(_) => None,
        };
        // An entry or a key may have existed only before this replay, so fall back to the
        // placeholder.
        let may_be_earlier = matches!(question, Question::Entry(..) | Question::Key(..));
        let earlier = self.earlier.as_ref().filter(|_| may_be_earlier);
        found.or(earlier).cloned().ok_or_else(|| match question {
            Question::Vote(_) => format!("{id} hasn't voted in term {}.", notes.term.0),
            Question::Commit(_) => explain_missing_commit(self.run.cluster(), server),
            Question::Entry(_, index) => format!("{id}'s log doesn't contain entry {index}."),
            Question::Key(_, key) if server.program().is_some() => {
                format!("{id} hasn't stored the key {key} since it started.")
            }
            Question::Key(_, key) => {
                format!("{id} hasn't applied any changes to {key} since it started.")
            }
            _ => "There's nothing to explain.".to_string(),
        })
    }

    /// The real event behind the placeholder `missing`.
    pub(super) fn established(&self, missing: &CauseRef) -> CauseRef {
        let why = match &missing.detail {
            CausalDetail::Earlier(CausePlaceholder { fact: Some((node, slot)), .. }) => {
                self.servers.get(node).and_then(|notes| match slot {
                    StateField::Term => Some(&notes.term.1),
                    StateField::Vote => notes.vote.as_ref().map(|(_, why)| why),
                    StateField::Role => Some(&notes.role),
                })
            }
            _ => None,
        };
        Rc::clone(why.unwrap_or(&self.beginning))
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

/// Says that a node knows of no commit, and why if the leader has only entries from earlier terms.
fn explain_missing_commit(cluster: &Cluster, server: &Server) -> String {
    let statement = format!("{} doesn't know of any committed entries.", server.id());
    let leader = server.node().and_then(Node::leader).and_then(|id| cluster.server(id)?.node());

    match leader {
        Some(leader) if leader.awaits_write() && leader.log().last().is_some() => format!(
            "{statement} The commit index isn't saved on disk, and the leader, {}, can only \
             advance it by committing an entry from its own term. Set any key to give it one.",
            leader.id()
        ),
        _ => statement,
    }
}
