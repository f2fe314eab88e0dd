//! Traces an error that a program threw back to the number that caused it.
//!
//! Most errors come from an index outside the log, and the line that fails is rarely the one that
//! set that index. For example, a node restores a snapshot but leaves `lastApplied` at 0, and later
//! tries to apply a compacted entry. We try specific patterns like this one first, and then fall
//! back to the last change of any number that the failing line reads.

use kvorum_raft::MessageKind;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event, ProgramValue};

use super::history::History;
use super::past_step::PastStep;
use super::relevance::name_of;
use super::slice::Slice;
use super::{Explanation, follower_progress, stalls};

/// How many earlier steps to rerun when searching for a change.
const MAX_EARLIER_STEPS: usize = 20;

/// Tries each known pattern for an error at `wrong_line`, from the most specific to the least.
pub(super) fn explain(history: &History, wrong_line: Option<u32>) -> Option<Explanation> {
    stalls::explain_flood(history)
        .or_else(|| follower_progress::explain_index_beyond_log(history, wrong_line))
        .or_else(|| unrestored_index(history, wrong_line))
        .or_else(|| last_numeric_change(history, wrong_line))
}

/// Searches recent restarts and snapshot installations for one that forgot to update an index that
/// the failing line reads, such as `lastApplied`.
fn unrestored_index(history: &History, wrong_line: Option<u32>) -> Option<Explanation> {
    // If the program fails on its first snapshot, the layout doesn't know that kind of message.
    let restores = |past: &&PastStep| match past.step.event {
        Event::Start { .. } => true,
        Event::Receive { .. } => {
            matches!(past.step.received(), None | Some((MessageKind::InstallSnapshot, ..)))
        }
        _ => false,
    };
    let mut candidates = history.last_node_steps().filter(restores).take(MAX_EARLIER_STEPS);
    candidates.find_map(|past| index_left_behind(history, past, wrong_line))
}

/// Checks whether `past` raised one index to the end of a snapshot but left another one behind,
/// which the failing line then read.
fn index_left_behind(
    history: &History,
    past: &PastStep,
    wrong_line: Option<u32>,
) -> Option<Explanation> {
    let commit = name_of(&past.step, StateField::Commit)?;
    let restoring = past.evaluations();

    // Find where the snapshot ends, from the new commit index or another field that was set to it.
    let assignment_to = |name: &str| {
        let mut changes = restoring
            .iter()
            .filter(|evaluation| evaluation.site.mutates.iter().any(|changed| changed == name));
        changes.find_map(|change| Some((change, change.value.as_ref()?.parse::<u64>().ok()?)))
    };
    let compacted = past.step.after.compacted() as u64;
    let changed_names = restoring.iter().rev().flat_map(|evaluation| &evaluation.site.mutates);
    let assignment_of_compacted = || {
        changed_names
            .filter_map(|name| assignment_to(name))
            .find(|(_, index)| *index == compacted && *index > 0)
    };
    let (update, snapshot_index) = assignment_to(&commit).or_else(assignment_of_compacted)?;

    // A step that starts the node has no memory, so use the memory after the node's first start.
    let first_step = history.last_node_steps().last()?;
    let memory = history.last_step().step.memory.as_ref().unwrap_or(&first_step.memory);
    let is_saved = |name: &str| match &history.last_step().step.event {
        Event::Start { saved } => {
            saved.iter().flat_map(ProgramValue::nested_fields).any(|field| field.0 == name)
        }
        _ => false,
    };
    let is_left_behind = |(name, value): &(&str, &ProgramValue)| {
        value.as_whole().is_some_and(|index| index < snapshot_index)
            && !name.to_lowercase().contains("term")
            && assignment_to(name).is_none()
            && !is_saved(name)
    };

    let evaluations = history.last_step().evaluations();
    let slice = Slice::new(&evaluations, wrong_line);
    let mut names_read = slice.input_names();
    names_read
        .extend(slice.helper_call().iter().flat_map(|call| &call.site.fields).map(String::as_str));
    let (name, _) = memory
        .nested_fields()
        .filter(|(name, _)| names_read.contains(name))
        .find(is_left_behind)?;

    let (node, at) = (past.step.node(), past.at);
    let background = format!(
        "{node} restored a snapshot up to entry {snapshot_index} at {at} without updating `{name}`"
    );
    Some(Explanation::new(Some(background), [past.dated_cause(update)]))
}

/// Blames the most recent earlier change to a number that the failing line computes from.
fn last_numeric_change(history: &History, wrong_line: Option<u32>) -> Option<Explanation> {
    let evaluations = history.last_step().evaluations();
    let names_read = Slice::new(&evaluations, wrong_line).input_names();

    let earlier = history.last_node_steps().skip(1).filter(|past| past.changes_memory());
    let causes = earlier.take(MAX_EARLIER_STEPS).find_map(|past| {
        let evaluations = past.evaluations();
        let changes_input = |evaluation: &&Evaluation| {
            evaluation.site.mutates.iter().any(|name| names_read.contains(name.as_str()))
        };
        let is_number = |evaluation: &&Evaluation| {
            evaluation.value.as_ref().is_some_and(|value| value.parse::<f64>().is_ok())
        };
        let number = evaluations.iter().filter(changes_input).rfind(is_number)?;

        // An offset and its list change together, so blame the list's change as well.
        let is_list_change = |evaluation: &&Evaluation| {
            evaluation.value.is_none() && evaluation.parent == number.parent
        };
        let list = evaluations.iter().filter(changes_input).rfind(is_list_change);
        let changes = [number].into_iter().chain(list);
        Some(changes.map(|change| past.dated_cause(change)).collect::<Vec<_>>())
    });
    Some(Explanation::new(None, causes.unwrap_or_default()))
}
