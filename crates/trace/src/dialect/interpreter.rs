//! Turns the messages of a program into those of Raft. It remembers requests, since answers often
//! lack a term or an index.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use kvorum_playground::view::excerpt;
use serde_json::Value;

use super::fields::{Fields, word};
use super::learning::{LearnedNames, Learner};
use super::names::{Field, Meaning, Rpc};
use super::numbering::{AppendPosition, Numbering};
use super::{Dialect, text};
use crate::format::message::{Kind, RaftMessage};

/// How many requests and elections are remembered.
const MAX_REMEMBERED: usize = 10_000;

/// Only this many entries at the end of a message are read.
const MAX_ENTRIES: usize = 64;

/// Understands the messages between the nodes of one cluster. It needs all of them, in the order in
/// which they were sent.
#[derive(Debug)]
pub struct Interpreter {
    dialect: Dialect,
    memory: Memory,
    /// `None` with a mapping file, and once it is done.
    learner: Option<Learner>,
    learned: Option<LearnedNames>,
}

/// A sender and a receiver.
type Link = (u32, u32);

/// State learned from earlier messages.
#[derive(Debug, Default)]
struct Memory {
    numbering: Numbering,
    /// Keyed by link and `msg_id`.
    requests: BTreeMap<(Link, String), Request>,
    /// The keys of `requests`, the oldest first.
    order: VecDeque<(Link, String)>,
    /// The terms for which a node has asked for votes.
    elections: BTreeSet<(u64, u32)>,
    /// The latest request for a vote or a pre-vote on each link.
    canvassed: BTreeMap<Link, Request>,
    /// Fields that the program has used. Where one is missing later, it is 0 or false: Go's
    /// `omitempty` does that.
    used: BTreeSet<Field>,
    has_pre_votes: bool,
    /// Whether the program marks its answers to pre-votes as such.
    marks_pre_votes: bool,
    /// If there are several Raft groups, only the first one seen is interpreted.
    group: Option<String>,
}

#[derive(Clone, Copy, Debug)]
struct Request {
    rpc: Rpc,
    term: u64,
    /// The index before the request's entries; `last` is the index of its last entry.
    prev: u64,
    last: u64,
    /// Whether an earlier request had the same `msg_id`, as after a restart.
    is_reused: bool,
}

impl Interpreter {
    pub fn new(dialect: Dialect) -> Self {
        let learner = (dialect == Dialect::default()).then(Learner::default);
        Self { memory: Memory::new(&dialect), dialect, learner, learned: None }
    }

    /// The program's own names, if any were learned from its messages.
    pub fn learned_names(&self) -> Option<&LearnedNames> {
        self.learned.as_ref()
    }

    /// Interprets a message body. The kind is [`Kind::Other`] unless the message certainly belongs
    /// to Raft.
    pub fn understand(&mut self, from: u32, to: u32, body: &Value) -> RaftMessage {
        let message = self.read(from, to, body);
        let Some(mut learner) = self.learner.take() else { return message };
        if let Some(names) = learner.watch((from, to), body, &message) {
            // The numbering of the log and the open requests follow from the earlier messages.
            self.dialect = names.dialect();
            self.memory = Memory::new(&self.dialect);
            for ((from, to), body) in learner.messages() {
                self.read(from, to, &body);
            }
            self.learned = Some(names);
        }
        if !learner.is_done() {
            self.learner = Some(learner);
        }
        message
    }

    fn read(&mut self, from: u32, to: u32, body: &Value) -> RaftMessage {
        let json = text::json(body);
        let Some(object) = body.as_object() else {
            return RaftMessage { json, ..RaftMessage::default() };
        };
        let fields = Fields::of_message(object, &self.dialect);
        let named = fields.types.iter().find_map(|name| Some((name, self.dialect.meaning(name)?)));
        let name = named.map(|(name, _)| name).or(fields.types.first());
        let name = name.map(|name| excerpt(name, 40).replace(char::is_control, " "));
        let reading = CurrentMessage { link: (from, to), fields: &fields, dialect: &self.dialect };
        let message = self.memory.read(reading, named.map(|(_, meaning)| meaning));
        RaftMessage { name: name.unwrap_or_default(), json, ..message.unwrap_or_default() }
    }
}

