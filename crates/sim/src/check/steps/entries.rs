//! Checks a program's steps for mistakes with logs and commits.

use std::ops::RangeInclusive;
use std::sync::Arc;

use kvorum_program::layout::{MessageField, StateField, StateLayout};
use kvorum_program::{Event, ProgramValue};
use kvorum_raft::{Entry, Index, MessageKind, NodeId, Term, count};

use super::misstep::Misstep;
use super::{Blame, Mistake};
use crate::cluster::{ProgramStep, RoleKind};

/// An AppendEntries that a program received.
pub(super) struct ReceivedAppend<'s> {
    leader: NodeId,
    term: Term,
    /// `prevLogIndex`.
    before: u64,
    before_term: Term,
    entries: &'s [ProgramValue],
    /// `leaderCommit`.
    committed: Option<u64>,
    layout: &'s StateLayout,
}

impl<'s> ReceivedAppend<'s> {
    /// The AppendEntries that a step handled, if its fields and the node's log are understood.
    pub(super) fn of(step: &'s ProgramStep) -> Option<Self> {
        let (MessageKind::AppendEntries, leader, message) = step.received()? else { return None };
        let layout = step.layout();
        let number = |field| layout.messages.number(message, field);
        let before = number(MessageField::PrevLogIndex).filter(|_| step.after.has_log())?;
        // A follower can't compare the entries in its snapshot, and may confirm only those. A
        // snapshot may also come with entries.
        let [had, has] = [&step.before, &step.after].map(|fields| fields.compacted() as u64);
        if before < had || (has > had && before == has) {
            return None;
        }
        Some(Self {
            leader,
            term: layout.messages.term(message)?,
            before,
            before_term: Term(number(MessageField::PrevLogTerm).or((before == 0).then_some(0))?),
            entries: layout.messages.entries(message)?,
            committed: number(MessageField::LeaderCommit),
            layout: &layout.memory,
        })
    }

    /// The index of its last entry.
    pub(super) fn last(&self) -> u64 {
        self.before + self.entries.len() as u64
    }

    /// Whether the step that handled it has answered with success, or has changed the log.
    pub(super) fn is_accepted(&self, step: &ProgramStep) -> bool {
        accepted(step, self).is_some() || step.before.log != step.after.log
    }

    /// The index and term of each entry.
    fn terms(&self) -> impl Iterator<Item = (u64, Term)> {
        let term = |entry| self.layout.term_of(entry);
        (self.before + 1..)
            .zip(self.entries)
            .filter_map(move |(at, entry)| Some((at, term(entry)?)))
    }

    /// Whether the log conflicts with it.
    fn conflicts_with(&self, log: &[Entry]) -> bool {
        let is_other = |(at, term)| term_at(log, at).is_some_and(|own| own != term);
        is_other((self.before, self.before_term)) || self.terms().any(is_other)
    }
}

/// The term of the entry at index `at`, counted from 1.
pub(super) fn term_at(log: &[Entry], at: u64) -> Option<Term> {
    let place = usize::try_from(at.checked_sub(1)?).ok()?;
    log.get(place).map(|entry| entry.term)
}

/// The term and the index of a log's last entry, by which logs are compared in an election.
pub(super) fn last_entry(log: &[Entry]) -> (u64, u64) {
    (log.last().map_or(0, |last| last.term.0), log.len() as u64)
}

fn index(at: u64) -> Index {
    Index::new(at).unwrap_or(Index::FIRST)
}

/// Checks how a follower handles a leader's entries.
pub(super) fn check_follower(step: &ProgramStep, offer: &ReceivedAppend) -> Option<Mistake> {
    let (before, after) = (&step.before, &step.after);
    if Some(offer.term) < before.current_term {
        return None;
    }
    let is_new = before.log != after.log;
    let fits = offer.before == 0 || term_at(&before.log, offer.before) == Some(offer.before_term);
    if let Some(place) = accepted(step, offer) {
        let blame = if is_new { Blame::Changed(StateField::Log) } else { Blame::Asked(place) };
        if !fits {
            return Some((Misstep::Mismatch(index(offer.before)), Blame::Asked(place)));
        }
        let missing = offer.terms().find(|(at, term)| term_at(&after.log, *at) != Some(*term));
        if let Some((at, _)) = missing {
            return Some((Misstep::NotTaken(index(at)), blame));
        }
        if after.log.len() as u64 > offer.last() && offer.conflicts_with(&before.log) {
            return Some((Misstep::KeptAfterConflict(index(offer.last() + 1)), Blame::Cut));
        }
    }
    // A follower may refuse the entries and delete its own from the conflict on. Then its log gets
    // nothing new.
    if !fits && is_new && !after.is_leader() && !before.log.starts_with(&after.log) {
        return Some((Misstep::Mismatch(index(offer.before)), Blame::Changed(StateField::Log)));
    }
    if after.log.len() < before.log.len() && !offer.conflicts_with(&before.log) {
        let removed = index(after.log.len() as u64 + 1);
        return Some((Misstep::Removed(removed), Blame::Cut));
    }
    let committed = step.new_commit_index()?;
    // An entry of the leader's own term is the leader's, whichever message has brought it. Some
    // labs rely on that.
    let is_leaders =
        step.source.module().is_some() && term_at(&after.log, committed.get()) == Some(offer.term);
    let matching = if is_leaders { committed.get() } else { offer.last() };
    (committed.get() > matching.min(offer.committed.unwrap_or(u64::MAX)))
        .then_some((Misstep::UnknownCommit(committed), Blame::Changed(StateField::Commit)))
}

