//! Time to the right: how it lies in the diagrams that move with the clock.

use kvorum_determinism::time::{Duration, Time};

/// The spans of time that can be shown.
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

/// The span that comes next, closer or wider, if there is one.
pub fn zoomed(span: Duration, closer: bool) -> Option<Duration> {
    let mut spans = SPANS.iter().copied();
    if closer { spans.rfind(|other| *other < span) } else { spans.find(|other| *other > span) }
}

/// How time lies in a diagram: what is shown at the right is now.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Axis {
    /// How much time is shown, and the instant that is shown.
    pub span: Duration,
    pub now: Time,
    /// From where to where, in pixels.
    pub left: f64,
    pub right: f64,
}

impl Axis {
    /// The first instant that is shown.
    pub fn from(&self) -> Time {
        self.now - self.span
    }

    /// Where an instant is; one that comes before all that is shown is left of it.
    pub fn x(&self, at: Time) -> f64 {
        let since = at.as_micros() as f64 - self.from().as_micros() as f64;
        self.left + since / self.span.as_micros() as f64 * (self.right - self.left)
    }

    /// The instant there; none is after now.
    pub fn time(&self, x: f64) -> Time {
        let part = ((x - self.left) / (self.right - self.left)).clamp(0.0, 1.0);
        let since = Duration::from_micros((part * self.span.as_micros() as f64) as u64);
        (self.from() + since).min(self.now)
    }
}
