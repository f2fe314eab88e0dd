//! Lists the fields of a message, using the paper's names, for traces and for the message's details
//! in the app.
//!
//! This format is only for display. There's deliberately no way to parse it, because messages never
//! come from outside the simulation.

use std::fmt;

use kvorum_program::ProgramValue;
use kvorum_raft::store::Request;
use kvorum_raft::{AppendResult, Entry, Envelope, Index, Message, Payload, Position, Term, count};
use serde::Serialize;

use crate::cluster::clients::client::Call;
use crate::cluster::machine::translation::describe_opaque_entry;
use crate::cluster::{Body, Reply};

/// The value of a message field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Value {
    Flag(bool),
    /// A number such as a term, an index, or a size in bytes.
    Number(u64),
    Text(String),
    List(Vec<String>),
    /// A missing value, such as the last index of an empty log.
    None(()),
}

/// The name and value of a message field.
pub type Field = (&'static str, Value);

/// Formats the value for people to read, as in `yes`, `8`, `n2`, or `none`.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Flag(true) => write!(f, "yes"),
            Self::Flag(false) => write!(f, "no"),
            Self::Number(number) => number.fmt(f),
            Self::Text(text) => f.write_str(text),
            Self::List(items) if !items.is_empty() => f.write_str(&items.join("; ")),
            Self::List(_) | Self::None(()) => write!(f, "none"),
        }
    }
}

impl Body {
    /// Lists all of the message's fields. For a message from the built-in Raft, the term is first.
    pub fn fields(&self) -> Vec<Field> {
        match self {
            Self::Raft(envelope) => raft_fields(envelope),
            Self::Program(message) => vec![("message", program_message_value(message))],
            Self::Request(request) => {
                let mut fields = vec![
                    ("client", text(request.client)),
                    ("request", Value::Number(request.id.0)),
                    ("attempt", Value::Number(request.attempt.into())),
                ];
                add_call_fields(&mut fields, &request.call);
                fields
            }
            Self::Answer(response) => vec![
                ("request", Value::Number(response.id.0)),
                ("attempt", Value::Number(response.attempt.into())),
                ("reply", reply_value(&response.reply)),
            ],
        }
    }
}

/// Adds the fields that describe what a client is asking for.
fn add_call_fields(fields: &mut Vec<Field>, call: &Call) {
    match call {
        Call::Write(Request { session, seq, command, .. }) => fields.extend([
            ("operation", text(command)),
            ("session_opened_us", Value::Number(session.opened)),
            ("seq", Value::Number(seq.0)),
        ]),
        Call::Read { key, consistency } => fields.extend([
            ("operation", Value::Text(format!("get {}", key.shown()))),
            ("consistency", text(consistency.name())),
        ]),
        Call::Watch { key, seen } => {
            fields.push(("operation", Value::Text(format!("watch {}", key.shown()))));
            fields.extend(seen.map(|seen| ("revision", Value::Number(seen.0))));
        }
        Call::Change(change) => fields.push(("operation", text(change))),
    }
}

/// Describes a node's reply to a client in a few words.
fn reply_value(reply: &Reply) -> Value {
    match reply {
        Reply::Done(result, _) => text(result),
        Reply::Unchanged(revision) => Value::Text(format!("still at revision {revision}")),
        Reply::Redirect(Some(leader)) => Value::Text(format!("ask {leader}, the leader")),
        Reply::Redirect(None) => text("no leader is known"),
        Reply::Busy => text("ask again later"),
    }
}

/// Formats a program's message. A record becomes a list of `name: value` items that use the
/// program's own field names, and anything else becomes plain text.
fn program_message_value(message: &ProgramValue) -> Value {
    let ProgramValue::Record(_) = message else { return text(message) };
    let fields = message.visible_fields().iter();
    Value::List(fields.map(|(name, value)| format!("{name}: {value}")).collect())
}

