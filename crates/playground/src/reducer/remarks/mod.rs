//! Short feedback on the user's latest input.
//!
//! A remark says which event a step handled, which action an undo removed, or which branch still
//! has the original events after the user acted in the past.

use kvorum_determinism::text::counts::grouped;
use kvorum_raft::Message;
use kvorum_sim::cluster::{
    Action, Actor, ActorAction, ActorName, Body, Endpoint, Flight, NextEvent, Operation, Reach,
};

use crate::director::operation_label;
use crate::history::run::ShownRun;
use crate::view::{Remark, code, type_of};

/// The maximum number of sentences in the remark about a step.
const MAX_SENTENCES: usize = 3;

/// Creates remarks and holds the latest one.
#[derive(Debug, Default)]
pub(crate) struct Remarks {
    pub(crate) latest: Option<Remark>,
    /// The number of remarks so far.
    count: u64,
    /// Whether the latest remark is about an undo.
    pub(crate) is_undo: bool,
}

impl Remarks {
    /// Replaces the latest remark. If the input started a new branch, `kept_in` is the branch that
    /// still has the original events.
    fn set_latest(&mut self, text: String, kept_in: Option<usize>) {
        self.count += 1;
        self.is_undo = false;
        self.latest = Some(Remark { number: self.count, text, kept_in, is_latest: true });
    }

    /// Describes a step using the first few sentences that it added to the event log. If it added
    /// none, falls back to describing what triggered the event.
    pub(crate) fn on_step(&mut self, mut sentences: Vec<String>, trigger: Option<String>) {
        sentences.truncate(MAX_SENTENCES);
        let text = if sentences.is_empty() { trigger } else { Some(sentences.join(" ")) };
        if let Some(text) = text {
            self.set_latest(text, None);
        }
    }

    /// Tells the user what was undone. The undone step starts at `action_index` in `branch`.
    pub(crate) fn on_undo(&mut self, run: &ShownRun, action_index: usize, branch: usize) {
        let history = &run.branches[branch].history;
        let is_single_action = history.undo_step_len(action_index) == 1;
        let description = match history.recording.actions.get(action_index) {
            Some(timed) if is_single_action => describe_action(&timed.action),
            // The first of several actions may be a preparation that the user never saw.
            _ => None,
        };

        // The last action may be the request of an HTTP client or a student.
        let step = match history.recording.actions.get(action_index).map(|it| &it.action) {
            Some(Action::Request { client, .. }) if !client.is_own() => {
                format!("The last request from {client}")
            }
            Some(Action::Actor { name, action: ActorAction::Send { .. } }) => {
                format!("The last request from {name}")
            }
            // A run doesn't record who added or removed a node.
            Some(Action::Add(_) | Action::Remove(_)) => "The last step".to_string(),
            _ => "Your last step".to_string(),
        };
        let text = match description {
            Some(description) => format!("{step}, {description}, was undone."),
            None => format!("{step} was undone."),
        };

        self.set_latest(text, Some(branch));
        self.is_undo = true;
    }

    /// Tells the user that acting in the past has started a new branch. Call this before switching
    /// to that branch.
    pub(crate) fn on_fork(&mut self, run: &ShownRun) {
        let name = &run.branches[run.current].name;
        let text =
            format!("You've started a new branch. The original events are still in branch {name}.");
        self.set_latest(text, Some(run.current));
    }

    /// Warns the user if the current branch diverges from its recording, but only once per branch.
    pub(crate) fn on_divergence(&mut self, run: &mut ShownRun) {
        let branch = &mut run.branches[run.current];
        if let Some(event) = branch.history.differs_from
            && !branch.is_divergence_reported
        {
            branch.is_divergence_reported = true;
            self.on_divergence_at(event);
        }
    }

    fn on_divergence_at(&mut self, event: u64) {
        let event = grouped(event);
        let text = format!(
            "This version of Kvorum replays the branch differently, starting at event {event}. \
             Each action still runs at its recorded time."
        );
        self.set_latest(text, None);
    }
}

/// Describes one of the common actions in plain words, such as "killing n2".
fn describe_action(action: &Action) -> Option<String> {
    let (verb, node) = match action {
        Action::Add(node) | Action::Learn(node) => ("adding", node),
        Action::Remove(node) => ("removing", node),
        Action::Kill(node) | Action::KillTorn(node) => ("killing", node),
        Action::Restart(node) => ("restarting", node),
        Action::Pause(node) => ("pausing", node),
        Action::Resume(node) => ("resuming", node),
        Action::Partition(_) => return Some("splitting the network".into()),
        Action::Heal => return Some("healing the network".into()),
        Action::Rule { on: true, .. } => return Some("turning a rule on".into()),
        Action::Rule { on: false, .. } => return Some("turning a rule off".into()),
        Action::Request { operation, .. }
        | Action::Actor { action: ActorAction::Send { operation, .. }, .. } => {
            return describe_request(operation);
        }
        Action::Actor { name, action } => return Some(describe_client_action(name, action)),
        _ => return None,
    };
    Some(format!("{verb} {node}"))
}

