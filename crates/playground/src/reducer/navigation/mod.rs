//! Moves around in a run's history by seeking, undoing, and switching branches.
//!
//! A [`Seek`] replays events in slices. The first slice runs immediately, which is enough for most
//! seeks, and each `Advance` runs one more.

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_raft::SimulationVersion;
use kvorum_script::recording::{Instant, Recording, RunPosition};

use crate::formats::Bookmark;
use crate::history::branch::{BranchHistory, Destination};
use crate::history::names::normalize_branch_name;
use crate::history::playback::Playback;
use crate::history::program::check_module;
use crate::history::run::Branch;
use crate::jobs::Job;
use crate::jobs::seek::{Arrival, Seek, SeekResult};
use crate::view::{BranchView, Landmark, Spot};
use crate::{Playground, Problem};

/// How many slices of a seek may run at once when an input is waiting for it. This covers roughly
/// the initial distance between keyframes.
const MAX_BLOCKING_SEEK_SLICES: u32 = 4;

/// How far past the end of a branch to play when searching for a landmark.
const LOOK_AHEAD: Duration = Duration::from_secs(60);

impl Playground {
    /// Jumps to `playback`, which may be at another instant or in another branch.
    pub(crate) fn show(&mut self, playback: Playback) {
        self.prepare_jump(&playback);
        self.context.run.playback = playback;
    }

    /// Resets the state that would be invalid after jumping to `playback`.
    pub(crate) fn prepare_jump(&mut self, playback: &Playback) {
        // Renumber the destination's event log so that line numbers never go backward.
        let old_lines = self.context.run.playback.event_log.numbers();
        let new_lines = playback.event_log.numbers();
        let next_line_number = self.line_number_offset + old_lines.end;
        self.line_number_offset = next_line_number.saturating_sub(new_lines.start);

        self.jumps += 1;
        self.leftover_nanos = 0;
        self.unplayed_real_time = RealTime::ZERO;

        // Whatever these were waiting for may never happen at the destination.
        self.console.forget_requests();
        self.outside_requests.forget_requests();
        self.stop_script();
    }

    /// Starts seeking within the current branch.
    pub(crate) fn seek(&mut self, to: Destination) -> Result<(), Problem> {
        self.start_seek(self.context.run.current, to, Arrival::Show)
    }

    /// Goes back by one event.
    pub(crate) fn step_back(&mut self) -> Result<(), Problem> {
        let Some(events) = self.run().cluster().events().checked_sub(1) else { return Ok(()) };
        self.seek(Destination::Events(events))
    }

    /// Seeks to the next landmark of this kind. If there isn't one yet, plays ahead to find one.
    pub(crate) fn seek_next_landmark(&mut self, landmark: Landmark) -> Result<(), Problem> {
        let current = self.instant();
        let event_index = &self.history().event_index;

        // If later markers were discarded, the next one in the index may not be the nearest.
        if event_index.has_evicted_after(current) {
            return Err(Problem::NotKept(landmark));
        }

        let destination = match event_index.next(|kind| landmark.includes(kind), current) {
            Some(instant) => Destination::Instant(instant),
            None => {
                let after = current.max(event_index.last().unwrap_or_default());
                let until = self.end().max(current.at) + LOOK_AHEAD;
                Destination::Landmark { landmark, after, until }
            }
        };
        self.seek(destination)
    }

    /// Seeks to the previous landmark of this kind. Fails if there wasn't one, or if its timeline
    /// marker has been discarded.
    pub(crate) fn seek_previous_landmark(&mut self, landmark: Landmark) -> Result<(), Problem> {
        let event_index = &self.history().event_index;
        match event_index.previous(|kind| landmark.includes(kind), self.instant()) {
            Some(instant) => self.seek(Destination::Instant(instant)),
            None if event_index.has_evicted_marks() => Err(Problem::NotKept(landmark)),
            None => Err(Problem::NoneBefore(landmark)),
        }
    }

    /// Undoes the last action by starting a new branch just before it.
    pub(crate) fn undo(&mut self) -> Result<(), Problem> {
        let last_action = self.history().last_undo_step(&self.context.run.playback);
        let action_index = last_action.ok_or(Problem::NothingToUndo)?;

        // The action that installs the initial program is part of creating the cluster.
        if action_index == 0 && self.program().is_some() {
            return Err(Problem::NothingToUndo);
        }

        self.context.run.check_room_for_branch(action_index)?;
        self.start_seek(self.context.run.current, Destination::Act(action_index), Arrival::Fork)
    }

