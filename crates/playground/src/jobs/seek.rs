//! Jumps to a given moment in a branch, or to the start of another branch.
//!
//! Seeking means replaying from an earlier keyframe, which can take longer than a frame. The replay
//! is therefore split into small steps to keep the app responsive. The old state stays on screen
//! until the seek is complete.

use kvorum_script::recording::{Instant, RunPosition};

use crate::history::branch::Destination;
use crate::history::playback::Playback;
use crate::history::run::ShownRun;
use crate::jobs::{WORK_PER_PIECE, percent};
use crate::view::Landmark;

/// A seek in progress.
#[derive(Debug)]
pub(crate) struct Seek {
    /// The playback so far.
    playback: Playback,
    /// The number of events at which it began.
    began: u64,
    branch: usize,
    to: Destination,
    then: Arrival,
}

/// The action to take when a seek arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Arrival {
    Show,
    /// Begin another branch there.
    Fork,
}

/// The result of a seek.
#[derive(Debug)]
pub(crate) struct SeekResult {
    pub(crate) playback: Playback,
    pub(crate) branch: usize,
    pub(crate) then: Arrival,
    /// The landmark that was searched for and not found.
    pub(crate) missing: Option<Landmark>,
    /// The recorded instant that did not occur.
    pub(crate) missed: Option<Instant>,
}

impl Seek {
    /// Starts a seek to a destination on a branch.
    pub(crate) fn new(run: &ShownRun, branch: usize, to: Destination, then: Arrival) -> Self {
        let here = (branch == run.current).then_some(&run.playback);
        let playback = run.branches[branch].history.start_seek(to, here);
        let began = playback.instant().events;
        Self { playback, began, branch, to, then }
    }

    /// Plays the next piece. Returns whether it has arrived.
    pub(crate) fn go_on(&mut self, run: &mut ShownRun) -> bool {
        let history = &mut run.branches[self.branch].history;
        history.approach(&mut self.playback, self.to, WORK_PER_PIECE)
    }

    /// The result, once it has arrived.
    pub(crate) fn into_arrived(self, run: &ShownRun) -> SeekResult {
        let Self { playback, branch, to, then, .. } = self;
        let missing = run.branches[branch].history.missing_landmark(to);
        let wanted = match to {
            Destination::Instant(instant) | Destination::Position(RunPosition { instant, .. }) => {
                Some(instant)
            }
            _ => None,
        };
        let missed = wanted.filter(|wanted| playback.instant() != *wanted);
        SeekResult { playback, branch, then, missing, missed }
    }

    /// The progress, in percent.
    pub(crate) fn percent(&self, run: &ShownRun) -> u64 {
        let Self { playback, began, branch, to, .. } = self;
        let history = &run.branches[*branch].history;
        let target = history.keyframe_after(*to).unwrap_or(history.end()).events;
        percent(playback.instant().events - began, target.saturating_sub(*began))
    }
}
