//! Decides what work to do in each frame besides drawing the animations.
//!
//! To keep frames short, the scheduler gives each one just one of these tasks:
//!
//! - A *feed* updates the event log. Although the log changes with every event, it's updated only a
//!   few times a second, so a fast run costs no more to display than a slow one.
//! - A *refresh* renders the rest of the app. During playback, refreshes are at least 40 ms apart.
//!   That's every third frame on most screens, which is often enough to look immediate.
//! - A *history* frame skips rendering to leave time for drawing the timeline's strip. Every feed
//!   or refresh is followed by one of these.
//!
//! When frames are slow, feeds and refreshes take turns. If a refresh causes the device to miss
//! frames, the next one is delayed so that messages keep moving even while many cards are changing.
//!
//! When playback pauses, the event log is updated before the play button. That way, the log is
//! already up to date by the time the button shows that the cluster has stopped.

/// The work that is due in a frame.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum FrameTask {
    /// Updates the event log and other append-only content.
    Feed,
    /// Renders the rest of the page.
    Refresh,
    /// No rendering, which leaves time for the strip of history and other details.
    #[default]
    History,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct FrameScheduler {
    last: FrameTask,
    /// The revisions of the last feed and of the last rendering.
    fed: u64,
    rendered: u64,
    fed_at: f64,
    rendered_at: f64,
    was_playing: bool,
    has_stopped: bool,
    /// The times of the last three frames, the latest first.
    frames: [f64; 3],
    /// The minimum time from the last render to the next one during playback.
    refresh_ms: f64,
}

impl Default for FrameScheduler {
    fn default() -> Self {
        Self {
            last: FrameTask::default(),
            fed: u64::MAX,
            rendered: u64::MAX,
            fed_at: 0.0,
            rendered_at: 0.0,
            was_playing: false,
            has_stopped: false,
            frames: [0.0; 3],
            refresh_ms: Self::REFRESH_MS,
        }
    }
}

impl FrameScheduler {
    /// The minimum time between two feeds during playback.
    pub(crate) const FEED_MS: f64 = 150.0;
    /// The minimum time between two renders during playback: between two and three frames of most
    /// screens.
    pub(crate) const REFRESH_MS: f64 = 40.0;
    /// The longest that cards lag behind a playing cluster because their renders are slow.
    const MAX_REFRESH_MS: f64 = 500.0;
    /// The time between two renders, as a multiple of the delay that the last one caused.
    const DELAY_FACTOR: f64 = 8.0;

    /// Picks the work for the frame at `now_ms`. `revision` is the playground's.
    pub(crate) fn frame(&mut self, now_ms: f64, revision: u64, is_playing: bool) -> FrameTask {
        self.measure_render(now_ms);
        self.has_stopped |= std::mem::replace(&mut self.was_playing, is_playing) && !is_playing;
        let is_feed_due =
            self.fed != revision && (self.has_stopped || now_ms - self.fed_at >= Self::FEED_MS);
        let is_refresh_due = self.rendered != revision
            && (!is_playing || now_ms - self.rendered_at >= self.refresh_ms);
        // When frames are slow, both are due in every frame, so they take turns.
        let is_turn_of_refresh =
            is_refresh_due && !self.has_stopped && self.rendered_at < self.fed_at;
        self.last = if self.last != FrameTask::History {
            FrameTask::History
        } else if is_feed_due && !is_turn_of_refresh {
            (self.fed, self.fed_at, self.has_stopped) = (revision, now_ms, false);
            FrameTask::Feed
        } else if is_refresh_due {
            (self.rendered, self.rendered_at) = (revision, now_ms);
            FrameTask::Refresh
        } else {
            FrameTask::History
        };
        self.last
    }

    /// Two frames after a render, when its layout and painting are done too, compares their
    /// duration with a frame before it.
    fn measure_render(&mut self, now_ms: f64) {
        let [last, second, third] = self.frames;
        self.frames = [now_ms, last, second];
        if third < self.rendered_at && self.rendered_at < last {
            let lost_ms = (now_ms - second) - 2.0 * (second - third);
            self.refresh_ms =
                (Self::DELAY_FACTOR * lost_ms).clamp(Self::REFRESH_MS, Self::MAX_REFRESH_MS);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plays for ten seconds in frames of 20 ms, which each render delays. Returns the number of
    /// renders.
    fn renders(scheduler: &mut FrameScheduler, render_ms: f64) -> usize {
        let mut now_ms = scheduler.frames[0] + 20.0;
        let (end_ms, mut renders) = (now_ms + 10_000.0, 0);
        while now_ms < end_ms {
            if scheduler.frame(now_ms, now_ms.to_bits(), true) == FrameTask::Refresh {
                (now_ms, renders) = (now_ms + render_ms, renders + 1);
            }
            now_ms += 20.0;
        }
        renders
    }

    #[test]
    fn slow_renders_are_rare_until_they_are_fast_again() {
        let mut scheduler = FrameScheduler::default();
        let counts = [0.0, 20.0, 200.0, 0.0].map(|ms| renders(&mut scheduler, ms));
        let [fast, slow, slowest, fast_again] = counts;
        assert!(fast > 150 && fast_again > 150, "{counts:?}");
        assert!((50..=63).contains(&slow) && (18..=21).contains(&slowest), "{counts:?}");
    }

    #[test]
    fn a_pause_is_rendered_at_once_after_slow_renders() {
        let mut scheduler = FrameScheduler::default();
        renders(&mut scheduler, 200.0);
        let now_ms = scheduler.frames[0];
        let tasks = [1.0, 2.0, 3.0, 4.0].map(|ms| scheduler.frame(now_ms + ms, 0, false));
        assert!(tasks.contains(&FrameTask::Refresh), "{tasks:?}");
    }
}
