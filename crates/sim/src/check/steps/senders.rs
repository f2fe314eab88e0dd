//! Traces harm back to the message that caused it, so that the report blames the sender rather than
//! the node that believed it.
//!
//! A step that sends a message contradicting its own state is only a *suspect* at first. It becomes
//! the wrong step when the message harms another node by making it accept entries that the leader
//! doesn't have, vote for an outdated log, or commit too much.

use std::sync::Arc;

use kvorum_program::layout::MessageField;
use kvorum_program::{Event, ProgramValue};
use kvorum_raft::{Index, MessageKind, NodeId, Term, count};

use super::entries::{ReceivedAppend, last_term_and_index, term_at};
use super::misstep::Misstep;
use super::{Blame, Finding, Mistake, Timestamp, is_majority, witness};
use crate::cluster::ProgramStep;

const MAX_SUSPECTS: usize = 32;

#[derive(Clone, Debug, Default)]
pub(super) struct Suspects {
    /// The most recent suspects, oldest first.
    recent: Vec<Arc<Suspect>>,
}

/// A step that sent or accepted a questionable message, which may cause harm later.
#[derive(Clone, Debug)]
struct Suspect {
    when: Timestamp,
    step: ProgramStep,
    suspicion: Suspicion,
    /// The node that the step sent `message` to, or received it from.
    peer: NodeId,
    message: ProgramValue,
    blame: Blame,
    /// For [`Suspicion::AckedWholeLog`], the step in which the leader handled the response.
    leader_step: Option<ProgramStep>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Suspicion {
    /// An AppendEntries message doesn't match the sender's log.
    WrongEntries,
    /// An AppendEntries message has a higher commit index than its sender does.
    InflatedCommitIndex,
    /// A RequestVote message makes the sender's log look more up to date than it is.
    InflatedLastEntry,
    /// A successful response contains the length of the follower's log, even though only the first
    /// `verified_len` entries are known to match the leader's.
    AckedWholeLog { verified_len: u64 },
    /// A leader handled a successful response from this earlier term.
    StaleResponse(Term),
}

impl Suspects {
    /// Remembers any suspicious messages that a step sends or receives.
    pub(super) fn observe(&mut self, when: Timestamp, step: &ProgramStep) {
        let mut add_suspect = |suspicion, peer, message: &ProgramValue, blame| {
            if self.recent.len() == MAX_SUSPECTS {
                self.recent.remove(0);
            }
            self.recent.push(Arc::new(Suspect {
                when,
                step: step.clone(),
                suspicion,
                peer,
                message: message.clone(),
                blame,
                leader_step: None,
            }));
        };

        for (effect_index, kind, to, message) in step.sent() {
            if let Some(suspicion) = inspect_sent_message(step, kind, message) {
                add_suspect(suspicion, to, message, Blame::Effect(effect_index));
            }
        }
        if let Some((MessageKind::AppendEntriesResponse, from, response)) = step.received()
            && let Some(suspicion) = inspect_received_response(step, response)
        {
            add_suspect(suspicion, from, response, Blame::FirstChange);
        }

        self.record_leader_step(step);
    }

    /// If `step` handles a response that acknowledged too much, attaches it to that suspect. We can
    /// then rerun the step later to see whether the leader believed the response.
    fn record_leader_step(&mut self, step: &ProgramStep) {
        let Some(position) = self.position_of_sender(step) else { return };
        let suspect = &mut self.recent[position];
        if matches!(suspect.suspicion, Suspicion::AckedWholeLog { .. }) {
            Arc::make_mut(suspect).leader_step = Some(step.clone());
        }
    }

    /// If a suspect sent the message that `step` handles, returns that suspect's position.
    fn position_of_sender(&self, step: &ProgramStep) -> Option<usize> {
        let Event::Receive { from, message } = &step.event else { return None };
        self.recent.iter().rposition(|suspect| {
            suspect.step.node() == *from
                && suspect.peer == step.node()
                && suspect.message == *message
        })
    }

    /// If `step` was harmed by a false message, returns a finding that blames the step that sent
    /// it. `count_copies` returns the number of nodes that have saved an entry.
    pub(super) fn find_misleading_sender(
        &self,
        step: &ProgramStep,
        count_copies: impl Fn(Index, Term) -> Option<usize>,
    ) -> Option<Finding> {
        let suspect = &self.recent[self.position_of_sender(step)?];
        let sender = &suspect.step;

        let misstep = match suspect.suspicion {
            Suspicion::WrongEntries => confirm_wrong_entries(sender, step)?,
            Suspicion::InflatedCommitIndex => confirm_wrong_commit(sender, step, count_copies)?,
            Suspicion::InflatedLastEntry => confirm_undeserved_vote(sender, step)?,
            // These only do harm once the leader commits. See `find_miscounted_response`.
            Suspicion::AckedWholeLog { .. } | Suspicion::StaleResponse(_) => return None,
        };
        Some(suspect.to_finding(misstep))
    }

