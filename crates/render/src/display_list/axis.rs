//! The time axis of the diagrams that scroll with the clock.

use super::{Align, DisplayList, Focus, Font, Item, Stroke};
use crate::format::clock::clock_text;
use crate::geometry::axis::Axis;
use crate::geometry::layout::Rect;
use crate::geometry::signs::Color;

/// The number of ticks across the width of the axis.
const TICK_COUNT: u64 = 5;

/// The width of a tick's label, in pixels.
const TICK_LABEL_WIDTH: f64 = 56.0;

/// An axis, with the top and the bottom of its vertical lines.
pub(super) struct Grid {
    pub(super) axis: Axis,
    pub(super) top: f64,
    pub(super) bottom: f64,
}

impl Grid {
    /// Draws evenly spaced ticks, with their times below.
    pub(super) fn draw_ticks(&self, list: &mut DisplayList) {
        let Self { axis, top, bottom } = *self;
        let step = axis.span / TICK_COUNT;

        // The ticks are at multiples of the step, so that they scroll along with the diagram.
        let mut time = axis.from().round_down(step);
        while time + step <= axis.now {
            time += step;
            let x = axis.x(time);
            list.items.push(Item::Rect {
                place: Rect::around(x + 0.5, top.midpoint(bottom), (1.0, bottom - top)),
                radius: 0.0,
                fill: Color::Faint.into(),
                edge: None,
                opacity: 0.2,
            });

            // Keep the label from being cut off at the left edge.
            let below = (x.max(TICK_LABEL_WIDTH / 2.0), bottom + 11.0);
            list.text(below, clock_text(time), Font::Mono(Align::Center), Color::Faint);
        }
    }

    /// Draws a vertical line at the current time, and a dashed one at the time under the pointer.
    pub(super) fn draw_time_markers(&self, list: &mut DisplayList, focus: Option<Focus>) {
        let Self { axis, top, bottom } = *self;
        let vertical = |time| [axis.x(time), top - 4.0, axis.x(time), bottom];
        list.line(vertical(axis.now), Stroke::new(Color::Ink, 2.0), 1.0);

        if let Some(Focus::Instant(time)) = focus {
            list.line(vertical(time), Stroke::new(Color::Faint, 1.0).dashed([3.0, 3.0]), 1.0);
            let above = (axis.x(time), top - 10.0);
            list.text(above, clock_text(time), Font::Mono(Align::Center), Color::Ink);
        }
    }

    /// Clips later items at the left end of the axis.
    pub(super) fn clip(&self, list: &mut DisplayList) {
        let (width, height) = (self.axis.right, self.bottom + 40.0);
        let area = Rect::around(self.axis.left + width / 2.0, height / 2.0, (width, height));
        list.items.push(Item::Clip(Some(area)));
    }
}
