//! Creates, opens, mirrors, exports, and saves runs.
//!
//! [`Playground::replace_run`] swaps out a run and its related state all at once, so nothing from
//! the previous run can linger. A run gets its [`RunId`] when it's created or starts opening.

use kvorum_determinism::time::{RealTime, Time};
use kvorum_raft::SimulationVersion;
use kvorum_script::recording::{Instant, Recording};
use kvorum_sim::cluster::ClusterConfig;

use crate::formats::{Archive, ArchivedBranch, Format, LinkStart, SavedRun};
use crate::history::Beginning;
use crate::history::branch::{BranchHistory, Destination};
use crate::history::run::{ResumePoint, ShownRun};
use crate::input::MirrorUpdate;
use crate::jobs::Job;
use crate::jobs::export::{BranchReplay, Export};
use crate::jobs::film::{BranchFrames, Film};
use crate::jobs::opening::Opening;
use crate::jobs::storyboard::StoryboardJob;
use crate::reducer::context::RunContext;
use crate::reducer::mirror::{self, MirrorTarget};
use crate::view::{RunId, Speed};
use crate::{Playground, Problem};

impl Playground {
    /// Allocates an ID for a run that's being created or opened.
    pub(crate) fn allocate_run_id(&mut self) -> RunId {
        self.last_run_id = self.last_run_id.next();
        self.last_run_id
    }

    /// Replaces the run with a new cluster, using the newest simulation version unless `behavior`
    /// says otherwise. The speed, the pause state, and the console are kept.
    #[doc(hidden)]
    pub fn start_new_cluster(
        &mut self,
        cluster_config: ClusterConfig,
        simulation_version: Option<SimulationVersion>,
    ) {
        let id = self.allocate_run_id();
        let simulation_version = simulation_version.unwrap_or_default();
        self.replace_run(ShownRun::new(id, cluster_config, simulation_version.into()));
    }

    /// Adopts another playground's run and permission, and pauses. The speed is kept.
    pub fn take_over(&mut self, other: Self) {
        let RunContext { mut run, permission, .. } = other.context;
        run.id = self.allocate_run_id();
        self.replace_run(run);

        self.context.permission = permission;
        self.playing = false;
        self.revision += 1;
    }

    /// Replaces the current run, canceling its job and discarding everything that belongs to it.
    pub(crate) fn replace_run(&mut self, run: ShownRun) {
        self.cancel_job();
        self.remarks.latest = None;
        self.prepare_jump(&run.playback);
        self.context = RunContext::new(run);
    }

    /// The ID of the current run.
    pub fn run_id(&self) -> RunId {
        self.context.run.id
    }

    /// The ID of the run that's being opened, which [`Playground::run_id`] will return once it's
    /// open. Every [`Input::Open`](crate::Input::Open) gets a new ID, even if the previous one was
    /// canceled.
    pub fn opening_id(&self) -> Option<RunId> {
        match &self.job {
            Some(Job::Opening(opening)) => Some(opening.id),
            _ => None,
        }
    }

    /// Cancels the running job and starts opening a run. Fails if the run has no branches, or uses
    /// a program for which no engine is installed.
    #[inline(never)]
    pub(crate) fn begin_opening(&mut self, run: SavedRun) -> Result<(), Problem> {
        if run.archive.programs().iter().any(|source| source.engine().is_none()) {
            return Err(Problem::NeedsEngine);
        }

        let id = self.allocate_run_id();
        let opening = Opening::new(id, run).ok_or(Problem::NothingToOpen)?;
        self.start_job(Job::Opening(Box::new(opening)));
        Ok(())
    }

