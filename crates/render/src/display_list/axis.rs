//! The time axis of the diagrams that scroll with the clock.

use super::{Align, DisplayList, Focus, Font, Item, Stroke};
use crate::format::clock::clock_text;
use crate::geometry::axis::Axis;
use crate::geometry::layout::Rect;
use crate::geometry::signs::Color;

/// The width of a tick's label, in pixels.
const TICK_LABEL_WIDTH: f64 = 56.0;

/// An axis, with the top and the bottom of its vertical lines.
pub(super) struct Grid {
    pub(super) axis: Axis,
    pub(super) top: f64,
    pub(super) bottom: f64,
}

impl Grid {
    /// Adds evenly spaced ticks, with their times below.
    pub(super) fn ticks(&self, list: &mut DisplayList) {
        let Self { axis, top, bottom } = *self;
        let step = axis.span / 5;
        let mut at = axis.from().round_down(step);
        while at + step <= axis.now {
            at += step;
            let (x, fill) = (axis.x(at), Color::Faint);
            let place = Rect::around(x + 0.5, top.midpoint(bottom), (1.0, bottom - top));
            list.items.push(Item::Rect {
                place,
                radius: 0.0,
                fill: fill.into(),
                edge: None,
                opacity: 0.2,
            });
            let below = (x.max(TICK_LABEL_WIDTH / 2.0), bottom + 11.0);
            list.text(below, clock_text(at), Font::Mono(Align::Center), Color::Faint);
        }
    }

    /// Adds lines at the current instant and at the one under the pointer.
    pub(super) fn instants(&self, list: &mut DisplayList, focus: Option<Focus>) {
        let Self { axis, top, bottom } = *self;
        let vertical = |at| [axis.x(at), top - 4.0, axis.x(at), bottom];
        list.line(vertical(axis.now), Stroke::new(Color::Ink, 2.0), 1.0);
        if let Some(Focus::Instant(at)) = focus {
            list.line(vertical(at), Stroke::new(Color::Faint, 1.0).dashed([3.0, 3.0]), 1.0);
            let above = (axis.x(at), top - 10.0);
            list.text(above, clock_text(at), Font::Mono(Align::Center), Color::Ink);
        }
    }

    /// Clips later items at the left end of the axis.
    pub(super) fn clip(&self, list: &mut DisplayList) {
        let (width, height) = (self.axis.right, self.bottom + 40.0);
        let area = Rect::around(self.axis.left + width / 2.0, height / 2.0, (width, height));
        list.items.push(Item::Clip(Some(area)));
    }
}
