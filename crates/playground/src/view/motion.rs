//! The shape and the ends of a message in flight, and the details on its card.

use std::fmt;

use kvorum_determinism::time::Time;
use kvorum_raft::store::ClientId;
use kvorum_raft::{AppendResult, Message, MessageKind, NodeId};
use kvorum_sim::cluster::{Body, Endpoint};
use kvorum_sim::program::ProgramValue;

use super::{excerpt, fields, type_of};

/// The sender or receiver of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageEnd {
    Node(NodeId),
    /// The user.
    You,
    /// A named client, identified by its number.
    Named(u32),
    /// A client in the background workload, or a simulated client with a card.
    Client(u32),
    /// The timer that sends the expiries of keys.
    Timer,
}

/// Writes the name that scripts use, such as `n2`, `you`, `c3`, or `w3`.
impl fmt::Display for MessageEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(node) => node.fmt(f),
            Self::You => write!(f, "you"),
            Self::Named(number) => write!(f, "c{number}"),
            Self::Client(client) => ClientId(*client).fmt(f),
            Self::Timer => ClientId::TIMER.fmt(f),
        }
    }
}

/// The shape that a message is drawn with, which depends on its kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Shape {
    /// An AppendEntries without entries.
    Heartbeat,
    /// An AppendEntries with entries, labeled with their indexes.
    Append,
    /// The follower's log matches.
    AppendOk,
    /// The consistency check failed.
    AppendRefused,
    /// A chunk of a snapshot, labeled with the snapshot's last index.
    Snapshot,
    /// A TimeoutNow, in which the leader asks the receiver to start an election immediately.
    Handover,
    VoteRequest,
    VoteGranted,
    VoteRefused,
    Request,
    Answer,
    Redirect,
    /// A message type that a program defines, labeled with the type's name.
    Message,
}

/// The name of the field in a [`MessageDetail`] that gives the reason for a rejection.
pub const REASON: &str = "reason";

/// The details of a message in flight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageDetail {
    pub id: u64,
    /// The message's name in the paper, such as `AppendEntries`. For a message to or from a client,
    /// it's `request` or `answer`.
    pub kind: &'static str,
    pub from: MessageEnd,
    pub to: MessageEnd,
    pub sent_at: Time,
    /// This is [`Time::END`] while the user is running the cluster by hand.
    pub arrives_at: Time,
    /// The reason that the message will be lost, or `None` if it won't be.
    pub lost: Option<String>,
    pub fields: Vec<(&'static str, String)>,
    /// The message itself, if a program sent it.
    pub data: Option<ProgramValue>,
    /// The raw message, if a real process sent it.
    pub text: Option<WireText>,
}

/// A message that a real process sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WireText {
    /// The message's type, or an empty string if it has none.
    pub name: String,
    /// The start of the message's JSON.
    pub json: String,
}

impl MessageDetail {
    /// The name of the field that marks a held message.
    pub const HELD: &str = "held";

    /// The name of the field that marks a real cluster's message as no longer in flight.
    pub const ENDED: &str = "too late to hold";

    /// The maximum number of characters to show for each value in a program's message.
    pub(crate) const MAX_VALUE_CHARS: usize = 240;

    /// Whether the message is no longer in flight, so the user can read it but can't act on it.
    pub fn has_ended(&self) -> bool {
        self.fields.iter().any(|(name, _)| *name == Self::ENDED)
    }

    /// Returns the heading for the message's card. That's the `type` that a real process or a
    /// program gave the message, or else its kind.
    pub fn title(&self) -> String {
        if let Some(wire_text) = &self.text
            && !wire_text.name.is_empty()
        {
            return wire_text.name.clone();
        }

        let program_type = self.data.as_ref().and_then(type_of);
        program_type.unwrap_or_else(|| self.kind.to_string())
    }

    /// Returns the names and values to list on the message's card. A program's message shows its
    /// own fields, truncated to fit, and any other message shows `self.fields`, spelled as in the paper.
    pub fn rows(&self) -> Vec<(String, String)> {
        const MAX_ROWS: usize = 20;
        const MAX_NAME_CHARS: usize = 40;

        let program_fields = self.data.as_ref().map(fields).unwrap_or_default();
        if program_fields.is_empty() {
            let rows = self.fields.iter().map(|(name, value)| (camel_case(name), value.clone()));
            return rows.collect();
        }

        let mut rows = Vec::new();
        for (name, value) in program_fields.iter().take(MAX_ROWS) {
            rows.push((excerpt(name, MAX_NAME_CHARS), excerpt(value, Self::MAX_VALUE_CHARS)));
        }
        if program_fields.len() > MAX_ROWS {
            let omitted = program_fields.len() - MAX_ROWS;
            rows.push(("…".to_string(), format!("{omitted} more")));
        }
        rows
    }