    /// Replays the next slice of the run that's being opened, and switches to it once it's ready.
    pub(crate) fn continue_opening(&mut self, mut opening: Box<Opening>) -> Result<(), Problem> {
        let is_ready = opening.advance();
        if !is_ready {
            self.job = Some(Job::Opening(opening));
            return Ok(());
        }

        let link_start = opening.archive.start;
        let compared = opening.archive.compared;
        self.speed = opening.archive.speed;
        self.playing = opening.archive.playing;
        self.replace_run(opening.into_run());
        self.remarks.on_divergence(&mut self.context.run);
        // If the other branch can't be replayed, the run is still of use without the comparison.
        let _ = self.context.compare(compared);

        // A link can ask to start earlier than the instant at which it was created.
        match (link_start, self.before_last_action()) {
            (LinkStart::Beginning, _) => self.seek(Destination::Time(Time::ZERO)),
            (LinkStart::LastAction, Some(spot)) => self.return_to(spot),
            _ => Ok(()),
        }
    }

    /// Resumes or pauses playback.
    #[doc(hidden)]
    pub fn set_playing(&mut self, playing: bool) {
        self.playing = playing;
        if !playing {
            self.director.reset_pace();
        }

        // A run that's being opened would otherwise overwrite this with its saved setting.
        if let Some(Job::Opening(opening)) = &mut self.job {
            opening.archive.playing = playing;
        }
    }

    /// Sets the playback speed.
    pub(crate) fn set_speed(&mut self, speed: Speed) {
        self.speed = speed;
        self.director.reset_pace();

        // A run that's being opened would otherwise overwrite this with its saved setting.
        if let Some(Job::Opening(opening)) = &mut self.job {
            opening.archive.speed = speed;
        }
    }

    /// Starts exporting the current branch, from its beginning up to the current instant.
    pub fn export(&self, format: Format) -> Export {
        Export::new(self.branch_replay(), format)
    }

    /// Starts choosing the key moments in the current branch, up to the current instant.
    pub fn storyboard(&self) -> StoryboardJob {
        StoryboardJob::new(self.branch_replay())
    }

    /// Prepares to replay the current branch from its beginning up to the current instant.
    fn branch_replay(&self) -> Box<BranchReplay> {
        Box::new(BranchReplay::new(self.history(), self.context.run.playback.position()))
    }

    /// Starts sampling the current branch at `frames` evenly spaced instants in `time_range`,
    /// including both ends.
    pub fn film(&self, time_range: (Time, Time), frames: u32) -> Film {
        let (start, _) = time_range;
        let frame_source = BranchFrames::new(self.history().clone(), start);
        Film::new(Box::new(frame_source), time_range, frames)
    }

    /// Captures the whole run, except for its deleted branches, in a form that can be saved.
    pub fn archive(&self) -> Archive {
        let run = &self.context.run;
        let kept_branches =
            (0..run.branches.len()).filter(|index| !run.branches[*index].is_deleted);

        Archive {
            simulation_version: self.simulation_version().named(),
            branches: kept_branches.map(|index| archive_branch(run, index)).collect(),
            current: index_in_archive(run, run.current),
            compared: self.compared_branch().map(|index| index_in_archive(run, index)),
            speed: self.speed,
            playing: self.playing,
            introduction: self.introduction().clone(),
            start: LinkStart::default(),
        }
    }

    /// The index that a branch has in [`Self::archive`], unless it has been deleted.
    pub fn archived_index(&self, branch: usize) -> Option<usize> {
        let run = &self.context.run;
        (!run.branches.get(branch)?.is_deleted).then(|| index_in_archive(run, branch))
    }

    /// Applies an update from the playground that's being mirrored.
    #[inline(never)]
    pub(crate) fn mirror(&mut self, update: MirrorUpdate) -> Result<(), Problem> {
        match (update, &mut self.mirror_target) {
            (MirrorUpdate::Run(recording, simulation_version), _) => {
                self.mirror_run(recording, simulation_version.into())
            }
            (MirrorUpdate::Actions(actions), Some(_)) => {
                let (history, _) = self.context.run.history_and_playback();
                history.add(actions);
            }
            (MirrorUpdate::Comparison(branches), Some(_)) => self.mirror_comparison(*branches)?,
            (MirrorUpdate::Pin(position), Some(_)) => self.mirror_pin(position),
            (MirrorUpdate::Position { instant, done, digest, playing, speed }, Some(target)) => {
                self.playing = playing;
                self.speed = speed;
                target.update(&self.context.run, instant, done, digest);

                // A nearby position needs no seek, because `Advance` approaches it smoothly.
                if self.job.is_none()
                    && let Some(destination) = target.needed_seek(&self.context.run)
                {
                    self.seek(destination)?;
                }
            }
            (MirrorUpdate::End, _) => self.stop_mirroring(),
            // The others are meaningless until the source has sent its run.
            (_, None) => {}
        }
        Ok(())
    }

