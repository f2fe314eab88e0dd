//! Samples a time range of a branch at regular instants, for an animated picture. It plays its own
//! copy of the branch, unaffected by later input.

use std::fmt::Debug;

use kvorum_determinism::time::Time;

use crate::history::branch::{BranchHistory, Destination};
use crate::history::playback::Playback;
use crate::jobs::WORK_PER_PIECE;
use crate::projection::{cluster, motion, still_facts};
use crate::view::{Frame, StageFacts};

/// A source of frames: a branch, or a trace.
pub trait FrameSource: Debug {
    /// Plays the next piece on the way to an instant. Returns its frame once it is reached.
    fn approach(&mut self, at: Time) -> Option<Frame>;

    /// The typed messages and requests of the frame that was reached last, which is at `at`.
    fn facts(&self, at: Time) -> StageFacts;
}

/// A branch, and how far it was played.
#[derive(Debug)]
pub(crate) struct BranchFrames {
    history: BranchHistory,
    playback: Playback,
}

impl BranchFrames {
    pub(crate) fn new(history: BranchHistory, from: Time) -> Self {
        let playback = history.start_seek(Destination::Time(from), None);
        Self { history, playback }
    }
}

impl FrameSource for BranchFrames {
    fn approach(&mut self, at: Time) -> Option<Frame> {
        let Self { history, playback } = self;
        history.approach(playback, Destination::Time(at), WORK_PER_PIECE).then(|| Frame {
            at: playback.instant().at,
            sentence: playback.event_log.caption(),
            view: cluster::of_playback(playback),
            motion: motion::motion(playback, None),
        })
    }

    fn facts(&self, _: Time) -> StageFacts {
        still_facts(&self.playback)
    }
}

/// Like [`Film::go_on`], but also returns the frame's typed messages and requests. It isn't a
/// method because the library exports all of `Film`'s methods.
pub fn next_frame(film: &mut Film) -> Option<(Frame, StageFacts)> {
    let frame = film.go_on()?;
    let facts = film.source.facts(frame.at);
    Some((frame, facts))
}

/// A job that produces the frames of an animation, one at a time.
#[derive(Debug)]
pub struct Film {
    source: Box<dyn FrameSource>,
    from: Time,
    to: Time,
    /// The total number of frames, and the number produced so far.
    frames: u32,
    made: u32,
}

impl Film {
    pub fn new(source: Box<dyn FrameSource>, (from, to): (Time, Time), frames: u32) -> Self {
        Self { source, from, to, frames, made: 0 }
    }

    /// Plays the next piece. Returns the next frame if that is reached by then.
    pub fn go_on(&mut self) -> Option<Frame> {
        if self.is_whole() {
            return None;
        }
        let gaps = u64::from(self.frames.saturating_sub(1).max(1));
        let since = self.to.since(self.from) * u64::from(self.made) / gaps;
        let frame = self.source.approach(self.from + since)?;
        self.made += 1;
        Some(frame)
    }

    /// Whether all frames are made.
    pub fn is_whole(&self) -> bool {
        self.made >= self.frames
    }

    /// The progress, in percent.
    pub fn percent(&self) -> u32 {
        self.made * 100 / self.frames.max(1)
    }
}
