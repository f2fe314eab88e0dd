//! Converts a program's JSON messages to `RaftMessage`s.
//!
//! A message often makes sense only in context. `{"in_reply_to": 7, "ok": true}` could be a vote or
//! an acknowledgment, and it has neither a term nor an index. The interpreter therefore remembers
//! recent requests and the program's habits, and fills in the gaps from them.
//!
//! This file decides whether a message is a request or a response. `requests.rs` and `responses.rs`
//! then read its contents.

mod requests;
mod responses;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_playground::view::excerpt;
use serde_json::Value;

use super::fields::{Fields, scalar_text};
use super::learning::{LearnedNames, Learner};
use super::names::{Field, Meaning, Rpc};
use super::numbering::Numbering;
use super::{Dialect, text};
use crate::format::message::RaftMessage;

const MAX_TYPE_NAME_CHARS: usize = 40;

/// Interprets the messages between the nodes of one cluster. It must be given all of them, in the
/// order in which they were sent.
#[derive(Debug)]
pub struct Interpreter {
    dialect: Dialect,
    history: History,
    /// This is `None` if a mapping file supplied the names, or if learning has finished.
    learner: Option<Learner>,
    learned: Option<LearnedNames>,
}

/// A sender and a receiver.
type Link = (u32, u32);

/// What earlier messages have revealed.
#[derive(Debug, Default)]
struct History {
    numbering: Numbering,
    /// Recent requests, keyed by link and `msg_id`.
    requests: BTreeMap<(Link, String), Request>,
    /// The keys of `requests`, oldest first.
    request_order: VecDeque<(Link, String)>,
    /// The term and the candidate of each recent election.
    elections: BTreeSet<(u64, u32)>,
    latest_vote_requests: SortedMap<Link, Request>,
    /// The fields that `track_omission` has seen in a message.
    seen_fields: SortedSet<Field>,
    uses_pre_vote: bool,
    /// Whether the program's pre-vote responses can be told apart from its vote responses.
    marks_pre_vote_responses: bool,
    /// The first Raft group that was seen. Messages for any other group aren't interpreted.
    group: Option<String>,
}

/// What we need to remember about a request to interpret its response.
#[derive(Clone, Copy, Debug)]
struct Request {
    rpc: Rpc,
    term: u64,
    /// The index just before the request's entries.
    prev_index: u64,
    /// The index of the request's last entry, or `prev_index` if it has none.
    last_index: u64,
    /// Whether an earlier request had the same `msg_id`, as can happen after a restart.
    is_id_reused: bool,
}

impl Interpreter {
    /// Creates an interpreter. Given the default dialect, it also learns the program's own names.
    pub fn new(dialect: Dialect) -> Self {
        let learner = (dialect == Dialect::default()).then(Learner::default);
        Self { history: History::new(&dialect), dialect, learner, learned: None }
    }

    /// The program's own names, if any were learned from its messages.
    pub fn learned_names(&self) -> Option<&LearnedNames> {
        self.learned.as_ref()
    }

    /// Interprets a message body, and learns the program's names from it if necessary. The result's
    /// kind is `Kind::Other` unless the message certainly belongs to Raft.
    pub fn understand(&mut self, from: u32, to: u32, body: &Value) -> RaftMessage {
        let message = self.interpret(from, to, body);

        let Some(mut learner) = self.learner.take() else { return message };
        if let Some(names) = learner.observe((from, to), body, &message) {
            // Replay the earlier messages under the new names, because they reveal how the log is
            // numbered and which requests are awaiting a response.
            self.dialect = names.to_dialect();
            self.history = History::new(&self.dialect);
            for ((from, to), body) in learner.messages() {
                self.interpret(from, to, &body);
            }
            self.learned = Some(names);
        }
        if !learner.is_done() {
            self.learner = Some(learner);
        }
        message
    }

    /// Interprets a message in the current dialect. Even an unrecognized message keeps its type
    /// name and its JSON, so that the app can display it.
    fn interpret(&mut self, from: u32, to: u32, body: &Value) -> RaftMessage {
        let json = text::message_json(body);
        let Some(object) = body.as_object() else {
            return RaftMessage { json, ..RaftMessage::default() };
        };
        let fields = Fields::of_message(object, &self.dialect);

        // A nested message has several candidates for its type. Prefer one that we recognize.
        let known_type =
            fields.type_names.iter().find_map(|name| Some((name, self.dialect.meaning(name)?)));
        let (type_name, meaning) = match known_type {
            Some((name, meaning)) => (Some(name), Some(meaning)),
            None => (fields.type_names.first(), None),
        };
        let name = type_name
            .map(|name| excerpt(name, MAX_TYPE_NAME_CHARS).replace(char::is_control, " "))
            .unwrap_or_default();

        let message = RawMessage { from, to, fields: &fields, dialect: &self.dialect };
        let interpreted = self.history.read_message(message, meaning).unwrap_or_default();
        RaftMessage { name, json, ..interpreted }
    }
}

