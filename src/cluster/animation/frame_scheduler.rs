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
//! A change of role, term, or status never waits for its turn, because the frame loop renders it at
//! once.
//!
//! When playback pauses, the event log is updated before the play button. That way, the log is
//! already up to date by the time the button shows that the cluster has stopped.

/// The work that is due in a frame.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum FrameTask {
    /// Updates the event log and other append-only content.
    Feed,
    /// Renders the rest of the app.
    Refresh,
    /// Renders nothing, which leaves time for the timeline's strip and other details.
    #[default]
    History,
}

/// Chooses a [`FrameTask`] for each frame.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FrameScheduler {
    previous_task: FrameTask,
    last_feed: Update,
    last_refresh: Update,
    was_playing: bool,
    /// Whether playback has paused since the last feed.
    has_paused_since_feed: bool,
    /// The start times of the last three frames, newest first.
    recent_frames_ms: [f64; 3],
    /// The current minimum time between refreshes during playback.
    refresh_interval_ms: f64,
}

/// When a feed or refresh happened, and which revision of the playground it showed.
#[derive(Clone, Copy, Debug)]
struct Update {
    revision: u64,
    time_ms: f64,
}

impl Update {
    /// Doesn't match any real revision, so the first update is never skipped.
    const NEVER: Self = Self { revision: u64::MAX, time_ms: 0.0 };
}

impl Default for FrameScheduler {
    fn default() -> Self {
        Self {
            previous_task: FrameTask::default(),
            last_feed: Update::NEVER,
            last_refresh: Update::NEVER,
            was_playing: false,
            has_paused_since_feed: false,
            recent_frames_ms: [0.0; 3],
            refresh_interval_ms: Self::REFRESH_MS,
        }
    }
}

impl FrameScheduler {
    /// The minimum time between feeds during playback.
    pub(crate) const FEED_MS: f64 = 150.0;
    /// The minimum time between refreshes during playback. On most screens, it's between two and
    /// three frames.
    pub(crate) const REFRESH_MS: f64 = 40.0;
    /// However slow refreshes are, the logs and values never lag further behind than this.
    const MAX_REFRESH_MS: f64 = 500.0;
    /// After a refresh delays the animation, the next one waits this many times as long.
    const BACKOFF_FACTOR: f64 = 8.0;

    /// Returns the task for the frame that starts at `now_ms`, and assumes that the caller performs
    /// it. `revision` changes whenever the playground has something new to show.
    pub(crate) fn frame(&mut self, now_ms: f64, revision: u64, is_playing: bool) -> FrameTask {
        self.adapt_refresh_interval(now_ms);
        if self.was_playing && !is_playing {
            self.has_paused_since_feed = true;
        }
        self.was_playing = is_playing;

        let task = self.choose_task(now_ms, revision, is_playing);
        match task {
            FrameTask::Feed => {
                self.last_feed = Update { revision, time_ms: now_ms };
                self.has_paused_since_feed = false;
            }
            FrameTask::Refresh => self.last_refresh = Update { revision, time_ms: now_ms },
            FrameTask::History => {}
        }
        self.previous_task = task;
        task
    }

    /// Takes the place of [`Self::frame`] when the caller has to refresh immediately.
    pub(crate) fn record_urgent_refresh(&mut self, now_ms: f64, revision: u64) {
        self.adapt_refresh_interval(now_ms);
        self.last_refresh = Update { revision, time_ms: now_ms };
        self.previous_task = FrameTask::Refresh;
    }

    /// Decides whether this frame should update the event log (a feed), render the rest of the app
    /// (a refresh), or do neither.
    fn choose_task(&self, now_ms: f64, revision: u64, is_playing: bool) -> FrameTask {
        // Never render in two consecutive frames, or there'd be no time to draw the timeline.
        if self.previous_task != FrameTask::History {
            return FrameTask::History;
        }

        // After a pause, the event log has to catch up before the play button changes.
        let is_feed_stale = self.last_feed.revision != revision;
        if is_feed_stale && self.has_paused_since_feed {
            return FrameTask::Feed;
        }

        let is_feed_due = is_feed_stale && now_ms - self.last_feed.time_ms >= Self::FEED_MS;
        let is_refresh_due = self.last_refresh.revision != revision
            && (!is_playing || now_ms - self.last_refresh.time_ms >= self.refresh_interval_ms);
        let has_refresh_waited_longer = self.last_refresh.time_ms < self.last_feed.time_ms;

        match (is_feed_due, is_refresh_due) {
            // When frames are slow, both are always due, so they have to take turns.
            (true, true) if has_refresh_waited_longer => FrameTask::Refresh,
            (true, _) => FrameTask::Feed,
            (false, true) => FrameTask::Refresh,
            (false, false) => FrameTask::History,
        }
    }

    /// Records the start of a frame, and spaces refreshes further apart the more the last one
    /// delayed the animation.
    fn adapt_refresh_interval(&mut self, now_ms: f64) {
        let [one_frame_ago, two_frames_ago, three_frames_ago] = self.recent_frames_ms;
        self.recent_frames_ms = [now_ms, one_frame_ago, two_frames_ago];

        // Measure two frames after a refresh, to include the browser's layout and painting.
        let refreshed_at = self.last_refresh.time_ms;
        let refreshed_two_frames_ago =
            three_frames_ago < refreshed_at && refreshed_at < one_frame_ago;
        if !refreshed_two_frames_ago {
            return;
        }

        let normal_frame_ms = two_frames_ago - three_frames_ago;
        let delay_ms = (now_ms - two_frames_ago) - 2.0 * normal_frame_ms;
        self.refresh_interval_ms =
            (Self::BACKOFF_FACTOR * delay_ms).clamp(Self::REFRESH_MS, Self::MAX_REFRESH_MS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates ten seconds of playback and counts the renders. A frame takes 20 ms, plus
    /// `render_ms` if it renders.
    fn count_renders(scheduler: &mut FrameScheduler, render_ms: f64) -> usize {
        let mut now_ms = scheduler.recent_frames_ms[0] + 20.0;
        let end_ms = now_ms + 10_000.0;
        let mut renders = 0;
        while now_ms < end_ms {
            if scheduler.frame(now_ms, now_ms.to_bits(), true) == FrameTask::Refresh {
                now_ms += render_ms;
                renders += 1;
            }
            now_ms += 20.0;
        }
        renders
    }

    #[test]
    fn rendering_is_throttled_while_it_is_slow_and_recovers_afterward() {
        let mut scheduler = FrameScheduler::default();

        // Four periods of ten seconds, with a different cost per render in each.
        let counts = [0.0, 20.0, 200.0, 0.0].map(|ms| count_renders(&mut scheduler, ms));
        let [fast, slow, slowest, fast_again] = counts;

        // That's over 15 renders per second when they're free, 5 or 6 at 20 ms, and 2 at 200 ms.
        assert!(fast > 150 && fast_again > 150, "{counts:?}");
        assert!((50..=63).contains(&slow) && (18..=21).contains(&slowest), "{counts:?}");
    }

    #[test]
    fn a_pause_is_rendered_at_once_after_slow_renders() {
        let mut scheduler = FrameScheduler::default();
        count_renders(&mut scheduler, 200.0);

        // The next four frames are paused, and arrive long before a throttled render is due.
        let now_ms = scheduler.recent_frames_ms[0];
        let tasks = [1.0, 2.0, 3.0, 4.0].map(|ms| scheduler.frame(now_ms + ms, 0, false));

        assert!(tasks.contains(&FrameTask::Refresh), "{tasks:?}");
    }
}
