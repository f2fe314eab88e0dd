//! Traces the steps of custom programs.
//!
//! Each step is an event, caused by its message, its request, or the step that set its timer. We
//! can't see which fields a step reads. But if a program uses the Raft paper's names for its state,
//! we assume that it follows Raft's logic, so votes cause an election win and replicas cause a
//! commit.

use std::rc::Rc;
use std::sync::Arc;

use kvorum_determinism::bounded::push_bounded;
use kvorum_raft::store::{Command, Key, Value};
use kvorum_raft::{Index, MessageKind, NodeId, Term};
use kvorum_script::Question;
use kvorum_sim::cluster::{FactKind, Machine, ProgramStep, RaftChange, RequestId, RoleKind};
use kvorum_sim::program;
use kvorum_sim::program::{ClientOp, EffectKind, ProgramValue};

use super::event::ReplayEvent;
use super::graph::{CausalDetail, CauseRef};
use super::node_causes::{
    Caused, EntryCause, KeyCause, MessageCauses, NodeCauses, ProgramMessage, first_covering,
};
use super::past::PastEvents;
use super::requests::RequestCauses;
use crate::projection::program::{index_for_node, parts_of, store_in};
use crate::view::{MAX_EXCERPT_CHARS, Part, excerpt, fields, type_of};

/// How many messages, and how many replies, we keep causes for on each node. They may have to wait
/// for an fsync before they reach the network.
const MAX_PENDING_CAUSES: usize = 512;

/// Finds the causes of one step of a program, and updates the causes of its node's state.
pub(super) struct StepTracer<'a> {
    pub(super) event: &'a ReplayEvent,
    pub(super) step: &'a ProgramStep,
    pub(super) node_causes: &'a mut NodeCauses,
    pub(super) past: &'a mut PastEvents,
    pub(super) requests: &'a RequestCauses,
}