/// The message that is being read.
#[derive(Clone, Copy)]
struct CurrentMessage<'a> {
    link: Link,
    fields: &'a Fields<'a>,
    dialect: &'a Dialect,
}

impl CurrentMessage<'_> {
    /// Whether the message has a field that only a request of this kind needs.
    fn asks(self, rpc: Rpc) -> bool {
        let own: &[Field] = match rpc {
            Rpc::Vote | Rpc::PreVote => &[Field::LastIndex, Field::LastTerm],
            Rpc::Append | Rpc::Heartbeat => &[Field::PrevIndex, Field::Entries],
            Rpc::Snapshot => &[Field::SnapshotIndex],
            Rpc::TimeoutNow => &[],
        };
        own.iter().any(|field| self.fields.has(*field))
    }

    /// The message's granted, success or negated reject flag, for any kind of request.
    fn agrees(self) -> Option<bool> {
        let flag = |field| self.fields.flag(field);
        flag(Field::Granted).or(flag(Field::Success)).or(flag(Field::Reject).map(|no| !no))
    }

    /// Whether the message refers to a request. Programs with one struct for all messages write 0
    /// for none.
    fn replies(self) -> bool {
        self.fields.find(Field::InReplyTo, word).is_some_and(|id| id != "0")
    }
}

impl Memory {
    fn new(dialect: &Dialect) -> Self {
        Self { numbering: Numbering::new(dialect.first_index), ..Self::default() }
    }

    fn read(&mut self, current: CurrentMessage, meaning: Option<Meaning>) -> Option<RaftMessage> {
        if meaning.is_some() {
            let group = current.fields.find(Field::Group, word).filter(|group| group != "0");
            let group = group.unwrap_or_default();
            let first = self.group.get_or_insert_with(|| group.clone());
            if *first != group {
                return None;
            }
        }
        match meaning {
            Some(Meaning::Other) => None,
            Some(Meaning::Answer(rpc, agrees)) => self.answer(current, rpc, agrees),
            Some(Meaning::Request(rpc) | Meaning::Vague(rpc)) if self.is_answer(current, rpc) => {
                self.answer(current, rpc, None)
            }
            Some(Meaning::Vague(rpc)) if !current.asks(rpc) => None,
            Some(Meaning::Request(rpc) | Meaning::Vague(rpc)) => self.request(current, rpc),
            None if current.agrees().is_some() => {
                self.answer(current, self.replied(current)?.rpc, None)
            }
            None => None,
        }
    }

    /// Whether a message with the type of a request is the answer to one.
    fn is_answer(&self, current: CurrentMessage, rpc: Rpc) -> bool {
        match (current.asks(rpc), current.agrees()) {
            (true, None) => false,
            (false, None) => current.replies(),
            (false, Some(_)) | (true, Some(true)) => true,
            // A refusal that repeats its request, or a request with all fields of an answer.
            (true, Some(false)) if rpc.is_election() => {
                current.replies() || current.fields.names_other(Field::Candidate, current.link.0)
            }
            (true, Some(false)) => {
                current.replies() || !self.was_candidate(current.link.0, current.fields.term())
            }
        }
    }

    fn was_candidate(&self, node: u32, term: Option<u64>) -> bool {
        term.is_some_and(|term| self.elections.contains(&(term, node)))
    }

    /// The request that a message replies to.
    fn replied(&self, current: CurrentMessage) -> Option<Request> {
        let (from, to) = current.link;
        let id = current.fields.find(Field::InReplyTo, word)?;
        let request = self.requests.get(&((to, from), id))?;
        (!request.is_reused || current.fields.term() == Some(request.term)).then_some(*request)
    }

    fn request(&mut self, current: CurrentMessage, rpc: Rpc) -> Option<RaftMessage> {
        let (fields, from) = (current.fields, current.link.0);
        let term = fields.term()?;
        // A node may pass on the message of another.
        let sender = if rpc.is_election() { Field::Candidate } else { Field::Leader };
        if fields.names_other(sender, from) {
            return None;
        }
        let rpc = if rpc == Rpc::Vote && fields.is_pre_vote() { Rpc::PreVote } else { rpc };
        let mut message = match rpc {
            Rpc::Vote if fields.has_unknown_flag(true) => return None,
            Rpc::Vote | Rpc::PreVote => self.vote_request(current, rpc),
            // In other protocols every node sends heartbeats.
            Rpc::Heartbeat if !current.asks(rpc) && !self.was_candidate(from, Some(term)) => {
                return None;
            }
            Rpc::Append | Rpc::Heartbeat => self.append(current, term),
            Rpc::Snapshot => self.snapshot(current),
            Rpc::TimeoutNow => RaftMessage { kind: Kind::TimeoutNow, ..RaftMessage::default() },
        };
        message.term = term;
        let (prev, last) = (message.index, message.index + message.entries.len() as u64);
        self.remember(current, Request { rpc, term, prev, last, is_reused: false });
        Some(message)
    }

