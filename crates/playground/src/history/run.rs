//! A run's branches, and the instant that's currently shown on one of them.

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::Time;
use kvorum_script::recording::{Instant, RunPosition, TimedAction};
use kvorum_sim::cluster::{Action, ClusterConfig};

use crate::history::branch::{BranchHistory, Destination};
use crate::history::limits::{Limit, MAX_HEADER_BYTES};
use crate::history::names::default_branch_name;
use crate::history::playback::Playback;
use crate::history::{Beginning, Introduction};
use crate::view::{RunId, Spot};

/// How many of the most recently shown branches keep their keyframes and timeline marks, which can
/// take a megabyte or more for a long branch. The others are *folded* down to their actions.
pub(crate) const MAX_UNFOLDED_BRANCHES: usize = 8;

/// A run with all of its branches, and the playback of the branch that's shown.
#[derive(Debug)]
pub(crate) struct ShownRun {
    pub(crate) id: RunId,
    /// The state at the instant that's shown.
    pub(crate) playback: Playback,
    pub(crate) branches: Vec<Branch>,
    /// The index of the branch that's shown.
    pub(crate) current: usize,
    /// The title and note that are shared along with the run.
    pub(crate) introduction: Introduction,
}

/// A named branch of a run.
#[derive(Debug)]
pub(crate) struct Branch {
    pub(crate) name: String,
    /// The index of the parent branch, and the time at which this branch forked from it.
    pub(crate) forked_from: Option<(usize, Time)>,
    pub(crate) history: BranchHistory,
    /// Where to resume when the user returns to this branch.
    pub(crate) resume_point: ResumePoint,
    /// Whether the branch was deleted. It stays in the list because branches are referred to by
    /// index.
    pub(crate) is_deleted: bool,
    /// Whether the user has been told that the branch diverges from its recording.
    pub(crate) is_divergence_reported: bool,
}

/// The point at which the user left a branch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ResumePoint {
    pub(crate) instant: Instant,
    /// The number of actions performed so far. It's set only if more actions are recorded at the
    /// same instant, since the instant alone would then be ambiguous.
    pub(crate) done: Option<usize>,
    /// The cluster's digest at that point, if known.
    pub(crate) digest: Option<Digest>,
}

impl ResumePoint {
    /// Captures where `playback` currently is on its branch.
    pub(crate) fn of(history: &BranchHistory, playback: &Playback) -> Self {
        Self {
            instant: playback.instant(),
            done: history.action_count_if_ambiguous(playback),
            digest: Some(playback.run.cluster().digest()),
        }
    }

    /// The seek target that leads back to this point.
    pub(crate) fn destination(self) -> Destination {
        match self.done {
            Some(done) => Destination::Position(RunPosition { instant: self.instant, done }),
            None => Destination::Instant(self.instant),
        }
    }
}

impl Branch {
    /// Creates a branch. `forked_from` holds the parent's index and the time of the fork.
    fn new(name: String, forked_from: Option<(usize, Time)>, history: BranchHistory) -> Self {
        // An inherited divergence was already reported on the parent branch.
        let is_divergence_reported = history.differs_from.is_some();
        Self {
            name,
            forked_from,
            history,
            resume_point: ResumePoint::default(),
            is_deleted: false,
            is_divergence_reported,
        }
    }

    /// Checks that replaying to the point where the user left this branch reproduced the same
    /// cluster state. If it didn't, marks the branch as diverged from its recording.
    pub(crate) fn check_digest(&mut self, playback: &Playback) {
        let expected = self.resume_point;
        let actual = ResumePoint::of(&self.history, playback);

        let is_comparable = actual.instant == expected.instant && expected.digest.is_some();
        if is_comparable && actual.digest != expected.digest {
            self.history.mark_diverged(expected.instant.events);
        }
    }
}

impl ShownRun {
    /// Creates a run with a single empty branch.
    pub(crate) fn new(id: RunId, cluster_config: ClusterConfig, beginning: Beginning) -> Self {
        let (history, playback) = BranchHistory::new(cluster_config, beginning);
        let branches = vec![Branch::new(default_branch_name(0), None, history)];
        Self { id, playback, branches, current: 0, introduction: Introduction::default() }
    }

    /// The history of the current branch.
    pub(crate) fn history(&self) -> &BranchHistory {
        &self.branches[self.current].history
    }

    /// Mutably borrows the current branch's history and the playback at the same time.
    pub(crate) fn history_and_playback(&mut self) -> (&mut BranchHistory, &mut Playback) {
        (&mut self.branches[self.current].history, &mut self.playback)
    }

    /// Identifies the position that's shown, so that the user can return to it later.
    pub(crate) fn spot(&self) -> Spot {
        Spot { run: self.id, branch: self.current, position: self.playback.position() }
    }