    /// Starts a new branch at the current instant, unless it's already the end of the branch. Fails
    /// with [`Problem::Full`] if the run has no room for another branch.
    #[inline(never)]
    #[doc(hidden)]
    pub fn fork(&mut self) -> Result<(), Problem> {
        if self.is_past() {
            let playback = self.context.run.playback.clone();
            self.context.run.check_room_for_branch(playback.done)?;
            let fork = self.history().fork(&playback);
            self.begin_branch(fork, &playback);
        }
        Ok(())
    }

    /// Switches to another branch, at the instant where the user left it.
    pub(crate) fn switch_branch(&mut self, number: usize) -> Result<(), Problem> {
        let branch = self.context.run.branches.get(number).ok_or(Problem::NoBranch)?;
        check_module(&branch.history.recording).map_err(Problem::Program)?;
        self.start_seek(number, branch.resume_point.destination(), Arrival::Show)
    }

    /// Cancels the running job and starts seeking to `destination` in the given branch. `arrival`
    /// says what to do on getting there.
    pub(crate) fn start_seek(
        &mut self,
        branch: usize,
        destination: Destination,
        arrival: Arrival,
    ) -> Result<(), Problem> {
        let seek = Box::new(Seek::new(&self.context.run, branch, destination, arrival));
        self.cancel_job();
        self.continue_seek(seek)
    }

    /// Runs the next slice of a seek. If there's more to do, keeps it as the running job.
    pub(crate) fn continue_seek(&mut self, mut seek: Box<Seek>) -> Result<(), Problem> {
        self.revision += 1;

        let has_arrived = seek.advance(&mut self.context.run);
        if has_arrived {
            return self.on_seek_finished(seek.into_result(&self.context.run));
        }

        self.job = Some(Job::Seeking(seek));
        Ok(())
    }

    /// Shows the destination of a finished seek. Fails if the seek was looking for a landmark and
    /// didn't find one.
    fn on_seek_finished(&mut self, result: SeekResult) -> Result<(), Problem> {
        let SeekResult { playback, branch, on_arrival, missing_landmark, missed_instant } = result;

        // If the recorded instant never occurred, the branch has diverged from its recording. Its
        // event counts are then meaningless, so try again using only the time.
        if let Some(recorded) = missed_instant
            && !self.is_mirror()
        {
            self.context.run.branches[branch].history.check_instant(playback.instant(), recorded);
            return self.start_seek(branch, Destination::Time(recorded.at), on_arrival);
        }

        match on_arrival {
            Arrival::Show if branch == self.context.run.current => {}
            Arrival::Show => self.enter_branch(branch, &playback),
            Arrival::Fork => self.begin_undo_branch(branch, &playback),
        }
        self.show(playback);
        self.remarks.on_divergence(&mut self.context.run);

        if let Some(landmark) = missing_landmark {
            // If the run's length limit cut the search short, report that instead.
            self.context.run.check_length_limit()?;
            return Err(Problem::NoneAfter(landmark));
        }
        Ok(())
    }

    /// Makes an existing branch the current one, restoring it if it was deleted. `playback` is the
    /// state in that branch that's about to be shown.
    fn enter_branch(&mut self, branch: usize, playback: &Playback) {
        let run = &mut self.context.run;
        run.leave_branch(self.jumps);
        run.branches[branch].check_digest(playback);
        run.current = branch;
        run.branches[branch].is_deleted = false;

        self.context.fold_branches();
    }

    /// Completes an undo by forking `parent` at `playback`, which is just before the undone action.
    fn begin_undo_branch(&mut self, parent: usize, playback: &Playback) {
        let fork = self.context.run.branches[parent].history.fork(playback);
        let undone_action_index = fork.recording.actions.len();
        self.remarks.on_undo(&self.context.run, undone_action_index, parent);
        self.begin_branch(fork, playback);

        // Undoing several times in a row would leave a trail of branches with no actions of their
        // own, so delete those as we go.
        if self.context.run.is_prefix_of_parent(parent) {
            self.context.run.branches[parent].is_deleted = true;
        }
    }

    /// Finishes the running seek if that's quick. Otherwise fails with [`Problem::Seeking`],
    /// because the app has to stay responsive.
    pub(crate) fn finish_seeking(&mut self) -> Result<(), Problem> {
        for _ in 0..MAX_BLOCKING_SEEK_SLICES {
            match self.job.take() {
                Some(Job::Seeking(seek)) => {
                    // A missing landmark doesn't matter to the input that's waiting.
                    let _ = self.continue_seek(seek);
                }
                other_job => {
                    self.job = other_job;
                    return Ok(());
                }
            }
        }

        if self.job.is_some() { Err(Problem::Seeking) } else { Ok(()) }
    }