    fn remember(&mut self, current: CurrentMessage, mut request: Request) {
        if request.rpc.is_election() {
            self.canvassed.insert(current.link, request);
            self.has_pre_votes |= request.rpc == Rpc::PreVote;
        }
        if request.rpc == Rpc::Vote
            && self.elections.insert((request.term, current.link.0))
            && self.elections.len() > MAX_REMEMBERED
        {
            self.elections.pop_first();
        }
        let Some(id) = current.fields.find(Field::Id, word) else { return };
        let key = (current.link, id);
        match self.requests.get(&key) {
            // The answer may belong to either, and a pre-vote must not count as a vote.
            Some(old)
                if (old.rpc, old.term) == (Rpc::PreVote, request.term) && !self.marks_pre_votes =>
            {
                return;
            }
            Some(_) => request.is_reused = true,
            None => self.order.push_back(key.clone()),
        }
        self.requests.insert(key, request);
        if self.order.len() > MAX_REMEMBERED
            && let Some(oldest) = self.order.pop_front()
        {
            self.requests.remove(&oldest);
        }
    }

    fn vote_request(&mut self, current: CurrentMessage, rpc: Rpc) -> RaftMessage {
        let index =
            current.fields.index(Field::LastIndex).map_or(0, |index| self.numbering.last(index));
        RaftMessage {
            kind: if rpc == Rpc::Vote { Kind::Vote } else { Kind::PreVote },
            index,
            log_term: current.fields.count(Field::LastTerm).unwrap_or(0),
            transfer: current.fields.flag(Field::Transfer) == Some(true),
            ..RaftMessage::default()
        }
    }

    /// Reads an AppendEntries. If the indexes of its entries are uncertain, it counts as a
    /// heartbeat.
    fn append(&mut self, current: CurrentMessage, term: u64) -> RaftMessage {
        let fields = current.fields;
        let all = fields.find(Field::Entries, Value::as_array).map_or(&[][..], Vec::as_slice);
        let first = all.first().and_then(|entry| text::own_index(entry, current.dialect));
        let prev = fields.index(Field::PrevIndex);
        let is_omitted = self.track_omission(Field::PrevIndex, prev.is_some()) && !all.is_empty();
        let prev = prev.or(is_omitted.then_some(0));
        let log_term =
            fields.count(Field::PrevTerm).filter(|prev_term| *prev_term <= term).unwrap_or(0);
        let (has_term, commit) = (log_term > 0, fields.index(Field::Commit));
        let place = AppendPosition { prev, has_term, has_entries: !all.is_empty(), first, commit };
        let index = self.numbering.prev(place);
        let commit = commit.map_or(0, |commit| self.numbering.commit(commit));
        let Some(index) = index else {
            return RaftMessage { kind: Kind::Heartbeat, commit, ..RaftMessage::default() };
        };
        let read = |place: usize| {
            let mut entry = text::entry(&all[place], index + 1 + place as u64, current.dialect);
            // No leader has an entry of a later term: the number means something else.
            entry.term = if entry.term > term { 0 } else { entry.term };
            entry
        };
        let skipped = all.len().saturating_sub(MAX_ENTRIES);
        let log_term = match skipped.checked_sub(1) {
            Some(before) => read(before).term,
            None if index == 0 => 0,
            None => log_term,
        };
        let (index, entries) = (index + skipped as u64, (skipped..all.len()).map(read).collect());
        RaftMessage { kind: Kind::App, index, log_term, entries, commit, ..RaftMessage::default() }
    }

