//! Checks a program's steps for mistakes with logs and commits.

use std::sync::Arc;

use kvorum_raft::{Entry, Index, MessageKind, NodeId, Term};

use super::misstep::Misstep;
use super::{Blame, Mistake, number};
use crate::cluster::{ProgramStep, RoleKind};
use crate::program::ProgramValue;

/// An AppendEntries that a program received.
pub(super) struct ReceivedAppend<'s> {
    leader: NodeId,
    term: Term,
    /// `prevLogIndex`.
    before: u64,
    before_term: Term,
    entries: &'s [ProgramValue],
    /// `leaderCommit`.
    committed: u64,
}

impl<'s> ReceivedAppend<'s> {
    /// The AppendEntries that a step handled, if it has the paper's fields.
    pub(super) fn of(step: &'s ProgramStep) -> Option<Self> {
        let (MessageKind::AppendEntries, leader, message) = step.received()? else { return None };
        Some(Self {
            leader,
            term: Term(number(message, "term")?),
            before: number(message, "prevLogIndex")?,
            before_term: Term(number(message, "prevLogTerm")?),
            entries: message.get("entries")?.as_list()?,
            committed: number(message, "leaderCommit")?,
        })
    }

    /// The index of its last entry.
    fn last(&self) -> u64 {
        self.before + self.entries.len() as u64
    }

    /// The index and term of each entry.
    fn terms(&self) -> impl Iterator<Item = (u64, Term)> {
        let term = |entry: &ProgramValue| number(entry, "term").map(Term);
        (self.before + 1..).zip(self.entries).filter_map(move |(at, it)| Some((at, term(it)?)))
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
    if let Some(place) = accepted(step, offer) {
        let deed = if is_new { Blame::Changed("log") } else { Blame::Asked(place) };
        if offer.before > 0 && term_at(&before.log, offer.before) != Some(offer.before_term) {
            return Some((Misstep::Mismatch(index(offer.before)), Blame::Asked(place)));
        }
        let missing = offer.terms().find(|(at, term)| term_at(&after.log, *at) != Some(*term));
        if let Some((at, _)) = missing {
            return Some((Misstep::NotTaken(index(at)), deed));
        }
    }
    if after.log.len() < before.log.len() && !offer.conflicts_with(&before.log) {
        let removed = index(after.log.len() as u64 + 1);
        return Some((Misstep::Removed(removed), Blame::Changed("log")));
    }
    let committed = after.commit_index.filter(|_| after.commit_index > before.commit_index)?;
    (committed.get() > offer.last().min(offer.committed))
        .then_some((Misstep::UnknownCommit(committed), Blame::Changed("commitIndex")))
}

/// The index among the step's effects of a successful AppendEntriesResponse, if it sent one.
fn accepted(step: &ProgramStep, offer: &ReceivedAppend) -> Option<usize> {
    let mut answers = step.sent().filter(|(_, kind, to, message)| {
        *kind == MessageKind::AppendEntriesResponse
            && *to == offer.leader
            && message.get("success") == Some(&ProgramValue::Bool(true))
    });
    answers.next().map(|(place, ..)| place)
}

/// The last entry that a step acknowledges, with the response's index among the effects.
pub(super) fn promised(step: &ProgramStep) -> Option<(usize, Index, Term)> {
    let offer = ReceivedAppend::of(step)?;
    let (at, term) = offer.terms().last()?;
    Some((accepted(step, &offer)?, index(at), term))
}

/// Whether the saved data has this entry. Data with other field names is assumed to have it.
pub(super) fn has_entry(saved: Option<&ProgramValue>, index: Index, term: Term) -> bool {
    let Some(saved) = saved else { return false };
    let Some(log) = saved.get("log").and_then(ProgramValue::as_list) else {
        return saved != &ProgramValue::Null;
    };
    let term_of = |entry: &ProgramValue| number(entry, "term");
    // Many logs have an entry of term 0 in front.
    let zero = u64::from(log.first().and_then(term_of) == Some(0));
    let place = usize::try_from(index.get() - 1 + zero).unwrap_or(usize::MAX);
    log.get(place).and_then(term_of).map(Term) == Some(term)
}

/// Checks how a leader treats its own log and commit index. `copies` counts the nodes that have saved an entry.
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
            return Some((Misstep::Rewrote(index(at)), Blame::Changed("log")));
        }
    }
    let committed = after.commit_index.filter(|_| after.commit_index > before.commit_index)?;
    let term = term_at(&after.log, committed.get())?;
    let misstep = if Some(term) < after.current_term {
        Misstep::OlderTermCommit(committed)
    } else {
        let copies = copies(committed, term).filter(|copies| copies * 2 <= step.nodes())?;
        Misstep::UnsafeCommit { index: committed, copies }
    };
    Some((misstep, Blame::Changed("commitIndex")))
}