    /// Adds a branch that forks at `playback` and makes it the current one.
    pub(crate) fn begin_branch(&mut self, history: BranchHistory, playback: &Playback) {
        self.context.run.begin_branch(history, playback, self.jumps);
        self.context.fold_branches();
    }

    /// The index of the current branch.
    pub fn branch(&self) -> usize {
        self.context.run.current
    }

    /// Whether the user has rewound, so that the branch continues after the current instant.
    pub fn is_past(&self) -> bool {
        self.history().continues_after(&self.context.run.playback)
    }

    /// All of the current branch's actions, including any after the current instant.
    pub fn recording(&self) -> &Recording {
        &self.history().recording
    }

    /// The position just before the last performed action, if there is one.
    pub fn before_last_action(&self) -> Option<Spot> {
        let done = self.history().last_undo_step(&self.context.run.playback)?;
        let instant = self.recording().actions.get(done)?.when;
        Some(Spot { position: RunPosition { instant, done }, ..self.spot() })
    }

    /// The furthest time that the current branch has reached.
    pub fn end(&self) -> Time {
        self.history().end().at
    }

    /// The instant being shown.
    pub fn instant(&self) -> Instant {
        self.context.run.playback.instant()
    }

    /// The number of actions performed so far, or `None` if the instant alone implies it. It's only
    /// needed when more actions are recorded at the same instant.
    pub fn done_of_the_instant(&self) -> Option<usize> {
        self.history().action_count_if_ambiguous(&self.context.run.playback)
    }

    /// The simulation version that the run was created with.
    pub fn simulation_version(&self) -> SimulationVersion {
        self.run().cluster().simulation_version()
    }

    /// The first event at which this branch diverges from its recording, if any.
    pub fn differs_from(&self) -> Option<u64> {
        self.history().differs_from
    }

    /// The digest of the cluster's current state.
    pub fn digest(&self) -> Digest {
        self.run().cluster().digest()
    }

    /// Renames a branch. Fails if the name is empty or the branch doesn't exist.
    pub(crate) fn rename_branch(&mut self, number: usize, name: &str) -> Result<(), Problem> {
        let name = normalize_branch_name(name).ok_or(Problem::NoName)?;
        let branch = self.context.run.branches.get_mut(number).ok_or(Problem::NoBranch)?;
        branch.name = name;
        Ok(())
    }

    /// Marks a branch as deleted. Fails if it's the current branch or doesn't exist.
    pub(crate) fn delete_branch(&mut self, number: usize) -> Result<(), Problem> {
        if number == self.context.run.current {
            return Err(Problem::NoBranch);
        }

        let branch = self.context.run.branches.get_mut(number).ok_or(Problem::NoBranch)?;
        branch.is_deleted = true;

        if self.context.comparison.as_ref().is_some_and(|comparison| comparison.involves(number)) {
            self.context.comparison = None;
        }
        Ok(())
    }

    /// The contents of a link to the current instant in the current branch.
    pub fn bookmark(&self) -> Bookmark {
        Bookmark {
            done: self.done_of_the_instant(),
            simulation_version: self.simulation_version().named(),
            digest: Some(self.digest()),
            speed: self.speed,
            introduction: self.introduction().clone(),
            ..Bookmark::new(self.recording().clone(), self.instant())
        }
    }

    pub(crate) fn branch_views(&self) -> Vec<BranchView> {
        let to_view = |(index, branch): (usize, &Branch)| BranchView {
            name: branch.name.clone(),
            left: self.context.run.live_ancestor(index),
            is_gone: branch.is_deleted,
            current: index == self.context.run.current,
            actions: branch.history.recording.actions.len(),
            differs_from: branch.history.differs_from,
        };
        self.context.run.branches.iter().enumerate().map(to_view).collect()
    }

    /// The furthest time that each branch has reached.
    pub fn ends(&self) -> Vec<Time> {
        self.context.run.branches.iter().map(|branch| branch.history.end().at).collect()
    }

    /// The current position, which you can return to with [`Input::Return`](crate::Input::Return).
    pub fn spot(&self) -> Spot {
        self.context.run.spot()
    }

    /// Returns to a saved position and pauses. Fails if the position belongs to another run.
    pub(crate) fn return_to(&mut self, spot: Spot) -> Result<(), Problem> {
        if spot.run != self.context.run.id || spot.branch >= self.context.run.branches.len() {
            return Err(Problem::NoBranch);
        }

        self.end_lesson_wait_and_pause();
        self.start_seek(spot.branch, Destination::Position(spot.position), Arrival::Show)
    }
}

#[cfg(test)]
mod tests;
