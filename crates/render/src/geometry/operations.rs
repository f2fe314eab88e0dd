//! Lays out the clients' operations as bars on a time axis, grouped by key.

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::history::operation_history::{Bar, KeyHistory, Operations};
use kvorum_playground::view::excerpt;

use crate::geometry::axis::{Axis, SPANS};

// The margins of the diagram, in pixels.
pub const LEFT: f64 = 10.0;
pub const RIGHT: f64 = 22.0;
pub const TOP: f64 = 26.0;
pub const BOTTOM: f64 = 26.0;

/// The heights of a key's title, of a row of bars, and of the gap below the last row.
pub const TITLE: f64 = 26.0;
pub const ROW: f64 = 28.0;
pub const GAP: f64 = 12.0;
/// The height of a bar.
pub const BAR_HEIGHT: f64 = 20.0;

/// The shortest span that shows all known operations, or the longest one if none does.
pub fn known_span(operations: &Operations, now: Time) -> Duration {
    const MIN_SPAN: Duration = Duration::from_millis(200);
    const MAX_SPAN: Duration = SPANS[SPANS.len() - 1];

    let bars = operations.keys.iter().flat_map(|history| &history.bars);
    let first_began = bars.map(|bar| bar.began).min();

    // Measure up to now, even if the clients have been idle.
    let needed = now.since(first_began.unwrap_or(now));
    SPANS.iter().copied().find(|span| *span >= needed).unwrap_or(MAX_SPAN).max(MIN_SPAN)
}

/// Gives each bar of a short history its own row, so that there's room for every label.
pub fn with_room_for_labels(mut operations: Operations) -> Operations {
    const MAX_BARS: usize = 24;

    let bar_count: usize = operations.keys.iter().map(|history| history.bars.len()).sum();
    if bar_count > MAX_BARS {
        return operations;
    }

    for history in &mut operations.keys {
        history.rows = history.bars.len();
        for (row, bar) in history.bars.iter_mut().enumerate() {
            bar.row = row;
        }
    }
    operations
}

/// The height of the whole diagram.
pub fn height(operations: &Operations) -> f64 {
    TOP + BOTTOM + operations.keys.iter().map(key_height).sum::<f64>()
}

fn key_height(history: &KeyHistory) -> f64 {
    TITLE + history.rows as f64 * ROW + GAP
}

/// The positions of the bars.
#[derive(Clone, Copy, Debug)]
pub struct Chart {
    pub axis: Axis,
    pub height: f64,
}

impl Chart {
    /// A chart of this size that shows `span` up to `now`.
    pub fn new(span: Duration, now: Time, (width, height): (f64, f64)) -> Self {
        Self { axis: Axis { span, now, left: LEFT, right: width - RIGHT }, height }
    }

    /// A bar's left and right ends and its vertical center. `top` is the upper edge of its key.
    pub fn bar(&self, top: f64, bar: &Bar) -> (f64, f64, f64) {
        const MIN_BAR_WIDTH: f64 = 4.0;

        let left = self.axis.x(bar.began);
        let right = self.axis.x(bar.ended.unwrap_or(self.axis.now)).max(left + MIN_BAR_WIDTH);
        (left, right, top + TITLE + (bar.row as f64 + 0.5) * ROW)
    }

    /// Each key with its upper edge.
    pub fn keys<'a>(
        &self,
        operations: &'a Operations,
    ) -> impl Iterator<Item = (f64, &'a KeyHistory)> {
        let mut next_top = TOP;
        operations.keys.iter().map(move |history| {
            let top = next_top;
            next_top += key_height(history);
            (top, history)
        })
    }
}

/// Finds where a label that's `width` wide can start, so that it stays between `left` and `right`
/// and clear of the dot that marks when the operation took effect. It tries `left` first, and then
/// the right side of the dot.
pub fn room_beside(dot: Option<f64>, (left, right): (f64, f64), width: f64) -> Option<f64> {
    const CLEARANCE: f64 = 8.0;

    let fits = |x: f64| x >= left && x + width <= right;
    let avoids_dot =
        |x: f64| dot.is_none_or(|dot| x + width < dot - CLEARANCE || dot + CLEARANCE <= x);
    let after_dot = dot.map_or(left, |dot| dot + CLEARANCE);
    [left, after_dot].into_iter().find(|x| fits(*x) && avoids_dot(*x))
}

/// Truncates a text to fit into a diagram.
pub fn shortened(text: &str) -> String {
    const MAX_CHARS: usize = 28;
    excerpt(&text, MAX_CHARS)
}