/// Describes what was done to a client in plain words, such as "pausing Ada".
fn describe_client_action(name: &ActorName, action: &ActorAction) -> String {
    let verb = match action {
        ActorAction::Add => "adding",
        ActorAction::Rename(_) => "renaming",
        ActorAction::Remove => "removing",
        ActorAction::Pause => "pausing",
        ActorAction::Resume => "resuming",
        ActorAction::Kill => "killing",
        ActorAction::Restart => "restarting",
        ActorAction::Reach(Reach::Nobody) => "cutting off",
        ActorAction::Reach(Reach::SideOf(_)) => "choosing a side for",
        ActorAction::Reach(Reach::All) => "reconnecting",
        ActorAction::Start(_) => "starting a routine for",
        ActorAction::Stop => "stopping",
        ActorAction::Write(_) => "requesting a write from",
        ActorAction::Unlock => "requesting an unlock from",
        ActorAction::Send { .. } => "sending a request as",
    };
    format!("{verb} {name}")
}

/// Describes a read, a set, or a delete in plain words.
fn describe_request(operation: &Operation) -> Option<String> {
    match operation {
        Operation::Write(command) if command.is_conditional() => None,
        Operation::Write(command) => Some(match command.basic()?.new_value {
            Some(_) => format!("writing {}", operation_label(operation)),
            None => format!("deleting {}", code(&command.key().shown())),
        }),
        Operation::Read { key, .. } => Some(format!("reading {}", code(&key.shown()))),
        Operation::Watch { key, .. } => Some(format!("watching {}", code(&key.shown()))),
        Operation::Change(_) => None,
    }
}

/// Describes what triggers an upcoming event, as a complete sentence.
pub(crate) fn describe_trigger(event: &NextEvent<'_>, actors: &[Actor]) -> String {
    let name = |endpoint| match actors.iter().find(|it| Endpoint::Client(it.id) == endpoint) {
        Some(actor) => actor.name.to_string(),
        None => endpoint.to_string(),
    };

    match event {
        NextEvent::Timer(node) => format!("{node}'s timer runs out."),
        NextEvent::Message(flight) => match flight.lost {
            None => {
                format!(
                    "{} from {} arrives at {}.",
                    message_name(flight),
                    name(flight.from),
                    name(flight.to)
                )
            }
            Some(_) => {
                format!(
                    "{} from {} to {} is lost.",
                    message_name(flight),
                    name(flight.from),
                    name(flight.to)
                )
            }
        },
        NextEvent::Fsync(node) => format!("{node} finishes writing to disk."),
        NextEvent::Inbox { node, message: Some(flight) } => {
            format!(
                "{} from {} is taken off {node}'s queue and processed.",
                message_name(flight),
                name(flight.from)
            )
        }
        NextEvent::Inbox { node, message: None } => format!("{node} processes its queue."),
        NextEvent::ClientTimer(_) => "A client stops waiting for a response.".to_string(),
        NextEvent::Turn(client) => {
            format!("{} sends the next request.", name(Endpoint::Client(*client)))
        }
        NextEvent::Chaos => "A random fault begins or ends.".to_string(),
    }
}

/// Names a message in a form that can start a sentence, such as "A heartbeat".
fn message_name(flight: &Flight) -> String {
    let name = match &flight.body {
        Body::Raft(envelope) => match &envelope.message {
            Message::AppendEntries { entries, .. } if entries.is_empty() => "A heartbeat",
            Message::AppendEntries { .. } => "An AppendEntries request",
            Message::AppendEntriesResponse { .. } => "An AppendEntries response",
            Message::PreVote { .. } => "A PreVote request",
            Message::PreVoteResponse { .. } => "A PreVote response",
            Message::RequestVote { .. } => "A RequestVote request",
            Message::RequestVoteResponse { .. } => "A RequestVote response",
            Message::InstallSnapshot { .. } => "A snapshot chunk",
            Message::InstallSnapshotResponse { .. } => "An InstallSnapshot response",
            Message::TimeoutNow => "A TimeoutNow message",
        },
        Body::Program(message) => match type_of(message) {
            Some(message_type) => return format!("The message `{message_type}`"),
            None => "A message",
        },
        Body::Request(_) => "A request",
        Body::Answer(_) => "A response",
    };
    name.to_string()
}

#[cfg(test)]
mod tests;