impl StepTracer<'_> {
    /// Adds the step and its consequences to the causal graph. `new_memory` is the program's memory
    /// at the end of the whole event.
    pub(super) fn trace(mut self, new_memory: &ProgramValue) {
        let step = self.step;
        let old_memory = step.memory.clone().unwrap_or_default();
        let changed_fields = changed_fields(&old_memory, new_memory);
        let step_event = self.record_step(&changed_fields);

        let is_first_step = step.memory.is_none();
        if is_first_step {
            self.node_causes.start_program(step, &step_event);
        }
        if let Some(failure) = &step.failed {
            let fact = FactKind::Failed(step.node(), failure.clone());
            self.node_causes.stopped = Some(self.event.record_fact(fact, vec![step_event]));
            return;
        }

        for name in changed_fields {
            self.node_causes.program.fields.insert(name, Rc::clone(&step_event));
        }
        self.update_term_and_vote(&step_event);
        self.count_vote_or_ack(&old_memory, new_memory, &step_event);

        // The step's output is attributed to its last change to the Raft state, if it made any.
        let mut output_cause = Rc::clone(&step_event);
        for change in raft_changes(step) {
            if let Some(change_event) = self.trace_raft_change(change, &step_event) {
                output_cause = change_event;
            }
        }
        self.trace_effects(&output_cause);
        if old_memory.get("store") != new_memory.get("store") {
            self.node_causes.record_store_changes(&old_memory, new_memory, &output_cause);
        }
    }

    /// Adds the step itself to the causal graph.
    fn record_step(&mut self, changed_fields: &[Arc<str>]) -> CauseRef {
        let detail = CausalDetail::Step {
            node: self.step.node(),
            is_timer: matches!(self.step.event, program::Event::Timer { .. }),
            words: describe_step(self.event, self.step, changed_fields),
        };
        let causes = self.take_step_causes();
        self.event.record(detail, causes)
    }

    /// Collects the direct causes of the step. If those include the node's last stop or a forced
    /// timeout, that event is used up.
    fn take_step_causes(&mut self) -> Vec<CauseRef> {
        let event = self.event;
        let mut causes = Vec::new();

        match &self.step.event {
            program::Event::Start { .. } => {
                let start = event.last_fact.clone().or_else(|| event.trigger_causes().pop());
                causes.extend(self.node_causes.stopped.take());
                causes.extend(start);
            }
            program::Event::Timer { name } => {
                // An election starts because no message arrived, so the step that happened to set
                // the timer doesn't explain it.
                let is_election = self.step.after.role == Some(RoleKind::Candidate);
                if !is_election {
                    causes.extend(self.node_causes.program.timers.get(name).cloned());
                }
                causes.extend(self.node_causes.forced_timeout.take());
            }
            _ => causes = event.trigger_causes(),
        }
        causes
    }

    /// Updates the node's causes if the step changed its term or cleared its vote.
    fn update_term_and_vote(&mut self, step_event: &CauseRef) {
        let term = self.step.after.current_term.unwrap_or_default();
        if term != self.node_causes.term.value {
            self.node_causes.set_term(term, step_event);
        }
        if self.step.after.voted_for.is_none() {
            self.node_causes.vote = None;
        }
    }

    /// If the step counted a vote or an acknowledgment, remembers it as a cause of a later election
    /// win or commit.
    fn count_vote_or_ack(
        &mut self,
        old_memory: &ProgramValue,
        new_memory: &ProgramValue,
        step_event: &CauseRef,
    ) {
        let Some((kind, sender, message)) = self.step.received() else { return };

        // If the memory didn't change, the program ignored the vote.
        let is_granted_vote = kind == MessageKind::RequestVoteResponse
            && self.step.layout().messages.consents(message) == Some(true);
        if is_granted_vote && old_memory != new_memory {
            self.node_causes.votes_received.push(Rc::clone(step_event));
        }

        let old_match_index = index_for_node(old_memory, "matchIndex", sender);
        let new_match_index = index_for_node(new_memory, "matchIndex", sender);
        if new_match_index > old_match_index
            && let Some(index) = new_match_index.and_then(Index::new)
        {
            self.node_causes.acks.entry(sender).or_default().push(Caused::new(index, step_event));
        }
    }

    /// Traces a change that the step made to the program's Raft state. Returns the change's event
    /// if it can explain the messages and replies that the step sends.
    fn trace_raft_change(&mut self, change: RaftChange, step_event: &CauseRef) -> Option<CauseRef> {
        let event = self.event;
        let node = self.step.node();
        // Every change is caused by the step, in addition to any causes of its own.
        let record_change = |mut causes: Vec<CauseRef>| {
            causes.push(Rc::clone(step_event));
            event.record_fact(FactKind::Shifted(node, change), causes)
        };

        match change {
            RaftChange::Became { role, term } => {
                Some(self.trace_role_change(role, term, record_change))
            }
            RaftChange::Voted { candidate, term } => {
                // A candidate's messages follow from starting the election, not from its own vote.
                let vote = self.trace_vote(candidate, term, record_change);
                if candidate == node { None } else { Some(vote) }
            }
            RaftChange::Deleted { first, .. } => {
                self.node_causes.truncate(Index::new(first)?);
                let truncation = record_change(Vec::new());
                self.node_causes.last_truncation = Some(Rc::clone(&truncation));
                Some(truncation)
            }
            RaftChange::Appended { first, last, .. } => {
                self.trace_append(first, last, record_change)
            }
            RaftChange::Committed { last, .. } => {
                Some(self.trace_commit(Index::new(last)?, record_change))
            }
        }
    }

    /// Traces a program changing its role. Becoming leader is caused by the votes that it counted.
    fn trace_role_change(
        &mut self,
        role: RoleKind,
        term: Term,
        record_change: impl Fn(Vec<CauseRef>) -> CauseRef,
    ) -> CauseRef {
        let is_leader = role == RoleKind::Leader;
        let causes = if is_leader { self.node_causes.votes_received.clone() } else { Vec::new() };
        let role_change = record_change(causes);

        self.node_causes.set_role(&role_change, is_leader);
        if is_leader {
            self.past.record_leader(term, self.step.node(), &role_change);
        }
        role_change
    }

    /// Traces a program voting for `candidate`. If it has already voted for someone else in this
    /// term, the causes include that vote and any restart that made the program forget it.
    fn trace_vote(
        &mut self,
        candidate: NodeId,
        term: Term,
        record_change: impl Fn(Vec<CauseRef>) -> CauseRef,
    ) -> CauseRef {
        let voter = self.step.node();
        let mut causes = Vec::new();
        if let Some(first_vote) = self.past.conflicting_vote(voter, term, candidate) {
            causes.extend(self.node_causes.startup_since(first_vote).cloned());
            causes.push(Rc::clone(first_vote));
        }
        let vote = record_change(causes);

        self.node_causes.vote = Some(Caused::new(candidate, &vote));
        self.past.record_vote(voter, term, candidate, &vote);
        vote
    }

    /// Traces a program appending the entries from `first` through `last`, and returns the event
    /// for the last one. An entry that came in a message is caused by the sender's copy.
    fn trace_append(
        &mut self,
        first: u64,
        last: u64,
        record_change: impl Fn(Vec<CauseRef>) -> CauseRef,
    ) -> Option<CauseRef> {
        // Work backward, because the last entry in the message is the last one appended.
        let mut sent_entries =
            self.event.incoming.iter().flat_map(|message| message.entries.iter().rev());
        let log_entries = self.step.after.comparable_log().iter().rev();

        for (index, entry) in (first..=last).rev().zip(log_entries) {
            let senders_copy = sent_entries.next().map(|sent| Rc::clone(&sent.cause));
            let append = record_change(Vec::from_iter(senders_copy));
            self.node_causes.insert_entry(Index::new(index)?, EntryCause::new(entry, &append));
        }
        self.node_causes.entry_cause(Index::new(last)?).cloned()
    }

    /// Traces a program advancing its commit index. This is caused by its own copy of the entry,
    /// plus the acknowledgments on a leader or the leader's commit on a follower.
    fn trace_commit(
        &mut self,
        commit_index: Index,
        record_change: impl Fn(Vec<CauseRef>) -> CauseRef,
    ) -> CauseRef {
        let mut causes = Vec::new();
        for acks in self.node_causes.acks.values() {
            causes.extend(first_covering(acks, commit_index).cloned());
        }
        causes.extend(self.event.incoming_causes(|message| &message.commit));
        causes.extend(self.node_causes.entry_cause(commit_index).cloned());
        let commit = record_change(causes);

        let newly_committed = Index::after(self.step.before.commit_index)..=commit_index;
        for (index, _) in self.node_causes.entries.range(newly_committed) {
            self.past.record_commit(*index, self.step.node(), &commit);
            self.past.record_program_commit(*index, &self.step.after);
        }
        self.node_causes.record_commit(commit_index, &commit);
        commit
    }

    /// Stores the causes of the step's timers, messages, and replies until they take effect.
    fn trace_effects(&mut self, cause: &CauseRef) {
        let step = self.step;
        for effect in &step.effects {
            match &effect.kind {
                EffectKind::SetTimer { name, .. } => {
                    // A periodic timer keeps its original cause, or its chain would grow forever.
                    let resets_itself = match &step.event {
                        program::Event::Timer { name: fired } => fired == name,
                        _ => false,
                    };
                    if !resets_itself {
                        self.node_causes.program.timers.insert(Arc::clone(name), Rc::clone(cause));
                    }
                }
                EffectKind::Send { to, message } => {
                    let mut causes = self.node_causes.program_message_causes(message, cause);
                    causes.source_line = Some(effect.line);

                    let sent = ProgramMessage { to: *to, body: message.clone(), causes };
                    push_bounded(&mut self.node_causes.program.sent, sent, MAX_PENDING_CAUSES);
                }
                EffectKind::Reply { id, .. } => self.trace_reply(RequestId(*id), cause),
                _ => {}
            }
        }
    }

    /// Stores the causes of a reply to a client until the reply reaches the network. Besides
    /// `cause`, they include the request and the last write to its key.
    fn trace_reply(&mut self, id: RequestId, cause: &CauseRef) {
        let Some(request) = self.requests.pending.get(&id) else { return };

        // If the key has no write, that may be because a restart lost it.
        let last_write = request.operation.key().and_then(|key| self.node_causes.key_cause(key));
        let restart =
            self.node_causes.startup.last().filter(|start| start.position.instant.events > 0);

        let mut causes = vec![Rc::clone(cause)];
        causes.extend(request.last_attempt.clone());
        causes.extend(last_write.or(restart).cloned());

        let replies = &mut self.node_causes.program.replies;
        replies.insert(id, causes);
        if replies.len() > MAX_PENDING_CAUSES {
            replies.pop_first();
        }
    }
}