#[derive(Clone, Copy)]
struct RawMessage<'a> {
    from: u32,
    to: u32,
    fields: &'a Fields<'a>,
    dialect: &'a Dialect,
}

impl RawMessage<'_> {
    /// Whether the message has a field that's characteristic of a request for `rpc`.
    fn has_request_fields(self, rpc: Rpc) -> bool {
        let request_fields: &[Field] = match rpc {
            Rpc::Vote | Rpc::PreVote => &[Field::LastIndex, Field::LastTerm],
            Rpc::Append | Rpc::Heartbeat => &[Field::PrevIndex, Field::Entries],
            Rpc::Snapshot => &[Field::SnapshotIndex],
            Rpc::TimeoutNow => &[],
        };
        request_fields.iter().any(|field| self.fields.has(*field))
    }

    /// Whether the message accepts a request, or `None` if it has no flag that says so.
    fn acceptance(self) -> Option<bool> {
        let is_rejected = self.fields.flag(Field::Reject);
        self.fields.success_flag().or(is_rejected.map(|is_rejected| !is_rejected))
    }

    /// Whether `in_reply_to` is set. A program with one struct for all messages sends 0 for "none."
    fn has_reply_id(self) -> bool {
        self.fields.find(Field::InReplyTo, scalar_text).is_some_and(|id| id != "0")
    }
}

impl History {
    fn new(dialect: &Dialect) -> Self {
        Self { numbering: Numbering::new(dialect.first_index), ..Self::default() }
    }

    /// Reads a message as a request or a response, given the meaning of its type if that's known.
    /// Returns `None` unless it's certainly a Raft message.
    fn read_message(
        &mut self,
        message: RawMessage,
        meaning: Option<Meaning>,
    ) -> Option<RaftMessage> {
        let Some(meaning) = meaning else {
            // A response may have any type, as long as it accepts or rejects a known request.
            message.acceptance()?;
            let request = self.find_request(message)?;
            return self.read_response(message, request.rpc, None);
        };

        // Follow only the first Raft group that appears. Group 0 is the same as no group.
        let group = message.fields.find(Field::Group, scalar_text).filter(|group| group != "0");
        let group = group.unwrap_or_default();
        let followed_group = self.group.get_or_insert_with(|| group.clone());
        if *followed_group != group {
            return None;
        }

        match meaning {
            Meaning::Other => None,
            Meaning::Response(rpc, is_accepted) => self.read_response(message, rpc, is_accepted),
            Meaning::Request(rpc) | Meaning::Ambiguous(rpc) if self.is_response(message, rpc) => {
                self.read_response(message, rpc, None)
            }
            Meaning::Ambiguous(rpc) if !message.has_request_fields(rpc) => None,
            Meaning::Request(rpc) | Meaning::Ambiguous(rpc) => self.read_request(message, rpc),
        }
    }

    /// Whether a message with a request's type is really a response. Some programs use the same
    /// type for both.
    fn is_response(&self, message: RawMessage, rpc: Rpc) -> bool {
        let RawMessage { from, fields, .. } = message;
        let looks_like_request = message.has_request_fields(rpc);

        // Without a flag that accepts or rejects, only `in_reply_to` can mark a response.
        let Some(is_accepted) = message.acceptance() else {
            return !looks_like_request && message.has_reply_id();
        };
        if is_accepted || !looks_like_request || message.has_reply_id() {
            return true;
        }

        // This is either a rejection that echoes its request, or a request with a response's flag
        // left at false. It's a rejection if the sender couldn't have made the request.
        if rpc.is_election() {
            fields.names_other_node(Field::Candidate, from)
        } else {
            !self.was_candidate(from, fields.term())
        }
    }

    fn was_candidate(&self, node: u32, term: Option<u64>) -> bool {
        term.is_some_and(|term| self.elections.contains(&(term, node)))
    }

    /// Finds the request that a response's `in_reply_to` refers to.
    fn find_request(&self, response: RawMessage) -> Option<Request> {
        let id = response.fields.find(Field::InReplyTo, scalar_text)?;
        let request_link = (response.to, response.from);
        let request = self.requests.get(&(request_link, id))?;

        // If the ID was reused, the response could be for the earlier request instead.
        if request.is_id_reused && response.fields.term() != Some(request.term) {
            return None;
        }
        Some(*request)
    }

    /// Records whether a message has `field`, and returns true if it lacks a field that earlier
    /// messages had. Encoders such as Go's `omitempty` leave out values that are 0 or false.
    fn track_omission(&mut self, field: Field, is_present: bool) -> bool {
        if is_present {
            self.seen_fields.insert(field);
        }
        !is_present && self.seen_fields.contains(&field)
    }
}
