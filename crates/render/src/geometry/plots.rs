//! Builds the SVG path data for the lines, bars, and bands of the charts, which plot cluster time.

use kvorum_determinism::time::Time;
use kvorum_playground::history::charts::{Charts, Interval, Reign};

use crate::geometry::scale::ChartStep;
use crate::geometry::span::Span;

/// A chart's width in its own units; it is stretched to the available space.
pub const WIDTH: u64 = 2_000;

/// The top and bottom of the leaders' bands: below the bars of candidacies, and above the band of
/// stale leaders.
pub const BANDS: (u64, u64) = (34, 84);

/// The data of the charts, and the span of time to draw.
#[derive(Clone, Copy, Debug)]
pub struct Plots<'a> {
    pub span: Span,
    pub charts: &'a Charts,
}

/// The position of an instant in a span that is `whole` units wide, clamped to its edges.
pub fn along(span: Span, at: Time, whole: u64) -> u64 {
    at.since(span.from).min(span.width).as_micros() * whole / span.width.as_micros().max(1)
}

impl Plots<'_> {
    /// The x coordinate of an instant, from 0 to [`WIDTH`].
    pub fn x(&self, at: Time) -> u64 {
        along(self.span, at, WIDTH)
    }

    /// Whether any of the time between `from` and `to` is visible.
    pub fn is_seen(&self, from: Time, to: Time) -> bool {
        to >= self.span.from && from <= self.span.to()
    }

    fn visible_intervals(&self) -> impl Iterator<Item = &Interval> {
        self.charts.intervals.iter().filter(|interval| self.is_seen(interval.from, interval.to))
    }

    /// One step for each visible interval, with the `value` that's plotted for it.
    pub fn steps(&self, value: impl Fn(&Interval) -> Option<u64>) -> Vec<ChartStep> {
        let intervals = self.visible_intervals();
        intervals.map(|interval| (interval.from, interval.to, value(interval))).collect()
    }

    /// A line that's horizontal within each step, and has a gap where a step has no value. `y_of`
    /// converts a value to a y coordinate.
    pub fn line(&self, steps: &[ChartStep], y_of: impl Fn(u64) -> u64) -> String {
        let mut path = String::new();
        let mut previous_y = None;
        for (from, to, value) in steps {
            let Some(value) = value else {
                previous_y = None;
                continue;
            };

            let y = y_of(*value);
            match previous_y {
                None => path += &format!("M{} {y}", self.x(*from)),
                Some(previous_y) if previous_y == y => {}
                Some(_) => path += &format!("V{y}"),
            }
            path += &format!("H{}", self.x(*to));
            previous_y = Some(y);
        }
        path
    }

    /// Filled bars, where the value `max` has the full `height`.
    pub fn bars(&self, steps: &[ChartStep], max: u64, height: u64) -> String {
        let mut path = String::new();
        for (from, to, value) in steps {
            if let Some(value) = value.filter(|value| *value > 0) {
                let y = height - value * height / max;
                path += &format!("M{} {height}V{y}H{}V{height}Z", self.x(*from), self.x(*to));
            }
        }
        path
    }

    /// The visible reigns, each with the time at which its band ends. A band ends when the next
    /// leader is elected, even if the old one hasn't stepped down yet.
    pub fn reigns(&self) -> impl Iterator<Item = (&Reign, Time)> {
        let chart_end = self.charts.intervals.last().map_or(Time::ZERO, |last| last.to);
        let reigns = self.charts.reigns.iter().enumerate();
        reigns
            .map(move |(index, reign)| {
                let next_start = self.charts.reigns.get(index + 1).map(|next| next.from);
                let band_end = reign.to.unwrap_or(chart_end).min(next_start.unwrap_or(chart_end));
                (reign, band_end)
            })
            .filter(|(reign, band_end)| self.is_seen(reign.from, reign.to.unwrap_or(*band_end)))
    }

    /// A rectangle that covers the time between `from` and `to`, or an empty path if it would have
    /// no width.
    pub fn band(&self, from: Time, to: Time, (top, bottom): (u64, u64)) -> String {
        let (left, right) = (self.x(from), self.x(to));
        if left >= right {
            return String::new();
        }
        format!("M{left} {top}H{right}V{bottom}H{left}Z")
    }
}