    /// Whether the user is holding the message back. It stays held until the user releases it or
    /// its arrival time comes.
    pub fn is_held(&self) -> bool {
        self.fields.iter().any(|(name, _)| *name == Self::HELD)
    }
}

/// Turns `last_log_index` into `lastLogIndex`.
fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let mut result = words.next().unwrap_or_default().to_string();
    for word in words {
        let mut chars = word.chars();
        result.extend(chars.next().map(|first| first.to_ascii_uppercase()));
        result.push_str(chars.as_str());
    }
    result
}

impl Shape {
    /// Chooses the shape to draw for a message from a client, a program, or the built-in Raft.
    pub(crate) fn of(body: &Body) -> Self {
        match body {
            Body::Request(_) => Self::Request,
            Body::Answer(answer) if answer.is_redirect() => Self::Redirect,
            Body::Answer(_) => Self::Answer,
            Body::Program(message) => match body.raft_kind() {
                Some(kind) => Self::of_program(kind, message),
                None => Self::Message,
            },
            Body::Raft(envelope) => Self::of_raft(&envelope.message),
        }
    }

    /// Chooses the shape to draw for a message from the built-in Raft.
    fn of_raft(message: &Message) -> Self {
        match message {
            Message::PreVote { .. } | Message::RequestVote { .. } => Self::VoteRequest,
            Message::PreVoteResponse { vote_granted }
            | Message::RequestVoteResponse { vote_granted } => {
                if *vote_granted {
                    Self::VoteGranted
                } else {
                    Self::VoteRefused
                }
            }
            Message::AppendEntries { entries, .. } if entries.is_empty() => Self::Heartbeat,
            Message::AppendEntries { .. } => Self::Append,
            Message::AppendEntriesResponse { result, .. } => match result {
                AppendResult::Matched { .. } => Self::AppendOk,
                AppendResult::Conflict { .. } | AppendResult::Outdated => Self::AppendRefused,
            },
            Message::InstallSnapshot { .. } => Self::Snapshot,
            Message::InstallSnapshotResponse { .. } => Self::AppendOk,
            Message::TimeoutNow => Self::Handover,
        }
    }

    /// Chooses the shape to draw for a Raft message that a program sent, assuming that the program
    /// uses the paper's field names.
    fn of_program(kind: MessageKind, message: &ProgramValue) -> Self {
        let is_true = |field: &str| matches!(message.get(field), Some(ProgramValue::Bool(true)));

        match kind {
            MessageKind::PreVote | MessageKind::RequestVote => Self::VoteRequest,
            MessageKind::PreVoteResponse | MessageKind::RequestVoteResponse => {
                if is_true("voteGranted") { Self::VoteGranted } else { Self::VoteRefused }
            }
            MessageKind::AppendEntries => {
                let entries = message.get("entries").and_then(ProgramValue::as_list);
                let has_entries = entries.is_some_and(|entries| !entries.is_empty());
                if has_entries { Self::Append } else { Self::Heartbeat }
            }
            MessageKind::AppendEntriesResponse if is_true("success") => Self::AppendOk,
            MessageKind::AppendEntriesResponse => Self::AppendRefused,
            MessageKind::InstallSnapshot => Self::Snapshot,
            MessageKind::InstallSnapshotResponse => Self::AppendOk,
            MessageKind::TimeoutNow => Self::Handover,
        }
    }
}

/// Returns the term that a message carries, or 0 if it has none.
pub(crate) fn term_of(body: &Body) -> u64 {
    match body {
        Body::Raft(envelope) => envelope.term.0,
        Body::Program(message) => {
            message.get("term").and_then(ProgramValue::as_whole).unwrap_or_default()
        }
        Body::Request(_) | Body::Answer(_) => 0,
    }
}

impl From<Endpoint> for MessageEnd {
    fn from(endpoint: Endpoint) -> Self {
        match endpoint {
            Endpoint::Node(id) => Self::Node(id),
            Endpoint::Client(client) => client.into(),
        }
    }
}

impl From<ClientId> for MessageEnd {
    fn from(client: ClientId) -> Self {
        if client.is_own() {
            return Self::You;
        }
        if client == ClientId::TIMER {
            return Self::Timer;
        }

        // Any other client without a name belongs to the background workload or has a card.
        match client.name() {
            Some(number) => Self::Named(number),
            None => Self::Client(client.0),
        }
    }
}