/// The names of the fields that were added to a program's memory or changed their value.
fn changed_fields(old_memory: &ProgramValue, new_memory: &ProgramValue) -> Vec<Arc<str>> {
    fields(new_memory)
        .iter()
        .filter(|(name, value)| old_memory.get(name) != Some(value))
        .map(|(name, _)| Arc::clone(name))
        .collect()
}

/// The changes that a step made to the program's Raft state. A vote counts as soon as it's sent,
/// even if the program didn't store it.
fn raft_changes(step: &ProgramStep) -> Vec<RaftChange> {
    let mut changes = step.shifts();
    for (_, term, candidate) in step.votes() {
        let vote = RaftChange::Voted { candidate, term };
        let is_stored = step.after.voted_for == Some(candidate);
        if !is_stored && !changes.contains(&vote) {
            changes.push(vote);
        }
    }
    changes
}

/// Describes a step in one sentence, which says what it handled and which fields it updated.
fn describe_step(event: &ReplayEvent, step: &ProgramStep, changed_fields: &[Arc<str>]) -> String {
    let node = step.node();
    let handled = match &step.event {
        program::Event::Start { .. } => return format!("{node}'s program starts."),
        program::Event::Timer { name } => {
            format!("{node} handles its `{}` timer", excerpt(name, MAX_EXCERPT_CHARS))
        }
        program::Event::Receive { from, message } => {
            let name = type_of(message).unwrap_or_else(|| excerpt(message, MAX_EXCERPT_CHARS));
            let origin = describe_message_origin(event, step);
            format!("{node} receives `{name}` from {from}{origin}")
        }
        program::Event::Request { wanted: ClientOp::Read(key), .. } => {
            format!("{node} receives `get {}`", key.shown())
        }
        program::Event::Request { wanted: ClientOp::Write(command), .. } => {
            format!("{node} receives `{command}`")
        }
    };

    if changed_fields.is_empty() {
        return format!("{handled}.");
    }
    let field_list = excerpt(&changed_fields.join(", "), MAX_EXCERPT_CHARS);
    format!("{handled} and updates `{field_list}`.")
}