/// The index among the step's effects of a successful AppendEntriesResponse, if it sent one.
fn accepted(step: &ProgramStep, offer: &ReceivedAppend) -> Option<usize> {
    let mut answers = step.sent().filter(|(_, kind, to, message)| {
        *kind == MessageKind::AppendEntriesResponse
            && *to == offer.leader
            && step.layout().messages.consents(message) == Some(true)
            && !confirms_only_committed(step, offer, message)
    });
    answers.next().map(|(place, ..)| place)
}

/// A follower may ignore entries that begin among its committed ones, and answer with its commit
/// index, as etcd does.
fn confirms_only_committed(
    step: &ProgramStep,
    offer: &ReceivedAppend,
    response: &ProgramValue,
) -> bool {
    let committed = count(step.before.commit_index);
    // The number may be that of the last entry or of the next one, counted from 0 or 1.
    offer.before < committed
        && step.before.log == step.after.log
        && has_number(response, committed - 1..=committed + 1, offer.term)
}

/// Whether a message has a number in this range, besides its term.
fn has_number(message: &ProgramValue, range: RangeInclusive<u64>, term: Term) -> bool {
    let numbers = message.nested_fields().filter_map(|(_, value)| value.as_whole());
    let matches = numbers.filter(|number| range.contains(number));
    matches.count() > usize::from(range.contains(&term.0))
}

/// The last entry that a step acknowledges, with the response's index among the effects.
pub(super) fn promised(step: &ProgramStep) -> Option<(usize, Index, Term)> {
    let offer = ReceivedAppend::of(step)?;
    let (at, term) = offer.terms().last()?;
    Some((accepted(step, &offer)?, index(at), term))
}

/// Checks that only a leader appends a client's request. A module's step can have several changes
/// of its role.
pub(super) fn check_request(step: &ProgramStep) -> Option<Mistake> {
    let (before, after) = (&step.before, &step.after);
    let follows = [before.stance?, after.stance?].iter().all(|role| *role != RoleKind::Leader);
    let is_request = matches!(step.event, Event::Request { .. }) && step.source.module().is_none();
    let has_grown = after.current_term.is_some() && after.log.len() > before.log.len();
    (follows && is_request && has_grown).then(|| {
        (Misstep::AppendedUnelected(index(after.log.len() as u64)), Blame::Changed(StateField::Log))
    })
}

/// Checks how a leader treats its own log and commit index. `copies` counts the nodes that have
/// saved an entry.
pub(super) fn check_leader(
    step: &ProgramStep,
    copies: impl Fn(Index, Term) -> Option<usize>,
) -> Option<Mistake> {
    let (before, after) = (&step.before, &step.after);
    let is_same = before.current_term == after.current_term;
    if after.stance != Some(RoleKind::Leader) {
        return None;
    }
    if before.stance == Some(RoleKind::Leader) && is_same && !Arc::ptr_eq(&before.log, &after.log) {
        let mut both = (1..).zip(before.log.iter());
        let changed = both.find(|(at, entry)| term_at(&after.log, *at) != Some(entry.term));
        if let Some((at, _)) = changed {
            return Some((Misstep::Rewrote(index(at)), Blame::Cut));
        }
    }
    let committed = step.new_commit_index()?;
    let term = term_at(&after.log, committed.get())?;
    let misstep = if Some(term) < after.current_term {
        // No leader can replace an entry that every node has (paper, end of section 5.4.2).
        if copies(committed, term) == Some(step.nodes()) {
            return None;
        }
        Misstep::OlderTermCommit(committed)
    } else {
        let copies = copies(committed, term).filter(|copies| copies * 2 <= step.nodes())?;
        Misstep::UnsafeCommit { index: committed, copies }
    };
    Some((misstep, Blame::Changed(StateField::Commit)))
}
