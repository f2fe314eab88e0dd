//! The run that is shown, and everything that belongs to it: its branches, the instant, and results
//! of jobs. Also how another run replaces it, and how it is stored.
//!
//! A run is replaced as a whole ([`Playground::replace_run`]), so that nothing of the previous one can remain. Each run
//! gets a [`RunId`] when it is created or starts to open.

use kvorum_determinism::time::Time;
use kvorum_raft::Behavior;
use kvorum_script::PendingWait;
use kvorum_sim::cluster::ClusterConfig;
use kvorum_sim::program::engine;

use crate::formats::{Archive, ArchivedBranch, Format, LinkStart};
use crate::history::run::{Branch, ResumePoint, ShownRun};
use crate::jobs::Job;
use crate::jobs::causality::CauseCache;
use crate::jobs::comparison::Comparison;
use crate::jobs::export::{BranchReplay, Export};
use crate::jobs::film::{BranchFrames, Film};
use crate::jobs::opening::Opening;
use crate::jobs::storyboard::StoryboardJob;
use crate::projection::difference::Pin;
use crate::reducer::automatic_speed::AutomaticSpeed;
use crate::view::{RunId, Speed, TurningPoint};
use crate::{Permission, Playground, Problem, ProgramChange};

/// The current run, with all state that is discarded when another run replaces it.
#[derive(Debug)]
pub(crate) struct RunContext {
    pub(crate) run: ShownRun,
    /// The wait at whose end playback pauses.
    pub(crate) awaited: Option<PendingWait>,
    pub(crate) comparison: Option<Comparison>,
    pub(crate) pin: Option<Box<Pin>>,
    pub(crate) reasons: CauseCache,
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
            reasons: CauseCache::default(),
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
}

impl Playground {
    /// Allocates the id for a run that is created or starts to open.
    pub(crate) fn allocate_run_id(&mut self) -> RunId {
        self.last_id = self.last_id.next();
        self.last_id
    }

    /// Replaces the run by a new cluster, with the newest behavior if none is named; speed, playback and console stay.
    pub fn start_new_cluster(&mut self, cluster_config: ClusterConfig, behavior: Option<Behavior>) {
        let (id, behavior) = (self.allocate_run_id(), behavior.unwrap_or_default());
        self.replace_run(ShownRun::of_new_cluster(id, cluster_config, behavior));
    }

    /// Takes the run and the permission of another playground, and pauses. The speed stays.
    pub fn take_over(&mut self, other: Self) {
        let RunContext { mut run, permission, .. } = other.shown;
        run.id = self.allocate_run_id();
        self.replace_run(run);
        self.shown.permission = permission;
        self.playing = false;
        self.revision += 1;
    }

    /// Replaces the run that is shown, and ends its jobs.
    pub(crate) fn replace_run(&mut self, run: ShownRun) {
        self.end_job();
        self.remark = None;
        self.prepare_jump(&run.playback);
        self.shown = RunContext::new(run);
    }

    /// The id of the run that is shown.
    pub fn run_id(&self) -> RunId {
        self.shown.run.id
    }

    /// The id of the run that is being opened: [`Playground::run_id`] returns it once the run is open. Each
    /// [`Input::Open`](super::Input::Open) gets a new id; the id of a canceled opening is not reused.
    pub fn opening_id(&self) -> Option<RunId> {
        match &self.job {
            Some(Job::Opening(opening)) => Some(opening.id()),
            _ => None,
        }
    }

    /// Starts to open a run, in place of the running job. Fails if the archive has no branch, or has a program while no
    /// engine is installed.
    #[inline(never)]
    pub(crate) fn begin_opening(&mut self, archive: Archive) -> Result<(), Problem> {
        if engine().is_none() && !archive.programs().is_empty() {
            return Err(Problem::NeedsEngine);
        }
        let id = self.allocate_run_id();
        let opening = Opening::new(id, archive).ok_or(Problem::NothingToOpen)?;
        self.begin_job(Job::Opening(Box::new(opening)));
        Ok(())
    }

    /// Always `false`: `Input::Open` also opens a run that diverges from its recording.
    #[deprecated(since = "0.3.0", note = "`Input::Open` opens every run")]
    pub fn can_open_by_time(&self) -> bool {
        false
    }

    /// Plays the next piece of a run that is being opened.
    pub(crate) fn continue_opening(&mut self, mut opening: Box<Opening>) -> Result<(), Problem> {
        if !opening.go_on() {
            self.job = Some(Job::Opening(opening));
            return Ok(());
        }
        let start = opening.archive.start;
        (self.speed, self.playing) = (opening.archive.speed, opening.archive.playing);
        self.replace_run(opening.into_run());
        self.remark_on_divergence();
        match (start, self.before_last_action()) {
            (LinkStart::Beginning, _) => self.seek(Time::ZERO),
            (LinkStart::LastAction, Some(spot)) => self.return_to(spot),
            _ => Ok(()),
        }
    }

    /// Plays or pauses; also the run that is being opened, once it is open.
    pub(crate) fn set_playing(&mut self, playing: bool) {
        self.playing = playing;
        if !playing {
            self.automatic_speed.pause();
        }
        if let Some(Job::Opening(opening)) = &mut self.job {
            opening.archive.playing = playing;
        }
    }

    /// Sets the playback speed; also of the run that is being opened.
    pub(crate) fn set_speed(&mut self, speed: Speed) {
        (self.speed, self.automatic_speed) = (speed, AutomaticSpeed::default());
        if let Some(Job::Opening(opening)) = &mut self.job {
            opening.archive.speed = speed;
        }
    }

    /// Starts to export the current branch, from its beginning up to this instant.
    pub fn export(&self, format: Format) -> Export {
        Export::new(self.replay(), format)
    }

    /// Begins to choose the key instants of the branch that is shown, up to this instant.
    pub fn storyboard(&self) -> StoryboardJob {
        StoryboardJob::new(self.replay())
    }

    fn replay(&self) -> Box<BranchReplay> {
        Box::new(BranchReplay::new(self.history(), self.shown.run.playback.position()))
    }

    /// Starts to sample a time range of the current branch at `frames` evenly spaced instants, including both ends.
    pub fn film(&self, stretch: (Time, Time), frames: u32) -> Film {
        Film::new(Box::new(BranchFrames::new(self.history().clone(), stretch.0)), stretch, frames)
    }

    /// The whole run, to be stored.
    pub fn archive(&self) -> Archive {
        let run = &self.shown.run;
        // Deleted branches are left out, so the others get new indexes.
        let place_of = |place: usize| run.branches[..place].iter().filter(|it| !it.is_gone).count();
        let branch = |(place, branch): (usize, &Branch)| {
            let ResumePoint { instant: shown, done, digest } = match place == run.current {
                true => ResumePoint::of(&branch.history, &run.playback),
                false => branch.left_at,
            };
            ArchivedBranch {
                name: branch.name.clone(),
                left: run.left(place).map(|(from, at)| (place_of(from), at)),
                recording: branch.history.recording.clone(),
                played: branch.history.end(),
                shown,
                done,
                digest,
                differs_from: branch.history.differs_from,
            }
        };
        Archive {
            behavior: self.behavior().named(),
            branches: run
                .branches
                .iter()
                .enumerate()
                .filter(|(_, it)| !it.is_gone)
                .map(branch)
                .collect(),
            current: place_of(run.current),
            speed: self.speed,
            playing: self.playing,
            introduction: self.introduction().clone(),
            start: LinkStart::default(),
        }
    }
}

#[cfg(test)]
mod tests;
