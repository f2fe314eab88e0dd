//! The causes of the steps of programs.
//!
//! Each step is an event, caused by its message, its request, or the step that set its timer. The
//! fields that a step reads are unknown. But if a memory uses the Raft paper's names, Raft's logic
//! applies: votes cause a leadership, and replicas cause a commit.

use std::rc::Rc;
use std::sync::Arc;

use kvorum_determinism::bounded::push_bounded;
use kvorum_raft::store::{Command, Key, Value};
use kvorum_raft::{Index, MessageKind};
use kvorum_script::Question;
use kvorum_sim::cluster::{FactKind, ProgramStep, RaftChange, RequestId, RoleKind, Server};
use kvorum_sim::program;
use kvorum_sim::program::{ClientOp, EffectKind, ProgramValue};

use super::event::Event;
use super::graph::{CausalDetail, CauseRef};
use super::node_causes::{EntryCause, KeyCause, NodeCauses, SentMessageCauses, first_covering};
use super::past::PastEvents;
use super::requests::{PendingRequest, RequestCauses};
use crate::projection::program::{index_for, parts_of, store_in};
use crate::view::{MAX_EXCERPT_CHARS, Part, excerpt, fields, type_of};

/// How many of a node's latest messages, and of its answers, keep their causes while they may be
/// waiting for an fsync.
const MAX_PENDING_CAUSES: usize = 512;

/// Finds the causes of one step of a program, and updates the causes of its node's state.
pub(super) struct StepTracer<'a> {
    pub(super) event: &'a Event,
    pub(super) step: &'a ProgramStep,
    pub(super) state: &'a mut NodeCauses,
    pub(super) past: &'a mut PastEvents,
    pub(super) requests: &'a RequestCauses,
}

impl StepTracer<'_> {
    /// Adds the step. `memory` is the node's memory after the whole event.
    pub(super) fn trace(mut self, memory: &ProgramValue) {
        let (event, step, notes) = (self.event, self.step, &mut *self.state);
        let node = step.node();
        let before = step.memory.clone().unwrap_or_default();
        let changed = fields(memory).iter().filter(|(name, value)| before.get(name) != Some(value));
        let changed: Vec<Arc<str>> = changed.map(|(name, _)| Arc::clone(name)).collect();
        let is_timer = matches!(step.event, program::Event::Timer { .. });
        let detail = CausalDetail::Step { node, is_timer, words: words(event, step, &changed) };
        let why = event.record(detail, causes_of(event, step, notes));
        if step.memory.is_none() {
            notes.start_program(step, &why);
        }
        if let Some(failure) = &step.failed {
            notes.stopped =
                Some(event.record_fact(FactKind::Failed(node, failure.clone()), vec![why]));
            return;
        }
        notes.program.fields.extend(changed.into_iter().map(|name| (name, Rc::clone(&why))));
        notes.count(step, (&before, memory), &why);
        let mut last = Rc::clone(&why);
        let mut shifts = step.shifts();
        // A vote counts once it is sent, even if the memory does not have it.
        for (_, term, candidate) in step.votes() {
            let vote = RaftChange::Voted { candidate, term };
            if step.after.voted_for != Some(candidate) && !shifts.contains(&vote) {
                shifts.push(vote);
            }
        }
        for shift in shifts {
            last = self.add_shift(shift, &why).unwrap_or(last);
        }
        self.note_effects(&last);
        if before.get("store") != memory.get("store") {
            self.state.note_keys((&before, memory), &last);
        }
    }

    /// Adds a change that the step `by` has made.
    fn add_shift(&mut self, shift: RaftChange, by: &CauseRef) -> Option<CauseRef> {
        let (event, step, notes) = (self.event, self.step, &mut *self.state);
        let (node, sent) = (step.node(), event.sent_message.as_ref());
        let record = |mut causes: Vec<CauseRef>| {
            causes.push(Rc::clone(by));
            event.record_fact(FactKind::Shifted(node, shift), causes)
        };
        match shift {
            RaftChange::Became { stance, term } => {
                let leads = stance == RoleKind::Leader;
                let why = record(if leads { notes.grants.clone() } else { Vec::new() });
                notes.takes_role(&why, leads);
                if leads {
                    self.past.led(term, node, &why);
                }
                Some(why)
            }
            RaftChange::Voted { candidate, term } => {
                // A second vote in a term: the first one, and a restart between them.
                let first = self.past.other_vote(node, term, candidate).cloned();
                let is_between =
                    |why: &&CauseRef| first.as_ref().is_some_and(|first| first.number < why.number);
                let causes = notes.began.iter().filter(is_between).chain(&first).cloned().collect();
                let why = record(causes);
                notes.vote = Some((candidate, Rc::clone(&why)));
                self.past.voted(node, term, candidate, &why);
                (candidate != node).then_some(why)
            }
            RaftChange::Deleted { first, .. } => {
                notes.truncate(Index::new(first)?);
                notes.truncated = Some(record(Vec::new()));
                notes.truncated.clone()
            }
            RaftChange::Appended { first, last, .. } => {
                // The last entry that was sent is the last one that is appended.
                let mut origins = sent.iter().flat_map(|sent| sent.entries.iter().rev());
                for (index, entry) in
                    (first..=last).rev().zip(step.after.comparable_log().iter().rev())
                {
                    let origin = origins.next().map(|origin| Rc::clone(&origin.why));
                    let why = record(Vec::from_iter(origin));
                    notes.add(Index::new(index)?, EntryCause::new(entry, &why));
                }
                notes.entry(Index::new(last)?).cloned()
            }
            RaftChange::Committed { last, .. } => {
                let last = Index::new(last)?;
                let copies = notes.acks.values().filter_map(|acks| first_covering(acks, last));
                let leader_commit = sent.and_then(|sent| sent.commit.as_ref());
                let causes = copies.chain(leader_commit).chain(notes.entry(last));
                let why = record(causes.cloned().collect());
                for (index, _) in notes.entries.range(Index::after(step.before.commit_index)..=last)
                {
                    self.past.committed(*index, node, &why);
                    self.past.committed_entry(*index, &step.after);
                }
                notes.committed(last, &why);
                Some(why)
            }
        }
    }

    /// Keeps the causes of the step's timers, messages and answers.
    fn note_effects(&mut self, why: &CauseRef) {
        let (step, notes) = (self.step, &mut *self.state);
        for effect in &step.effects {
            match &effect.does {
                EffectKind::SetTimer { name, .. }
                    if !matches!(
                        &step.event,
                        program::Event::Timer { name: own } if own == name
                    ) =>
                {
                    notes.program.timers.insert(Arc::clone(name), Rc::clone(why));
                }
                EffectKind::Send { to, message } => {
                    let sent = SentMessageCauses {
                        line: Some(effect.line),
                        ..notes.causes_of_message(message, why)
                    };
                    let sent = (*to, message.clone(), sent);
                    push_bounded(&mut notes.program.sent, sent, MAX_PENDING_CAUSES);
                }
                EffectKind::Reply { id, .. } => {
                    let request = self.requests.pending.get(&RequestId(*id));
                    let Some(PendingRequest { operation, sent, .. }) = request else { continue };
                    let read =
                        operation.key().and_then(|key| notes.keys.get(key)).map(|key| &key.why);
                    // A key can be missing because a restart has lost it.
                    let lost = notes.began.last().filter(|start| start.position.instant.events > 0);
                    let causes =
                        [why].into_iter().chain(sent).chain(read.or(lost)).cloned().collect();
                    notes.program.replies.insert(RequestId(*id), causes);
                    if notes.program.replies.len() > MAX_PENDING_CAUSES {
                        notes.program.replies.pop_first();
                    }
                }
                _ => {}
            }
        }
    }
}

