//! The differences between two states, as a table for each node.

use kvorum_playground::view::NodeDifference;

use super::WIDTH;
use super::svg::{Svg, TextStyle, cut};

const ROW: f64 = 24.0;
/// The left edges of the columns.
const COLUMNS: [f64; 3] = [20.0, 240.0, 680.0];

/// `heads` are the headings of the two value columns.
pub(super) fn differences(nodes: &[NodeDifference], heads: [&str; 2], title: &str) -> String {
    let rows: usize = nodes.iter().map(|node| node.rows.len() + 2).sum();
    let mut svg = Svg::new((WIDTH, rows.max(2) as f64 * ROW + 30.0), title);
    let (ink, faint, line) =
        (svg.colors.get("ink"), svg.colors.get("ink-faint"), svg.colors.get("line"));
    let (small, value, name) =
        (TextStyle::sans(13.0), TextStyle::mono(13.0), TextStyle::sans(16.0).bold());
    let mut y = 32.0;
    if nodes.is_empty() {
        svg.text((COLUMNS[0], y), small, faint, "There are no differences.");
    }
    for node in nodes {
        svg.text((COLUMNS[0], y), name, ink, &node.id.to_string());
        svg.text((COLUMNS[1], y), small, faint, heads[0]);
        svg.text((COLUMNS[2], y), small, faint, heads[1]);
        for (what, one, other) in &node.rows {
            y += ROW;
            let over = y - ROW + 8.0;
            svg.line((COLUMNS[0], over), (WIDTH - 20.0, over), &format!("stroke=\"{line}\""));
            svg.text((COLUMNS[0], y), small, faint, what);
            svg.text((COLUMNS[1], y), value, ink, &cut(one, value, COLUMNS[2] - COLUMNS[1] - 20.0));
            svg.text((COLUMNS[2], y), value, ink, &cut(other, value, WIDTH - COLUMNS[2] - 20.0));
        }
        y += 2.0 * ROW;
    }
    svg.finish()
}
