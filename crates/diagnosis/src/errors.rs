//! Traces an error that a program threw back to the number that caused it.
//!
//! Most errors come from an index outside the log, and the line that fails is rarely the one that
//! set that index. For example, a node restores a snapshot but leaves `lastApplied` at 0, and later
//! tries to apply a compacted entry. We try specific patterns like this one first, and then fall
//! back to the last change of any number that the failing line reads.

use kvorum_raft::MessageKind;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event};

use super::evaluation::EvaluationExt;
use super::history::History;
use super::past_step::PastStep;
use super::{Explanation, follower_progress, stalls};

/// How many earlier steps to rerun when searching for a change.
const MAX_EARLIER_STEPS: usize = 20;

pub(super) fn explain(history: &History) -> Option<Explanation> {
    stalls::explain_flood(history)
        .or_else(|| follower_progress::explain_index_beyond_log(history))
        .or_else(|| unrestored_index(history))
        .or_else(|| last_numeric_change(history))
}

/// Searches recent restarts and snapshot installations for one that forgot to update an index that
/// the failing line reads, such as `lastApplied`.
fn unrestored_index(history: &History) -> Option<Explanation> {
    // If the program fails on its first snapshot, we don't recognize that kind of message yet.
    let may_restore_snapshot = |past: &&PastStep| match past.step.event {
        Event::Start { .. } => true,
        Event::Receive { .. } => {
            matches!(past.step.received(), None | Some((MessageKind::InstallSnapshot, ..)))
        }
        _ => false,
    };
    let mut candidates =
        history.last_node_steps().filter(may_restore_snapshot).take(MAX_EARLIER_STEPS);
    candidates.find_map(|past| index_left_behind(history, past))
}

/// Checks whether `past` raised one index to the end of a snapshot but left another one behind,
/// which the failing line then read.
fn index_left_behind(history: &History, past: &PastStep) -> Option<Explanation> {
    let (update, snapshot_index) = snapshot_index_assignment(past)?;

    // A step that starts the node has no memory, so use the memory after the node's first start.
    let failing = history.last_step();
    let first_step = history.last_node_steps().last()?;
    let memory = failing.step.memory.as_ref().unwrap_or(&first_step.memory);

    let slice = failing.slice(history.wrong_line);
    let mut names_read = slice.input_names();
    if let Some(call) = slice.helper_call() {
        names_read.extend(call.site.fields.iter().map(String::as_str));
    }

    // Find an index that the failing line read, and that still points into the snapshot.
    let (name, _) = memory.nested_fields().find(|(name, value)| {
        let is_index = !name.to_lowercase().contains("term");
        let is_behind = value.as_whole().is_some_and(|index| index < snapshot_index);
        let was_restored = number_assignment(past, name).is_some() || is_on_disk(failing, name);
        names_read.contains(name) && is_index && is_behind && !was_restored
    })?;

    let PastStep { node, at, .. } = past;
    let background = format!(
        "{node} restored a snapshot up to entry {snapshot_index} at {at} without updating `{name}`"
    );
    Some(Explanation::new(background, [past.dated_cause(update)]))
}

/// Finds where a restored snapshot ends, and the evaluation that recorded it. That's the assignment
/// to the commit index, or else the last one to a field that gets the number of compacted entries.
fn snapshot_index_assignment(past: &PastStep) -> Option<(&Evaluation, u64)> {
    let commit = past.name_of(StateField::Commit)?;
    if let Some(assignment) = number_assignment(past, &commit) {
        return Some(assignment);
    }

    let compacted = past.step.after.compacted() as u64;
    if compacted == 0 {
        return None;
    }
    let changed_names = past.evaluations().iter().rev().flat_map(|change| &change.site.mutates);
    let mut assignments = changed_names.filter_map(|name| number_assignment(past, name));
    assignments.find(|(_, index)| *index == compacted)
}

/// The first evaluation that sets `name` to a whole number, and that number.
fn number_assignment<'p>(past: &'p PastStep, name: &str) -> Option<(&'p Evaluation, u64)> {
    let mut changes = past.evaluations().iter().filter(|evaluation| evaluation.changes(name));
    changes.find_map(|change| Some((change, change.value.as_ref()?.parse().ok()?)))
}

/// Whether `past` restarts its node with saved data that has a field called `name`.
fn is_on_disk(past: &PastStep, name: &str) -> bool {
    let Event::Start { saved: Some(saved) } = &past.step.event else { return false };
    saved.nested_fields().any(|(field, _)| field == name)
}

/// Blames the most recent earlier change to a number that the failing line computes from.
fn last_numeric_change(history: &History) -> Option<Explanation> {
    let names_read = history.last_step().slice(history.wrong_line).input_names();
    let changes_input = |change: &Evaluation| names_read.iter().any(|name| change.changes(name));

    let earlier = history.last_node_steps().skip(1).filter(|past| past.changes_memory());
    let (past, number_change) = earlier.take(MAX_EARLIER_STEPS).find_map(|past| {
        Some((past, past.find_last(|change| changes_input(change) && is_number(change))?))
    })?;

    // A number such as a snapshot index changes along with the list that it is an offset into. So
    // also blame a change to a list or object (these have no `value`) in the same call.
    let collection_change = past.find_last(|change| {
        changes_input(change) && change.value.is_none() && change.parent == number_change.parent
    });
    let changes = [number_change].into_iter().chain(collection_change);
    Some(Explanation::from_causes(changes.map(|change| past.dated_cause(change))))
}

fn is_number(evaluation: &Evaluation) -> bool {
    evaluation.value.as_ref().is_some_and(|value| value.parse::<f64>().is_ok())
}
