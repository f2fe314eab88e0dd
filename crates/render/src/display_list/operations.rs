//! The clients' operations as bars, key by key, with a line through them in the order of a
//! linearization.

use kvorum_playground::history::operation_history::{Bar, KeyHistory, OperationStatus, Operations};
use kvorum_playground::history::stale_reads::StaleReads;
use kvorum_playground::view::{MarkKind, MessageEnd};

use super::axis::Grid;
use super::{Align, DisplayList, Focus, Font, Item, Stroke};
use crate::geometry::Point;
use crate::geometry::layout::Rect;
use crate::geometry::operations::{
    BAR_HEIGHT, BOTTOM, Chart, LEFT, TITLE, TOP, room_beside, shortened,
};
use crate::geometry::signs::{self, Color};

// Distances in pixels.
const LABEL_PADDING: f64 = 5.0;
const ROOM_FOR_FAULT_MARK: f64 = 16.0;
/// The gap between the outline and the fill of a write that hasn't been acknowledged.
const FILL_INSET: f64 = 3.0;
/// How far the patch behind a label extends to its left and right.
const PATCH_PADDING: f64 = 2.0;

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
    /// Draws the time axis, and on it the operations of each key.
    pub fn draw(&self, operations: &Operations) -> DisplayList {
        let mut list = DisplayList::default();
        let chart = self.chart;

        let grid = Grid { axis: chart.axis, top: TOP - 12.0, bottom: chart.height - BOTTOM + 4.0 };
        grid.draw_ticks(&mut list);
        grid.draw_time_markers(&mut list, self.focus);

        grid.clip(&mut list);
        for (top, history) in chart.keys(operations) {
            self.draw_key(&mut list, top, history);
        }
        list
    }

    /// Draws a key's title, its operations, and their linearization. `top` is the key's upper edge.
    fn draw_key(&self, list: &mut DisplayList, top: f64, history: &KeyHistory) {
        let (unorderable, order) = match &history.status {
            OperationStatus::Ordered(order) => (&[][..], &order[..]),
            OperationStatus::Contradictory { bars, others } => (&bars[..], &others[..]),
            OperationStatus::Undecided => (&[][..], &[][..]),
        };

        let (color, suffix) =
            if unorderable.is_empty() { (Color::Ink, "") } else { (Color::Fault, " ✕ no order") };
        let title = format!("{}{suffix}", shortened(&history.shown_key()));
        list.text((LEFT + 2.0, top + TITLE / 2.0), title, Font::Name(Align::Left), color);

        let is_wrong = |index: usize| {
            unorderable.contains(&index) || self.stale_reads.contains(history.bars[index].id)
        };
        for (index, bar) in history.bars.iter().enumerate() {
            self.draw_bar(list, top, bar, is_wrong(index));
        }
        self.draw_order(list, top, order.iter().map(|index| &history.bars[*index]));
        for (index, bar) in history.bars.iter().enumerate() {
            self.draw_label(list, top, history, bar, is_wrong(index));
        }
    }

    /// Draws an operation's bar. `is_wrong` marks a stale read or an operation with no valid order.
    fn draw_bar(&self, list: &mut DisplayList, top: f64, bar: &Bar, is_wrong: bool) {
        let (left, right, middle) = self.chart.bar(top, bar);
        let outline = Rect::around(left.midpoint(right), middle, (right - left, BAR_HEIGHT));
        let edge = match (self.focus == Some(Focus::Request(bar.id)), is_wrong) {
            (true, _) => Stroke::new(Color::Ink, 3.0),
            (false, true) => Stroke::new(Color::Fault, 3.0),
            (false, false) if bar.ended.is_none() => Stroke::new(Color::Faint, 1.5),
            (false, false) => Stroke::new(Color::Client, 1.5),
        };
        let is_dashed = !bar.is_checked || bar.is_unknown;

        // Dashes that touched the fill would look like a ragged edge, so the fill keeps clear.
        let has_inset_fill = is_unacknowledged_write(bar);
        let background = if has_inset_fill { Color::Surface } else { fill_color(bar, is_wrong) };
        list.items.push(Item::Rect {
            place: outline,
            radius: 5.0,
            fill: background.into(),
            edge: Some(if is_dashed { edge.dashed([4.0, 3.0]) } else { edge }),
            opacity: 1.0,
        });
        if has_inset_fill {
            let width = (outline.width - 2.0 * FILL_INSET).max(0.0);
            list.items.push(patch((outline.x, middle), width, fill_color(bar, is_wrong)));
        }

        if is_wrong {
            list.mark((right + 9.0, middle), signs::mark(MarkKind::Fault));
        }
    }

    /// Draws the line through the bars, with a dot where each could have taken effect.
    fn draw_order<'a>(
        &self,
        list: &mut DisplayList,
        top: f64,
        order: impl Iterator<Item = &'a Bar>,
    ) {
        let effect_point = |bar: &Bar| {
            let x = self.chart.axis.x(bar.effect?);
            let (_, _, middle) = self.chart.bar(top, bar);
            Some((x, middle))
        };
        let points: Vec<_> = order.filter_map(effect_point).collect();

        // A wider line in the background color sets the line apart from the bars that it crosses.
        for stroke in [Stroke::new(Color::Surface, 4.0), Stroke::new(Color::Commit, 2.0)] {
            list.items.push(Item::Line { points: points.clone(), stroke, opacity: 1.0 });
        }
        for point in points {
            list.mark(point, signs::EFFECT);
        }
    }

    /// Draws an operation's label, on its bar or beside it. Crowded bars may get none.
    fn draw_label(
        &self,
        list: &mut DisplayList,
        top: f64,
        history: &KeyHistory,
        bar: &Bar,
        is_wrong: bool,
    ) {
        let axis = self.chart.axis;
        let (left, right, middle) = self.chart.bar(top, bar);
        if right < axis.left {
            return;
        }

        let client = bar.name_on_card.clone().unwrap_or_else(|| (self.client_name)(bar.client));
        let suffix = if self.stale_reads.contains(bar.id) { " (stale)" } else { "" };
        let text = format!("{client}: {}{suffix}", shortened(&bar.label));
        let width = (self.text_width)(&text);

        let dot = bar.effect.map(|effect| axis.x(effect));
        let inside = (left.max(LEFT) + LABEL_PADDING, right - LABEL_PADDING);
        let x_inside = room_beside(dot, inside, width);
        let Some(x) = x_inside.or_else(|| self.label_x_outside(history, bar, width)) else {
            return;
        };
        let (color, background) = if x_inside.is_some() && bar.is_write {
            (Color::OnClient, fill_color(bar, is_wrong))
        } else {
            (Color::Ink, Color::Surface)
        };

        // The patch hides the line of the linearization, which would strike through the letters.
        list.items.push(patch((x + width / 2.0, middle), width + 2.0 * PATCH_PADDING, background));
        list.text((x, middle), text, Font::Mono(Align::Left), color);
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

/// Whether the bar is a write that's pending or has timed out.
fn is_unacknowledged_write(bar: &Bar) -> bool {
    bar.is_write && (bar.ended.is_none() || bar.is_unknown)
}

fn fill_color(bar: &Bar, is_wrong: bool) -> Color {
    if !bar.is_write {
        Color::Surface
    } else if is_wrong {
        Color::Fault
    } else if is_unacknowledged_write(bar) {
        Color::Faint
    } else {
        Color::Client
    }
}

/// A plain rectangle that's low enough to fit inside a bar's outline.
fn patch((x, y): Point, width: f64, color: Color) -> Item {
    let place = Rect::around(x, y, (width, BAR_HEIGHT - 2.0 * FILL_INSET));
    Item::Rect { place, radius: 2.0, fill: color.into(), edge: None, opacity: 1.0 }
}
