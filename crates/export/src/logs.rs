//! Draws the *Logs* view, which has a row for each node and a column for each log index.

use kvorum_playground::view::{NodeView, RoleView, View};
use kvorum_render::format::words::log_words;

use super::WIDTH;
use super::entry::draw_entry;
use super::svg::{Svg, TextStyle, truncate};

// Sizes and positions in pixels.
const MARGIN: f64 = 20.0;
const ENTRIES_LEFT: f64 = 190.0;
const HEADER_HEIGHT: f64 = 44.0;
const HEADER_BASELINE: f64 = 28.0;
const ROW_HEIGHT: f64 = 40.0;
const LEGEND_HEIGHT: f64 = 40.0;
const COLUMN_WIDTH: f64 = 36.0;
const ENTRY_GAP: f64 = 6.0;

const SMALL_TEXT: TextStyle = TextStyle::sans(12.0);

/// Draws the nodes' logs, showing as many of the highest indexes as fit.
pub(super) fn logs(view: &View, title: &str) -> String {
    let height = HEADER_HEIGHT + ROW_HEIGHT * view.nodes.len() as f64 + LEGEND_HEIGHT;
    let mut svg = Svg::new((WIDTH, height), title);
    let ink = svg.colors.get("ink");
    let faint = svg.colors.get("ink-faint");
    let rule = format!("stroke=\"{}\"", svg.colors.get("line"));

    let max_columns = ((WIDTH - ENTRIES_LEFT - MARGIN) / COLUMN_WIDTH) as u64;
    let last_index = view.nodes.iter().map(|node| node.log_len).max().unwrap_or_default().max(1);
    let first_index = (last_index + 1).saturating_sub(max_columns).max(1);
    let column_left = |index: u64| ENTRIES_LEFT + COLUMN_WIDTH * (index - first_index) as f64;

    svg.text((MARGIN, HEADER_BASELINE), SMALL_TEXT, faint, "Node");
    for index in first_index..=last_index {
        let middle = (column_left(index) + COLUMN_WIDTH / 2.0, HEADER_BASELINE);
        svg.text(middle, TextStyle::mono(12.0).anchored("middle"), faint, &index.to_string());
    }

    let leader = view.nodes.iter().find(|node| node.role == Some(RoleView::Leader));
    let progress_of = |node: &NodeView| {
        let follower = leader?.followers.iter().find(|follower| follower.id == node.id)?;
        Some((follower.match_index, follower.next_index))
    };
    let mut top = HEADER_HEIGHT;
    for node in &view.nodes {
        svg.line((MARGIN, top - 4.0), (WIDTH - MARGIN, top - 4.0), &rule);
        svg.text((MARGIN, top + 17.0), TextStyle::sans(16.0).bold(), ink, &node.id.to_string());
        let status = truncate(&log_words(node, progress_of(node)), SMALL_TEXT, ENTRIES_LEFT - 70.0);
        svg.text((60.0, top + 16.0), SMALL_TEXT, faint, &status);

        for entry in node.log.iter().filter(|entry| entry.index >= first_index) {
            let corner = (column_left(entry.index) + ENTRY_GAP / 2.0, top + 2.0);
            draw_entry(&mut svg, corner, (COLUMN_WIDTH - ENTRY_GAP, ENTRY_GAP), node, entry);
        }
        top += ROW_HEIGHT;
    }

    let mut legend = "Each square shows its entry's term. Filled = committed, hollow = on disk, \
        dashed = only in memory."
        .to_string();
    let mut failed = view.nodes.iter().flat_map(|node| &node.failed_conditions);
    if failed.any(|index| *index >= first_index) {
        legend.push_str(" Struck through = condition failed.");
    }
    svg.text((MARGIN, top + 20.0), SMALL_TEXT, faint, &legend);
    svg.finish()
}