/// A suffix such as ` (sent on line 12)` that says which code sent the incoming message. It's empty
/// if the line is unknown, which includes line 0.
fn describe_message_origin(event: &ReplayEvent, step: &ProgramStep) -> String {
    match event.incoming.as_ref().and_then(|message| message.source_line) {
        None | Some(0) => String::new(),
        Some(line) if step.source.module().is_none() => format!(" (sent on line {line})"),
        Some(line) => format!(" (sent in {})", step.source.place(line)),
    }
}

impl NodeCauses {
    /// Resets the causes when a program starts. A term, vote, or entry that it restored from disk
    /// keeps its original cause, and everything else is attributed to the `start` step.
    fn start_program(&mut self, step: &ProgramStep, start: &CauseRef) {
        let mut previous = std::mem::replace(self, Self::new(start));
        let has_saved_state = matches!(step.event, program::Event::Start { saved: Some(_) });
        if !has_saved_state {
            previous = Self::new(start);
        }

        let restored = &step.after;
        self.term.value = restored.current_term.unwrap_or_default();
        self.vote = restored.voted_for.map(|candidate| Caused::new(candidate, start));
        if previous.term.value == self.term.value {
            self.term = previous.term;
            if let Some(previous_vote) = previous.vote
                && Some(previous_vote.value) == restored.voted_for
            {
                self.vote = Some(previous_vote);
            }
        }

        for (index, entry) in (1..).filter_map(Index::new).zip(restored.comparable_log()) {
            let original = previous.entries.remove(&index).filter(|old| old.term == entry.term);
            self.insert_entry(index, original.unwrap_or_else(|| EntryCause::new(entry, start)));
        }
        if let Some(commit_index) = restored.commit_index {
            self.commits.insert(commit_index, Rc::clone(start));
        }
    }

