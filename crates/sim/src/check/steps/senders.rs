//! Traces harm back to the message that caused it, so that the report blames the sender and not the
//! node that believed it.
//!
//! A message that contradicts its sender's memory is only a suspect. It becomes the wrong step when
//! another node is harmed by it: that node takes entries that the leader lacks, votes for an older
//! log, or commits too much.

use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_program::layout::MessageField;
use kvorum_program::{Event, ProgramValue};
use kvorum_raft::{Index, MessageKind, NodeId, Term, count};

use super::entries::{ReceivedAppend, last_entry, term_at};
use super::misstep::Misstep;
use super::{Blame, Finding, witness};
use crate::cluster::ProgramStep;

/// How many suspects are remembered.
const MAX_SUSPECTS: usize = 32;

/// The latest steps that may cause harm later, the oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct Suspects(Vec<Arc<Suspect>>);

#[derive(Clone, Debug)]
struct Suspect {
    when: (Time, u64),
    step: ProgramStep,
    suspicion: Suspicion,
    /// The other node, and the message that the step sent to it or got from it.
    peer: NodeId,
    message: ProgramValue,
    blame: Blame,
    /// The step in which a leader has handled the response that this step sent.
    receipt: Option<ProgramStep>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Suspicion {
    /// An AppendEntries does not agree with the sender's log.
    Entries,
    /// An AppendEntries has a higher commit index than its sender.
    Commit,
    /// A RequestVote describes a newer log than the sender's.
    LastEntry,
    /// A response contains the length of the follower's log, of which only `compared` entries are
    /// known to match.
    Length { compared: u64 },
    /// A leader has handled a successful response of this earlier term.
    Outdated(Term),
}

impl Suspects {
    /// Remembers the suspicious messages of a step.
    pub(super) fn note(&mut self, when: (Time, u64), step: &ProgramStep) {
        let sent = step.sent().filter_map(|(place, kind, to, message)| {
            Some((suspicion(step, kind, message)?, to, message, Blame::Asked(place)))
        });
        let outdated = step.received().and_then(|(kind, from, message)| {
            let messages = &step.layout().messages;
            let term =
                messages.term(message).filter(|term| Some(*term) < step.before.current_term)?;
            let is_success = kind == MessageKind::AppendEntriesResponse
                && messages.consents(message) == Some(true);
            (is_success && step.before.is_leader()).then_some((
                Suspicion::Outdated(term),
                from,
                message,
                Blame::FirstChange,
            ))
        });
        for (suspicion, peer, message, blame) in sent.chain(outdated) {
            if self.0.len() == MAX_SUSPECTS {
                self.0.remove(0);
            }
            let (step, message) = (step.clone(), message.clone());
            self.0.push(Arc::new(Suspect {
                when,
                step,
                suspicion,
                peer,
                message,
                blame,
                receipt: None,
            }));
        }
        if let Some(suspect) = self.sender(step).map(|place| &mut self.0[place])
            && matches!(suspect.suspicion, Suspicion::Length { .. })
        {
            Arc::make_mut(suspect).receipt = Some(step.clone());
        }
    }

    /// The index of the suspect that sent the message which a step handles.
    fn sender(&self, step: &ProgramStep) -> Option<usize> {
        let Event::Receive { from, message } = &step.event else { return None };
        self.0.iter().rposition(|suspect| {
            (suspect.step.node(), suspect.peer) == (*from, step.node())
                && suspect.message == *message
        })
    }

    /// The step whose message has harmed its receiver in this step. `copies` counts the nodes that
    /// have saved an entry.
    pub(super) fn misleading(
        &self,
        step: &ProgramStep,
        copies: impl Fn(Index, Term) -> Option<usize>,
    ) -> Option<Finding> {
        let suspect = &self.0[self.sender(step)?];
        let (sender, receiver, to) = (&suspect.step.after, &step.after, step.node());
        let misstep = match suspect.suspicion {
            Suspicion::Entries => {
                let offer = ReceivedAppend::of(step).filter(|offer| offer.is_accepted(step))?;
                let differs = |at: &usize| receiver.log.get(*at) != sender.log.get(*at);
                let at = (0..receiver.log.len()).find(differs)? as u64 + 1;
                if at > offer.last() {
                    return None;
                }
                Misstep::FalseEntries { to, index: Index::new(at)? }
            }
            Suspicion::Commit => {
                let known = sender.commit_index.max(step.before.commit_index);
                let index = receiver.commit_index.filter(|index| Some(*index) > known)?;
                let copies = copies(index, term_at(&receiver.log, index.get())?)?;
                if copies * 2 > step.nodes() {
                    return None;
                }
                Misstep::FalseCommit { to, index }
            }
            Suspicion::LastEntry => {
                step.votes().find(|(.., candidate)| *candidate == suspect.step.node())?;
                if last_entry(&step.before.log) <= last_entry(&sender.log) {
                    return None;
                }
                Misstep::FalseLastEntry(to)
            }
            Suspicion::Length { .. } | Suspicion::Outdated(_) => return None,
        };
        Some(suspect.convicted(misstep))
    }

