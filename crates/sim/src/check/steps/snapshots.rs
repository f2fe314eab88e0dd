//! Checks the steps in which a program takes or installs a snapshot (paper, section 7).

use kvorum_program::layout::StateField;
use kvorum_program::{Effect, EffectKind, Event};
use kvorum_raft::{Index, MessageKind, Term, count};

use super::entries::term_at;
use super::misstep::Misstep;
use super::{Blame, Mistake};
use crate::cluster::ProgramStep;

/// The last entry of the snapshot that a running node has got in this step.
fn new_snapshot(step: &ProgramStep) -> Option<Index> {
    let is_new = step.memory.is_some() && step.after.compacted() > step.before.compacted();
    Index::new(step.after.compacted() as u64).filter(|_| is_new)
}

/// Checks which entries a new snapshot replaces.
pub(super) fn check(step: &ProgramStep) -> Option<Mistake> {
    if step.source.module().is_some() {
        return check_later_entries(step, module_snapshot(step)?);
    }
    let last = new_snapshot(step)?;
    let kind = step.received().map(|(kind, ..)| kind);
    let is_own = !matches!(step.event, Event::Receive { .. })
        || matches!(kind, Some(MessageKind::AppendEntries | MessageKind::AppendEntriesResponse));
    if is_own && last.get() > count(step.after.commit_index) {
        return Some((Misstep::UncommittedSnapshot(last), Blame::Cut));
    }
    // An AppendEntries can replace and delete entries for a conflict.
    if kind == Some(MessageKind::AppendEntries) {
        return None;
    }
    check_later_entries(step, last)
}

/// The last entry of the snapshot for which a running module may have cut its log in this step. A
/// lab with `CondInstallSnapshot` does that after its handler has returned.
pub(super) fn module_snapshot(step: &ProgramStep) -> Option<Index> {
    let [had, has] = [&step.before, &step.after].map(|fields| fields.reported.snapshot_end);
    let may_cut = match step.event {
        Event::Receive { .. } => {
            matches!(step.received(), Some((MessageKind::InstallSnapshot, ..)))
        }
        _ => step.memory.is_some() && has > had,
    };
    has.filter(|_| may_cut)
}

/// The entries after a snapshot stay if, and only if, its last entry agrees with the log.
fn check_later_entries(step: &ProgramStep, last: Index) -> Option<Mistake> {
    let (before, after) = (&step.before, &step.after);
    let [had, has] = [before, after].map(|fields| term_at(&fields.log, last.get()));
    let next = Index::after(Some(last));
    let place = usize::try_from(last.get()).ok()?;
    if had != has && after.log.get(place).is_some_and(|entry| before.log.get(place) == Some(entry))
    {
        return Some((Misstep::KeptAfterConflict(next), Blame::Changed(StateField::Log)));
    }
    let has_dropped = after.log.len() < before.log.len() && before.log.starts_with(&after.log);
    let first = Index::new(after.log.len() as u64 + 1).filter(|_| has_dropped)?;
    Some((Misstep::DroppedAfterSnapshot { last, first }, Blame::Changed(StateField::Log)))
}

/// The last entry of a snapshot that a step installs and confirms, with the response's index among
/// the effects.
pub(super) fn promised(step: &ProgramStep) -> Option<(usize, Index, Term)> {
    let (last, Event::Receive { from, .. }) = (new_snapshot(step)?, &step.event) else {
        return None;
    };
    let term = term_at(&step.after.log, last.get())?;
    let is_append = matches!(step.received(), Some((MessageKind::AppendEntries, ..)));
    let is_installed = !is_append && term_at(&step.before.log, last.get()) != Some(term);
    let answers =
        |effect: &Effect| matches!(effect.does, EffectKind::Send { to, .. } if to == *from);
    Some((step.effects.iter().position(answers).filter(|_| is_installed)?, last, term))
}

/// A term that a node notes for its new snapshot, although no entry at the snapshot's end has it.
/// The field is a guess, so this counts only once a property breaks.
pub(super) fn wrong_term(step: &ProgramStep) -> Option<Mistake> {
    let (last, after) = (new_snapshot(step)?, &step.after);
    let (noted, term) = (after.snapshot_term?, term_at(&after.log, last.get())?);
    // A log may keep the last few entries of its snapshot.
    let mut ends = last.get()..=count(after.commit_index).max(last.get());
    let is_right = ends.any(|index| term_at(&after.log, index) == Some(noted));
    (!is_right).then_some((Misstep::SnapshotTerm { last, term, noted }, Blame::SnapshotTerm))
}