    /// Compares the program's store before and after a step, and records `cause` as the last write
    /// to each key that differs.
    fn record_store_changes(
        &mut self,
        old_memory: &ProgramValue,
        new_memory: &ProgramValue,
        cause: &CauseRef,
    ) {
        // Both stores are sorted lists of key-value pairs.
        let old_store = store_in(old_memory).unwrap_or_default();
        let new_store = store_in(new_memory).unwrap_or_default();
        let removed_pairs = old_store.iter().filter(|pair| new_store.binary_search(pair).is_err());
        let added_pairs = new_store.iter().filter(|pair| old_store.binary_search(pair).is_err());

        // An updated key shows up as both a deletion and a write, so the writes must come last.
        let deletions = removed_pairs
            .filter_map(|(key, _)| Some(Command::Delete { key: Key::new(*key).ok()? }));
        let writes = added_pairs.filter_map(|(key, value)| {
            Some(Command::Set { key: Key::new(*key).ok()?, value: Value::new(*value).ok()? })
        });
        for command in deletions.chain(writes) {
            let key = command.key().clone();
            let write = KeyCause { cause: Rc::clone(cause), command: Rc::new(command) };
            Rc::make_mut(&mut self.keys).insert(key, write);
        }
    }

    /// Works out the causes of a message that a program is sending. If the message uses the Raft
    /// paper's field names, they include the causes of its entries and its commit index.
    fn program_message_causes(&self, message: &ProgramValue, sending: &CauseRef) -> MessageCauses {
        let index_field = |name| Index::new(message.get(name)?.as_whole()?);

        let first_index = Index::after(index_field("prevLogIndex"));
        let entry_list = message.get("entries").and_then(ProgramValue::as_list);
        let entry_count = entry_list.map_or(0, |entries| entries.len());
        let entries = self.entries.range(first_index..).take(entry_count);

        MessageCauses {
            sending: Some(Rc::clone(sending)),
            term: Some(Rc::clone(&self.term.cause)),
            leadership: self.is_leader.then(|| Rc::clone(&self.role)),
            entries: entries.map(|(_, entry)| entry.clone()).collect(),
            commit: index_field("leaderCommit").and_then(|index| self.commit_cause(index)).cloned(),
            ..MessageCauses::default()
        }
    }
}

/// If a node runs a custom program that doesn't have the state that `question` asks about, returns
/// a sentence that tells the user so.
pub(super) fn explain_missing_state(machine: &Machine, question: &Question) -> Option<String> {
    // The built-in Raft always has every part of the state.
    machine.program()?;

    let required_part = match question {
        Question::Role(_) | Question::Broken(_) => return None,
        Question::Field(..) => None,
        Question::Term(_) => Some(Part::Term),
        Question::Vote(_) => Some(Part::Vote),
        Question::Commit(_) => Some(Part::Commit),
        Question::Entry(..) => Some(Part::Log),
        Question::Key(..) => Some(Part::Store),
    };

    let node = machine.id();
    if machine.memory().is_none() {
        return Some(format!("{node} is down, so its program has no state in memory."));
    }
    if let Some(part) = required_part
        && !parts_of(machine).has(part)
    {
        return Some(format!("{node}'s program has no `{}` field.", part.field()));
    }
    None
}
