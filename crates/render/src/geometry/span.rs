//! The part of the history that the timeline shows.

use kvorum_determinism::time::{Duration, Time};

use crate::geometry::scale::round_up;

/// The part of the history that the timeline shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Span {
    pub from: Time,
    pub width: Duration,
}

/// The minimum span without zooming, so that the beginning of a branch is not magnified.
const MIN_UNZOOMED_WIDTH: Duration = Duration::from_secs(1);

/// The span at maximum zoom.
const MIN_WIDTH: Duration = Duration::from_millis(20);

impl Span {
    /// The whole branch up to `end`, or a window of `width` that contains `now`. The window only
    /// moves when `now` nears its edge.
    pub fn new(now: Time, end: Time, width: Option<Duration>) -> Self {
        let whole = padded_width(end.max(now).since(Time::ZERO)).max(MIN_UNZOOMED_WIDTH);
        let Some(width) = width.filter(|width| *width < whole) else {
            return Self { from: Time::ZERO, width: whole };
        };

        // The window moves in steps of half its width, which keeps `now` in its middle half.
        Self { from: (now - width / 4).round_down(width / 2), width }
    }

    pub fn to(self) -> Time {
        self.from + self.width
    }

    /// Whether part of a branch that ends at `end` is outside the span.
    pub fn hides_some(self, end: Time) -> bool {
        self.from > Time::ZERO || self.to() < end.max(Time::ZERO + MIN_UNZOOMED_WIDTH)
    }

    /// The next round width when zooming in or out. Returns `None` if zooming out would show the
    /// whole branch, which ends at `end`.
    pub fn zoomed(self, zoom_in: bool, end: Time) -> Option<Duration> {
        if zoom_in {
            return Some(round_below(self.width).max(MIN_WIDTH));
        }

        let wider = padded_width(self.width);
        let whole = padded_width(end.since(Time::ZERO));
        if wider < whole { Some(wider) } else { None }
    }
}

/// The greatest width below this one that's 1, 2, or 5 times a power of ten.
fn round_below(width: Duration) -> Duration {
    let min = Duration::from_micros(1);
    let mut unit = min;
    while unit * 10 < width {
        unit = unit * 10;
    }
    [5, 2, 1].into_iter().map(|step| unit * step).find(|round| *round < width).unwrap_or(min)
}

/// Adds a margin to a span and rounds it up. A width that's already round becomes the next one.
fn padded_width(span: Duration) -> Duration {
    Duration::from_micros(round_up((span + span / 12).as_micros(), 10_000))
}