    /// Looks for the response that made a leader commit `index` without a majority in
    /// `commit_step`. `lacks_entry` says whether a node is missing the entry at that index.
    pub(super) fn find_miscounted_response(
        &self,
        commit_step: &ProgramStep,
        index: Index,
        lacks_entry: impl Fn(NodeId) -> bool,
    ) -> Option<Finding> {
        for suspect in self.recent.iter().rev() {
            if suspect.step.after.current_term == commit_step.after.current_term
                && let Some(misstep) =
                    suspect.explain_unsafe_commit(commit_step.node(), index, &lacks_entry)
            {
                return Some(suspect.to_finding(misstep));
            }
        }
        None
    }
}

impl Suspect {
    /// If this suspect is the reason that `leader` committed `index` without a majority, returns
    /// its mistake. `lacks_entry` says whether a node is missing the entry at that index.
    fn explain_unsafe_commit(
        &self,
        leader: NodeId,
        index: Index,
        lacks_entry: impl Fn(NodeId) -> bool,
    ) -> Option<Misstep> {
        let step = &self.step;
        match self.suspicion {
            Suspicion::StaleResponse(term) => {
                if step.node() != leader || !lacks_entry(self.peer) {
                    return None;
                }

                // If the leader's memory didn't change, it correctly ignored the response.
                let memory = witness::memory_after(step, &step.event)?;
                if step.memory.as_ref() == Some(&memory) {
                    return None;
                }
                Some(Misstep::OutdatedResponse { from: self.peer, term, index })
            }
            Suspicion::AckedWholeLog { verified_len } => {
                let log_len = step.after.log.len() as u64;
                let is_unverified_entry = verified_len < index.get() && index.get() <= log_len;
                if !is_unverified_entry || !lacks_entry(step.node()) {
                    return None;
                }

                let leader_step = self.leader_step.as_ref()?;
                if leader_step.node() != leader
                    || !relies_on_log_len(leader_step, log_len, verified_len)
                {
                    return None;
                }
                Some(Misstep::Overconfirmed { compared: verified_len, index })
            }
            _ => None,
        }
    }

