//! The current run and the state that belongs to it, such as job results and its permission.

use kvorum_script::PendingWait;
use kvorum_sim::cluster::Action;

use crate::history::program::check_module;
use crate::history::run::ShownRun;
use crate::jobs::causality::CauseCache;
use crate::jobs::comparison::Comparison;
use crate::permission::for_programs;
use crate::projection::difference::Pin;
use crate::view::{Spot, TurningPoint};
use crate::{Conductor, Permission, Problem, ProgramChange};

/// The current run, along with everything that's discarded when another run replaces it.
#[derive(Debug)]
pub(crate) struct RunContext {
    pub(crate) run: ShownRun,
    /// What a lesson is waiting for. Playback pauses when the wait ends.
    pub(crate) lesson_wait: Option<PendingWait>,
    /// Where playback pauses while it replays a step of a recorded run.
    pub(crate) stop: Option<Spot>,
    pub(crate) conductor: Option<Box<dyn Conductor>>,
    pub(crate) comparison: Option<Comparison>,
    pub(crate) pin: Option<Box<Pin>>,
    pub(crate) cause_cache: CauseCache,
    pub(crate) turning_point: Option<TurningPoint>,
    pub(crate) program_change: Option<ProgramChange>,
    /// The restriction on actions, or `None` if all actions are allowed.
    pub(crate) permission: Option<Permission>,
}

impl RunContext {
    pub(crate) fn new(run: ShownRun) -> Self {
        Self {
            run,
            lesson_wait: None,
            stop: None,
            conductor: None,
            comparison: None,
            pin: None,
            cause_cache: CauseCache::default(),
            turning_point: None,
            program_change: None,
            permission: None,
        }
    }

    /// Frees memory by reducing the least recently shown branches to just their actions. Branches
    /// that are being compared are left alone.
    pub(crate) fn fold_branches(&mut self) {
        let comparison = self.comparison.as_ref();
        let is_compared = |branch| comparison.is_some_and(|comparison| comparison.involves(branch));
        self.run.fold_branches(is_compared);
    }

    /// Starts comparing another branch with the current one, or stops if `branch` is `None`. Fails
    /// if the branch doesn't exist, is the current one, or has a program that can't be run.
    #[inline(never)]
    pub(crate) fn compare(&mut self, branch: Option<usize>) -> Result<(), Problem> {
        let Some(branch) = branch else {
            self.comparison = None;
            return Ok(());
        };

        if branch >= self.run.branches.len() || branch == self.run.current {
            return Err(Problem::NoBranch);
        }
        check_module(&self.run.branches[branch].history.recording).map_err(Problem::Program)?;

        self.comparison = Some(Comparison::new(&self.run, branch));
        self.continue_comparison();
        Ok(())
    }

    /// Does the next slice of work to bring the comparison, if any, up to the current instant.
    /// Returns whether it made visible progress.
    #[inline(never)]
    pub(crate) fn continue_comparison(&mut self) -> bool {
        let Some(mut comparison) = self.comparison.take() else { return false };

        let has_switched_branch = comparison.ours != self.run.current;
        if has_switched_branch {
            // A branch can't be compared with itself, so drop the comparison in that case.
            let other_branch = comparison.theirs;
            if other_branch == self.run.current {
                return false;
            }
            comparison = Comparison::new(&self.run, other_branch);
        }

        let has_changed = comparison.advance(&mut self.run);
        self.comparison = Some(comparison);
        has_changed
    }

    /// The restriction on actions that currently applies. A run without its own restriction still
    /// has one if it uses custom programs, because they don't support every action.
    pub(crate) fn effective_permission(&self) -> Option<&Permission> {
        if let Some(permission) = &self.permission {
            return Some(permission);
        }

        let cluster = self.run.playback.run.cluster();
        cluster.has_programs().then(|| for_programs(cluster))
    }

    /// Checks that the action is allowed in this run.
    pub(crate) fn check_permission(&self, action: &Action) -> Result<(), Problem> {
        match self.effective_permission() {
            Some(permission) if !permission.allows(action) => {
                Err(Problem::NotPermitted(permission.clone()))
            }
            Some(_) | None => Ok(()),
        }
    }
}
