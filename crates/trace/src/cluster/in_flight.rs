//! Everything in flight: messages between members, requests and their answers.

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::{
    EntryText, LogPosition, MAX_DESCRIBED_ENTRIES, MessageContent, MessageDetail, MessageEnd,
    MessageFacts, MessageView, Rejection, Shape, WireText, label_of_type,
};
use kvorum_raft::{MessageKind, NodeId, Payload};
use kvorum_sim::cluster::MailKind;

use crate::format::Mail;
use crate::format::message::{Entry, Kind, RaftMessage};

/// How long a message is held while the user reads its card.
pub const HELD: Duration = Duration::from_secs(60);

/// Limits the messages in flight, since a trace may never report that a message arrived or was
/// lost.
pub(crate) const MAX_FLIGHTS: usize = 5_000;

/// A message on its way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Flight {
    pub(crate) id: u64,
    pub(crate) from: MessageEnd,
    pub(crate) to: MessageEnd,
    pub(crate) sent_at: Time,
    pub(crate) arrives_at: Time,
    /// Whether the message is held back.
    pub(crate) is_held: bool,
    pub(crate) body: Body,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Body {
    Raft(RaftMessage),
    /// A client's request, as the script language writes it.
    Request(String),
    Answer(String),
}

impl Flight {
    pub(crate) fn new(
        id: u64,
        (from, to): (MessageEnd, MessageEnd),
        (sent_at, arrives_at): (Time, Time),
        body: Body,
    ) -> Self {
        Self { id, from, to, sent_at, arrives_at, is_held: false, body }
    }

    /// A message between nodes that was sent at this time.
    pub(crate) fn of(mail: &Mail, sent_at: Time) -> Self {
        let ends = (MessageEnd::Node(NodeId(mail.from)), MessageEnd::Node(NodeId(mail.to)));
        Self::new(mail.id, ends, (sent_at, mail.arrives_at), Body::Raft(mail.message.clone()))
    }

    /// The sender, the receiver and the content of a message between nodes.
    pub(crate) fn between_nodes(&self) -> Option<(NodeId, NodeId, &RaftMessage)> {
        match (self.from, self.to, &self.body) {
            (MessageEnd::Node(from), MessageEnd::Node(to), Body::Raft(message)) => {
                Some((from, to, message))
            }
            _ => None,
        }
    }

    pub(crate) fn shape(&self) -> Shape {
        match &self.body {
            Body::Raft(message) => message.shape(),
            Body::Request(_) => Shape::Request,
            Body::Answer(_) => Shape::Answer,
        }
    }

    pub(crate) fn kind(&self) -> MailKind {
        let Body::Raft(message) = &self.body else { return MailKind::Request };
        match message.kind {
            Kind::App | Kind::Heartbeat => MailKind::Raft(MessageKind::AppendEntries),
            Kind::AppResp | Kind::HeartbeatResp => {
                MailKind::Raft(MessageKind::AppendEntriesResponse)
            }
            Kind::Vote => MailKind::Raft(MessageKind::RequestVote),
            Kind::VoteResp => MailKind::Raft(MessageKind::RequestVoteResponse),
            Kind::PreVote => MailKind::Raft(MessageKind::PreVote),
            Kind::PreVoteResp => MailKind::Raft(MessageKind::PreVoteResponse),
            Kind::Snap => MailKind::Raft(MessageKind::InstallSnapshot),
            Kind::TimeoutNow | Kind::TransferLeader => MailKind::Raft(MessageKind::TimeoutNow),
            Kind::Prop | Kind::ReadIndex => MailKind::Request,
            Kind::ReadIndexResp => MailKind::Answer,
            Kind::Other => MailKind::Other,
        }
    }

    pub(crate) fn term(&self) -> u64 {
        match &self.body {
            Body::Raft(message) => message.term,
            Body::Request(_) | Body::Answer(_) => 0,
        }
    }

    /// The message as drawn at this instant. A held message waits halfway.
    pub(crate) fn facts(&self, now: Time, is_etcd: bool) -> MessageFacts {
        let whole = self.arrives_at.since(self.sent_at).as_micros();
        let passed = now.since(self.sent_at).as_micros();
        let progress = if whole == 0 { 1.0 } else { passed.min(whole) as f32 / whole as f32 };
        let view = MessageView {
            id: self.id,
            shape: self.shape(),
            from: self.from,
            to: self.to,
            progress: if self.is_held { progress.min(0.5) } else { progress },
            lost: false,
            term: self.term(),
            label: String::new(),
        };
        let kind = if let MailKind::Raft(kind) = self.kind() { Some(kind) } else { None };
        let content = match &self.body {
            Body::Raft(message) => content(message, is_etcd),
            Body::Request(_) | Body::Answer(_) => MessageContent::Empty,
        };
        MessageFacts { kind, content, ..MessageFacts::plain(view) }
    }

    pub(crate) fn detail(&self) -> MessageDetail {
        let (kind, mut fields) = match &self.body {
            Body::Raft(message) => (message.kind.name(), message.fields()),
            Body::Request(text) => ("request", vec![("request", text.clone())]),
            Body::Answer(text) => ("answer", vec![("answer", text.clone())]),
        };
        let mut arrives_at = self.arrives_at;
        if self.is_held {
            arrives_at = self.sent_at + HELD;
            fields.push((MessageDetail::HELD, "until it is delivered or dropped".to_string()));
        }
        let sent_at = self.sent_at;
        let text = match &self.body {
            Body::Raft(RaftMessage { name, json, .. }) if !name.is_empty() || !json.is_empty() => {
                Some(WireText { name: name.clone(), json: json.clone() })
            }
            _ => None,
        };
        MessageDetail {
            id: self.id,
            kind,
            from: self.from,
            to: self.to,
            sent_at,
            arrives_at,
            lost: None,
            fields,
            data: None,
            text,
        }
    }
}

fn content(message: &RaftMessage, is_etcd: bool) -> MessageContent {
    let position = LogPosition { index: message.index, term: message.log_term };
    let describe = |entry: &Entry| {
        let text = if entry.is_noop() {
            EntryText::Payload(Payload::Noop)
        } else {
            EntryText::Told(entry.what.as_str().into())
        };
        (entry.term, text)
    };
    match message.kind {
        Kind::PreVote | Kind::Vote => MessageContent::VoteRequest { last: position },
        Kind::App => {
            let before_first = message.entries.first().map(|first| first.index.saturating_sub(1));
            MessageContent::Append {
                prev: LogPosition { index: before_first.unwrap_or(position.index), ..position },
                count: message.entries.len() as u64,
                entries: message.entries.iter().take(MAX_DESCRIBED_ENTRIES).map(describe).collect(),
                leader_commit: message.commit,
            }
        }
        // Only etcd is known to repeat the rejected `prevLogIndex` in its reply.
        Kind::AppResp if message.reject && is_etcd && message.index > 0 => {
            MessageContent::Rejection(Rejection::Mismatch(message.index))
        }
        Kind::Snap if message.index > 0 => MessageContent::Snapshot { last: position },
        Kind::Other if !message.name.is_empty() => {
            MessageContent::Text(label_of_type(&message.name))
        }
        _ => MessageContent::Empty,
    }
}
