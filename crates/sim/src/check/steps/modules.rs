//! Judges the steps of a module, such as a Go lab.
//!
//! Its steps can't be tried aside from the run, and its timers and saved bytes mean nothing to Kvorum. But its engine reports
//! with each save what the node knew at that moment, so a promise that is newer than the last save can't be on the disk.

use std::sync::Arc;

use kvorum_raft::{Index, Term};

use super::super::property::{Evidence, Violation};
use super::misstep::Misstep;
use super::{Blame, Mistake, NodeRecord, disk, entries};
use crate::cluster::ProgramStep;
use crate::program::layout::StateField;
use crate::program::{EffectKind, Event, ProgramValue};

/// The subject of a wrong step, which determines the properties that the step can break by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MisstepTopic {
    Terms,
    Votes,
    Log,
    /// A term that was ignored does no harm by itself.
    Nothing,
}

impl MisstepTopic {
    pub(super) fn of(violation: &Violation) -> Self {
        match violation.evidence {
            Evidence::TermWentBack { .. } => Self::Terms,
            Evidence::TwoVotes { .. } | Evidence::TwoLeaders { .. } => Self::Votes,
            _ => Self::Log,
        }
    }

    pub(super) fn of_misstep(misstep: &Misstep) -> Self {
        match misstep {
            Misstep::TermWentBack(_) => Self::Terms,
            Misstep::SecondVote { .. }
            | Misstep::DroppedVote { .. }
            | Misstep::UnsavedVote { .. }
            | Misstep::NoMajority { .. }
            | Misstep::StayedInCharge(_)
            | Misstep::Unrestored(StateField::Term | StateField::Vote) => Self::Votes,
            Misstep::IgnoredTerm(_) => Self::Nothing,
            _ => Self::Log,
        }
    }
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
        let words =
            format!("counts its own copy to commit entry {index}, but has not saved that entry");
        (Misstep::Reported(words.into()), Blame::Changed(StateField::Commit))
    })
}

/// A vote that was promised, and is cleared within its term. The second vote that it allows would point at a correct line.
pub(super) fn dropped_vote(step: &ProgramStep, known: &NodeRecord) -> Option<Mistake> {
    let (before, after) = (&step.before, &step.after);
    step.source.module()?;
    let (term, candidate) = before.current_term.zip(before.voted_for)?;
    let is_dropped = after.current_term == Some(term) && after.voted_for.is_none();
    // Some programs note the leader as their vote, which promises nothing.
    let is_promised = candidate == step.node() || known.promised.is_some_and(|it| it.0 == term);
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

/// Whether a node had this entry after its last step. A node of the first parts has no disk to look at.
pub(super) fn has_entry(known: &NodeRecord, index: Index, term: Term) -> bool {
    known.log.as_ref().is_none_or(|log| entries::term_at(log, index.get()) == Some(term))
}
