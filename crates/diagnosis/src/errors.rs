//! Traces a program's error to the number that has caused it. Most errors are indexes that lie
//! outside the log.

use kvorum_raft::MessageKind;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event, ProgramValue};

use super::history::History;
use super::past_step::PastStep;
use super::relevance::name_of;
use super::slice::Slice;
use super::{Explanation, follower_progress, stalls};

/// How many steps are played again to find a change.
const MAX_EARLIER_STEPS: usize = 20;

pub(super) fn explain(history: &History, harm: Option<u32>) -> Option<Explanation> {
    stalls::flood(history)
        .or_else(|| follower_progress::beyond_log(history, harm))
        .or_else(|| unrestored_index(history, harm))
        .or_else(|| last_number(history, harm))
}

/// A restored snapshot that has raised one index, but not another that the failing line reads, such
/// as that of the last applied entry.
fn unrestored_index(history: &History, harm: Option<u32>) -> Option<Explanation> {
    // If the program fails at its first snapshot, that kind of message is unknown.
    let restores = |past: &&PastStep| match past.step.event {
        Event::Start { .. } => true,
        Event::Receive { .. } => {
            matches!(past.step.received(), None | Some((MessageKind::InstallSnapshot, ..)))
        }
        _ => false,
    };
    let mut candidates = history.own().filter(restores).take(MAX_EARLIER_STEPS);
    candidates.find_map(|past| left_behind(history, past, harm))
}

fn left_behind(history: &History, past: &PastStep, harm: Option<u32>) -> Option<Explanation> {
    let (commit, restoring) = (name_of(&past.step, StateField::Commit)?, past.evaluations());
    let change = |name: &str| {
        let mut changes = restoring
            .iter()
            .filter(|evaluation| evaluation.site.mutates.iter().any(|changed| changed == name));
        changes.find_map(|change| Some((change, change.value.as_ref()?.parse::<u64>().ok()?)))
    };
    let compacted = past.step.after.compacted() as u64;
    let names = restoring.iter().rev().flat_map(|evaluation| &evaluation.site.mutates);
    let other = || {
        names.filter_map(|name| change(name)).find(|(_, index)| *index == compacted && *index > 0)
    };
    let (raise, last) = change(&commit).or_else(other)?;
    // A start that fails leaves no memory. It has begun with the same one as the node's first.
    let memory = history.wrong().step.memory.as_ref().unwrap_or(&history.own().last()?.memory);
    let is_saved = |name: &str| match &history.wrong().step.event {
        Event::Start { saved } => {
            saved.iter().flat_map(ProgramValue::nested_fields).any(|field| field.0 == name)
        }
        _ => false,
    };
    let is_left = |(name, value): &(&str, &ProgramValue)| {
        value.as_whole().is_some_and(|index| index < last)
            && !name.to_lowercase().contains("term")
            && change(name).is_none()
            && !is_saved(name)
    };
    let evaluations = history.wrong().evaluations();
    let slice = Slice::new(&evaluations, harm);
    let mut read = slice.sources();
    read.extend(
        slice.call_of_helper().iter().flat_map(|call| &call.site.fields).map(String::as_str),
    );
    let (name, _) = memory.nested_fields().filter(|(name, _)| read.contains(name)).find(is_left)?;
    let (node, at) = (past.step.node(), past.at);
    let background =
        format!("{node} restored a snapshot up to entry {last} at {at} without updating `{name}`");
    Some(Explanation::new(Some(background), [past.cause(raise)]))
}

/// The last earlier change of a number from which a failing line computes, such as an index that
/// lies outside the log.
fn last_number(history: &History, harm: Option<u32>) -> Option<Explanation> {
    let evaluations = history.wrong().evaluations();
    let read = Slice::new(&evaluations, harm).sources();
    let earlier = history.own().skip(1).filter(|past| past.changes_memory());
    let causes = earlier.take(MAX_EARLIER_STEPS).find_map(|past| {
        let evaluations = past.evaluations();
        let sets = |evaluation: &&Evaluation| {
            evaluation.site.mutates.iter().any(|name| read.contains(name.as_str()))
        };
        let is_number = |evaluation: &&Evaluation| {
            evaluation.value.as_ref().is_some_and(|value| value.parse::<f64>().is_ok())
        };
        let number = evaluations.iter().filter(sets).rfind(is_number)?;
        // An offset and its list change together.
        let is_beside = |evaluation: &&Evaluation| {
            evaluation.value.is_none() && evaluation.parent == number.parent
        };
        let list = evaluations.iter().filter(sets).rfind(is_beside);
        Some([number].into_iter().chain(list).map(|change| past.cause(change)).collect::<Vec<_>>())
    });
    Some(Explanation::new(None, causes.unwrap_or_default()))
}
