//! Traces a wrong response or term to the lines that created or restored a snapshot.
//!
//! If a node got an entry through a snapshot, it never applied that entry itself. For example, a
//! snapshot that omits the table of executed requests lets a retry take effect twice. We don't know
//! which fields make up the state machine, so we look for collections that the restoring step
//! changed and the wrong step read, and then for the line that put them in the snapshot.

use kvorum_raft::MessageKind;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event, ProgramValue, SiteKind};

use super::history::History;
use super::past_step::PastStep;
use super::relevance::{last_segment, name_of};
use super::{Cause, Explanation};

/// How many lines to blame in the step that restored a snapshot.
const MAX_RESTORE_CAUSES: usize = 2;

/// Explains how the node got entry `index` through a snapshot, from its disk or from a leader.
/// Returns `None` if it didn't. Lines that restore a collection that `is_suspect` accepts come
/// first.
pub(super) fn explain_restored_snapshot(
    history: &History,
    index: u64,
    is_suspect: impl Fn(&ProgramValue) -> bool,
) -> Option<Explanation> {
    let is_start = |past: &PastStep| past.step.memory.is_none();
    let restores = |past: &&PastStep| {
        let (before, after) = (&past.step.before, &past.step.after);
        let is_append = past.receives(MessageKind::AppendEntries);
        is_start(past) || (after.compacted() > before.log.len() && !is_append)
    };
    let past = history
        .last_node_steps()
        .find(restores)
        .filter(|past| past.step.after.compacted() as u64 >= index)?;

    let how = if is_start(past) { "restarted with" } else { "installed" };
    let (node, at, last) = (past.step.node(), past.at, past.step.after.compacted());
    let background = format!("{node} {how} a snapshot up to entry {last} at {at}");

    let evaluations = past.evaluations();
    let changes = restoring_changes(history, past, &evaluations, is_suspect);
    let restored: Vec<_> = changes.iter().flat_map(|change| &change.site.mutates).collect();
    let causes = changes.iter().take(MAX_RESTORE_CAUSES).map(|change| past.dated_cause(change));

    // If the sender never took such a snapshot, its message must have misdescribed another one.
    let origin =
        snapshot_creation(history, past, &restored).or_else(|| history.message_builder_cause(past));
    Some(Explanation::new(Some(background), causes.chain(origin)))
}

/// Picks the evaluations of `past` that restored the state machine, with suspect collections first.
fn restoring_changes<'e>(
    history: &History,
    past: &'e PastStep,
    evaluations: &'e [Evaluation],
    is_suspect: impl Fn(&ProgramValue) -> bool,
) -> Vec<&'e Evaluation> {
    // Skip plain values, because a response may have a number with the same name as a collection.
    let changes = changed_collections(history.last_step(), past, evaluations);
    let mut changes: Vec<_> = changes.filter(|change| change.value.is_none()).collect();

    // Prefer changes that copy a collection out of the saved data or the message.
    let data = match &past.step.event {
        Event::Start { saved } => saved.as_ref(),
        Event::Receive { message, .. } => Some(message),
        _ => None,
    };
    let copies_collection = |change: &&Evaluation| {
        data.is_some_and(|data| {
            change.site.fields.iter().any(|name| find_collection(data, name).is_some())
        })
    };
    if changes.iter().any(copies_collection) {
        changes.retain(copies_collection);
    }

    let memory = &history.last_step().memory;
    let restores_suspect = |change: &Evaluation| {
        change.site.mutates.iter().filter_map(|name| find_collection(memory, name)).any(&is_suspect)
    };
    changes.sort_by_key(|change| !restores_suspect(change));

    // If nothing restored the state machine, point near the update of the commit index instead.
    if changes.is_empty() {
        let commit = name_of(&past.step, StateField::Commit);
        let all_changes =
            || evaluations.iter().filter(|evaluation| !evaluation.site.mutates.is_empty());
        let anchor = all_changes()
            .find(|change| change.site.mutates.iter().any(|name| Some(name) == commit.as_ref()));
        let is_beside =
            |change: &&Evaluation| anchor.is_none_or(|anchor| change.parent == anchor.parent);
        changes.extend(all_changes().rfind(is_beside).into_iter().chain(anchor));
    }
    changes
}

/// Blames the line that recorded a snapshot's last index, if no line recorded its term.
pub(super) fn explain_index_without_term(past: &PastStep) -> Option<Explanation> {
    let layout = &past.step.layout().memory;
    let change = |name: Option<String>| past.last_change_of(&last_segment(&name?));
    if change(layout.name_of_snapshot_term()).is_some() {
        return None;
    }
    let part = "this changed the snapshot's index, but no line changed its term".to_owned();
    Some(Explanation::new(None, [Cause { part, ..change(layout.name_of_snapshot_index())? }]))
}

/// Blames the line that created or installed the snapshot that `restoring` later restored. That
/// line must read one of the `restored` fields, and preferably builds an object.
fn snapshot_creation(
    history: &History,
    restoring: &PastStep,
    restored: &[&String],
) -> Option<Cause> {
    let snapshot_index = restoring.step.after.compacted();
    let compacts = |past: &&PastStep| {
        let (before, after) = (&past.step.before, &past.step.after);
        before.compacted() < snapshot_index
            && after.compacted() == snapshot_index
            && past.step.memory.is_some()
    };
    let owner = history.sender_of(restoring).unwrap_or(restoring).step.node();
    let mut earlier = history.back_from(restoring).skip(1).filter(|past| past.step.node() == owner);
    let past = earlier.find(compacts)?;

    let evaluations = past.evaluations();
    let copies = |Evaluation { site, .. }: &&Evaluation| {
        let builds_or_changes = !site.keys.is_empty() || !site.mutates.is_empty();
        builds_or_changes
            && !site.is_in_helper
            && site.fields.iter().any(|name| restored.contains(&name))
    };
    let copies = evaluations.iter().filter(copies);
    Some(past.dated_cause(copies.max_by_key(|copy| !copy.site.keys.is_empty())?))
}

/// The evaluations of `past` that change a collection, other than the log, that `later` reads.
pub(super) fn changed_collections<'e>(
    later: &PastStep,
    past: &'e PastStep,
    evaluations: &'e [Evaluation],
) -> impl Iterator<Item = &'e Evaluation> {
    let later_evaluations = later.evaluations();
    let log = past.step.layout().name_of(StateField::Log);
    let is_shared_collection = move |name: &String| {
        log.iter().flat_map(|path| path.split('.')).all(|part| part != name)
            && find_collection(&past.memory, name).is_some()
            && later_evaluations.iter().any(|evaluation| evaluation.site.fields.contains(name))
    };
    evaluations.iter().filter(move |evaluation| {
        evaluation.site.kind != SiteKind::Condition
            && evaluation.site.mutates.iter().any(&is_shared_collection)
    })
}

/// Searches `data` for a field called `name` that holds a list, map, object, or set. An object's
/// own fields are tried before nested ones.
pub(super) fn find_collection<'v>(data: &'v ProgramValue, name: &str) -> Option<&'v ProgramValue> {
    use ProgramValue::{List, Map, Record, Set};
    let fields = data.visible_fields();
    let own = fields.iter().find(|(own, value)| {
        **own == *name && matches!(value, List(_) | Map(_) | Record(_) | Set(_))
    });
    own.map(|(_, value)| value)
        .or_else(|| fields.iter().find_map(|field| find_collection(&field.1, name)))
}