fn causes_of(event: &Event, step: &ProgramStep, notes: &mut NodeCauses) -> Vec<CauseRef> {
    match &step.event {
        program::Event::Start { .. } => {
            let started = event.last.clone().or_else(|| event.causes().pop());
            notes.stopped.take().into_iter().chain(started).collect()
        }
        // An election starts because nothing has arrived, so the step that set its timer explains
        // nothing.
        program::Event::Timer { name } => {
            let is_election = step.after.stance == Some(RoleKind::Candidate);
            let set = notes.program.timers.get(name).filter(|_| !is_election);
            set.cloned().into_iter().chain(notes.forced_timeout.take()).collect()
        }
        _ => event.causes(),
    }
}

/// The sentence of a step.
fn words(event: &Event, step: &ProgramStep, changed: &[Arc<str>]) -> String {
    let node = step.node();
    let begin = match &step.event {
        program::Event::Start { .. } => return format!("{node}'s program starts."),
        program::Event::Timer { name } => {
            format!("{node} handles its `{}` timer", excerpt(name, MAX_EXCERPT_CHARS))
        }
        program::Event::Receive { from, message } => {
            let name = type_of(message).unwrap_or_else(|| excerpt(message, MAX_EXCERPT_CHARS));
            let line = event.sent_message.as_ref().and_then(|sent| sent.line);
            let line = match (line.filter(|line| *line > 0), step.source.module()) {
                (None, _) => String::new(),
                (Some(line), None) => format!(" (sent on line {line})"),
                (Some(line), Some(_)) => format!(" (sent in {})", step.source.place(line)),
            };
            format!("{node} receives `{name}` from {from}{line}")
        }
        program::Event::Request { wanted: ClientOp::Read(key), .. } => {
            format!("{node} receives `get {key}`")
        }
        program::Event::Request { wanted: ClientOp::Write(command), .. } => {
            format!("{node} receives `{command}`")
        }
    };
    match changed {
        [] => format!("{begin}."),
        _ => format!("{begin} and updates `{}`.", excerpt(&changed.join(", "), MAX_EXCERPT_CHARS)),
    }
}

