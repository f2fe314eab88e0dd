//! Recovers typed facts from the released [`View`] and [`Motion`].
//!
//! Some library functions, such as `stage`, `storyboard`, and `sheet`, take only those types, which
//! can't gain fields. This module reads script syntax and the label values that the types document,
//! and it passes all other text through untouched. Wherever a run is at hand, ask it for its facts
//! instead.

use kvorum_playground::projection::request_trace::{describe_set, stale_note};
use kvorum_playground::view::{
    AnswerKind, AnswerView, HopView, LogPosition, MAX_DESCRIBED_ENTRIES, MAX_EXCERPT_CHARS,
    MessageContent, MessageEnd, MessageFacts, MessageView, Motion, PRE_VOTE, ROUTINE, RequestFacts,
    RequestTraceView, Shape, StageFacts, Traffic, View, brief_answer, excerpt,
};
use kvorum_raft::store::Outcome;
use kvorum_raft::{MessageKind, NodeId};
use kvorum_sim::cluster::Answer;

use super::labels::{describe_read, describe_write};
use super::write::{Write, word};

pub(crate) fn facts_of_released(view: &View, motion: &Motion) -> StageFacts {
    let messages = motion.messages.iter().map(|it| message(it, view)).collect();
    StageFacts {
        traffic: Traffic { messages, timers: motion.timers.clone(), ..Traffic::default() },
        requests: view.request_traces.iter().map(request).collect(),
    }
}

fn message(released: &MessageView, view: &View) -> MessageFacts {
    let unlabeled = MessageView { label: String::new(), ..*released };
    let plain = MessageFacts { kind: broadcast_kind(released), ..MessageFacts::plain(unlabeled) };
    let label = released.label.as_str();
    let content = match released.shape {
        _ if label.is_empty() => return plain,
        Shape::AppendOk | Shape::AppendRefused if label == ROUTINE => {
            return MessageFacts { is_routine: true, ..plain };
        }
        Shape::VoteRequest | Shape::VoteGranted | Shape::VoteRefused if label == PRE_VOTE => {
            return plain;
        }
        Shape::Append => entries(released, view),
        Shape::Snapshot => {
            let last = label.parse().ok().map(|index| LogPosition { index, term: 0 });
            last.map(|last| MessageContent::Snapshot { last })
        }
        Shape::Request => {
            let write = Write::in_line(label).map(|write| describe_write(&write));
            write.or_else(|| Some(describe_read(&key_of_read(label)?))).map(MessageContent::Text)
        }
        _ => None,
    };
    let content = content.unwrap_or_else(|| MessageContent::Text(label.to_string()));
    MessageFacts { content, is_routine: false, ..plain }
}

/// The kind of a message that is labeled by name, if it's one of those.
fn broadcast_kind(message: &MessageView) -> Option<MessageKind> {
    match message.shape {
        Shape::VoteRequest if message.label == PRE_VOTE => Some(MessageKind::PreVote),
        Shape::VoteRequest => Some(MessageKind::RequestVote),
        Shape::Heartbeat => Some(MessageKind::AppendEntries),
        _ => None,
    }
}

/// Looks up the entries that a label such as `5-8` names in the sender's log.
fn entries(message: &MessageView, view: &View) -> Option<MessageContent> {
    let (first, last) = message.label.split_once('-').unwrap_or((&message.label, &message.label));
    let (first, last): (u64, u64) = (first.parse().ok()?, last.parse().ok()?);
    // In a later term, the sender's log may have other entries at these indexes.
    let sender = (message.from, message.term);
    let senders = view.nodes.iter().filter(|it| (MessageEnd::Node(it.id), it.term) == sender);
    let sent = senders.flat_map(|node| &node.log).filter(|it| (first..=last).contains(&it.index));
    let index = first.checked_sub(1)?;
    Some(MessageContent::Append {
        prev: LogPosition { index, term: 0 },
        count: last.checked_sub(index)?,
        entries: sent.take(MAX_DESCRIBED_ENTRIES).map(|it| (it.term, it.what.clone())).collect(),
        leader_commit: 0,
    })
}

fn key_of_read(line: &str) -> Option<String> {
    Some(word(line.strip_prefix("get ")?)?.0)
}

fn request(released: &RequestTraceView) -> RequestFacts {
    let write = Write::in_line(&released.operation);
    let is_read = key_of_read(&released.operation).is_some();
    let set = write.as_ref().filter(|write| write.expected.is_none());
    let set = set.and_then(|write| Some(describe_set(&write.key, write.value.as_ref()?)));
    let brief = |AnswerView { kind, text }: &AnswerView| {
        let words = match (kind, write.as_ref().map(|write| write.value.is_some())) {
            (AnswerKind::Success, Some(true)) => brief_answer(&Answer::Outcome(Outcome::Written)),
            (AnswerKind::Negative, _) if *text == Answer::Value(None).to_string() => {
                brief_answer(&Answer::Value(None))
            }
            (AnswerKind::Unknown, _) => brief_answer(&Answer::Unknown),
            _ => excerpt(text, MAX_EXCERPT_CHARS),
        };
        (*kind, words)
    };
    // The label of a hop at a node is `n5` or `leader n2`.
    let node = |hop: &HopView| hop.label.rsplit(' ').next()?.strip_prefix('n')?.parse().ok();
    RequestFacts {
        id: released.id,
        client: released.client,
        operation: set.unwrap_or_else(|| excerpt(&released.operation, MAX_EXCERPT_CHARS)),
        is_read,
        answer: released.answer.as_ref().map(brief),
        node: released.hops.iter().rev().find_map(node).map(NodeId),
        missed: stale_note(released).map(str::to_string),
        breaks_linearizability: false,
    }
}
