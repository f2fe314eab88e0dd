//! The clients' operations as bars on an axis of time, key by key.

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::history::operation_history::{Bar, KeyHistory, Operations};

use crate::geometry::axis::{Axis, SPANS};

pub const LEFT: f64 = 10.0;
pub const RIGHT: f64 = 22.0;
pub const TOP: f64 = 26.0;
pub const BOTTOM: f64 = 26.0;

/// The name of a key above its bars, a row of bars, and the room below the last.
pub const TITLE: f64 = 26.0;
pub const ROW: f64 = 28.0;
pub const GAP: f64 = 12.0;
/// A bar in its row.
pub const THICK: f64 = 20.0;

/// The least time that has room for all that is known.
pub fn known_span(operations: &Operations, now: Time) -> Duration {
    let first = operations.keys.iter().flat_map(|of| &of.bars).map(|bar| bar.began).min();
    // Time goes on, also where no client does anything.
    let known = now.since(first.unwrap_or(now));
    let all = SPANS.iter().copied().find(|span| *span >= known).unwrap_or(SPANS[SPANS.len() - 1]);
    all.max(Duration::from_millis(200))
}

/// How high a picture of all of them is.
pub fn height(operations: &Operations) -> f64 {
    let rows = |history: &KeyHistory| TITLE + history.rows as f64 * ROW + GAP;
    TOP + BOTTOM + operations.keys.iter().map(rows).sum::<f64>()
}

/// Where the bars lie.
#[derive(Clone, Copy, Debug)]
pub struct Chart {
    pub axis: Axis,
    pub height: f64,
}

impl Chart {
    /// In a picture of this size, with so much time up to `now`.
    pub fn new(span: Duration, now: Time, (width, height): (f64, f64)) -> Self {
        Self { axis: Axis { span, now, left: LEFT, right: width - RIGHT }, height }
    }

    /// From where to where a bar goes, and its middle from top to bottom, below a key's upper edge.
    pub fn bar(&self, top: f64, bar: &Bar) -> (f64, f64, f64) {
        let left = self.axis.x(bar.began);
        let right = self.axis.x(bar.ended.unwrap_or(self.axis.now)).max(left + 4.0);
        (left, right, top + TITLE + (bar.row as f64 + 0.5) * ROW)
    }

    /// Each key with its upper edge.
    pub fn keys<'a>(
        &self,
        operations: &'a Operations,
    ) -> impl Iterator<Item = (f64, &'a KeyHistory)> {
        let mut top = TOP;
        operations.keys.iter().map(move |history| {
            let here = top;
            top += TITLE + history.rows as f64 * ROW + GAP;
            (here, history)
        })
    }
}

/// Where words of this width stand between two edges, so that the dot covers none of their letters.
pub fn room_beside(dot: Option<f64>, (left, right): (f64, f64), wide: f64) -> Option<f64> {
    const DOT: f64 = 8.0;
    let is_free = |x: &f64| {
        *x + wide <= right && dot.is_none_or(|dot| *x + wide < dot - DOT || dot + DOT <= *x)
    };
    [left, dot.map_or(left, |dot| dot + DOT)].into_iter().filter(|x| *x >= left).find(is_free)
}

/// As much of a text as a diagram has room for.
pub fn shortened(text: &str) -> String {
    const MOST: usize = 28;
    match text.char_indices().nth(MOST) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_string(),
    }
}