impl NodeCauses {
    /// Registers a start: only the term, the vote and the entries that the program has restored
    /// keep their causes.
    fn start_program(&mut self, step: &ProgramStep, why: &CauseRef) {
        let mut old = std::mem::replace(self, Self::new(why));
        if !matches!(step.event, program::Event::Start { saved: Some(_) }) {
            old = Self::new(why);
        }
        let shown = &step.after;
        self.term.0 = shown.current_term.unwrap_or_default();
        self.vote = shown.voted_for.map(|vote| (vote, Rc::clone(why)));
        if old.term.0 == self.term.0 {
            self.term = old.term;
            self.vote =
                old.vote.filter(|(vote, _)| Some(*vote) == shown.voted_for).or(self.vote.take());
        }
        for (index, entry) in (1..).filter_map(Index::new).zip(shown.comparable_log().iter()) {
            let known = old.entries.remove(&index).filter(|known| known.term == entry.term);
            self.add(index, known.unwrap_or_else(|| EntryCause::new(entry, why)));
        }
        self.commits.extend(shown.commit_index.map(|index| (index, Rc::clone(why))));
    }

    /// Records a new term, and a vote or an acknowledgment that the step received.
    fn count(
        &mut self,
        step: &ProgramStep,
        (before, after): (&ProgramValue, &ProgramValue),
        why: &CauseRef,
    ) {
        let term = step.after.current_term.unwrap_or_default();
        if term != self.term.0 {
            self.enters(term, why);
        }
        self.vote.take_if(|_| step.after.voted_for.is_none());
        let Some((kind, from, message)) = step.received() else { return };
        let is_granted = kind == MessageKind::RequestVoteResponse
            && step.layout().messages.consents(message) == Some(true);
        if is_granted && before != after {
            self.grants.push(Rc::clone(why));
        }
        let [had, has] = [before, after].map(|memory| index_for(memory, "matchIndex", from));
        if let Some(last) = has.filter(|_| has > had).and_then(Index::new) {
            self.acks.entry(from).or_default().push((last, Rc::clone(why)));
        }
    }

    /// Registers the keys whose values differ between two memories.
    fn note_keys(&mut self, (before, after): (&ProgramValue, &ProgramValue), why: &CauseRef) {
        let [before, after] = [before, after].map(|memory| store_in(memory).unwrap_or_default());
        let gone = before.iter().filter(|pair| after.binary_search(pair).is_err());
        let gone = gone.filter_map(|(key, _)| Some(Command::Delete { key: Key::new(*key).ok()? }));
        let new = after.iter().filter(|pair| before.binary_search(pair).is_err());
        let new = new.filter_map(|(key, value)| {
            Some(Command::Set { key: Key::new(*key).ok()?, value: Value::new(*value).ok()? })
        });
        for command in gone.chain(new) {
            let key = command.key().clone();
            Rc::make_mut(&mut self.keys)
                .insert(key, KeyCause { why: Rc::clone(why), command: Rc::new(command) });
        }
    }

    fn causes_of_message(&self, message: &ProgramValue, why: &CauseRef) -> SentMessageCauses {
        let index = |name| message.get(name).and_then(ProgramValue::as_whole).and_then(Index::new);
        let count =
            message.get("entries").and_then(ProgramValue::as_list).map_or(0, <[ProgramValue]>::len);
        let entries = self.entries.range(Index::after(index("prevLogIndex"))..).take(count);
        SentMessageCauses {
            main: Some(Rc::clone(why)),
            term: Some(Rc::clone(&self.term.1)),
            leads: self.leads.then(|| Rc::clone(&self.role)),
            entries: entries.map(|(_, entry)| entry.clone()).collect(),
            commit: index("leaderCommit").and_then(|index| self.commit_of(index)).cloned(),
            ..SentMessageCauses::default()
        }
    }
}

/// An error sentence, if the question asks for state that the node's program does not have.
pub(super) fn refusal(server: &Server, question: &Question) -> Option<String> {
    server.program()?;
    let node = server.id();
    let part = match question {
        Question::Role(_) | Question::Broken(_) => return None,
        Question::Field(..) => None,
        Question::Term(_) => Some(Part::Term),
        Question::Vote(_) => Some(Part::Vote),
        Question::Commit(_) => Some(Part::Commit),
        Question::Entry(..) => Some(Part::Log),
        Question::Key(..) => Some(Part::Store),
    };
    if server.memory().is_none() {
        return Some(format!("{node} is down, so its program has no state in memory."));
    }
    let missing = part.filter(|part| !parts_of(server).has(*part))?;
    Some(format!("{node}'s program has no `{}` field.", missing.field()))
}
