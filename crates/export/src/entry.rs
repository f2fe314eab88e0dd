//! Draws a log entry as a square that shows its term.

use kvorum_playground::view::{EntryView, NodeView, Safety};
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::Rect;

use super::svg::{Svg, TextStyle};

// Sizes in pixels.
const HEIGHT: f64 = 19.0;
const CORNER_RADIUS: f64 = 5.0;

// Distances from the top of the entry, in pixels.
const BASELINE: f64 = 13.5;
const UNDERLINE: f64 = 23.5;

/// Draws an entry from its upper left corner. It's filled and underlined if it's committed, dashed
/// if it's only in memory, and otherwise hollow. It's struck through if its condition failed
/// on `node`. `gap` is the distance to the next entry.
pub(super) fn draw_entry(
    svg: &mut Svg,
    (left, top): Point,
    (width, gap): (f64, f64),
    node: &NodeView,
    entry: &EntryView,
) {
    let color = svg.colors.term(entry.term);
    let (fill, ink, dashes) = match entry.safety {
        Safety::Committed => (color, svg.colors.get("on-term"), ""),
        Safety::OnDisk | Safety::Seen => ("none", color, ""),
        Safety::InMemory => ("none", color, " stroke-dasharray=\"3 2\""),
    };

    let square = Rect::around(left + width / 2.0, top + HEIGHT / 2.0, (width, HEIGHT));
    let paint = format!("fill=\"{fill}\" stroke=\"{color}\" stroke-width=\"1.5\"{dashes}");
    svg.rect(&square, CORNER_RADIUS, &paint);
    let style = TextStyle::mono(11.0).bold().anchored("middle");
    svg.text((square.x, top + BASELINE), style, ink, &entry.term.to_string());

    if node.has_failed_condition(entry.index) {
        let stroke = format!("class=\"failed\" stroke=\"{ink}\" stroke-width=\"1.5\"");
        svg.line((left, top + HEIGHT), (left + width, top), &stroke);
    }

    if entry.safety == Safety::Committed {
        // The underline reaches halfway across each gap, so that it joins those of its neighbors.
        let from = (left - gap / 2.0, top + UNDERLINE);
        let to = (left + width + gap / 2.0, top + UNDERLINE);
        let stroke = format!("stroke=\"{}\" stroke-width=\"3\"", svg.colors.get("commit"));
        svg.line(from, to, &stroke);
    }
}
