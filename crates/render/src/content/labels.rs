//! Writes the label of each message from its typed content.

use kvorum_playground::view::{EntryText, MessageContent, MessageFacts, Shape, reply_label};
use kvorum_raft::Payload;
use kvorum_raft::store::ShownKey;
use kvorum_sim::cluster::Operation;

use super::general_labels::general_label;
use super::write::{Write, command_in};
use crate::format::columns::{columns, truncate_to_columns};
use crate::geometry::layout::{Layout, is_crowded};
use crate::geometry::signs::MAX_LABEL_CHARS;

/// The longest label that quotes a user's keys and values.
const MAX_DATA_CHARS: usize = 22;

/// The key of a write is shortened separately, to leave room for the value.
const MAX_KEY_CHARS: usize = 8;

/// Fills in the label that each message shows in this layout.
pub fn label_messages(messages: &mut [MessageFacts], layout: &Layout) {
    let label = if is_crowded(layout) { short_label } else { label };
    for message in messages {
        message.label = label(message);
    }
}

/// A message's label in a layout that has room for words. An empty label leaves only the symbol.
fn label(message: &MessageFacts) -> String {
    let name = || name(message).unwrap_or_default().to_string();
    match &message.content {
        MessageContent::TooFast => String::new(),
        _ if message.is_routine && message.is_pre_vote() => String::new(),
        _ if message.is_routine => name(),
        MessageContent::Append { count: 0, .. } => "still leader?".to_string(),
        MessageContent::Append { prev, count: 1, entries, .. } => {
            let entry = entries.first().map(|(_, entry)| entry);
            match entry.and_then(describe_entry) {
                Some(words) if message.is_first && is_noop(entry) => {
                    format!("AppendEntries: {words}")
                }
                Some(words) => words,
                None => format!("entry {}", prev.index + 1),
            }
        }
        MessageContent::Append { count, .. } => format!("{count} entries"),
        MessageContent::Snapshot { last } => format!("snapshot up to {}", last.index),
        MessageContent::Stored => "stored".to_string(),
        MessageContent::Outdated => format!("old reply, term {}", message.term),
        MessageContent::Rejection(reason) => {
            truncate_to_columns(&reason.to_string(), MAX_LABEL_CHARS)
        }
        MessageContent::Request(operation) => of_request(operation),
        MessageContent::Reply(reply) => truncate_to_columns(&reply_label(reply), MAX_DATA_CHARS),
        MessageContent::Text(text) if text.is_empty() => String::new(),
        MessageContent::Text(text) | MessageContent::Refusal(text) => {
            truncate_to_columns(text, MAX_LABEL_CHARS)
        }
        MessageContent::Empty if message.shape == Shape::AppendRefused => "rejected".to_string(),
        MessageContent::Empty | MessageContent::VoteRequest { .. } => name(),
    }
}

/// A message's label among many small cards, where words would hide the nodes. Indexes start with
/// `#` because a bare number would look like a term.
fn short_label(message: &MessageFacts) -> String {
    match &message.content {
        MessageContent::Append { prev, count: 1, .. } => format!("#{}", prev.index + 1),
        MessageContent::Append { prev, count: count @ 2.., .. } => {
            format!("#{}-{}", prev.index + 1, prev.index + count)
        }
        MessageContent::Snapshot { last } => format!("#{}", last.index),
        MessageContent::Text(text) if message.shape == Shape::Message => text.clone(),
        _ => String::new(),
    }
}

/// The name of a message's kind. Heartbeats and vote requests always have one, but the others need
/// it only until the viewer has learned their symbols.
fn name(message: &MessageFacts) -> Option<&'static str> {
    let is_broadcast = matches!(message.shape, Shape::Heartbeat | Shape::VoteRequest);
    // Without its kind, a pre-vote can't be told from a RequestVote.
    let is_always_named = is_broadcast && message.kind.is_some();
    if !is_always_named && !message.is_first {
        return None;
    }

    let name = match (message.shape, message.is_pre_vote()) {
        (Shape::VoteRequest, true) => "pre-vote",
        (Shape::VoteGranted, true) => "pre-vote granted",
        (Shape::VoteRefused, true) => "pre-vote denied",
        (Shape::VoteRequest, false) => "RequestVote",
        (Shape::VoteGranted, false) => "vote",
        (Shape::VoteRefused, false) => "vote denied",
        (Shape::Heartbeat, _) => "heartbeat",
        (Shape::Append, _) => "AppendEntries",
        (Shape::AppendOk, _) => "acknowledgment",
        (Shape::Snapshot, _) => "InstallSnapshot",
        (Shape::Handover, _) => "TimeoutNow",
        _ => return None,
    };
    Some(name)
}

fn is_noop(entry: Option<&EntryText>) -> bool {
    matches!(entry, Some(EntryText::Payload(Payload::Noop)))
}

/// An entry's command in a few words, such as `city = Oslo`, or `None` if its form is unknown.
pub(super) fn describe_entry(entry: &EntryText) -> Option<String> {
    match entry {
        EntryText::Payload(Payload::Noop) => Some("no-op".to_string()),
        EntryText::Payload(Payload::Config(_)) => Some("membership".to_string()),
        _ => of_write(entry),
    }
}

/// Describes the write in an entry. This is a separate function so that it can load later.
#[inline(never)]
fn of_write(entry: &EntryText) -> Option<String> {
    match Write::in_entry(entry) {
        Some(write) => Some(describe_write(&write)),
        None => Some(truncate_to_columns(&general_label(&command_in(entry)?)?, MAX_DATA_CHARS)),
    }
}

/// The label of a client's request. This is a separate function so that it can load later.
#[inline(never)]
fn of_request(operation: &Operation) -> String {
    match operation {
        Operation::Write(command) if let Some(write) = Write::of(command) => describe_write(&write),
        Operation::Write(command) if let Some(label) = general_label(command) => {
            truncate_to_columns(&label, MAX_DATA_CHARS)
        }
        Operation::Read { key, .. } => describe_read(key.as_str()),
        Operation::Write(_) | Operation::Watch { .. } | Operation::Change(_) => {
            truncate_to_columns(&operation.to_string(), MAX_DATA_CHARS)
        }
    }
}

pub(super) fn describe_read(key: &str) -> String {
    format!(
        "get {}",
        truncate_to_columns(&ShownKey(key).to_string(), MAX_DATA_CHARS - "get ".len())
    )
}

pub(super) fn describe_write(write: &Write) -> String {
    let key = truncate_to_columns(&ShownKey(&write.key).to_string(), MAX_KEY_CHARS);
    let room = MAX_DATA_CHARS.saturating_sub(columns(&key) + " = ".len());
    match &write.value {
        Some(value) => format!("{key} = {}", truncate_to_columns(value, room)),
        None => format!("delete {key}"),
    }
}
