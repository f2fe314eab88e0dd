//! All logs below each other, index by index: the last entries, as many as a picture has room for.

use kvorum_playground::view::{NodeView, RoleView, View};

use super::WIDTH;
use super::entry::draw_entry;
use super::svg::{Svg, TextStyle, cut};
use crate::format::words::log_words;

const LEFT: f64 = 190.0;
const TOP: f64 = 44.0;
const ROW: f64 = 40.0;
const COLUMN: f64 = 36.0;

pub(super) fn logs(view: &View, title: &str) -> String {
    let mut svg = Svg::new((WIDTH, TOP + ROW * view.nodes.len() as f64 + 40.0), title);
    let (ink, faint, line) =
        (svg.colors.get("ink"), svg.colors.get("ink-faint"), svg.colors.get("line"));
    let last = view.nodes.iter().map(|node| node.log_len).max().unwrap_or_default().max(1);
    // About thirty columns.
    let max = ((WIDTH - LEFT - 20.0) / COLUMN) as u64;
    let first = (last + 1).saturating_sub(max).max(1);
    let x = |index: u64| LEFT + COLUMN * (index - first) as f64;
    let (small, name) = (TextStyle::sans(12.0), TextStyle::sans(16.0).bold());
    svg.text((20.0, 28.0), small, faint, "Node");
    for index in first..=last {
        let at = (x(index) + COLUMN / 2.0, 28.0);
        svg.text(at, TextStyle::mono(12.0).at("middle"), faint, &index.to_string());
    }
    let leader = view.nodes.iter().find(|node| node.role == Some(RoleView::Leader));
    let follower = |node: &NodeView| {
        let known = leader?.followers.iter().find(|follower| follower.id == node.id)?;
        Some((known.match_index, known.next_index))
    };
    let mut top = TOP;
    for node in &view.nodes {
        svg.line((20.0, top - 4.0), (WIDTH - 20.0, top - 4.0), &format!("stroke=\"{line}\""));
        svg.text((20.0, top + 17.0), name, ink, &node.id.to_string());
        let words = cut(&log_words(node, follower(node)), small, LEFT - 70.0);
        svg.text((60.0, top + 16.0), small, faint, &words);
        for entry in node.log.iter().filter(|entry| entry.index >= first) {
            let at = (x(entry.index) + 3.0, top + 2.0);
            draw_entry(&mut svg, at, (COLUMN - 6.0, 6.0), entry);
        }
        top += ROW;
    }
    let legend = "Each square shows its entry's term. Filled = committed, hollow = on disk, dashed \
        = only in memory.";
    svg.text((20.0, top + 20.0), small, faint, legend);
    svg.finish()
}
