//! The effect of a changed program on a run's nodes and branches.
//!
//! A changed program plays the shown branch again (`jobs::rerun`). The result takes the name of
//! that branch, and the version before the last change is kept for comparison.

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_script::recording::TimedAction;
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::Server;
use kvorum_sim::program::ProgramValue;

use crate::history::run::{Branch, ShownRun};

/// The name of the branch with the previous program.
const PREVIOUS_BRANCH_NAME: &str = "Before the change";

/// Longer values are not quoted in a [`ProgramChange`].
const MAX_QUOTED_VALUE_BYTES: usize = 16;

/// The effect of a program change on the cluster, at the instant that was shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProgramChange {
    pub at: Time,
    /// The branch with the previous program, and the one with the new program.
    pub before: usize,
    after: usize,
    /// The nodes that differ, each with its differences: `state "leader" → "follower"`.
    pub nodes: Vec<(NodeId, Vec<String>)>,
    /// The properties that were broken and hold now.
    pub restored: Vec<Property>,
}

impl ProgramChange {
    /// Compares the instant that is shown with the same instant of a rerun, which becomes the run's
    /// next branch.
    pub(super) fn new(run: &ShownRun, new: &Run) -> Self {
        let old = &run.playback.run;
        Self {
            at: old.cluster().now(),
            before: run.current,
            after: run.branches.len(),
            nodes: differing_nodes(old, new),
            restored: restored(old, new),
        }
    }

    /// Whether this branch has the new program.
    pub(crate) fn is_of(&self, branch: usize) -> bool {
        self.after == branch
    }

    /// Deletes the branches that only preserve earlier programs. `actions` are those of the rerun.
    pub(super) fn delete_outdated(&self, branches: &mut [Branch], actions: &[TimedAction]) {
        for (place, branch) in branches.iter_mut().enumerate() {
            if place != self.before && is_outdated(branch, actions) {
                branch.is_gone = true;
                branch.history.fold();
            }
        }
    }

    /// Gives the rerun's branch the name of the branch that it has replayed.
    pub(super) fn pass_name_on(&self, branches: &mut [Branch]) {
        branches[self.after].left = Some((self.before, Time::ZERO));
        if branches[self.before].name != PREVIOUS_BRANCH_NAME {
            branches[self.after].name =
                std::mem::replace(&mut branches[self.before].name, PREVIOUS_BRANCH_NAME.into());
        }
    }
}

/// Whether a branch only preserves an earlier program: the user has neither renamed it nor added
/// actions to it.
fn is_outdated(branch: &Branch, actions: &[TimedAction]) -> bool {
    let own = &branch.history.recording.actions;
    let is_same = |(one, other): (&TimedAction, &TimedAction)| {
        one.when.at == other.when.at && one.action == other.action
    };
    !branch.is_gone
        && branch.name == PREVIOUS_BRANCH_NAME
        && own.len() <= actions.len()
        && own.iter().zip(actions).skip(1).all(is_same)
}

fn restored(old: &Run, new: &Run) -> Vec<Property> {
    let broken = old.violations().iter().map(|(_, violation)| violation.property);
    broken
        .filter(|property| new.violations().iter().all(|(_, still)| still.property != *property))
        .collect()
}

fn differing_nodes(old: &Run, new: &Run) -> Vec<(NodeId, Vec<String>)> {
    let differences = |server: &Server| {
        let before = old.cluster().server(server.id()).and_then(Server::memory);
        let how = match (before, server.memory()) {
            (Some(before), Some(now)) => differing_fields(before, now),
            (Some(_), None) => vec!["no longer runs the program".to_string()],
            (None, Some(_)) => vec!["now runs the program".to_string()],
            (None, None) => Vec::new(),
        };
        (!how.is_empty()).then(|| (server.id(), how))
    };
    new.cluster().servers().filter_map(differences).collect()
}

fn differing_fields(before: &ProgramValue, now: &ProgramValue) -> Vec<String> {
    let (ProgramValue::Record(_), ProgramValue::Record(_)) = (before, now) else {
        return Vec::new();
    };
    let (old, new) = (before.visible_fields(), now.visible_fields());
    let short = |value: &ProgramValue| {
        Some(value.to_string()).filter(|text| text.len() <= MAX_QUOTED_VALUE_BYTES)
    };
    let changed = new.iter().filter_map(|(name, value)| match before.get(name) {
        None => Some(format!("{name} is new")),
        Some(old) if old == value => None,
        Some(old) => Some(match short(old).zip(short(value)) {
            Some((old, new)) => format!("{name} {old} → {new}"),
            None => format!("{name} changed"),
        }),
    });
    let gone = old.iter().filter(|(name, _)| now.get(name).is_none());
    changed.chain(gone.map(|(name, _)| format!("{name} was removed"))).collect()
}
