//! The clients' operations as bars, with a line through them in a valid linearization order. This is the SVG version of
//! the page's canvas (`src/views/clients.rs`).

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::history::operation_history::{Bar, KeyHistory, OperationStatus, Operations};
use kvorum_playground::view::MarkKind;

use super::WIDTH;
use super::axis::draw_axis;
use super::svg::{Svg, TextStyle};
use crate::geometry::layout::Rect;
use crate::geometry::operations::{
    BAR_HEIGHT, BOTTOM, Chart, LEFT, TITLE, TOP, height, room_beside, shortened,
};
use crate::geometry::signs;

/// Draws what clients did in the last `span` up to `now`.
pub(super) fn operations(
    operations: &Operations,
    (span, now): (Duration, Time),
    title: &str,
) -> String {
    let size = (WIDTH, height(operations).max(120.0));
    let chart = Chart::new(span, now, size);
    let mut svg = Svg::new(size, title);
    draw_axis(&mut svg, &chart.axis, (TOP - 12.0, size.1 - BOTTOM + 4.0));
    if operations.keys.is_empty() {
        let faint = svg.colors.get("ink-faint");
        let words = "No client has sent a request yet.";
        svg.text((LEFT + 10.0, TOP + 30.0), TextStyle::sans(14.0), faint, words);
    }
    chart.keys(operations).for_each(|(top, history)| draw_key(&mut svg, &chart, top, history));
    svg.finish()
}

fn draw_key(svg: &mut Svg, chart: &Chart, top: f64, history: &KeyHistory) {
    let (contrary, order) = match &history.status {
        OperationStatus::Ordered(order) => (&[][..], &order[..]),
        OperationStatus::Contradictory { bars, others } => (&bars[..], &others[..]),
        OperationStatus::Undecided => (&[][..], &[][..]),
    };
    let (color, mark) = match contrary {
        [] => ("ink", ""),
        _ => ("fault", " ✕ no order"),
    };
    let (color, words) = (svg.colors.get(color), format!("{}{mark}", shortened(&history.key)));
    svg.text((LEFT + 2.0, top + TITLE / 2.0 + 5.0), TextStyle::sans(13.0).bold(), color, &words);
    let is_seen = |bar: &&Bar| chart.bar(top, bar).1 > LEFT;
    for (place, bar) in history.bars.iter().enumerate().filter(|(_, bar)| is_seen(bar)) {
        draw_bar(svg, chart, top, bar, contrary.contains(&place));
    }
    draw_order(svg, chart, top, order.iter().map(|place| &history.bars[*place]));
    for (place, bar) in history.bars.iter().enumerate().filter(|(_, bar)| is_seen(bar)) {
        draw_label(svg, chart, (top, history), bar, contrary.contains(&place));
    }
}

fn draw_bar(svg: &mut Svg, chart: &Chart, top: f64, bar: &Bar, is_contrary: bool) {
    let (left, right, middle) = chart.bar(top, bar);
    let left = left.max(LEFT);
    let color = svg.colors.get(if is_contrary { "fault" } else { "message-client" });
    let fill = if bar.is_write { color } else { svg.colors.get("surface") };
    let opacity = if bar.ended.is_none() { "0.6" } else { "1" };
    let dashes = if !bar.is_judged || bar.is_unknown { "4 3" } else { "none" };
    let width = if is_contrary { 3.0 } else { 1.5 };
    let place = Rect::around(left.midpoint(right), middle, (right - left, BAR_HEIGHT));
    let paint = format!(
        "fill=\"{fill}\" stroke=\"{color}\" stroke-width=\"{width}\" stroke-dasharray=\"{dashes}\" opacity=\"{opacity}\""
    );
    svg.rect(&place, 5.0, &paint);
    if is_contrary {
        svg.sign(signs::mark(MarkKind::Fault), (right + 9.0, middle), 1.0, ("", ""));
    }
}

/// The line through the bars, with a dot where each could have taken effect.
fn draw_order<'a>(svg: &mut Svg, chart: &Chart, top: f64, order: impl Iterator<Item = &'a Bar>) {
    let point = |bar: &Bar| Some((chart.axis.x(bar.effect?), chart.bar(top, bar).2));
    let points: Vec<_> = order.filter_map(point).filter(|(x, _)| *x >= LEFT).collect();
    let (surface, commit) = (svg.colors.get("surface"), svg.colors.get("commit"));
    for (color, width) in [(surface, 4), (commit, 2)] {
        for pair in points.windows(2) {
            svg.line(pair[0], pair[1], &format!("stroke=\"{color}\" stroke-width=\"{width}\""));
        }
    }
    for point in points {
        svg.sign(signs::EFFECT, point, 1.0, ("", ""));
    }
}

/// Draws the operation's label on its bar, or after it if there is room.
fn draw_label(
    svg: &mut Svg,
    chart: &Chart,
    (top, history): (f64, &KeyHistory),
    bar: &Bar,
    is_contrary: bool,
) {
    let style = TextStyle::mono(12.0);
    let (left, right, middle) = chart.bar(top, bar);
    let text = format!("{}: {}", bar.client, shortened(&bar.label));
    let letters = f64::from(u32::try_from(text.chars().count()).unwrap_or(u32::MAX));
    let wide = letters * style.letter();
    let behind = history.bars.iter().filter(|it| it.row == bar.row && it.began > bar.began);
    let free_to = behind.map(|it| chart.axis.x(it.began)).fold(chart.axis.right, f64::min);
    let dot = bar.effect.map(|effect| chart.axis.x(effect));
    let inside = room_beside(dot, (left.max(LEFT) + 5.0, right - 5.0), wide);
    let (x, color) = match inside {
        Some(x) if bar.is_write || is_contrary => (x, "on-client"),
        Some(x) => (x, "ink"),
        None if wide + 26.0 <= free_to - right => (right + 16.0, "ink"),
        None => return,
    };
    let color = svg.colors.get(color);
    svg.text((x, middle + 4.0), style, color, &text);
}
