//! The run that is shown, and everything that belongs to it: the results of jobs, a comparison, and
//! its permission.

use kvorum_script::PendingWait;
use kvorum_sim::cluster::Action;

use crate::history::program::check_module;
use crate::history::run::ShownRun;
use crate::jobs::causality::CauseCache;
use crate::jobs::comparison::Comparison;
use crate::permission::for_programs;
use crate::projection::difference::Pin;
use crate::view::TurningPoint;
use crate::{Permission, Problem, ProgramChange};

/// The current run, with all state that is discarded when another run replaces it.
#[derive(Debug)]
pub(crate) struct RunContext {
    pub(crate) run: ShownRun,
    /// The wait at whose end playback pauses.
    pub(crate) awaited: Option<PendingWait>,
    pub(crate) comparison: Option<Comparison>,
    pub(crate) pin: Option<Box<Pin>>,
    pub(crate) cause_cache: CauseCache,
    pub(crate) turning_point: Option<TurningPoint>,
    pub(crate) change: Option<ProgramChange>,
    /// The restriction on actions; `None` if all are allowed.
    pub(crate) permission: Option<Permission>,
}

impl RunContext {
    pub(crate) fn new(run: ShownRun) -> Self {
        Self {
            run,
            awaited: None,
            comparison: None,
            pin: None,
            cause_cache: CauseCache::default(),
            turning_point: None,
            change: None,
            permission: None,
        }
    }

    /// Folds the least recently shown branches: only their actions are kept.
    pub(crate) fn fold_branches(&mut self) {
        let compared = self.comparison.as_ref();
        self.run.fold_branches(|branch| compared.is_some_and(|compared| compared.is_of(branch)));
    }

    /// Starts to compare another branch with the current one, or stops (`None`). Fails with
    /// [`Problem::NoBranch`] if that branch does not exist or is the current one.
    #[inline(never)]
    pub(crate) fn compare(&mut self, with: Option<usize>) -> Result<(), Problem> {
        let Some(with) = with else {
            self.comparison = None;
            return Ok(());
        };
        if with >= self.run.branches.len() || with == self.run.current {
            return Err(Problem::NoBranch);
        }
        check_module(&self.run.branches[with].history.recording).map_err(Problem::Program)?;
        self.comparison = Some(Comparison::new(&self.run, with));
        self.continue_comparison();
        Ok(())
    }

    /// Continues the comparison, if there is one, and follows the instant that is shown. Returns
    /// whether anything has changed.
    #[inline(never)]
    pub(crate) fn continue_comparison(&mut self) -> bool {
        let Some(mut comparison) = self.comparison.take() else { return false };
        let Comparison { with, ours, .. } = comparison;
        if ours != self.run.current {
            // The user has switched branches: compare with the new one, unless it is the other
            // branch.
            if with == self.run.current {
                return false;
            }
            comparison = Comparison::new(&self.run, with);
        }
        let has_changed = comparison.go_on(&mut self.run);
        self.comparison = Some(comparison);
        has_changed
    }

    /// The restriction on actions at the instant that is shown: the run's own, or else that of
    /// programs.
    pub(crate) fn effective_permission(&self) -> Option<&Permission> {
        let cluster = self.run.playback.run.cluster();
        self.permission.as_ref().or_else(|| cluster.has_programs().then(|| for_programs(cluster)))
    }

    /// Fails with [`Problem::NotPermitted`] unless the action is allowed in this run.
    pub(crate) fn check_permission(&self, action: &Action) -> Result<(), Problem> {
        match self.effective_permission() {
            Some(permission) if !permission.allows(action) => {
                Err(Problem::NotPermitted(permission.clone()))
            }
            Some(_) | None => Ok(()),
        }
    }
}
