//! Finds the earliest position at which a question already has its current answer. State often
//! stays the same for a long time, in which case we only need to replay the part of the branch
//! where it was set.

use kvorum_raft::store::Key;
use kvorum_raft::{Index, Log, Node, NodeId};
use kvorum_script::Question;
use kvorum_script::recording::RunPosition;
use kvorum_sim::cluster::{Action, Cluster, Machine, Operation};

use crate::history::branch::BranchHistory;
use crate::history::changes::NodeChange;
use crate::history::playback::Playback;
use crate::jobs::causality::graph::StateField;
use crate::jobs::causality::node_causes::decode_command;

/// Whether a question about `until` requires replaying the branch from its beginning.
///
/// Starting at a keyframe relies on Raft's guarantees. After a violation, a switched rule, or a
/// custom program, any earlier event might be a cause. A run that continues from a checkpoint is
/// always replayed in full, too.
pub(crate) fn needs_full_replay(
    history: &BranchHistory,
    until: RunPosition,
    has_violation: bool,
) -> bool {
    if has_violation || history.beginning.base.is_some() {
        return true;
    }

    let mut past_actions = history.recording.actions.iter().take(until.done);
    past_actions.any(|timed| matches!(timed.action, Action::Rule { .. } | Action::Program { .. }))
}

/// The earliest position at which `question` is known to have the same answer as at `until`, which
/// may be `until` itself. `cluster` is the state at `until`.
pub(crate) fn answer_stable_since(
    history: &BranchHistory,
    question: &Question,
    until: RunPosition,
    cluster: &Cluster,
) -> RunPosition {
    let Some(id) = question.node().map(NodeId) else { return until };
    let Some(machine) = cluster.machine(id) else { return until };

    // Nothing changes while a node is down, so any answer about it is as old as its status.
    let is_down = machine.node().is_none();
    if is_down || matches!(question, Question::Role(_)) {
        let is_role_or_status =
            |change: NodeChange| change.is_role() || change == NodeChange::Status;
        return history.event_index.changes.last(id, until, is_role_or_status).unwrap_or(until);
    }

    let stable_since = match question {
        Question::Term(_) => field_stable_since(history, id, StateField::Term, until, cluster),
        Question::Vote(_) => field_stable_since(history, id, StateField::Vote, until, cluster),
        Question::Entry(_, index) => entry_stable_since(history, id, *index, until, cluster),
        Question::Key(_, key) => key_stable_since(history, id, key, until, cluster),
        _ => None,
    };
    stable_since.unwrap_or(until)
}

/// The earliest position since which a node's term, vote, or role is known to have had the same
/// value and cause as at `until`. `cluster` is the state at `until`.
pub(crate) fn field_stable_since(
    history: &BranchHistory,
    id: NodeId,
    field: StateField,
    until: RunPosition,
    cluster: &Cluster,
) -> Option<RunPosition> {
    let changes = &history.event_index.changes;
    match field {
        StateField::Term => {
            Some(unchanged_since(history, id, until, cluster, |node| Some(node.current_term())))
        }
        StateField::Role => changes.last(id, until, NodeChange::is_role),
        StateField::Vote => {
            let has_voted = cluster.machine(id)?.node()?.voted_for().is_some();
            if !has_voted {
                return None;
            }

            // A vote that was loaded from disk at startup was cast at some unknown earlier time.
            let changed_at = changes.last(id, until, NodeChange::is_vote)?;
            let was_loaded_from_disk =
                changes.of(id, until).any(|change| change == (changed_at, NodeChange::Started));
            if was_loaded_from_disk { None } else { Some(changed_at) }
        }
    }
}

/// The earliest position since which a node's entry at `index` is known to have had the same cause
/// as at `until`. `cluster` is the state at `until`.
fn entry_stable_since(
    history: &BranchHistory,
    id: NodeId,
    index: u64,
    until: RunPosition,
    cluster: &Cluster,
) -> Option<RunPosition> {
    let entry_term = |node: &Node| node.log().term_at(Index::new(index)?);
    let same_term_since = unchanged_since(history, id, until, cluster, entry_term);

    // Between two keyframes, the entry could have been removed and then appended again.
    let removes_entries =
        |change| matches!(change, NodeChange::Truncated(_) | NodeChange::InstalledSnapshot);
    let last_removal = history.event_index.changes.last(id, until, removes_entries)?;
    if last_removal < same_term_since { Some(same_term_since) } else { None }
}

