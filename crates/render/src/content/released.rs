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
use super::write::{Write, split_first_word};

/// Recovers the facts about the messages in flight and the manual requests.
pub(crate) fn facts_of_released(view: &View, motion: &Motion) -> StageFacts {
    let messages = motion.messages.iter().map(|it| message_facts(it, view)).collect();
    StageFacts {
        traffic: Traffic { messages, timers: motion.timers.clone(), ..Traffic::default() },
        requests: view.request_traces.iter().map(request_facts).collect(),
    }
}

/// Recovers a message's facts from its shape and its label.
fn message_facts(released: &MessageView, view: &View) -> MessageFacts {
    let unlabeled = MessageView { label: String::new(), ..*released };
    let plain = MessageFacts { kind: broadcast_kind(released), ..MessageFacts::plain(unlabeled) };
    let label = released.label.as_str();
    if label.is_empty() {
        return plain;
    }

    // `ROUTINE` and `PRE_VOTE` are markers rather than text to display.
    match released.shape {
        Shape::AppendOk | Shape::AppendRefused if label == ROUTINE => {
            MessageFacts { is_routine: true, ..plain }
        }
        Shape::VoteRequest | Shape::VoteGranted | Shape::VoteRefused if label == PRE_VOTE => plain,
        _ => {
            let content = parse_label(released, view)
                .unwrap_or_else(|| MessageContent::Text(label.to_string()));
            MessageFacts { content, is_routine: false, ..plain }
        }
    }
}

/// The content that a message's label stands for, or `None` if the label is ordinary text.
fn parse_label(message: &MessageView, view: &View) -> Option<MessageContent> {
    let label = message.label.as_str();
    match message.shape {
        Shape::Append => append_content(message, view),
        Shape::Snapshot => {
            let index: u64 = label.parse().ok()?;
            Some(MessageContent::Snapshot { last: LogPosition { index, term: 0 } })
        }
        Shape::Request => Some(MessageContent::Text(match Write::in_line(label) {
            Some(write) => describe_write(&write),
            None => describe_read(&key_of_read(label)?),
        })),
        _ => None,
    }
}

/// The kind of a heartbeat or a vote request, which are the messages that always show their names.
fn broadcast_kind(message: &MessageView) -> Option<MessageKind> {
    match message.shape {
        Shape::VoteRequest if message.label == PRE_VOTE => Some(MessageKind::PreVote),
        Shape::VoteRequest => Some(MessageKind::RequestVote),
        Shape::Heartbeat => Some(MessageKind::AppendEntries),
        _ => None,
    }
}

/// Looks up the entries that a label such as `5-8` names in the sender's log.
fn append_content(message: &MessageView, view: &View) -> Option<MessageContent> {
    let (first, last) = message.label.split_once('-').unwrap_or((&message.label, &message.label));
    let (first, last): (u64, u64) = (first.parse().ok()?, last.parse().ok()?);

    // In a later term, the sender's log may have other entries at these indexes.
    let sender = (message.from, message.term);
    let senders = view.nodes.iter().filter(|it| (MessageEnd::Node(it.id), it.term) == sender);
    let sent = senders.flat_map(|node| &node.log).filter(|it| (first..=last).contains(&it.index));

    // The label doesn't include `prevLogTerm` or `leaderCommit`, so they're left at 0.
    let prev_index = first.checked_sub(1)?;
    Some(MessageContent::Append {
        prev: LogPosition { index: prev_index, term: 0 },
        count: last.checked_sub(prev_index)?,
        entries: sent.take(MAX_DESCRIBED_ENTRIES).map(|it| (it.term, it.what.clone())).collect(),
        leader_commit: 0,
    })
}

/// The key in a line such as `get city`.
fn key_of_read(line: &str) -> Option<String> {
    Some(split_first_word(line.strip_prefix("get ")?)?.0)
}

/// Recovers what a client's box shows from the trace of its request.
fn request_facts(released: &RequestTraceView) -> RequestFacts {
    let write = Write::in_line(&released.operation);
    let operation = match &write {
        Some(Write { key, value: Some(value), expected: None }) => describe_set(key, value),
        _ => excerpt(&released.operation, MAX_EXCERPT_CHARS),
    };
    let writes_value = write.is_some_and(|write| write.value.is_some());

    RequestFacts {
        id: released.id,
        client: released.client,
        operation,
        is_read: key_of_read(&released.operation).is_some(),
        answer: released.answer.as_ref().map(|it| (it.kind, brief_response(it, writes_value))),
        node: released.hops.iter().rev().find_map(node_of_hop),
        missed: stale_note(released).map(str::to_string),
        breaks_linearizability: false,
    }
}

/// Puts a response in a word or two. `writes_value` is true for a set or a compare-and-set.
fn brief_response(response: &AnswerView, writes_value: bool) -> String {
    match response.kind {
        AnswerKind::Success if writes_value => brief_answer(&Answer::Outcome(Outcome::Written)),
        AnswerKind::Negative if response.text == Answer::Value(None).to_string() => {
            brief_answer(&Answer::Value(None))
        }
        AnswerKind::Unknown => brief_answer(&Answer::Unknown),
        _ => excerpt(&response.text, MAX_EXCERPT_CHARS),
    }
}

/// The node that a hop's label names, as in `n5` or `leader n2`.
fn node_of_hop(hop: &HopView) -> Option<NodeId> {
    let last_word = hop.label.rsplit(' ').next()?;
    last_word.strip_prefix('n')?.parse().ok().map(NodeId)
}
