//! Compares two runs that meet: the hub's and a page's.

use kvorum_playground::{ArchivedBranch, SavedRun};
use kvorum_script::recording::Recording;

fn shown(run: &SavedRun) -> Option<&Recording> {
    run.archive.branches.get(run.archive.current).map(|branch| &branch.recording)
}

/// Whether nothing was ever done to the cluster that a run shows.
pub fn is_untouched(run: &SavedRun) -> bool {
    run.base.is_none() && shown(run).is_none_or(|recording| recording.actions.is_empty())
}

/// Whether `run` has the base of `other`, and a branch that begins with all actions of the one that
/// `other` shows. Then `run` can take the place of `other`, and no write is lost.
pub fn contains_actions(run: &SavedRun, other: &SavedRun) -> bool {
    let Some(shown) = shown(other) else { return true };
    let continues = |ArchivedBranch { recording, .. }: &ArchivedBranch| {
        recording.cluster_config == shown.cluster_config
            && recording.actions.starts_with(&shown.actions)
    };
    is_untouched(other) || run.base == other.base && run.archive.branches.iter().any(continues)
}

/// Whether the player of `previous` has dropped its history, and continues in `run`. Only ask this
/// of the current player: a stale page may have continued from fewer actions.
pub fn is_successor(run: &SavedRun, previous: &SavedRun) -> bool {
    let config = |run| shown(run).map(|recording| recording.cluster_config);
    run.earlier_runs() == previous.earlier_runs() + 1 && config(run) == config(previous)
}
