//! Checks that a program saves what it promises, and starts with what it has saved.
//!
//! A program may save in any form, so a promise that can't be seen in the saved data is no mistake
//! yet. The node is restarted from that data aside from the run (`witness.rs`), and accused only if
//! it then breaks the promise.

use kvorum_program::layout::{StateField, StateLayout};
use kvorum_program::{Context, EffectKind, Event, ProgramValue, Source};
use kvorum_raft::{Index, NodeId, Term};

use super::misstep::Misstep;
use super::{Blame, Mistake, NodeRecord, entries, snapshots, witness};
use crate::cluster::{ProgramStep, RoleKind};

/// The data that a node has saved last, and the program that would start with it.
#[derive(Clone, Debug)]
pub(super) struct SavedData {
    pub(super) source: Source,
    pub(super) data: Option<ProgramValue>,
}

impl SavedData {
    /// Whether this entry can be seen in the data.
    pub(super) fn shows_entry(&self, index: Index, term: Term) -> bool {
        let layout = &self.source.layout().saved;
        self.data.as_ref().is_some_and(|data| contains(layout, data, index, term))
    }

    /// Whether the node would have this entry after a crash.
    pub(super) fn has_entry(&self, context: &Context, index: Index, term: Term) -> bool {
        let Some(data) = self.data.as_ref().filter(|data| **data != ProgramValue::Null) else {
            return false;
        };
        let layout = &self.source.layout().memory;
        self.shows_entry(index, term)
            || witness::restart(&self.source, context, Some(data))
                .is_none_or(|memory| contains(layout, &memory, index, term))
    }
}

/// Whether the log in a memory or in saved data has this entry, or a snapshot in its place.
fn contains(layout: &StateLayout, data: &ProgramValue, index: Index, term: Term) -> bool {
    let index = usize::try_from(index.get()).unwrap_or(usize::MAX);
    index <= layout.compacted(data) || layout.term_at(data, index) == Some(term)
}

/// A vote or an entry that a node promises before it has saved it. Also records what the step
/// saves.
pub(super) fn unsaved(step: &ProgramStep, known: &mut NodeRecord) -> Option<Mistake> {
    let saved =
        known.saved.get_or_insert_with(|| SavedData { source: step.source.clone(), data: None });
    let mut wrong = None;
    let taken = entries::promised(step).or_else(|| snapshots::promised(step));
    // A candidate promises the same to every node.
    let vote = step.votes().next();
    for (place, effect) in step.effects.iter().enumerate() {
        if let EffectKind::Save(data) = &effect.does {
            saved.data = Some(data.clone());
        }
        if let Some((at, term, candidate)) = vote
            && at == place
        {
            wrong =
                wrong.or_else(|| lost_vote(step, saved.data.as_ref(), (place, term, candidate)));
        }
        if let Some((at, index, term)) = taken
            && at == place
            // A node that lacks the entry altogether has made another mistake.
            && entries::term_at(&step.after.log, index.get()) == Some(term)
            && !saved.has_entry(&step.context, index, term)
        {
            wrong = wrong.or(Some((Misstep::UnsavedEntry(index), Blame::Asked(place))));
        }
    }
    wrong
}

/// Whether the node would vote for another candidate in the same term: because it has not noted its
/// vote, or after a crash.
fn lost_vote(
    step: &ProgramStep,
    saved: Option<&ProgramValue>,
    (place, term, candidate): (usize, Term, NodeId),
) -> Option<Mistake> {
    let layout = step.layout();
    let unsaved = Some((Misstep::UnsavedVote { term, candidate }, Blame::Asked(place)));
    let saved = saved.filter(|data| **data != ProgramValue::Null);
    if let Some(saved) = saved {
        let own = layout.saved.term(saved);
        let is_shown =
            own > Some(term) || (own == Some(term) && layout.saved.vote(saved) == Some(candidate));
        // By saving `{}`, a program says that it does not use its disk yet, as in the third
        // exercise.
        if is_shown || *saved == ProgramValue::record([]) {
            return None;
        }
    }
    let Some(memory) = witness::memory_after(step, &step.event) else {
        return unsaved.filter(|_| saved.is_none());
    };
    let rival = witness::Rival::of(step, place, candidate)?;
    if rival.gets_vote(&memory) {
        let field = layout.name_of(StateField::Vote)?;
        let [was, is] = [step.memory.as_ref()?, &memory]
            .map(|memory| layout.memory.get(StateField::Vote, memory));
        // A vote that is noted in another way than by name or number can't be read.
        let is_readable = is.is_none() || layout.memory.has_vote(&memory);
        if !is_readable || step.after.voted_for == Some(candidate) {
            return None;
        }
        let missing = witness::missing_field(step, candidate);
        let blame = if was == is { Blame::Asked(place) } else { Blame::Changed(StateField::Vote) };
        return Some((Misstep::UnnotedVote { term, candidate, field, missing }, blame));
    }
    let restarted = witness::restart(&step.source, &step.context, saved)?;
    // If the term is lost too, the vote is not what is missing, and the run will show the harm.
    let keeps_term = saved.is_none_or(|saved| layout.saved.term(saved).is_some())
        || witness::restart(&step.source, &step.context, None)
            .is_some_and(|new| layout.memory.term(&new) != layout.memory.term(&restarted));
    if !rival.gets_vote(&restarted) {
        return None;
    }
    if keeps_term && rival.would_change_save(place) {
        return Some((Misstep::UnrestoredVote { term, candidate }, Blame::Start));
    }
    unsaved.filter(|_| keeps_term)
}

/// A leader that steps down, but saves data with which it would lead the new term after a crash.
pub(super) fn saved_leadership(step: &ProgramStep) -> Option<Mistake> {
    let (before, after) = (&step.before, &step.after);
    if !before.is_leader() || after.is_leader() {
        return None;
    }
    let layout = &step.layout().memory;
    // A crash can come between two saves of one step.
    step.effects.iter().enumerate().find_map(|(place, effect)| {
        let EffectKind::Save(saved) = &effect.does else { return None };
        let memory = witness::restart(&step.source, &step.context, Some(saved))?;
        let term = layout.term(&memory).filter(|term| Some(*term) > before.current_term)?;
        (layout.role(&memory, step.node()) == Some(RoleKind::Leader))
            .then_some((Misstep::SavedLeadership(term), Blame::Asked(place)))
    })
}

/// A saved field that a restarted node has not restored.
pub(super) fn forgotten(step: &ProgramStep) -> Option<Mistake> {
    let Event::Start { saved: Some(saved) } = &step.event else { return None };
    let (layout, after) = (step.layout(), &step.after);
    let (term, is) = layout.saved.term(saved).zip(after.current_term)?;
    let voted = layout.saved.vote(saved);
    let entries = layout.saved.last_index(saved).unwrap_or(0);
    let lacks = [
        (StateField::Term, is < term),
        (StateField::Vote, is == term && voted.is_some() && voted != after.voted_for),
        (StateField::Log, after.log.len() < entries),
    ];
    let name =
        lacks.into_iter().find_map(|(field, lacks)| layout.name_of(field).filter(|_| lacks))?;
    Some((Misstep::Forgot(name), Blame::Began))
}
