//! Judges the steps of a module, such as a Go lab.
//!
//! Its steps can't be tried aside from the run, and its timers and saved bytes mean nothing to
//! Kvorum. But its engine reports with each save what the node knew at that moment, so a promise
//! that is newer than the last save can't be on the disk.

use std::sync::Arc;

use kvorum_program::layout::StateField;
use kvorum_program::{EffectKind, Event, ProgramValue};
use kvorum_raft::{Index, NodeId, Term};

use super::super::property::{Evidence, Violation};
use super::misstep::Misstep;
use super::{Blame, Finding, Mistake, NodeRecord, Steps, disk, entries};
use crate::cluster::ProgramStep;
use crate::counts::shortened;

/// How many wrong steps are remembered besides the first.
const MAX_OTHERS: usize = 64;

/// The most fields of a module that a wrong step shows, and the most characters of each.
const MAX_OWN_FIELDS: usize = 30;
const MAX_VALUE_CHARS: usize = 60;

/// The subject of a wrong step, which determines the properties that the step can break by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Subject {
    Terms(NodeId),
    /// A node's vote in a term; in any term, if it has lost its term.
    Vote(NodeId, Option<Term>),
    /// A node's claim to lead a term.
    Leadership(Option<Term>),
    Log,
    /// A term that was ignored does no harm by itself.
    Nothing,
}

impl Subject {
    fn of(finding: &Finding) -> Self {
        let (node, term) = (finding.step.node(), finding.step.after.current_term);
        match finding.wrong.0 {
            Misstep::TermWentBack(_) => Self::Terms(node),
            Misstep::SecondVote { term, .. }
            | Misstep::DroppedVote { term, .. }
            | Misstep::UnsavedVote { term, .. } => Self::Vote(node, Some(term)),
            Misstep::Unrestored(StateField::Vote) => Self::Vote(node, term),
            Misstep::Unrestored(StateField::Term) => Self::Vote(node, None),
            Misstep::NoMajority { .. } | Misstep::StayedInCharge(_) => Self::Leadership(term),
            Misstep::IgnoredTerm(_) => Self::Nothing,
            _ => Self::Log,
        }
    }

    /// How well it explains a violation: 0 is best, and `None` means that the violation can't
    /// depend on it.
    fn rank(self, violation: &Violation) -> Option<u8> {
        let is = |own: Option<Term>, term| own.is_none_or(|own| own == term);
        match (violation.evidence, self) {
            (Evidence::TermWentBack { node, .. }, _) => (self == Self::Terms(node)).then_some(0),
            (Evidence::TwoVotes { node, term, .. }, Self::Vote(voter, own)) => {
                (voter == node && is(own, term)).then_some(0)
            }
            (Evidence::TwoLeaders { term, .. }, Self::Vote(_, own) | Self::Leadership(own)) => {
                is(own, term).then_some(0)
            }
            (Evidence::TwoVotes { .. } | Evidence::TwoLeaders { .. }, _) => None,
            (_, Self::Log) => Some(0),
            // Such a vote does harm only as a second one, which would have been the violation.
            (_, Self::Vote(_, Some(_))) => None,
            _ => Some(1),
        }
    }
}

impl Steps {
    /// Remembers a module's wrong step after the first, if it has a new subject.
    pub(super) fn keep_other(&mut self, new: Finding) {
        let mut known = self.others.iter().map(|other| &**other).chain(self.first.as_deref());
        if known.any(|finding| Subject::of(finding) == Subject::of(&new)) {
            return;
        }
        self.others.push(Arc::new(new));
        let is_about_term = |finding: &Arc<Finding>| Subject::of(finding) != Subject::Log;
        if self.others.len() > MAX_OTHERS
            && let Some(oldest) = self.others.iter().position(is_about_term)
        {
            self.others.remove(oldest);
        }
    }

    /// Keeps the wrong step of a module on which the violation depends, if there is one.
    pub(super) fn keep_only_cause(&mut self, violation: &Violation) {
        let Some(first) = self.first.take_if(|first| first.step.source.module().is_some()) else {
            return;
        };
        let all = [Arc::from(first)].into_iter().chain(std::mem::take(&mut self.others));
        let ranked =
            all.filter_map(|finding| Some((Subject::of(&finding).rank(violation)?, finding)));
        let best = ranked.min_by_key(|(rank, _)| *rank);
        self.first = best.map(|(_, finding)| Box::new(Arc::unwrap_or_clone(finding)));
    }

    /// A leader may commit an entry of an earlier term that is committed already, for example on a
    /// follower's word.
    pub(super) fn is_excused(&self, (misstep, _): &Mistake) -> bool {
        matches!(*misstep, Misstep::OlderTermCommit(index) if Some(index) <= self.committed)
    }
}

/// Puts a module's own fields in place of `seen`, which are Kvorum's view of them and of the
/// service on top.
pub(super) fn in_own_terms(
    step: &ProgramStep,
    seen: Vec<(String, String)>,
) -> Vec<(String, String)> {
    let (Some(_), Some(engine), Some(memory)) =
        (step.source.module(), step.source.engine(), &step.memory)
    else {
        return seen;
    };
    let own = engine.own_fields(&step.source, memory);
    let has_own = !own.is_empty();
    let renamed = seen.into_iter().filter_map(|(name, value)| match name.as_str() {
        "lastApplied" => Some(("its service's last index".to_owned(), value)),
        "store" => Some(("its service's data".to_owned(), value)),
        "state" if has_own => Some(("its role".to_owned(), value)),
        _ => (!has_own).then_some((name, value)),
    });
    let own = own.into_iter().take(MAX_OWN_FIELDS);
    own.map(|(name, value)| (name, shortened(value, MAX_VALUE_CHARS))).chain(renamed).collect()
}