    /// Adds a branch that forks from the current one at `fork_point`, and switches to it.
    /// `jump_count` is the playground's jump counter, which records when the old branch was shown.
    pub(crate) fn begin_branch(
        &mut self,
        history: BranchHistory,
        fork_point: &Playback,
        jump_count: u64,
    ) {
        self.leave_branch(jump_count);

        let index = self.branches.len();
        let forked_from = Some((self.current, fork_point.instant().at));
        self.branches.push(Branch::new(default_branch_name(index), forked_from, history));
        self.current = index;
    }

    /// Finds a branch's nearest ancestor that hasn't been deleted. Returns the ancestor's index and
    /// the time at which the two branches separate.
    pub(crate) fn live_ancestor(&self, branch: usize) -> Option<(usize, Time)> {
        let (mut ancestor_index, mut forked_at) = self.branches.get(branch)?.forked_from?;

        while let Some(ancestor) = self.branches.get(ancestor_index)
            && ancestor.is_deleted
        {
            let (next_index, ancestor_forked_at) = ancestor.forked_from?;
            ancestor_index = next_index;
            forked_at = forked_at.min(ancestor_forked_at);
        }
        Some((ancestor_index, forked_at))
    }

    /// Whether a branch adds nothing to its parent, because its actions are a prefix of the
    /// parent's.
    pub(crate) fn is_prefix_of_parent(&self, index: usize) -> bool {
        let Some(branch) = self.branches.get(index) else { return false };
        let Some((parent_index, _)) = self.live_ancestor(index) else { return false };
        let Some(parent) = self.branches.get(parent_index) else { return false };

        parent.history.recording.actions.starts_with(&branch.history.recording.actions)
    }

    /// Remembers where to resume the current branch and when it was last shown. Call this before
    /// switching to another branch.
    pub(crate) fn leave_branch(&mut self, jump_count: u64) {
        let branch = &mut self.branches[self.current];
        branch.resume_point = ResumePoint::of(&branch.history, &self.playback);
        branch.history.last_shown = jump_count;
    }

    /// Saves memory by folding the least recently shown branches, which drops their keyframes,
    /// until only [`MAX_UNFOLDED_BRANCHES`] remain. Skips the current branch and any that are in
    /// use.
    pub(crate) fn fold_branches(&mut self, is_in_use: impl Fn(usize) -> bool) {
        let mut unfolded = Vec::new();
        for (index, branch) in self.branches.iter().enumerate() {
            if !branch.history.is_folded() {
                unfolded.push((branch.history.last_shown, index));
            }
        }
        tiny_sort::unstable::sort(&mut unfolded);

        let mut unfolded_count = unfolded.len();
        for (_, index) in unfolded {
            if unfolded_count <= MAX_UNFOLDED_BRANCHES {
                break;
            }
            if index != self.current && !is_in_use(index) {
                self.branches[index].history.fold();
                unfolded_count -= 1;
            }
        }
    }

    /// Checks that performing these actions now would keep the run within its limits. Acting in the
    /// past starts a new branch, so in that case the new branch has to fit too.
    pub(crate) fn check_room(&self, actions: &[Action]) -> Result<(), Limit> {
        let history = self.history();
        let action_count = self.playback.done;

        let will_fork = history.continues_after(&self.playback);
        if will_fork {
            self.check_room_for_branch(action_count)?;
        }
        if action_count + actions.len() > history.limits.actions {
            return Err(Limit::Actions);
        }

        let when = self.playback.instant();
        let new_bytes: usize =
            actions.iter().map(|action| TimedAction { when, action: action.clone() }.bytes()).sum();
        let existing_bytes =
            if will_fork { history.prefix_bytes(action_count) } else { history.bytes };
        let branch_bytes = MAX_HEADER_BYTES + existing_bytes + new_bytes;
        if branch_bytes > history.limits.branch_bytes {
            return Err(Limit::BranchBytes);
        }

        // A new branch has its own header and its own copy of the earlier actions.
        self.check_total_size(if will_fork { branch_bytes } else { new_bytes })
    }

    /// Checks that the run has room for a new branch that inherits the first `action_count` actions
    /// of the current one.
    pub(crate) fn check_room_for_branch(&self, action_count: usize) -> Result<(), Limit> {
        let branch_count = self.branches.iter().filter(|branch| !branch.is_deleted).count();
        if branch_count >= self.history().limits.branches {
            return Err(Limit::Branches);
        }
        self.check_total_size(MAX_HEADER_BYTES + self.history().prefix_bytes(action_count))
    }

    /// Checks that the run would still be small enough to save after growing by `extra_bytes`.
    fn check_total_size(&self, extra_bytes: usize) -> Result<(), Limit> {
        let current_bytes: usize =
            self.branches.iter().map(|branch| MAX_HEADER_BYTES + branch.history.bytes).sum();
        if current_bytes + extra_bytes > self.history().limits.bytes {
            return Err(Limit::Bytes);
        }
        Ok(())
    }

    /// Fails if the current branch has reached its limit on simulated time or on events.
    pub(crate) fn check_length_limit(&self) -> Result<(), Limit> {
        match self.history().limit_reached(&self.playback) {
            Some(limit) => Err(limit),
            None => Ok(()),
        }
    }
}
