//! Decides when to draw the secondary animations, which are called *details*.
//!
//! Each detail creates different work for the browser. The timer rings need styles to be
//! recalculated, the clock needs layout, the slider needs both, and the timeline's strip has its
//! own canvas. Together, they double the cost of a frame. On a device that's dropping frames, they
//! therefore take turns, and each is drawn in a separate task between two frames.

/// A part of the app, other than the messages, that changes as simulated time passes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detail {
    /// The timeline's strip.
    Strip,
    /// The invisible slider that covers the strip and describes it to screen readers.
    Slider,
    /// The election timers on the cards.
    Rings,
    Clock,
}

const ALL: &[Detail] = &[Detail::Strip, Detail::Slider, Detail::Rings, Detail::Clock];

/// The order in which details take turns. The visible ones come up twice as often as the slider.
const TURNS: [Detail; 7] = {
    use Detail::{Clock, Rings, Slider, Strip};
    [Strip, Rings, Clock, Strip, Rings, Clock, Slider]
};

/// A longer gap between frames means that a 60 Hz screen has missed one.
const MAX_FRAME_GAP_MS: f64 = 25.0;

/// How much a late frame adds to the lag score. A frame that's on time subtracts one.
const LATE_FRAME_PENALTY: u32 = 60;
/// The lag score above which details take turns, so that an occasional late frame has no effect.
const LAG_THRESHOLD: u32 = 2 * LATE_FRAME_PENALTY;
/// Capping the score lets a device recover within a few seconds.
const MAX_LAG_SCORE: u32 = 6 * LATE_FRAME_PENALTY;

/// Tracks whether the device is keeping up, and schedules the details accordingly.
#[derive(Debug, Default)]
pub(crate) struct DetailScheduler {
    last_frame_ms: f64,
    /// How many frames still have to be on time to make up for the late ones.
    lag_score: u32,
    /// The index in `TURNS` of the detail that was drawn last.
    turn: usize,
    is_behind: bool,
}

impl DetailScheduler {
    /// Returns the details to draw during the frame that starts at `now_ms`. There are none if the
    /// frame is already busy with a render, or if the device is dropping frames.
    pub(crate) fn frame(
        &mut self,
        now_ms: f64,
        is_playing: bool,
        follows_render: bool,
    ) -> &'static [Detail] {
        let is_late = now_ms - self.last_frame_ms > MAX_FRAME_GAP_MS;
        self.last_frame_ms = now_ms;

        self.lag_score = if is_late {
            (self.lag_score + LATE_FRAME_PENALTY).min(MAX_LAG_SCORE)
        } else {
            self.lag_score.saturating_sub(1)
        };
        self.is_behind = is_playing && self.lag_score > LAG_THRESHOLD;

        if follows_render || self.is_behind { &[] } else { ALL }
    }

    /// Whether the device is dropping frames during playback.
    pub(crate) fn is_behind(&self) -> bool {
        self.is_behind
    }

    /// Returns the next detail to draw between frames, or `None` if the device is fast enough to
    /// draw them all during a frame. Only call this if no render follows the frame.
    pub(crate) fn after_frame(&mut self) -> Option<Detail> {
        if !self.is_behind {
            return None;
        }

        self.turn = (self.turn + 1) % TURNS.len();
        Some(TURNS[self.turn])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates frames that are `gap_ms` apart. Returns the details that were drawn during the
    /// last seven frames, and those that were drawn after each of them.
    fn run_frames(
        scheduler: &mut DetailScheduler,
        frames: usize,
        gap_ms: f64,
    ) -> (Vec<Detail>, Vec<Detail>) {
        let frame = |_| {
            (
                scheduler.frame(scheduler.last_frame_ms + gap_ms, true, false),
                scheduler.after_frame(),
            )
        };
        let (within, after): (Vec<_>, Vec<_>) = (0..frames).map(frame).unzip();
        (within[frames - 7..].concat(), after[frames - 7..].iter().flatten().copied().collect())
    }

    #[test]
    fn details_take_turns_between_frames_only_while_frames_are_missed() {
        let mut scheduler = DetailScheduler::default();
        let all_within_frames = (ALL.repeat(7), Vec::new());

        // One late frame, followed by frames at 60 Hz.
        scheduler.frame(500.0, true, false);
        assert_eq!(
            run_frames(&mut scheduler, 7, 16.7),
            all_within_frames,
            "one late frame changes nothing"
        );

        // At 30 Hz, each frame is followed by one detail instead.
        let (within, after) = run_frames(&mut scheduler, 1_000, 33.3);
        assert_eq!(within, []);
        assert!(after.len() == 7 && ALL.iter().all(|detail| after.contains(detail)), "{after:?}");

        // Five seconds at 60 Hz are enough to recover.
        assert_eq!(run_frames(&mut scheduler, 300, 16.7), all_within_frames);
    }

    #[test]
    fn a_pause_shows_every_detail_on_a_slow_device() {
        let mut scheduler = DetailScheduler::default();
        run_frames(&mut scheduler, 10, 50.0);

        // The first paused frame is busy with a render, so the second draws the details.
        assert_eq!(scheduler.frame(550.0, false, true), []);
        assert_eq!(scheduler.frame(600.0, false, false), ALL);
        assert_eq!(scheduler.after_frame(), None);
    }
}
