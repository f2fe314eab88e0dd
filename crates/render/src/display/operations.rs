//! The clients' operations as bars, key by key, with a line through them in the order of a
//! linearization.

use kvorum_playground::history::operation_history::{Bar, KeyHistory, OperationStatus, Operations};
use kvorum_playground::history::stale_reads::StaleReads;
use kvorum_playground::view::{MarkKind, MessageEnd};

use super::axis::Grid;
use super::{Align, DisplayList, Focus, Font, Item, Stroke};
use crate::geometry::layout::Rect;
use crate::geometry::operations::{
    BAR_HEIGHT, BOTTOM, Chart, LEFT, TITLE, TOP, room_beside, shortened,
};
use crate::geometry::signs::{self, Color};

// Distances in pixels.
const LABEL_PADDING: f64 = 5.0;
const ROOM_FOR_FAULT_MARK: f64 = 16.0;

/// Draws the operations.
pub struct OperationsPainter<'a> {
    pub chart: Chart,
    pub stale_reads: &'a StaleReads,
    pub focus: Option<Focus>,
    pub client_name: &'a dyn Fn(MessageEnd) -> String,
    /// The width of a text in [`Font::Mono`].
    pub text_width: &'a dyn Fn(&str) -> f64,
}

impl OperationsPainter<'_> {
    pub fn draw(&self, operations: &Operations) -> DisplayList {
        let (mut list, chart) = (DisplayList::default(), self.chart);
        let grid = Grid { axis: chart.axis, top: TOP - 12.0, bottom: chart.height - BOTTOM + 4.0 };
        grid.ticks(&mut list);
        grid.instants(&mut list, self.focus);
        grid.clip(&mut list);
        for (top, history) in chart.keys(operations) {
            self.key(&mut list, top, history);
        }
        list
    }

    fn key(&self, list: &mut DisplayList, top: f64, history: &KeyHistory) {
        let (contrary, order) = match &history.status {
            OperationStatus::Ordered(order) => (&[][..], &order[..]),
            OperationStatus::Contradictory { bars, others } => (&bars[..], &others[..]),
            OperationStatus::Undecided => (&[][..], &[][..]),
        };
        let (color, mark) =
            if contrary.is_empty() { (Color::Ink, "") } else { (Color::Fault, " ✕ no order") };
        let title = format!("{}{mark}", shortened(&history.key));
        list.text((LEFT + 2.0, top + TITLE / 2.0), title, Font::Name(Align::Left), color);

        for (place, bar) in history.bars.iter().enumerate() {
            let is_wrong = contrary.contains(&place) || self.stale_reads.contains(bar.id);
            self.bar(list, top, bar, is_wrong);
        }
        self.order(list, top, order.iter().map(|place| &history.bars[*place]));
        for (place, bar) in history.bars.iter().enumerate() {
            list.items.extend(self.label(top, history, bar, contrary.contains(&place)));
        }
    }

    fn bar(&self, list: &mut DisplayList, top: f64, bar: &Bar, is_wrong: bool) {
        let (left, right, middle) = self.chart.bar(top, bar);
        let edge = match (self.focus == Some(Focus::Request(bar.id)), is_wrong) {
            (true, _) => Stroke::new(Color::Ink, 3.0),
            (false, true) => Stroke::new(Color::Fault, 3.0),
            (false, false) => Stroke::new(Color::Client, 1.5),
        };
        let is_dashed = !bar.is_judged || bar.is_unknown;
        list.items.push(Item::Rect {
            place: Rect::around(left.midpoint(right), middle, (right - left, BAR_HEIGHT)),
            radius: 5.0,
            fill: fill(bar, is_wrong).into(),
            edge: Some(if is_dashed { edge.dashed([4.0, 3.0]) } else { edge }),
            opacity: if bar.ended.is_none() { 0.6 } else { 1.0 },
        });
        if is_wrong {
            list.mark((right + 9.0, middle), signs::mark(MarkKind::Fault));
        }
    }

    /// Adds the line through the bars, with a dot where each could have taken effect.
    fn order<'a>(&self, list: &mut DisplayList, top: f64, order: impl Iterator<Item = &'a Bar>) {
        let point = |bar: &Bar| Some((self.chart.axis.x(bar.effect?), self.chart.bar(top, bar).2));
        let points: Vec<_> = order.filter_map(point).collect();
        for stroke in [Stroke::new(Color::Surface, 4.0), Stroke::new(Color::Commit, 2.0)] {
            list.items.push(Item::Line { points: points.clone(), stroke, opacity: 1.0 });
        }
        for point in points {
            list.mark(point, signs::EFFECT);
        }
    }

    /// An operation's label, which goes on its bar or beside it. Crowded bars may get none.
    fn label(&self, top: f64, history: &KeyHistory, bar: &Bar, is_wrong: bool) -> Option<Item> {
        let axis = self.chart.axis;
        let (left, right, middle) = self.chart.bar(top, bar);
        if right < axis.left {
            return None;
        }

        let client = (self.client_name)(bar.client);
        let suffix = if self.stale_reads.contains(bar.id) { " (stale)" } else { "" };
        let text = format!("{client}: {}{suffix}", shortened(&bar.label));
        let width = (self.text_width)(&text);

        let dot = bar.effect.map(|effect| axis.x(effect));
        let inside = (left.max(LEFT) + LABEL_PADDING, right - LABEL_PADDING);
        let (x, color, halo) = match room_beside(dot, inside, width) {
            Some(x) if bar.is_write => (x, Color::OnClient, fill(bar, is_wrong)),
            Some(x) => (x, Color::Ink, Color::Surface),
            None => (self.label_x_outside(history, bar, width)?, Color::Ink, Color::Surface),
        };

        let font = Font::Mono(Align::Left);
        Some(Item::Text { at: (x, middle), text, font, color, halo: Some(halo) })
    }

    /// Finds room for a label after its bar, or else before it.
    fn label_x_outside(&self, history: &KeyHistory, bar: &Bar, width: f64) -> Option<f64> {
        let axis = self.chart.axis;
        let (left, right, _) = self.chart.bar(0.0, bar);
        let neighbors = || history.bars.iter().filter(|it| it.row == bar.row && it.id != bar.id);

        let next = neighbors().find(|other| other.began > bar.began);
        let free_until = next.map_or(axis.right, |next| axis.x(next.began));
        if right + ROOM_FOR_FAULT_MARK + width + LABEL_PADDING <= free_until {
            return Some(right + ROOM_FOR_FAULT_MARK);
        }

        // In a shared row, a label before the bar would seem to belong to the previous one.
        if neighbors().next().is_some() {
            return None;
        }
        Some((left - width - 2.0 * LABEL_PADDING).max(LEFT))
    }
}

fn fill(bar: &Bar, is_wrong: bool) -> Color {
    match (bar.is_write, is_wrong) {
        (false, _) => Color::Surface,
        (true, false) => Color::Client,
        (true, true) => Color::Fault,
    }
}
