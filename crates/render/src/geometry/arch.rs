//! Three or five cards along the upper and side edges of their area, clockwise as on a ring.
//!
//! An arch needs only two rows, and it leaves the middle free for messages.

use kvorum_raft::NodeId;

use super::frame::Frame;
use super::layout::{CardSize, Layout, Rect};
use super::ring::lined_up;

/// How far the cards move to either side in a wide view.
const MAX_REACH: f64 = 340.0;

/// Returns `None` if the cards don't fit. If the height allows, `row_gap` separates the two cards
/// on each side of an arch of five.
pub(super) fn arch(frame: Frame, nodes: &[NodeId], size: CardSize, row_gap: f64) -> Option<Layout> {
    let CardSize { width, height, gap, density } = size;
    let area = frame.card_area();
    if area.height < height || area.width < width {
        return None;
    }

    let reach = ((area.width - width) / 2.0).min(MAX_REACH);
    let first = Rect::around(area.x, area.top() + height / 2.0, (width, height));
    let card = |side: f64, y: f64| Rect {
        y: lined_up(Rect { y, ..first }, &[first]).y,
        x: area.x + side * reach,
        ..first
    };
    let low = area.bottom() - height / 2.0;
    let high = (low - height - row_gap).min(first.y.midpoint(low)).max(first.y);

    let cards = match nodes.len() {
        3 => vec![first, card(1.0, low), card(-1.0, low)],
        5 => vec![first, card(1.0, high), card(1.0, low), card(-1.0, low), card(-1.0, high)],
        _ => return None,
    };
    Some(Layout::from_cards(frame, nodes.iter().copied().zip(cards), density))
        .filter(|layout| layout.has_room(gap))
}
