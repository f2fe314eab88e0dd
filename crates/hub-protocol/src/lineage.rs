//! Compares two runs that meet: the hub's and a page's.

use kvorum_playground::{Archive, ArchivedBranch};

/// Whether a branch of `run` begins with all actions of the branch that `other` shows. Then `run` can take the place of
/// `other`, and no write is lost.
pub fn contains_actions(run: &Archive, other: &Archive) -> bool {
    let Some(ArchivedBranch { recording: shown, .. }) = other.branches.get(other.current) else {
        return true;
    };
    let continues = |ArchivedBranch { recording, .. }: &ArchivedBranch| {
        recording.cluster_config == shown.cluster_config
            && recording.actions.starts_with(&shown.actions)
    };
    shown.actions.is_empty() || run.branches.iter().any(continues)
}
