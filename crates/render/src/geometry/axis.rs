//! The horizontal time axis of the diagrams that scroll with the clock.

use kvorum_determinism::time::{Duration, Time};

/// The spans of time that can be shown, from shortest to longest.
pub const SPANS: [Duration; 13] = [
    Duration::from_millis(20),
    Duration::from_millis(50),
    Duration::from_millis(100),
    Duration::from_millis(200),
    Duration::from_millis(500),
    Duration::from_secs(1),
    Duration::from_secs(2),
    Duration::from_secs(5),
    Duration::from_secs(10),
    Duration::from_secs(20),
    Duration::from_secs(50),
    Duration::from_secs(100),
    Duration::from_secs(200),
];

/// The next shorter span if `zoom_in` is true, or else the next longer one, if there is one.
pub fn zoomed(span: Duration, zoom_in: bool) -> Option<Duration> {
    let mut spans = SPANS.iter().copied();
    if zoom_in { spans.rfind(|other| *other < span) } else { spans.find(|other| *other > span) }
}

/// Maps time to x coordinates. The right edge is `now`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Axis {
    /// The visible span of time, which ends at `now`.
    pub span: Duration,
    pub now: Time,
    /// The edges, in pixels.
    pub left: f64,
    pub right: f64,
}

impl Axis {
    /// The first instant that is shown.
    pub fn from(&self) -> Time {
        self.now - self.span
    }

    /// The x coordinate of an instant. Instants before the visible span are left of `left`.
    pub fn x(&self, at: Time) -> f64 {
        let since = at.as_micros() as f64 - self.from().as_micros() as f64;
        self.left + since / self.span.as_micros() as f64 * (self.right - self.left)
    }

    /// The instant at `x`, clamped to the visible span.
    pub fn time(&self, x: f64) -> Time {
        let part = ((x - self.left) / (self.right - self.left)).clamp(0.0, 1.0);
        let since = Duration::from_micros((part * self.span.as_micros() as f64) as u64);
        (self.from() + since).min(self.now)
    }
}
