//! Jumps to a given moment in a branch, or to the start of another branch.
//!
//! Seeking means replaying from an earlier keyframe, which can take longer than a frame. The replay
//! is therefore split into small steps to keep the app responsive. The old state stays on screen
//! until the seek is complete.

use kvorum_script::recording::Instant;

use crate::history::branch::Destination;
use crate::history::playback::Playback;
use crate::history::run::ShownRun;
use crate::jobs::{WORK_PER_PIECE, percent};
use crate::view::Landmark;

/// A seek in progress.
#[derive(Debug)]
pub(crate) struct Seek {
    playback: Playback,
    /// The playback's event count when the seek started, for measuring progress.
    start_events: u64,
    branch: usize,
    destination: Destination,
    on_arrival: Arrival,
}

/// What to do when a seek reaches its destination.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Arrival {
    Show,
    /// Start a new branch from there.
    Fork,
}

/// The result of a completed seek.
#[derive(Debug)]
pub(crate) struct SeekResult {
    pub(crate) playback: Playback,
    pub(crate) branch: usize,
    pub(crate) on_arrival: Arrival,
    /// The landmark that the seek was looking for, if it didn't find one.
    pub(crate) missing_landmark: Option<Landmark>,
    /// The recorded instant that the seek was aiming for, if the replay never reached it.
    pub(crate) missed_instant: Option<Instant>,
}

impl Seek {
    /// Starts a seek to `destination` on the branch with the given index.
    pub(crate) fn new(
        run: &ShownRun,
        branch: usize,
        destination: Destination,
        on_arrival: Arrival,
    ) -> Self {
        // On the current branch, the state on screen may be a closer start than any keyframe.
        let current_playback = if branch == run.current { Some(&run.playback) } else { None };
        let playback = run.branches[branch].history.start_seek(destination, current_playback);

        let start_events = playback.instant().events;
        Self { playback, start_events, branch, destination, on_arrival }
    }

    /// Runs one slice of the seek. Returns true once it has reached its destination.
    pub(crate) fn advance(&mut self, run: &mut ShownRun) -> bool {
        let history = &mut run.branches[self.branch].history;
        history.approach(&mut self.playback, self.destination, WORK_PER_PIECE)
    }

    /// Returns the result of a completed seek, including any target that it failed to reach.
    pub(crate) fn into_result(self, run: &ShownRun) -> SeekResult {
        let Self { playback, branch, destination, on_arrival, .. } = self;
        let missing_landmark = run.branches[branch].history.missing_landmark(destination);

        // A branch that diverges from its recording may never pass through a recorded instant.
        let target_instant = match destination {
            Destination::Instant(instant) => Some(instant),
            Destination::Position(position) => Some(position.instant),
            _ => None,
        };
        let missed_instant = target_instant.filter(|target| playback.instant() != *target);

        SeekResult { playback, branch, on_arrival, missing_landmark, missed_instant }
    }

    /// Estimates the seek's progress as a percentage.
    pub(crate) fn percent(&self, run: &ShownRun) -> u64 {
        // We don't always know how many events precede the destination, so use the next keyframe.
        let history = &run.branches[self.branch].history;
        let estimated_end = history.keyframe_after(self.destination).unwrap_or(history.end());

        let replayed_events = self.playback.instant().events - self.start_events;
        let total_events = estimated_end.events.saturating_sub(self.start_events);
        percent(replayed_events, total_events)
    }
}
