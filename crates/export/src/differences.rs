//! Draws the *Two states* view, which has a table of differences for each node.

use kvorum_playground::view::NodeDifference;

use super::WIDTH;
use super::svg::{Svg, TextStyle, truncate};

// Sizes and positions in pixels.
const ROW_HEIGHT: f64 = 24.0;
const MARGIN: f64 = 20.0;
const FIRST_VALUE_LEFT: f64 = 240.0;
const SECOND_VALUE_LEFT: f64 = 680.0;

const NAME_STYLE: TextStyle = TextStyle::sans(16.0).bold();
const LABEL_STYLE: TextStyle = TextStyle::sans(13.0);
const VALUE_STYLE: TextStyle = TextStyle::mono(13.0);

/// Draws a row for each field that differs, with its two values under the two `headings`.
pub(super) fn differences(nodes: &[NodeDifference], headings: [&str; 2], title: &str) -> String {
    // Each table also has a row of headings and a blank row.
    let row_count: usize = nodes.iter().map(|node| node.rows.len() + 2).sum();
    let mut svg = Svg::new((WIDTH, row_count.max(2) as f64 * ROW_HEIGHT + 30.0), title);
    let ink = svg.colors.get("ink");
    let faint = svg.colors.get("ink-faint");
    let rule = format!("stroke=\"{}\"", svg.colors.get("line"));

    let mut baseline = 32.0;
    if nodes.is_empty() {
        svg.text((MARGIN, baseline), LABEL_STYLE, faint, "There are no differences.");
    }
    for node in nodes {
        svg.text((MARGIN, baseline), NAME_STYLE, ink, &node.id.to_string());
        svg.text((FIRST_VALUE_LEFT, baseline), LABEL_STYLE, faint, headings[0]);
        svg.text((SECOND_VALUE_LEFT, baseline), LABEL_STYLE, faint, headings[1]);

        for (field, first, second) in &node.rows {
            baseline += ROW_HEIGHT;
            let rule_y = baseline - ROW_HEIGHT + 8.0;
            svg.line((MARGIN, rule_y), (WIDTH - MARGIN, rule_y), &rule);

            let first = truncate(first, VALUE_STYLE, SECOND_VALUE_LEFT - FIRST_VALUE_LEFT - MARGIN);
            let second = truncate(second, VALUE_STYLE, WIDTH - SECOND_VALUE_LEFT - MARGIN);
            svg.text((MARGIN, baseline), LABEL_STYLE, faint, field);
            svg.text((FIRST_VALUE_LEFT, baseline), VALUE_STYLE, ink, &first);
            svg.text((SECOND_VALUE_LEFT, baseline), VALUE_STYLE, ink, &second);
        }
        baseline += 2.0 * ROW_HEIGHT;
    }
    svg.finish()
}
