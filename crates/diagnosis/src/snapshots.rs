//! Traces a wrong response or term to the lines that created or restored a snapshot.
//!
//! If a node got an entry through a snapshot, it never applied that entry itself. For example, a
//! snapshot that omits the table of executed requests lets a retry take effect twice. We don't know
//! which fields make up the state machine, so we look for collections that the restoring step
//! changed and the wrong step read, and then for the line that put them in the snapshot.

use kvorum_raft::MessageKind;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event, ProgramValue};

use super::evaluation::EvaluationExt;
use super::history::History;
use super::past_step::PastStep;
use super::relevance::last_segment;
use super::{Cause, Explanation};

/// How many lines to blame in the step that restored a snapshot.
const MAX_RESTORE_CAUSES: usize = 2;

/// Explains how the node got entry `index` through a snapshot, from its disk or from a leader, or
/// returns `None`. `may_be_bad` picks the collections, such as the store, to blame first.
pub(super) fn explain_restored_snapshot(
    history: &History,
    index: u64,
    may_be_bad: impl Fn(&ProgramValue) -> bool,
) -> Option<Explanation> {
    // Unlike a node's own snapshot, one from a leader reaches beyond the node's log.
    let installs_snapshot = |past: &PastStep| {
        past.step.after.compacted() > past.step.before.log.len()
            && !past.receives(MessageKind::AppendEntries)
    };
    let past = history.last_node_steps().find(|past| is_start(past) || installs_snapshot(past))?;

    let last_index = past.step.after.compacted() as u64;
    if last_index < index {
        return None;
    }

    let how = if is_start(past) { "restarted with" } else { "installed" };
    let background =
        format!("{} {how} a snapshot up to entry {last_index} at {}", past.node, past.at);

    let mut restores = state_machine_restores(history, past, may_be_bad);
    if restores.is_empty() {
        restores = place_of_missing_restore(past);
    }
    let fields: Vec<_> = restores.iter().flat_map(|change| &change.site.mutates).collect();
    let causes = restores.iter().take(MAX_RESTORE_CAUSES).map(|change| past.dated_cause(change));

    // If the sender never took such a snapshot, its message must have misdescribed another one.
    let origin =
        snapshot_creation(history, past, &fields).or_else(|| history.message_builder_cause(past));
    Some(Explanation::new(background, causes.chain(origin)))
}

/// A node has no memory before it starts.
fn is_start(past: &PastStep) -> bool {
    past.step.memory.is_none()
}

/// Finds where `past` restored the state machine. Collections that `may_be_bad` come first.
fn state_machine_restores<'e>(
    history: &History,
    past: &'e PastStep,
    may_be_bad: impl Fn(&ProgramValue) -> bool,
) -> Vec<&'e Evaluation> {
    // Keep only objects, which have no `value`. A response may have a number of the same name.
    let changes = changed_collections(history.last_step(), past);
    let mut changes: Vec<_> = changes.filter(|change| change.value.is_none()).collect();

    // Prefer changes that copy a collection out of the saved data or the message.
    let data = match &past.step.event {
        Event::Start { saved } => saved.as_ref(),
        _ => past.received_message(),
    };
    let is_in_data = |name: &String| data.is_some_and(|data| find_collection(data, name).is_some());
    let copies_collection = |change: &&Evaluation| change.site.fields.iter().any(is_in_data);
    if changes.iter().any(copies_collection) {
        changes.retain(copies_collection);
    }

    let memory = &history.last_step().memory;
    let restores_bad_data = |change: &Evaluation| {
        change.site.mutates.iter().filter_map(|name| find_collection(memory, name)).any(&may_be_bad)
    };
    changes.sort_by_key(|change| !restores_bad_data(change));
    changes
}

/// Shows where the state machine should have been restored: at the last change in the call that
/// updates the commit index, and at that update.
fn place_of_missing_restore(past: &PastStep) -> Vec<&Evaluation> {
    let commit = past.name_of(StateField::Commit);
    let commit_update = commit.and_then(|name| past.find_first(|update| update.changes(&name)));
    let last_change = past.find_last(|evaluation| {
        evaluation.changes_anything()
            && commit_update.is_none_or(|update| evaluation.parent == update.parent)
    });
    last_change.into_iter().chain(commit_update).collect()
}

/// Blames the line that recorded a snapshot's last index, if no line recorded its term.
pub(super) fn explain_index_without_term(past: &PastStep) -> Option<Explanation> {
    let layout = &past.step.layout().memory;
    let change = |name: Option<String>| past.last_change_of(&last_segment(&name?));
    if change(layout.name_of_snapshot_term()).is_some() {
        return None;
    }
    let cause = change(layout.name_of_snapshot_index())?
        .described_as("this changed the snapshot's index, but no line changed its term");
    Some(Explanation::from_causes([cause]))
}

/// Blames the line that created or installed the snapshot that `restoring` later restored. That
/// line must read one of the `restored_fields`, and preferably builds an object.
fn snapshot_creation(
    history: &History,
    restoring: &PastStep,
    restored_fields: &[&String],
) -> Option<Cause> {
    let snapshot_index = restoring.step.after.compacted();
    let creates_snapshot = |past: &&PastStep| {
        !is_start(past)
            && past.step.before.compacted() < snapshot_index
            && past.step.after.compacted() == snapshot_index
    };

    // The snapshot came from the sender's memory, or else from the node's own disk.
    let owner = history.sender_of(restoring).unwrap_or(restoring).node;
    let mut owner_steps = history.back_from(restoring).skip(1).filter(|past| past.node == owner);
    let creation = owner_steps.find(creates_snapshot)?;

    let builds_object = |evaluation: &Evaluation| !evaluation.site.keys.is_empty();
    let copy = creation
        .evaluations()
        .iter()
        .filter(|evaluation| builds_object(evaluation) || evaluation.changes_anything())
        .filter(|evaluation| !evaluation.site.is_in_helper)
        .filter(|evaluation| restored_fields.iter().any(|name| evaluation.reads_field(name)))
        // This picks the last line that builds an object, or else the last line.
        .max_by_key(|evaluation| builds_object(evaluation))?;
    Some(creation.dated_cause(copy))
}

/// The evaluations of `past` that change a collection, other than the log, that `later` reads.
pub(super) fn changed_collections<'e>(
    later: &PastStep,
    past: &'e PastStep,
) -> impl Iterator<Item = &'e Evaluation> {
    let log_path = past.step.layout().name_of(StateField::Log);
    let is_shared_collection = move |name: &String| {
        // If the log is at `disk.log`, this rules out both `disk` and `log`.
        let holds_log = log_path.iter().flat_map(|path| path.split('.')).any(|part| part == name);
        let is_collection = find_collection(&past.memory, name).is_some();
        let is_read_later = later.find_first(|evaluation| evaluation.reads_field(name)).is_some();
        !holds_log && is_collection && is_read_later
    };

    past.evaluations().iter().filter(move |evaluation| {
        !evaluation.is_condition() && evaluation.site.mutates.iter().any(&is_shared_collection)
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
        .or_else(|| fields.iter().find_map(|(_, value)| find_collection(value, name)))
}
