//! Opens a saved or shared run by replaying it, in slices, up to the moment where the user left it.
//! The app keeps showing the current run in the meantime.
//!
//! With the right simulation version ([`SimulationVersion`]), the replay reaches the recorded instants and
//! the recorded digest. If the run doesn't specify a version, we try each one, starting with the
//! first. A run that matches none of them predates them all. It's opened with the newest version,
//! with every action at its recorded time, and is marked with the event where it diverges.
//!
//! Only the current branch is replayed here. [`Branch::check_digest`] checks each of the others in
//! the same way when the user switches to it.

use std::sync::Arc;

use kvorum_raft::SimulationVersion;
use kvorum_script::recording::Instant;

use crate::formats::SavedRun;
use crate::formats::archive::{Archive, ArchivedBranch};
use crate::history::branch::{BranchHistory, Destination};
use crate::history::playback::Playback;
use crate::history::run::{Branch, ResumePoint, ShownRun};
use crate::history::{Base, Beginning};
use crate::jobs::{WORK_PER_PIECE, percent};
use crate::view::RunId;

/// A run that is being opened.
#[derive(Debug)]
pub(crate) struct Opening {
    /// The ID that the run will have once it's open.
    pub(crate) id: RunId,
    pub(crate) archive: Archive,
    base: Option<Arc<Base>>,
    attempt: Attempt,
    /// A stack of the simulation versions to try if this attempt diverges from the recording.
    untried_versions: Vec<SimulationVersion>,
}

/// An attempt to reproduce the run's current branch with one simulation version.
#[derive(Debug)]
struct Attempt {
    history: BranchHistory,
    playback: Playback,
    /// The recorded end of the branch.
    end: Instant,
    phase: AttemptPhase,
    /// Set when no other version is left to try, so the attempt continues even if it diverges.
    allows_divergence: bool,
}

#[derive(Clone, Copy, Debug)]
enum AttemptPhase {
    /// Replaying the branch up to its recorded end.
    Replaying,
    /// The replay has diverged, so the remaining actions are applied by their times alone.
    ReplayingByTime,
    /// Seeking back to the moment where the user left the branch.
    SeekingBack(Destination),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AttemptOutcome {
    Finished,
    Diverged,
}

impl Opening {
    /// Starts opening a saved run. Returns `None` if the archive doesn't contain its current
    /// branch.
    pub(crate) fn new(id: RunId, SavedRun { base, archive }: SavedRun) -> Option<Self> {
        let branch = archive.branches.get(archive.current)?;

        let mut untried_versions = SimulationVersion::candidates(archive.simulation_version);
        let beginning =
            Beginning { simulation_version: untried_versions.pop()?, base: base.clone() };
        let attempt = Attempt::new(branch, beginning);

        Some(Self { id, archive, base, attempt, untried_versions })
    }

    /// Returns how far the current attempt has replayed the branch, as a percentage.
    pub(crate) fn percent(&self) -> u64 {
        let now = self.attempt.playback.instant().at;
        percent(now.as_micros(), self.attempt.end.at.as_micros())
    }

    /// Returns the work that the current attempt has done so far, measured in events.
    #[cfg(test)]
    pub(crate) fn work(&self) -> u64 {
        self.attempt.playback.work
    }

    /// Runs one slice of the replay. Returns true once the run is back where the user left it.
    pub(crate) fn advance(&mut self) -> bool {
        let branch = &self.archive.branches[self.archive.current];
        let Some(outcome) = self.attempt.advance(branch) else { return false };
        if outcome == AttemptOutcome::Finished {
            return true;
        }

        // The replay diverged from the recording. Start over with the next simulation version, or
        // accept the divergence if this was the last one.
        match self.untried_versions.pop() {
            Some(simulation_version) => {
                let beginning = Beginning { simulation_version, base: self.base.clone() };
                self.attempt = Attempt::new(branch, beginning);
            }
            None => self.attempt.allows_divergence = true,
        }
        false
    }

