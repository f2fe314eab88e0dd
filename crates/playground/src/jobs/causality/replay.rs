//! Replays a branch, from its beginning or from a keyframe, while recording the causes of every
//! event.
//!
//! A run is determined by its recording, so we can skip this work during normal playback and do it
//! only when someone asks a question. The replay holds on to the events that can still matter, such
//! as the causes of each node's state and of the messages in flight. Any other event is freed along
//! with the last reference to it.

use std::collections::BTreeMap;
use std::rc::Rc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{Key, ShownKey};
use kvorum_raft::{Index, Node, NodeId, SimulationVersion};
use kvorum_script::Question;
use kvorum_script::recording::replay::{Move, next_move};
use kvorum_script::recording::{Instant, Recording, RunPosition, TimedAction};
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::{
    Action, Cluster, Endpoint, Flight, Machine, MessageAction, MessageId, MessageRef, NextEvent,
    Status, TouchedNodes,
};
use kvorum_sim::program::take_time;

use super::event::{ReplayEvent, Trigger};
use super::faults::FaultCauses;
use super::graph::{CausalDetail, CausalEvent, CausePlaceholder, CauseRef, StateField};
use super::node_causes::{MessageCauses, NodeCauses};
use super::past::PastEvents;
use super::programs;
use super::requests::RequestCauses;
use super::violations::TracedViolation;
use crate::history::playback::WORK_PER_PROGRAM_STEP;

/// A run that's being replayed, together with the causes of its current state.
#[derive(Clone, Debug)]
pub(crate) struct CausalReplay {
    pub(crate) run: Run,
    /// The cause of the state that the replay started with.
    pub(crate) beginning: CauseRef,
    /// Stands in for the events before the replay, if it started at a keyframe.
    pub(super) placeholder: Option<CauseRef>,
    /// How many of the recording's actions have been performed.
    pub(super) actions_done: usize,
    pub(crate) nodes: BTreeMap<NodeId, NodeCauses>,
    /// The causes of the messages that haven't been handled yet.
    pub(crate) in_flight: BTreeMap<MessageId, MessageCauses>,
    pub(crate) faults: FaultCauses,
    pub(crate) requests: RequestCauses,
    pub(crate) past: PastEvents,
    pub(crate) violations: Vec<TracedViolation>,
}

impl CausalReplay {
    /// Starts a replay with a brand-new cluster.
    pub(crate) fn new(recording: &Recording, simulation_version: SimulationVersion) -> Self {
        let config = recording.cluster_config;
        let run = Run::with_simulation_version(config, simulation_version);
        let beginning = CausalEvent::beginning(CausalDetail::Founded(config.nodes));

        let machines = run.cluster().machines();
        let nodes = machines.map(|machine| (machine.id(), NodeCauses::new(&beginning))).collect();
        Self { nodes, ..Self::empty(run, beginning) }
    }

    /// Creates a replay that's at the position of `beginning` and doesn't know any causes yet.
    pub(super) fn empty(run: Run, beginning: CauseRef) -> Self {
        Self {
            run,
            placeholder: None,
            actions_done: beginning.position.done,
            beginning,
            nodes: BTreeMap::new(),
            in_flight: BTreeMap::new(),
            faults: FaultCauses::default(),
            requests: RequestCauses::default(),
            past: PastEvents::default(),
            violations: Vec::new(),
        }
    }

    /// How far into the branch the replay has gotten.
    pub(crate) fn position(&self) -> RunPosition {
        let cluster = self.run.cluster();
        let instant = Instant { events: cluster.events(), at: cluster.now() };
        RunPosition { instant, done: self.actions_done }
    }

    /// Replays toward `end` until `work_budget` is used up, and returns whether it got there. Each
    /// simulator event, action, and recorded causal event costs one unit of work.
    pub(crate) fn advance_to(
        &mut self,
        recording: &Recording,
        end: RunPosition,
        work_budget: u64,
    ) -> bool {
        let mut work = 0;
        while work < work_budget {
            let Some(event) = self.replay_next(recording, end) else { return true };
            work += 1 + event.recorded_count.get();

            // Custom programs cost extra, and slow ones are also charged for their running time,
            // just as they are during normal playback.
            work += WORK_PER_PROGRAM_STEP * self.run.cluster().program_steps().len() as u64;
            work += take_time().as_micros() as u64;
        }
        false
    }