/// A mistake with the disk, or one that the engine has reported. Also records what the step saves.
pub(super) fn with_disk(step: &ProgramStep, known: &mut NodeRecord) -> Option<Mistake> {
    let unsaved = unsaved(step, known);
    if !step.source.module()?.part.needs_disk() || step.after.reported.is_stale {
        return None;
    }
    let reported = step.after.reported.mistake.as_ref();
    let reported =
        reported.map(|(line, words)| (Misstep::Reported(Arc::clone(words)), Blame::Line(*line)));
    reported.or(unsaved).or_else(|| forgotten(step))
}

fn unsaved(step: &ProgramStep, known: &mut NodeRecord) -> Option<Mistake> {
    let (saved, layout) = (known.saved.as_mut()?, &step.layout().saved);
    let (vote, taken) = (step.votes().next(), entries::promised(step));
    let mut wrong = None;
    for (place, effect) in step.effects.iter().enumerate() {
        if let EffectKind::Save(data) = &effect.does {
            saved.data = Some(data.clone());
        }
        let data = saved.data.as_ref();
        if let Some((_, term, candidate)) = vote.filter(|(at, ..)| *at == place) {
            // A save without a term is one whose fields were not found.
            let has_vote = |data: &ProgramValue| {
                layout.term(data).is_none_or(|own| {
                    own > term || (own == term && layout.vote(data) == Some(candidate))
                })
            };
            if !data.is_some_and(has_vote) && step.after.voted_for == Some(candidate) {
                wrong = wrong.or(Some((Misstep::UnsavedVote { term, candidate }, place)));
            }
        }
        if let Some((_, index, term)) = taken.filter(|(at, ..)| *at == place)
            && entries::term_at(&step.after.log, index.get()) == Some(term)
            && !saved.shows_entry(index, term)
        {
            wrong = wrong.or(Some((Misstep::UnsavedEntry(index), place)));
        }
    }
    let (misstep, place) = wrong?;
    // The statement after which a save is missing tells more than the one that sends.
    let blame = match misstep {
        Misstep::UnsavedEntry(_) if step.before.log != step.after.log => {
            Blame::Changed(StateField::Log)
        }
        Misstep::UnsavedVote { .. } if step.before.voted_for != step.after.voted_for => {
            Blame::Changed(StateField::Vote)
        }
        _ => Blame::Asked(place),
    };
    Some((misstep, blame))
}

/// A leader that commits an entry whose majority needs its own copy, which it has not saved.
pub(super) fn unsaved_commit(
    step: &ProgramStep,
    known: &NodeRecord,
    copies: impl Fn(Index, Term) -> Option<usize>,
) -> Option<Mistake> {
    step.source.module().filter(|module| module.part.needs_disk() && step.after.is_leader())?;
    let index = step.new_commit_index()?;
    let term = entries::term_at(&step.after.log, index.get())?;
    let others = copies(index, term)?.checked_sub(1)?;
    (!known.saved.as_ref()?.shows_entry(index, term) && others * 2 <= step.nodes()).then(|| {
        let words = format!(
            "counts its own copy toward committing entry {index} before it has saved that entry"
        );
        (Misstep::Reported(words.into()), Blame::Changed(StateField::Commit))
    })
}

/// A vote that was promised, and is cleared within its term. The second vote that it allows would
/// point at a correct line.
pub(super) fn dropped_vote(step: &ProgramStep, known: &NodeRecord) -> Option<Mistake> {
    let (before, after) = (&step.before, &step.after);
    step.source.module()?;
    let (term, candidate) = before.current_term.zip(before.voted_for)?;
    let is_dropped = after.current_term == Some(term) && after.voted_for.is_none();
    // Some programs note the leader as their vote, which promises nothing.
    let is_promised = candidate == step.node() || known.promised.is_some_and(|vote| vote.0 == term);
    (is_dropped && is_promised)
        .then_some((Misstep::DroppedVote { term, candidate }, Blame::Changed(StateField::Vote)))
}

fn forgotten(step: &ProgramStep) -> Option<Mistake> {
    let (Misstep::Forgot(name), blame) = disk::forgotten(step)? else { return None };
    let field = StateField::ALL.into_iter().find(|field| field.paper_name() == name)?;
    Some((Misstep::Unrestored(field), blame))
}

/// Whether the step's fields may be out of date, so that only the harm of a mistake can be seen.
pub(super) fn is_stale(step: &ProgramStep) -> bool {
    let is_start = matches!(step.event, Event::Start { .. });
    step.after.reported.is_stale || (step.before.reported.is_stale && !is_start)
}

/// Whether a node had this entry after its last step. A node of the first parts has no disk to look
/// at.
pub(super) fn has_entry(known: &NodeRecord, index: Index, term: Term) -> bool {
    known.log.as_ref().is_none_or(|log| entries::term_at(log, index.get()) == Some(term))
}
