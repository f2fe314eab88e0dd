//! The timeline's zoom, the kind of event that its buttons jump to, and the playback speeds.

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::{Landmark, Speed, TimeScale};
use kvorum_render::geometry::span::Span;

/// The stops of the speed slider, in microseconds of cluster time per millisecond of real time.
/// The last one runs as fast as possible.
pub(crate) const SPEEDS: &[u64] = &[
    1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 20_000, 50_000, 100_000,
    200_000, 500_000, 1_000_000, UNBOUNDED,
];

const UNBOUNDED: u64 = TimeScale::UNBOUNDED.get() as u64;

/// Converts one of the [`SPEEDS`] to a playback speed.
pub(crate) fn fixed_speed(value: u64) -> Speed {
    Speed::Fixed(TimeScale::new(u32::try_from(value).unwrap_or(u32::MAX)))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TimelineMessage {
    /// Sets the kind of event that the *Previous* and *Next* buttons jump to.
    Landmark(Landmark),
    /// Shows less time around the current instant.
    ZoomIn,
    /// Shows more time.
    ZoomOut,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Timeline {
    landmark: Landmark,
    /// How much time is visible, or `None` to show the whole run.
    width: Option<Duration>,
}

impl Default for Timeline {
    fn default() -> Self {
        Self { landmark: Landmark::Election, width: None }
    }
}

impl Timeline {
    /// Handles a message. Zooming starts from the span that's currently `visible`.
    pub(crate) fn update(&mut self, message: TimelineMessage, visible: Span, run_end: Time) {
        match message {
            TimelineMessage::Landmark(landmark) => self.landmark = landmark,
            TimelineMessage::ZoomIn => self.width = visible.zoomed(true, run_end),
            TimelineMessage::ZoomOut => self.width = visible.zoomed(false, run_end),
        }
    }

    pub(crate) fn landmark(&self) -> Landmark {
        self.landmark
    }

    /// The visible span at `now`, for a run that ends at `end`.
    pub(crate) fn span(&self, now: Time, end: Time) -> Span {
        Span::new(now, end, self.width)
    }
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::time::Time;
    use kvorum_playground::Landmark;

    use super::{Timeline, TimelineMessage};

    #[test]
    fn zooming_in_shows_less_and_zooming_out_again_shows_all() {
        let (now, end) = (Time::from_micros(4_000_000), Time::from_micros(9_000_000));
        let mut timeline = Timeline::default();
        let whole = timeline.span(now, end);

        timeline.update(TimelineMessage::ZoomIn, whole, end);
        let closer = timeline.span(now, end);
        assert!(closer.width < whole.width && (closer.from..closer.to()).contains(&now));

        timeline.update(TimelineMessage::ZoomOut, closer, end);
        assert_eq!(timeline.span(now, end), whole);
    }

    #[test]
    fn choosing_a_landmark_does_not_change_the_visible_span() {
        let mut timeline = Timeline::default();
        let end = Time::from_micros(9_000_000);
        let span = timeline.span(Time::ZERO, end);

        timeline.update(TimelineMessage::Landmark(Landmark::Fault), span, end);

        assert_eq!(timeline.landmark(), Landmark::Fault);
        assert_eq!(timeline.span(Time::ZERO, end), span);
    }
}
