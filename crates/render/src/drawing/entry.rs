//! Draws a log entry with its term: filled if committed, hollow if on disk, dashed if only in
//! memory.

use kvorum_playground::view::{EntryView, Safety};

use super::svg::{Svg, TextStyle};
use crate::geometry::Point;
use crate::geometry::layout::Rect;

/// Draws an entry from its upper left corner, underlined if it is committed. `gap` is the distance
/// to the next entry.
pub(super) fn draw_entry(
    svg: &mut Svg,
    (x, top): Point,
    (width, gap): (f64, f64),
    entry: &EntryView,
) {
    let (on_term, commit) = (svg.colors.get("on-term"), svg.colors.get("commit"));
    let color = svg.colors.term(entry.term);
    let (fill, ink, dashes) = match entry.safety {
        Safety::Committed => (color, on_term, ""),
        Safety::OnDisk | Safety::Seen => ("none", color, ""),
        Safety::InMemory => ("none", color, " stroke-dasharray=\"3 2\""),
    };
    let block = Rect::around(x + width / 2.0, top + 9.5, (width, 19.0));
    let paint = format!("fill=\"{fill}\" stroke=\"{color}\" stroke-width=\"1.5\"{dashes}");
    svg.rect(&block, 5.0, &paint);
    svg.text(
        (block.x, top + 13.5),
        TextStyle::mono(11.0).bold().at("middle"),
        ink,
        &entry.term.to_string(),
    );
    if entry.safety == Safety::Committed {
        let line = format!("stroke=\"{commit}\" stroke-width=\"3\"");
        let (from, to) = (x - gap / 2.0, x + width + gap / 2.0);
        svg.line((from, top + 23.5), (to, top + 23.5), &line);
    }
}