    /// Replays the next action or simulator event. Returns `None` if none is left before `end`.
    fn replay_next(&mut self, recording: &Recording, end: RunPosition) -> Option<ReplayEvent> {
        let event_count = self.run.cluster().events();

        // The event count must match exactly, so an action that was recorded for an instant that
        // never occurs is never performed.
        let is_due = |action: &&TimedAction| {
            self.actions_done < end.done && action.when.events == event_count
        };
        let due_action = recording.actions.get(self.actions_done).filter(is_due);
        let next = next_move(&mut self.run, due_action.map(|action| action.when), Time::END);

        if let (Some(Move::Action), Some(timed_action)) = (next, due_action) {
            self.actions_done += 1;
            return Some(self.replay_action(&timed_action.action));
        }
        if event_count < end.instant.events {
            return self.replay_simulator_event();
        }
        None
    }

    /// Performs a recorded action and traces its consequences.
    fn replay_action(&mut self, action: &Action) -> ReplayEvent {
        // Look up the message first, because the action may remove it from the network.
        let message = match action {
            Action::Message { which, .. } => find_message(self.run.cluster(), *which),
            _ => None,
        };
        let duplicated_message = match action {
            Action::Message { handling: MessageAction::Duplicate, .. } => message,
            _ => None,
        };

        // The cluster accepted this action when it was recorded, so it will accept it again.
        let sent_before = self.run.cluster().network().sent();
        let _request = self.run.apply(action);

        let mut event = ReplayEvent { position: self.position(), ..ReplayEvent::default() };
        let cause = event.record(CausalDetail::Action(action.clone()), Vec::new());
        if let Action::Timeout(node) = action
            && let Some(node_causes) = self.nodes.get_mut(node)
        {
            node_causes.forced_timeout = Some(Rc::clone(&cause));
        }
        event.trigger = Trigger::Action { cause, message };

        self.trace_consequences(&mut event, TouchedNodes::Anybody, sent_before, duplicated_message);
        event
    }

    /// Runs the simulator's next event and traces its consequences. Returns `None` if the simulator
    /// has no events left.
    fn replay_simulator_event(&mut self) -> Option<ReplayEvent> {
        let trigger = self.next_trigger()?;
        let incoming = self.take_incoming_causes(&trigger);

        let sent_before = self.run.cluster().network().sent();
        let touched = self.run.step()?;

        let position = self.position();
        let mut event = ReplayEvent { trigger, position, incoming, ..ReplayEvent::default() };
        self.trace_consequences(&mut event, touched, sent_before, None);
        Some(event)
    }

    /// Removes and returns the causes of the message that `trigger` delivers. A message that's only
    /// being queued keeps its causes until the receiver handles it.
    fn take_incoming_causes(&mut self, trigger: &Trigger) -> Option<MessageCauses> {
        let Trigger::Message { id, body, is_queued: false, .. } = trigger else { return None };
        if let Some(causes) = self.in_flight.remove(id) {
            return Some(causes);
        }

        // We didn't see this message being sent, so it must be older than the replay.
        let placeholder = self.placeholder.as_ref()?;
        Some(MessageCauses::unknown(body, placeholder))
    }

    /// Peeks at the simulator's next event to see what triggers it.
    fn next_trigger(&mut self) -> Option<Trigger> {
        // A paused or slow node queues incoming messages instead of handling them right away.
        let is_busy = |machine: &&Machine| {
            machine.status() == Status::Paused || machine.cpu() > Duration::ZERO
        };
        let busy_nodes: Vec<NodeId> =
            self.run.cluster().machines().filter(is_busy).map(Machine::id).collect();

        let (_, next_event) = self.run.cluster_mut().upcoming()?;
        let (flight, is_queued) = match next_event {
            NextEvent::Message(flight) => {
                (flight, flight.to.node().is_some_and(|node| busy_nodes.contains(&node)))
            }
            NextEvent::Inbox { message: Some(flight), .. } => (flight, false),
            NextEvent::Fsync(node) => return Some(Trigger::Fsync(node)),
            NextEvent::Chaos => return Some(Trigger::RandomFault),
            _ => return Some(Trigger::Other),
        };
        let Flight { id, to, ref body, .. } = *flight;
        Some(Trigger::Message { id, to, body: body.clone(), is_queued })
    }

    /// Finds the event that answers a question. An `Err` is a sentence that tells the user why
    /// there's no such event.
    pub(super) fn answer(&self, question: &Question) -> Result<CauseRef, String> {
        if let Question::Broken(property) = question {
            let violation = self.find_violation(property);
            return violation.ok_or_else(|| format!("{property} holds at this point."));
        }

        let Some(id) = question.node().map(NodeId) else {
            return Err("There's nothing to explain.".to_string());
        };
        let (Some(machine), Some(node_causes)) =
            (self.run.cluster().machine(id), self.nodes.get(&id))
        else {
            return Err(format!("{id} doesn't exist at this point."));
        };
        if let Some(reason) = programs::explain_missing_state(machine, question) {
            return Err(reason);
        }

        if let Some(cause) = cause_of_state(question, machine, node_causes) {
            return Ok(Rc::clone(cause));
        }

        // An entry or a key may have existed only before this replay. Returning the placeholder
        // makes the caller look further back.
        if matches!(question, Question::Entry(..) | Question::Key(..))
            && let Some(placeholder) = &self.placeholder
        {
            return Ok(Rc::clone(placeholder));
        }
        Err(explain_missing_cause(question, self.run.cluster(), machine, node_causes))
    }

