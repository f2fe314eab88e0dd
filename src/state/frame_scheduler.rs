//! Decides which work a frame does besides drawing the animations.
//!
//! No frame does everything, so that no frame takes long. Renders alternate with the timeline's strip. During playback,
//! at most every third frame renders, which still looks immediate. The event log changes with every event, so it is
//! updated (a *feed*) only a few times a second: a fast run costs no more than a slow one. When frames are slow, feeds
//! and renders take turns. On a pause, the event log is updated before the play button, so that it shows the instant at
//! which the cluster stopped.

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
        }
    }
}

impl FrameScheduler {
    /// The minimum time between two feeds during playback.
    pub(crate) const FEED_MS: f64 = 150.0;
    /// The minimum time between two renders during playback: between two and three frames of most screens.
    pub(crate) const REFRESH_MS: f64 = 40.0;

    /// Picks the work for the frame at `now_ms`. `revision` is the playground's.
    pub(crate) fn frame(&mut self, now_ms: f64, revision: u64, is_playing: bool) -> FrameTask {
        self.has_stopped |= std::mem::replace(&mut self.was_playing, is_playing) && !is_playing;
        let is_feed_due =
            self.fed != revision && (self.has_stopped || now_ms - self.fed_at >= Self::FEED_MS);
        let is_refresh_due = self.rendered != revision
            && (!is_playing || now_ms - self.rendered_at >= Self::REFRESH_MS);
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
}
