//! Linear and logarithmic scales for the charts, and the stops of sliders.
//!
//! Uses integers, except for the logarithmic position of a latency, which only affects a drawn
//! line.

use kvorum_determinism::time::{Duration, Time};

use crate::format::durations::round_span;

/// A chart's height in its own units; it is stretched to the available space.
pub const HEIGHT: u64 = 100;

/// A segment of a chart: its start, its end, and its value if known.
pub type ChartStep = (Time, Time, Option<u64>);

/// The top of the scale: a round number that is at least every value and `min`.
pub fn scale_max(series: [&[ChartStep]; 2], min: u64) -> u64 {
    round_up(values(series).max().unwrap_or_default().max(min), 1)
}

fn values(series: [&[ChartStep]; 2]) -> impl Iterator<Item = u64> {
    series.into_iter().flatten().filter_map(|(.., value)| *value)
}

/// Rounds `wanted` up to 1, 2, or 5 times a power of ten. The result is at least `unit`, which must
/// be a power of ten.
pub fn round_up(wanted: u64, mut unit: u64) -> u64 {
    const STEPS: [u64; 3] = [1, 2, 5];
    loop {
        if let Some(step) = STEPS.iter().find(|step| *step * unit >= wanted) {
            return step * unit;
        }
        unit = unit.saturating_mul(10);
    }
}

/// The index of the stop that is nearest to a value.
pub fn nearest(stops: &[u64], value: u64) -> usize {
    let distances = stops.iter().map(|stop| stop.abs_diff(value));
    distances.enumerate().min_by_key(|(_, distance)| *distance).map_or(0, |(position, _)| position)
}

/// A logarithmic scale, since a commit can take a thousand times longer when its leader is cut off.
/// Values are microseconds.
pub struct Decades {
    /// The exponents of the powers of ten at the bottom and at the top.
    from: u32,
    to: u32,
}

impl Decades {
    /// The smallest scale that covers both series. Without values, it runs from 1 ms to 10 ms.
    pub fn of(series: [&[ChartStep]; 2]) -> Self {
        let from = values(series).min().and_then(u64::checked_ilog10).unwrap_or(3);
        let to = values(series).max().and_then(u64::checked_ilog10).unwrap_or(3);
        Self { from, to: to + 1 }
    }

    /// The y coordinate of a value, from 0 at the top to [`HEIGHT`] at the bottom.
    pub fn y(&self, value: u64) -> u64 {
        let exponent = (value.max(1) as f64).log10();
        let part = (exponent - f64::from(self.from)) / f64::from(self.to - self.from);
        HEIGHT - (part.clamp(0.0, 1.0) * HEIGHT as f64).round() as u64
    }

    /// A label for each power of ten, from top to bottom.
    pub fn ticks(&self) -> Vec<String> {
        let tick = |exponent| round_span(Duration::from_micros(10_u64.pow(exponent)));
        (self.from..=self.to).rev().map(tick).collect()
    }
}