    fn snapshot(&self, current: CurrentMessage) -> RaftMessage {
        let index =
            current.fields.index(Field::SnapshotIndex).filter(|_| self.numbering.is_certain());
        RaftMessage {
            kind: Kind::Snap,
            index: index.map_or(0, |index| self.numbering.index(index)),
            log_term: index.and(current.fields.count(Field::SnapshotTerm)).unwrap_or(0),
            ..RaftMessage::default()
        }
    }

    /// Notes whether a message has a field. Returns whether it lacks one that earlier messages had.
    fn track_omission(&mut self, field: Field, is_there: bool) -> bool {
        if is_there {
            self.used.insert(field);
        }
        !is_there && self.used.contains(&field)
    }

    /// The value of a flag; false if it is omitted.
    fn flag(&mut self, current: CurrentMessage, field: Field) -> Option<bool> {
        let flag = current.fields.flag(field);
        let is_omitted = self.track_omission(field, flag.is_some());
        flag.or(is_omitted.then_some(false))
    }

    fn answer(
        &mut self,
        current: CurrentMessage,
        rpc: Rpc,
        agrees: Option<bool>,
    ) -> Option<RaftMessage> {
        let request =
            self.replied(current).filter(|request| request.rpc.is_election() == rpc.is_election());
        let term = current.fields.term().or(request.map(|request| request.term))?;
        let refuses = current.fields.flag(Field::Reject);
        if rpc.is_election() {
            let agrees = agrees.or_else(|| self.flag(current, Field::Granted));
            let agrees =
                agrees.or(current.agrees()).or_else(|| self.flag(current, Field::Success))?;
            let is_marked = rpc == Rpc::PreVote || current.fields.is_pre_vote();
            return self.vote(current, request, is_marked, term, agrees);
        }
        if rpc == Rpc::TimeoutNow {
            return None;
        }
        if rpc != Rpc::Append && current.agrees().is_none() {
            return Some(RaftMessage { kind: Kind::HeartbeatResp, term, ..RaftMessage::default() });
        }
        let agrees =
            agrees.or(refuses.map(|no| !no)).or_else(|| self.flag(current, Field::Success));
        let agrees = agrees.or((!current.fields.has_unknown_flag(false)).then_some(true))?;
        // Some programs answer with the term that they had before the request.
        let term = request.map_or(term, |request| term.max(request.term));
        let request = request.filter(|request| request.term == term);
        let said =
            current.fields.index(Field::Match).filter(|_| agrees && self.numbering.is_certain());
        let said = said.map(|index| self.numbering.index(index)).filter(|index| *index > 0);
        let index = match (request, said) {
            (Some(request), _) if !agrees => request.prev,
            (Some(request), None) => request.last,
            (Some(request), _) if !request.is_reused => request.last,
            (_, said) => said.unwrap_or(0),
        };
        let (kind, reject) = (Kind::AppResp, !agrees);
        Some(RaftMessage { kind, term, index, reject, ..RaftMessage::default() })
    }

    /// The answer to a request for a vote or a pre-vote, in which the voter names `term`.
    fn vote(
        &mut self,
        current: CurrentMessage,
        request: Option<Request>,
        is_marked: bool,
        term: u64,
        agrees: bool,
    ) -> Option<RaftMessage> {
        let (voter, candidate) = current.link;
        self.marks_pre_votes |= is_marked;
        let latest = request.or(self.canvassed.get(&(candidate, voter)).copied())?;
        let may_be_pre = self.has_pre_votes && !self.marks_pre_votes && request.is_none();
        let is_pre = match request {
            Some(request) => request.rpc == Rpc::PreVote,
            None => may_be_pre && (latest.rpc, latest.term) != (Rpc::Vote, term),
        };
        let (kind, term) = match (is_marked || is_pre, agrees) {
            (true, true) => (Kind::PreVoteResp, latest.term),
            // A refusal may repeat the request's term, which no node is in yet.
            (true, false) => (Kind::PreVoteResp, if term == latest.term { 0 } else { term }),
            // A vote belongs to the request's term, whatever term the answer names.
            (false, true) if request.is_some() => (Kind::VoteResp, latest.term),
            (false, true) if current.replies() || !self.was_candidate(candidate, Some(term)) => {
                return None;
            }
            (false, _) => (Kind::VoteResp, term),
        };
        Some(RaftMessage { kind, term, reject: !agrees, ..RaftMessage::default() })
    }
}