    /// Builds the opened run. Call this only after [`Self::advance`] has returned true.
    pub(crate) fn into_run(self) -> ShownRun {
        let Self { id, archive, attempt, .. } = self;
        let Archive { branches: archived_branches, current, introduction, .. } = archive;
        let Attempt { history, playback, .. } = attempt;
        let beginning = history.beginning.clone();

        // Only the current branch has been replayed. The others wait until the user visits them.
        let mut current_history = Some(history);
        let mut branches = Vec::with_capacity(archived_branches.len());
        for (index, archived) in archived_branches.into_iter().enumerate() {
            let replayed_history = if index == current { current_history.take() } else { None };
            branches.push(restore_branch(archived, replayed_history, &beginning));
        }

        ShownRun { id, playback, branches, current, introduction }
    }
}

/// Converts an archived branch into a branch of an open run. If the branch hasn't been replayed,
/// its history is created from the recording alone.
pub(crate) fn restore_branch(
    archived: ArchivedBranch,
    replayed_history: Option<BranchHistory>,
    beginning: &Beginning,
) -> Branch {
    let resume_point = archived.resume_point();
    let ArchivedBranch { name, left, recording, played: end, differs_from, .. } = archived;

    let mut history = replayed_history.unwrap_or_else(|| {
        let (history, _playback) = BranchHistory::of(recording, beginning.clone(), end);
        history
    });
    if let Some(event) = differs_from {
        history.mark_diverged(event);
    }

    // If the archive records a divergence, the user was already told about it when it was found.
    let is_divergence_reported = differs_from.is_some();
    Branch {
        name,
        forked_from: left,
        history,
        resume_point,
        is_deleted: false,
        is_divergence_reported,
    }
}

impl Attempt {
    fn new(branch: &ArchivedBranch, beginning: Beginning) -> Self {
        let (history, playback) =
            BranchHistory::of(branch.recording.clone(), beginning, branch.played);
        let end = branch.shown.max(history.end());
        Self { history, playback, end, phase: AttemptPhase::Replaying, allows_divergence: false }
    }

    /// Runs one slice of the attempt to reproduce `branch`. Returns `None` if there's more to do.
    fn advance(&mut self, branch: &ArchivedBranch) -> Option<AttemptOutcome> {
        let destination = match self.phase {
            AttemptPhase::Replaying => Destination::Instant(self.end),
            AttemptPhase::ReplayingByTime => Destination::Time(self.end.at),
            AttemptPhase::SeekingBack(destination) => destination,
        };
        let has_arrived = self.history.approach(&mut self.playback, destination, WORK_PER_PIECE);
        if !has_arrived {
            return None;
        }

        // The phase is complete, so check the result against the archive where that's possible.
        match self.phase {
            AttemptPhase::Replaying => self.check_end(),
            AttemptPhase::ReplayingByTime => self.history.discard_stale_end(&self.playback),
            AttemptPhase::SeekingBack(_) => self.check_digest(branch),
        }
        let has_diverged = self.history.differs_from.is_some();
        if has_diverged && !self.allows_divergence {
            return Some(AttemptOutcome::Diverged);
        }

        match self.phase {
            AttemptPhase::Replaying if has_diverged => self.phase = AttemptPhase::ReplayingByTime,
            AttemptPhase::Replaying => self.seek_back(branch.resume_point().destination()),
            AttemptPhase::ReplayingByTime => self.seek_back(Destination::Time(branch.shown.at)),
            AttemptPhase::SeekingBack(_) => return Some(AttemptOutcome::Finished),
        }
        None
    }

    /// Marks the branch as diverged unless the replay stopped exactly at the recorded end, with
    /// every recorded action applied.
    fn check_end(&mut self) {
        // If the instants differ, `check_instant` records the divergence itself.
        let is_at_end = self.history.check_instant(self.playback.instant(), self.end);
        if is_at_end && self.history.has_actions_after(&self.playback) {
            self.history.mark_diverged(self.end.events);
        }
    }

    /// Marks the branch as diverged if the cluster's digest differs from the one that was saved.
    fn check_digest(&mut self, saved: &ArchivedBranch) {
        let replayed_digest = ResumePoint::of(&self.history, &self.playback).digest;
        if saved.digest.is_some() && replayed_digest != saved.digest {
            self.history.mark_diverged(saved.shown.events);
        }
    }

    /// Starts the final phase, which returns to the moment where the user left the branch.
    fn seek_back(&mut self, destination: Destination) {
        self.phase = AttemptPhase::SeekingBack(destination);
        self.playback = self.history.start_seek(destination, None);
    }
}

impl ArchivedBranch {
    /// Returns the point where the user left this branch.
    fn resume_point(&self) -> ResumePoint {
        ResumePoint { instant: self.shown, done: self.done, digest: self.digest }
    }
}
