//! The causes of a wrong answer that an earlier step has left in the node's memory: a restored snapshot, or a waiting read.

use kvorum_raft::MessageKind;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event, ProgramValue, SiteKind};

use super::history::{History, PastStep};
use super::topics::name_of;
use super::{Cause, Explanation};

/// The step in which the node has got entry `index` in a snapshot, from its disk or from a leader, with a sentence about it.
pub(super) fn restored_snapshot(history: &History, index: u64) -> Option<Explanation> {
    let is_start = |past: &PastStep| past.step.memory.is_none();
    let restores = |past: &&PastStep| {
        let (before, after) = (&past.step.before, &past.step.after);
        let is_append = matches!(past.step.received(), Some((MessageKind::AppendEntries, ..)));
        is_start(past) || (after.compacted() > before.log.len() && !is_append)
    };
    let past =
        history.own().find(restores).filter(|it| it.step.after.compacted() as u64 >= index)?;
    let how = if is_start(past) { "restarted with" } else { "installed" };
    let (node, at, last) = (past.step.node(), past.at, past.step.after.compacted());
    let background = format!("{node} {how} a snapshot up to entry {last} at {at}");
    let evaluations = past.evaluations();
    let changes = changed_collections(history, past, &evaluations);
    let mut causes: Vec<Cause> = changes.map(|it| Cause::of(&past.step.source, it)).collect();
    // The lines that restore the state machine may be missing altogether.
    if causes.is_empty() {
        let changes = evaluations.iter().rev().filter(|it| !it.site.mutates.is_empty());
        causes.extend(changes.take(1).map(|it| Cause::of(&past.step.source, it)));
    }
    Some(Explanation::new(Some(background), causes.into_iter().map(|it| past.dated(it))))
}

/// The line that has put a request aside, if the node answers it later and without an entry.
pub(super) fn waiting_request(history: &History, request: u64) -> Option<Explanation> {
    let is_it =
        |it: &&PastStep| matches!(it.step.event, Event::Request { id, .. } if id == request);
    let past = history.own().skip(1).find(is_it)?;
    (past.step.before.log.len() == past.step.after.log.len()).then_some(())?;
    let evaluations = past.evaluations();
    let change = changed_collections(history, past, &evaluations).next()?;
    Some(Explanation::new(None, [past.dated(Cause::of(&past.step.source, change))]))
}

/// The evaluations of an earlier step that change a collection which the wrong step reads, other than the log.
fn changed_collections<'e>(
    history: &History,
    past: &'e PastStep,
    evaluations: &'e [Evaluation],
) -> impl Iterator<Item = &'e Evaluation> {
    let (later, log) = (history.wrong().evaluations(), name_of(&past.step, StateField::Log));
    let is_meant = move |name: &String| {
        Some(name) != log.as_ref()
            && has_collection(&past.memory, name)
            && later.iter().any(|it| it.site.fields.contains(name))
    };
    evaluations.iter().filter(move |it| {
        it.site.kind != SiteKind::Condition && it.site.mutates.iter().any(&is_meant)
    })
}

/// Whether a field of this name, at any depth, holds more than a single value.
fn has_collection(data: &ProgramValue, name: &str) -> bool {
    use ProgramValue::{List, Map, Record, Set};
    data.visible_fields().iter().any(|(own, value)| {
        **own == *name && matches!(value, List(_) | Map(_) | Record(_) | Set(_))
            || has_collection(value, name)
    })
}