    /// The response that made a leader commit `index` without a majority in this step. `lacks` says
    /// whether a node lacks that entry.
    pub(super) fn miscounted(
        &self,
        step: &ProgramStep,
        index: Index,
        lacks: impl Fn(NodeId) -> bool,
    ) -> Option<Finding> {
        let of_term =
            |suspect: &&Arc<Suspect>| suspect.step.after.current_term == step.after.current_term;
        self.0.iter().rev().filter(of_term).find_map(|suspect| {
            let (own, peer) = (&suspect.step, suspect.peer);
            let misstep = match suspect.suspicion {
                Suspicion::Outdated(term) if own.node() == step.node() && lacks(peer) => {
                    witness::memory_after(own, &own.event)
                        .filter(|memory| Some(memory) != own.memory.as_ref())?;
                    Misstep::OutdatedResponse { from: peer, term, index }
                }
                Suspicion::Length { compared } if compared < index.get() && lacks(own.node()) => {
                    let receipt =
                        suspect.receipt.as_ref().filter(|receipt| receipt.node() == step.node())?;
                    let length = own.after.log.len() as u64;
                    if index.get() > length || !has_believed(receipt, length, compared)? {
                        return None;
                    }
                    Misstep::Overconfirmed { compared, index }
                }
                _ => return None,
            };
            Some(suspect.convicted(misstep))
        })
    }
}

impl Suspect {
    fn convicted(&self, misstep: Misstep) -> Finding {
        Finding { when: self.when, step: self.step.clone(), wrong: (misstep, self.blame) }
    }
}

/// Whether a leader's step would have left another memory if the response had `compared` in place
/// of the log's `length`.
fn has_believed(step: &ProgramStep, length: u64, compared: u64) -> Option<bool> {
    let (_, from, message) = step.received()?;
    let ProgramValue::Record(fields) = message else { return None };
    let (messages, memory) = (&step.layout().messages, witness::memory_after(step, &step.event)?);
    let compared = ProgramValue::Number(u32::try_from(compared).ok()?.into());
    let mut places = (0..fields.len()).filter(|at| fields[*at].1.as_whole() == Some(length));
    Some(places.any(|place| {
        let mut fields = fields.to_vec();
        fields[place].1 = compared.clone();
        let honest = ProgramValue::Record(fields.into());
        messages.term(&honest) == messages.term(message)
            && witness::memory_after(step, &Event::Receive { from, message: honest })
                .is_some_and(|other| other != memory)
    }))
}

/// How a message contradicts the memory of the node that sends it in this step.
fn suspicion(step: &ProgramStep, kind: MessageKind, message: &ProgramValue) -> Option<Suspicion> {
    let own = &step.after;
    if !own.has_log() || own.reported.is_stale {
        return None;
    }
    let layout = step.layout();
    let number = |field| layout.messages.number(message, field);
    match kind {
        MessageKind::AppendEntries => {
            let before = number(MessageField::PrevLogIndex)?;
            let is_other = |term| before > 0 && term_at(&own.log, before) != Some(Term(term));
            let identity = |entry| (layout.memory.term_of(entry), layout.memory.request_of(entry));
            let sent = layout.messages.entries(message)?;
            let logged = own.log_items().iter().skip(usize::try_from(before).ok()?);
            if number(MessageField::PrevLogTerm).is_some_and(is_other)
                || !logged.take(sent.len()).map(identity).eq(sent.iter().map(identity))
            {
                return Some(Suspicion::Entries);
            }
            (number(MessageField::LeaderCommit)? > count(own.commit_index))
                .then_some(Suspicion::Commit)
        }
        MessageKind::RequestVote => {
            let said = (number(MessageField::LastLogTerm)?, number(MessageField::LastLogIndex)?);
            (said > last_entry(&own.log)).then_some(Suspicion::LastEntry)
        }
        MessageKind::AppendEntriesResponse => {
            let ProgramValue::Record(fields) = message else { return None };
            let (compared, length) = (ReceivedAppend::of(step)?.last(), own.log.len() as u64);
            let has_length = fields.iter().any(|(_, value)| value.as_whole() == Some(length));
            (compared < length && has_length && layout.messages.consents(message)?)
                .then_some(Suspicion::Length { compared })
        }
        _ => None,
    }
}