/// Lists the fields of a Raft message. Most of them come from Figures 2 and 13 of the paper and
/// sections 3.10 and 9.6 of the thesis. Kvorum adds its own for heartbeat rounds (thesis, section
/// 6.4) and conflict hints (paper, section 5.3).
fn raft_fields(envelope: &Envelope) -> Vec<Field> {
    let Envelope { from, term, message, .. } = envelope;
    let mut fields = vec![("term", term_value(Some(*term)))];
    let mut add = |new_fields: &[Field]| fields.extend_from_slice(new_fields);

    match message {
        Message::PreVote { last } => add(&last_log_fields(*last)),
        Message::RequestVote { last, transfer } => {
            add(&[("candidate_id", text(from))]);
            add(&last_log_fields(*last));
            add(&[("transfer", Value::Flag(*transfer))]);
        }
        Message::PreVoteResponse { vote_granted }
        | Message::RequestVoteResponse { vote_granted } => {
            add(&[("vote_granted", Value::Flag(*vote_granted))]);
        }
        Message::AppendEntries { prev, entries, leader_commit, round } => add(&[
            ("leader_id", text(from)),
            ("prev_log_index", index_value(prev.map(|prev| prev.index))),
            ("prev_log_term", term_value(prev.map(|prev| prev.term))),
            ("entries", entry_list(*prev, entries)),
            ("leader_commit", index_value(*leader_commit)),
            ("round", Value::Number(*round)),
        ]),
        Message::AppendEntriesResponse { result, round } => {
            add(&append_result_fields(result));
            add(&[("round", Value::Number(*round))]);
        }
        Message::InstallSnapshot { about, offset, part, done, round } => add(&[
            ("leader_id", text(from)),
            ("last_included_index", index_value(Some(about.last.index))),
            ("last_included_term", term_value(Some(about.last.term))),
            ("configuration", text(&about.config)),
            ("offset", Value::Number(*offset)),
            ("bytes", Value::Number(part.as_bytes().len() as u64)),
            ("done", Value::Flag(*done)),
            ("round", Value::Number(*round)),
        ]),
        Message::InstallSnapshotResponse { last, received, installed, round } => add(&[
            ("last_included_index", index_value(Some(last.index))),
            ("received", Value::Number(*received)),
            ("installed", Value::Flag(*installed)),
            ("round", Value::Number(*round)),
        ]),
        Message::TimeoutNow => add(&[("leader_id", text(from))]),
    }
    fields
}

/// Lists the fields that say whether a follower accepted an AppendEntries request. After a
/// conflict, they include the hints that tell the leader how far to back up.
fn append_result_fields(result: &AppendResult) -> Vec<Field> {
    match result {
        AppendResult::Matched { match_index } => {
            vec![("success", Value::Flag(true)), ("match_index", index_value(*match_index))]
        }
        AppendResult::Conflict { rejected, conflict_term, first } => vec![
            ("success", Value::Flag(false)),
            ("rejected_index", index_value(Some(*rejected))),
            ("conflict_term", term_value(*conflict_term)),
            ("first_index", index_value(Some(*first))),
        ],
        AppendResult::Outdated => vec![("success", Value::Flag(false))],
    }
}

/// Lists the index and term of a candidate's last log entry.
fn last_log_fields(last: Option<Position>) -> [Field; 2] {
    [
        ("last_log_index", index_value(last.map(|last| last.index))),
        ("last_log_term", term_value(last.map(|last| last.term))),
    ]
}

/// Describes the entries of an AppendEntries request, as in `3, term 2: set color blue`. `prev` is
/// the position of the entry that precedes them.
fn entry_list(prev: Option<Position>, entries: &[Entry]) -> Value {
    let first_index = count(prev.map(|prev| prev.index)) + 1;
    let descriptions = (first_index..)
        .zip(entries)
        .map(|(index, entry)| format!("{index}, term {}: {}", entry.term, what(&entry.payload)));
    Value::List(descriptions.collect())
}

fn term_value(term: Option<Term>) -> Value {
    term.map_or(Value::None(()), |term| Value::Number(term.0))
}

fn index_value(index: Option<Index>) -> Value {
    index.map_or(Value::None(()), |index| Value::Number(index.get()))
}

fn text(item: impl fmt::Display) -> Value {
    Value::Text(item.to_string())
}

/// Describes the contents of a log entry, as in `set color blue`, `no-op`, or `members n1 n2 n3`.
pub fn what(payload: &Payload) -> String {
    match payload {
        Payload::Noop => "no-op".to_string(),
        Payload::Command(data) => match Request::decode(data.as_bytes()) {
            Some(request) => request.command.to_string(),
            // If it isn't a request to the built-in store, a program may have written it.
            None => describe_opaque_entry(data).unwrap_or_else(|| "unreadable".to_string()),
        },
        Payload::Config(config) => format!("members {config}"),
    }
}
