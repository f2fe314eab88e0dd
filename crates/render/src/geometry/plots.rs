//! The charts over cluster time: where their lines, bars and bands are, as paths.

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
    pub fn x(&self, at: Time) -> u64 {
        along(self.span, at, WIDTH)
    }

    pub fn is_seen(&self, from: Time, to: Time) -> bool {
        to >= self.span.from && from <= self.span.to()
    }

    fn seen(&self) -> impl Iterator<Item = &Interval> {
        self.charts.intervals.iter().filter(|interval| self.is_seen(interval.from, interval.to))
    }

    pub fn steps(&self, value: impl Fn(&Interval) -> Option<u64>) -> Vec<ChartStep> {
        self.seen().map(|interval| (interval.from, interval.to, value(interval))).collect()
    }

    /// A step line: horizontal within each interval.
    pub fn line(&self, steps: &[ChartStep], y: impl Fn(u64) -> u64) -> String {
        let (mut path, mut before) = (String::new(), None);
        for (from, to, value) in steps {
            let Some(value) = value else {
                before = None;
                continue;
            };
            let y = y(*value);
            match before {
                None => path += &format!("M{} {y}", self.x(*from)),
                Some(before) if before == y => {}
                Some(_) => path += &format!("V{y}"),
            }
            path += &format!("H{}", self.x(*to));
            before = Some(y);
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

    /// The visible reigns of leaders, each with its end on the chart. A reign ends there at the
    /// latest when the next one begins.
    pub fn reigns(&self) -> impl Iterator<Item = (&Reign, Time)> {
        let end = self.charts.intervals.last().map_or(Time::ZERO, |last| last.to);
        let next = |place: usize| self.charts.reigns.get(place + 1).map(|next| next.from);
        let reigns = self.charts.reigns.iter().enumerate();
        reigns
            .map(move |(place, reign)| {
                let to = reign.to.unwrap_or(end).min(next(place).unwrap_or(end));
                (reign, to)
            })
            .filter(|(reign, to)| self.is_seen(reign.from, reign.to.unwrap_or(*to)))
    }

    pub fn band(&self, from: Time, to: Time, (top, bottom): (u64, u64)) -> String {
        let (left, right) = (self.x(from), self.x(to));
        if left >= right {
            return String::new();
        }
        format!("M{left} {top}H{right}V{bottom}H{left}Z")
    }
}