    /// The event in which the property with this name was violated, if it has been.
    fn find_violation(&self, property_name: &str) -> Option<CauseRef> {
        let property = Property::named(property_name)?;
        let violation = self.violations.iter().find(|violation| violation.property == property)?;
        Some(Rc::clone(&violation.event))
    }

    /// Finds the real event behind a later replay's placeholder for a term, vote, or role. Falls
    /// back to the beginning of this replay if there's no such event.
    pub(super) fn event_behind(&self, placeholder: &CauseRef) -> CauseRef {
        if let CausalDetail::Earlier(CausePlaceholder { field: Some((node, field)), .. }) =
            &placeholder.detail
            && let Some(node_causes) = self.nodes.get(node)
        {
            let cause = match field {
                StateField::Term => &node_causes.term.cause,
                StateField::Vote => node_causes.vote_cause().unwrap_or(&self.beginning),
                StateField::Role => &node_causes.role,
            };
            return Rc::clone(cause);
        }
        Rc::clone(&self.beginning)
    }
}

/// Finds the ID of the message that an action refers to.
fn find_message(cluster: &Cluster, reference: MessageRef) -> Option<MessageId> {
    match reference {
        MessageRef::Numbered(id) => Some(id),
        MessageRef::Oldest { kind, from, to } => {
            let is_match = |flight: &&Flight| {
                flight.body.raft_kind() == Some(kind)
                    && flight.from == Endpoint::Node(from)
                    && flight.to == Endpoint::Node(to)
            };
            cluster.network().flights().filter(is_match).map(|flight| flight.id).min()
        }
    }
}

/// Looks up the cause of the part of a node's state that `question` asks about.
fn cause_of_state<'a>(
    question: &Question,
    machine: &Machine,
    node_causes: &'a NodeCauses,
) -> Option<&'a CauseRef> {
    // A node that's down only has the state on its disk, which doesn't include a commit index.
    let is_down = machine.status() == Status::Down;
    match question {
        Question::Term(_) if is_down => Some(&node_causes.disk.term.cause),
        Question::Term(_) => Some(&node_causes.term.cause),
        Question::Vote(_) if is_down => node_causes.disk.vote.as_ref().map(|vote| &vote.cause),
        Question::Vote(_) => node_causes.vote_cause(),
        Question::Commit(_) if is_down => None,
        Question::Commit(_) => node_causes.commit_cause(machine.known_committed()?),
        Question::Role(_) => Some(node_causes.stopped.as_ref().unwrap_or(&node_causes.role)),
        Question::Entry(_, index) => node_causes.entry_cause(Index::new(*index)?),
        Question::Key(_, key) => node_causes.key_cause(&Key::new(key.as_str()).ok()?),
        Question::Field(_, name) => node_causes.program.fields.get(name.as_str()),
        Question::Broken(_) => None,
    }
}

/// Tells the user that a node doesn't have the state that `question` asks about.
fn explain_missing_cause(
    question: &Question,
    cluster: &Cluster,
    machine: &Machine,
    node_causes: &NodeCauses,
) -> String {
    let id = machine.id();
    match question {
        Question::Vote(_) => format!("{id} hasn't voted in term {}.", node_causes.term.value),
        Question::Commit(_) => explain_missing_commit(cluster, machine),
        Question::Entry(_, index) => format!("{id}'s log doesn't contain entry {index}."),
        Question::Key(_, key) if machine.program().is_some() => {
            format!("{id} hasn't stored the key {} since it started.", ShownKey(key))
        }
        Question::Key(_, key) => {
            format!("{id} hasn't applied any changes to {} since it started.", ShownKey(key))
        }
        _ => "There's nothing to explain.".to_string(),
    }
}

/// Tells the user that a node doesn't know of any committed entries. If that's because the leader
/// only has entries from earlier terms, also says how to fix it.
fn explain_missing_commit(cluster: &Cluster, machine: &Machine) -> String {
    let statement = format!("{} doesn't know of any committed entries.", machine.id());
    let leader = machine.node().and_then(Node::leader).and_then(|id| cluster.machine(id)?.node());

    match leader {
        Some(leader) if leader.awaits_write() && leader.log().last().is_some() => format!(
            "{statement} The commit index isn't saved on disk, and the leader, {}, can only \
             advance it by committing an entry from its own term. Set any key to give it one.",
            leader.id()
        ),
        _ => statement,
    }
}
