//! Remarks about the user's latest input: the event that a step handled, the action that an undo
//! removed, or the branch that keeps the future after an action in the past.

use kvorum_raft::Message;
use kvorum_sim::cluster::{Body, Flight, NextEvent};
use kvorum_sim::counts::grouped;

use crate::history::run::ShownRun;
use crate::view::{Remark, type_of};

/// The maximum number of sentences in the remark about a step.
const MAX_SENTENCES: usize = 3;

/// The latest remark, and the means to make the next one.
#[derive(Debug, Default)]
pub(crate) struct Remarks {
    pub(crate) latest: Option<Remark>,
    /// The number of remarks so far.
    count: u64,
    /// Whether the latest remark is about an undo.
    pub(crate) is_undo: bool,
}

impl Remarks {
    fn say(&mut self, text: String, kept_in: Option<usize>) {
        self.count += 1;
        self.is_undo = false;
        self.latest = Some(Remark { number: self.count, text, kept_in, is_latest: true });
    }

    /// Describes a step with its first sentences from the event log or, if it has none, with its
    /// trigger.
    pub(crate) fn on_step(&mut self, mut sentences: Vec<String>, trigger: Option<String>) {
        sentences.truncate(MAX_SENTENCES);
        let text = if sentences.is_empty() { trigger } else { Some(sentences.join(" ")) };
        if let Some(text) = text {
            self.say(text, None);
        }
    }

    /// Remarks that the step that begins with this action in branch `from` was undone.
    pub(crate) fn on_undo(&mut self, run: &ShownRun, action: usize, from: usize) {
        let history = &run.branches[from].history;
        let text = match (history.recording.actions.get(action), history.undo_step_len(action)) {
            (Some(timed), 1) => format!("`{}` was undone.", timed.action.label()),
            // The first of several actions may be a preparation that the user never saw.
            _ => "Your last step was undone.".to_string(),
        };

        self.say(text, Some(from));
        self.is_undo = true;
    }

    /// Remarks that an action in the past of the current branch starts another branch.
    pub(crate) fn on_fork(&mut self, run: &ShownRun) {
        let from = run.current;
        let name = &run.branches[from].name;
        let text =
            format!("You've started a new branch. The original events are still in branch {name}.");
        self.say(text, Some(from));
    }

    /// If the current branch diverges from its recording, remarks on that once.
    pub(crate) fn on_divergence(&mut self, run: &mut ShownRun) {
        let branch = &mut run.branches[run.current];
        if let Some(event) = branch.history.differs_from
            && !std::mem::replace(&mut branch.is_divergence_reported, true)
        {
            self.on_divergence_at(event);
        }
    }

    #[inline(never)]
    fn on_divergence_at(&mut self, event: u64) {
        let event = grouped(event);
        let text = format!(
            "This version of Kvorum replays the branch differently, starting at event {event}. \
             Each action still runs at its recorded time."
        );
        self.say(text, None);
    }
}

/// The trigger of the next event, as a sentence.
pub(crate) fn describe_upcoming(upcoming: &NextEvent<'_>) -> String {
    match upcoming {
        NextEvent::Timer(node) => format!("{node}'s timer runs out."),
        NextEvent::Mail(flight) => match flight.lost {
            None => format!("{} from {} arrives at {}.", mail(flight), flight.from, flight.to),
            Some(_) => format!("{} from {} to {} is lost.", mail(flight), flight.from, flight.to),
        },
        NextEvent::Fsync(node) => format!("{node} finishes writing to disk."),
        NextEvent::Inbox { node, mail: Some(flight) } => {
            format!(
                "{} from {} is taken off {node}'s queue and processed.",
                mail(flight),
                flight.from
            )
        }
        NextEvent::Inbox { node, mail: None } => format!("{node} processes its queue."),
        NextEvent::ClientTimer(_) => "A client stops waiting for a response.".to_string(),
        NextEvent::Turn(client) => format!("{client} sends its next request."),
        NextEvent::Chaos => "A random fault begins or ends.".to_string(),
    }
}

fn mail(flight: &Flight) -> String {
    let words = match &flight.body {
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
            Some(name) => return format!("The message `{name}`"),
            None => "A message",
        },
        Body::Request(_) => "A request",
        Body::Answer(_) => "A response",
    };
    words.to_string()
}

#[cfg(test)]
mod tests;