    /// Starts mirroring the given recording, and restricts the actions that the user can perform.
    pub(super) fn mirror_run(&mut self, recording: Recording, beginning: Beginning) {
        self.adopt_recording(recording, beginning);
        self.end_mirrored_comparison();
        self.mirror_target = Some(MirrorTarget::at_current_position(&self.context.run));
        self.context.permission = Some(mirror::permission());
    }

    /// Turns a mirror into an independent playground that continues from the current instant.
    fn stop_mirroring(&mut self) {
        self.cancel_job();

        let was_mirror = self.mirror_target.take().is_some();
        if was_mirror {
            self.context.permission = None;
            self.discard_future();
        }
    }

    /// Cuts the current branch off at the current instant, without keeping the rest in a branch.
    #[doc(hidden)]
    pub fn discard_future(&mut self) {
        let (history, playback) = self.context.run.history_and_playback();
        *history = history.fork(playback);
    }

    /// Switches to a recording from the mirror's source, reusing as much as possible of what has
    /// already been played.
    fn adopt_recording(&mut self, recording: Recording, beginning: Beginning) {
        self.cancel_job();

        // Nothing can be reused unless we were already mirroring the same cluster.
        let has_same_start = self.recording().cluster_config == recording.cluster_config
            && self.history().beginning == beginning;
        if !self.is_mirror() || !has_same_start {
            let id = self.allocate_run_id();
            let mut run = ShownRun::new(id, recording.cluster_config, beginning.clone());
            let (history, playback) = BranchHistory::of(recording, beginning, Instant::default());
            run.branches[0].history = history;
            run.playback = playback;
            self.replace_run(run);
            return;
        }

        // If the recordings differ in the past, rewind to the last keyframe before that.
        if let Some(position) = mirror::last_shared_position(&self.context.run, &recording) {
            let keyframe = self.history().start_seek(Destination::Position(position), None);
            self.show(keyframe);
        }

        let (history, playback) = self.context.run.history_and_playback();
        *history = history.fork_with(playback, recording);
    }

    /// Moves a mirror toward its source's position, smoothly if it's nearby and by seeking if not.
    pub(crate) fn approach_mirror_target(&mut self, elapsed: RealTime) -> Result<(), Problem> {
        let run = &mut self.context.run;
        let Some(target) = &mut self.mirror_target else { return Ok(()) };
        if target.is_settled(run) {
            return Ok(());
        }

        if let Some(destination) = target.needed_seek(run) {
            return self.seek(destination);
        }

        self.revision += 1;
        target.approach(run, elapsed);
        Ok(())
    }
}

/// Converts the branch at `index` to the form in which it's saved.
fn archive_branch(run: &ShownRun, index: usize) -> ArchivedBranch {
    let branch = &run.branches[index];

    // A branch's resume point is only updated when the user leaves it.
    let resume_point = if index == run.current {
        ResumePoint::of(&branch.history, &run.playback)
    } else {
        branch.resume_point
    };
    let forked_from =
        run.live_ancestor(index).map(|(parent, time)| (index_in_archive(run, parent), time));

    ArchivedBranch {
        name: branch.name.clone(),
        left: forked_from,
        recording: branch.history.recording.clone(),
        played: branch.history.end(),
        shown: resume_point.instant,
        done: resume_point.done,
        digest: resume_point.digest,
        differs_from: branch.history.differs_from,
    }
}

/// The index that a branch will have in an archive, which leaves out deleted branches.
fn index_in_archive(run: &ShownRun, index: usize) -> usize {
    run.branches[..index].iter().filter(|branch| !branch.is_deleted).count()
}

#[cfg(test)]
mod tests;