/// The earliest keyframe since which a node hasn't restarted and `read_value` has returned the same
/// value as it does for `cluster`, the state at `until`. Returns `until` if there's no such
/// keyframe.
fn unchanged_since<T: PartialEq>(
    history: &BranchHistory,
    id: NodeId,
    until: RunPosition,
    cluster: &Cluster,
    read_value: impl Fn(&Node) -> Option<T>,
) -> RunPosition {
    let state_in = |cluster: &Cluster| {
        let machine = cluster.machine(id)?;
        Some((machine.incarnation(), read_value(machine.node()?)?))
    };
    let current_state = state_in(cluster);
    if current_state.is_none() {
        return until;
    }

    let newest_first = history.keyframes_until(until).rev();
    let unchanged =
        newest_first.take_while(|keyframe| state_in(keyframe.run.cluster()) == current_state);
    unchanged.last().map_or(until, Playback::position)
}

/// The earliest keyframe since which a key on a node is known to have had the same value (or none),
/// written by the same request. `cluster` is the state at `until`.
///
/// Comparing values isn't enough, because the same value could have been written again. Generated
/// workloads never do that, but manual requests can, so the keyframe must come after the last
/// manual write. It also can't have a write to the key in progress.
fn key_stable_since(
    history: &BranchHistory,
    id: NodeId,
    key: &str,
    until: RunPosition,
    cluster: &Cluster,
) -> Option<RunPosition> {
    let key = &Key::new(key).ok()?;
    let state_in = |cluster: &Cluster| {
        let machine = cluster.machine(id)?;
        Some((machine.incarnation(), machine.store()?.get(key).cloned()))
    };
    let current_state = state_in(cluster)?;

    let mut past_actions = history.recording.actions.iter().take(until.done);
    let last_manual_write = past_actions
        .rposition(|timed| timed.action.operation().is_some_and(|it| is_write_to(it, key)));
    // Installing a snapshot gives every key a new cause.
    let is_install = |change| change == NodeChange::InstalledSnapshot;
    let last_install = history.event_index.changes.last(id, until, is_install)?;

    let is_settled = |keyframe: &&Playback| {
        let position = keyframe.position();
        last_manual_write.is_none_or(|action_index| action_index < position.done)
            && last_install <= position
            && !has_write_in_progress(keyframe.run.cluster(), id, key)
    };
    let newest_first = history.keyframes_until(until).rev();
    let unchanged = newest_first
        .take_while(|keyframe| state_in(keyframe.run.cluster()).as_ref() == Some(&current_state));
    unchanged.filter(is_settled).last().map(Playback::position)
}

fn is_write_to(operation: &Operation, key: &Key) -> bool {
    matches!(operation, Operation::Write(command) if command.change_to(key).is_some())
}

/// Whether node `id` might still apply a write to `key` that has already started, either because a
/// client is waiting for it or because it's in some node's log.
fn has_write_in_progress(cluster: &Cluster, id: NodeId, key: &Key) -> bool {
    if cluster.request_traces().any(|request| is_write_to(&request.operation, key)) {
        return true;
    }

    let node = cluster.machine(id).and_then(Machine::node);
    let first_unapplied = Index::after(node.and_then(Node::last_applied));
    cluster.machines().any(|machine| {
        log_has_write(&machine.disk().durable().log, first_unapplied, key)
            || machine.node().is_some_and(|node| log_has_write(node.log(), first_unapplied, key))
    })
}

/// Whether any entry in `log` at or after index `first` writes to `key`.
fn log_has_write(log: &Log, first: Index, key: &Key) -> bool {
    let entries = log.from(first.max(log.first_index()), usize::MAX);
    entries.iter().filter_map(decode_command).any(|command| command.change_to(key).is_some())
}