    fn to_finding(&self, misstep: Misstep) -> Finding {
        Finding::new(self.when, &self.step, Mistake::new(misstep, self.blame))
    }
}

/// Returns the sender's mistake if its AppendEntries message left the receiver with an entry that
/// the sender doesn't have.
fn confirm_wrong_entries(sender: &ProgramStep, receiver: &ProgramStep) -> Option<Misstep> {
    let append = ReceivedAppend::from_step(receiver)?;
    if !append.is_accepted(receiver) {
        return None;
    }

    let sender_log = &sender.after.log;
    let receiver_log = &receiver.after.log;
    let first_difference = (0..receiver_log.len())
        .find(|&offset| receiver_log.get(offset) != sender_log.get(offset))?;

    // The logs are allowed to differ beyond the entries in the message.
    let index = Index::new(first_difference as u64 + 1)?;
    if index.get() > append.last_index() {
        return None;
    }
    Some(Misstep::FalseEntries { to: receiver.node(), index })
}

/// Returns the sender's mistake if its inflated commit index made the receiver commit an entry that
/// isn't on a majority. `count_copies` returns the number of nodes that have saved an entry.
fn confirm_wrong_commit(
    sender: &ProgramStep,
    receiver: &ProgramStep,
    count_copies: impl Fn(Index, Term) -> Option<usize>,
) -> Option<Misstep> {
    let index = receiver.new_commit_index()?;
    if Some(index) <= sender.after.commit_index {
        return None;
    }

    let term = term_at(&receiver.after.log, index.get())?;
    if is_majority(receiver, count_copies(index, term)?) {
        return None;
    }
    Some(Misstep::FalseCommit { to: receiver.node(), index })
}

/// Returns the candidate's mistake if exaggerating its log won it the vote of a node whose log is
/// more up to date.
fn confirm_undeserved_vote(candidate: &ProgramStep, voter: &ProgramStep) -> Option<Misstep> {
    let got_vote = voter.votes().any(|(.., voted_for)| voted_for == candidate.node());
    let is_voter_ahead =
        last_term_and_index(&voter.before.log) > last_term_and_index(&candidate.after.log);
    (got_vote && is_voter_ahead).then_some(Misstep::FalseLastEntry(voter.node()))
}

/// Whether a leader acted on the `log_len` that a follower put in its response. We find out by
/// rerunning the leader's step with the honest number, `verified_len`, and comparing the memory.
fn relies_on_log_len(leader_step: &ProgramStep, log_len: u64, verified_len: u64) -> bool {
    let Some((_, from, response @ ProgramValue::Record(fields))) = leader_step.received() else {
        return false;
    };
    let Some(actual_memory) = witness::memory_after(leader_step, &leader_step.event) else {
        return false;
    };
    let Ok(verified_len) = u32::try_from(verified_len) else { return false };
    let messages = &leader_step.layout().messages;

    // We don't know which field holds the length, so try each one that has the right value.
    for (position, (_, value)) in fields.iter().enumerate() {
        if value.as_whole() != Some(log_len) {
            continue;
        }
        let mut honest_fields = fields.to_vec();
        honest_fields[position].1 = ProgramValue::Number(verified_len.into());
        let honest_response = ProgramValue::Record(honest_fields.into());

        // The field may be the term, which just happens to equal the length.
        if messages.term(&honest_response) != messages.term(response) {
            continue;
        }

        let event = Event::Receive { from, message: honest_response };
        if witness::memory_after(leader_step, &event).is_some_and(|memory| memory != actual_memory)
        {
            return true;
        }
    }
    false
}

/// Flags a successful AppendEntries response that reaches a leader from an earlier term.
fn inspect_received_response(step: &ProgramStep, response: &ProgramValue) -> Option<Suspicion> {
    let messages = &step.layout().messages;
    let term = messages.term(response)?;

    let is_stale_success =
        Some(term) < step.before.current_term && messages.consents(response) == Some(true);
    (is_stale_success && step.before.is_leader()).then_some(Suspicion::StaleResponse(term))
}

/// Flags a message that contradicts the state of the node that sends it in this step.
fn inspect_sent_message(
    step: &ProgramStep,
    kind: MessageKind,
    message: &ProgramValue,
) -> Option<Suspicion> {
    if !step.after.has_log() || step.after.reported.is_stale {
        return None;
    }

    match kind {
        MessageKind::AppendEntries => inspect_append_entries(step, message),
        MessageKind::RequestVote => inspect_vote_request(step, message),
        MessageKind::AppendEntriesResponse => inspect_sent_response(step, message),
        _ => None,
    }
}

/// Flags an AppendEntries message that doesn't match the sender's own log or commit index.
fn inspect_append_entries(step: &ProgramStep, message: &ProgramValue) -> Option<Suspicion> {
    let sender = &step.after;
    let layout = step.layout();
    let read_number = |field| layout.messages.number(message, field);
    let prev_log_index = read_number(MessageField::PrevLogIndex)?;
    let sent_entries = layout.messages.entries(message)?;
    let first_offset = usize::try_from(prev_log_index).ok()?;

    if prev_log_index > 0
        && let Some(prev_log_term) = read_number(MessageField::PrevLogTerm)
        && term_at(&sender.log, prev_log_index) != Some(Term(prev_log_term))
    {
        return Some(Suspicion::WrongEntries);
    }

    let term_and_request = |entry| (layout.memory.term_of(entry), layout.memory.request_of(entry));
    let own_entries = sender.log_items().iter().skip(first_offset).take(sent_entries.len());
    if !own_entries.map(term_and_request).eq(sent_entries.iter().map(term_and_request)) {
        return Some(Suspicion::WrongEntries);
    }

    let leader_commit = read_number(MessageField::LeaderCommit)?;
    (leader_commit > count(sender.commit_index)).then_some(Suspicion::InflatedCommitIndex)
}

/// Flags a RequestVote message that claims a more up-to-date log than the candidate has.
fn inspect_vote_request(step: &ProgramStep, request: &ProgramValue) -> Option<Suspicion> {
    let messages = &step.layout().messages;
    let claimed_term = messages.number(request, MessageField::LastLogTerm)?;
    let claimed_index = messages.number(request, MessageField::LastLogIndex)?;

    let is_inflated = (claimed_term, claimed_index) > last_term_and_index(&step.after.log);
    is_inflated.then_some(Suspicion::InflatedLastEntry)
}

/// Flags a successful AppendEntries response that seems to acknowledge the follower's whole log,
/// even though the leader's message only covered part of it.
fn inspect_sent_response(step: &ProgramStep, response: &ProgramValue) -> Option<Suspicion> {
    let ProgramValue::Record(fields) = response else { return None };
    let verified_len = ReceivedAppend::from_step(step)?.last_index();
    let log_len = step.after.log.len() as u64;
    if verified_len >= log_len {
        return None;
    }

    let mentions_log_len = fields.iter().any(|(_, value)| value.as_whole() == Some(log_len));
    let is_success = step.layout().messages.consents(response) == Some(true);
    (mentions_log_len && is_success).then_some(Suspicion::AckedWholeLog { verified_len })
}
