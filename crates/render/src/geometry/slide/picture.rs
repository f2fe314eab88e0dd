//! Places the cards, the logs, and the clients above a slide's band.
//!
//! The result is an ordinary [`Layout`] for the whole picture, so links, messages, and partitions
//! are drawn as in the app. A slide has no buttons, and it has card sizes of its own.

use kvorum_playground::view::MessageEnd;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;

use super::needs::{CardRows, SlideNeeds};
use crate::geometry::Point;
use crate::geometry::client_row::ClientRow;
use crate::geometry::clients::ClientNeeds;
use crate::geometry::frame::Frame;
use crate::geometry::layout::{CardSize, Density, Layout, Rect, SIZES};
use crate::geometry::log_panel::MAX_NODES_ON_THE_RIGHT;

const MARGIN: f64 = 14.0;
const GAP: f64 = 8.0;

pub const LOG_FONT_SIZE: usize = 16;
pub const LOG_HEADING_HEIGHT: f64 = 30.0;
const MAX_LOG_ROW_HEIGHT: f64 = 56.0;
/// The width of the logs. Beside up to three cards, they can be wider.
const LOGS_WIDTH: f64 = 276.0;
const WIDE_LOGS_WIDTH: f64 = 356.0;
const MAX_LOGS_WIDTH: f64 = 510.0;
/// The width of the nodes' names, and of a column that shows only terms.
pub const LOG_NAMES_WIDTH: f64 = 60.0;
const LOG_COLUMN_WIDTH: f64 = 34.0;

/// The heights of *You* and *Clients* with two lines, and with a third for a stale read.
const BOX_HEIGHT: f64 = 48.0;
const STALE_BOX_HEIGHT: f64 = 68.0;
const MAX_BOX_WIDTH: f64 = 460.0;

/// The scale of the messages' signs beside full cards, which gives their labels a 16.5 px font.
pub(in crate::geometry) const SIGN_SCALE: f64 = 1.5;

/// The parts of a slide's picture that only a slide has.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct SlideAreas {
    /// The area that the cards of the nodes and the clients share.
    pub cards: Rect,
    /// The area in whose middle the logs are, if they're shown.
    pub logs: Option<Rect>,
    /// The rows that the nodes' cards have room for.
    pub card_rows: CardRows,
}

/// The height of each row of a log table that has `rows` rows and must fit in `area`.
pub fn log_row_height(area: &Rect, rows: usize) -> f64 {
    ((area.height - LOG_HEADING_HEIGHT) / rows.max(1) as f64).floor().min(MAX_LOG_ROW_HEIGHT)
}

/// Lays out a picture of this size. `clients` are those that have cards. *You* and *Clients* have no
/// width if they aren't shown.
#[inline(never)]
pub fn picture_layout(
    size: (f64, f64),
    nodes: &[NodeId],
    clients: &[ClientId],
    needs: SlideNeeds,
) -> Layout {
    let (cards, logs, [you, others]) = divide(size, nodes.len(), !clients.is_empty(), needs);
    let frame_for = |card_rows| Frame::of_slide(size, SlideAreas { cards, logs, card_rows });

    let client_row = if clients.is_empty() {
        ClientRow::default()
    } else {
        let ends = clients.iter().map(|client| MessageEnd::from(*client)).collect();
        ClientRow::new(frame_for(needs.card_rows), ends)
    };
    let frame_for = |card_rows| frame_for(card_rows).above_clients(client_row.height);

    // Clients often work with two keys, such as a lock and what it protects. Without clients, full
    // cards matter more than a second key.
    let all_rows = needs.card_rows;
    let one_key = CardRows { keys: all_rows.keys.min(1), ..all_rows };
    let with_best_of = |size_count: usize, rows: CardRows| {
        let mut sizes = large_card_sizes(rows).into_iter().take(size_count);
        sizes.find_map(|size| arrange(frame_for(rows), nodes, size))
    };
    let layout = with_best_of(1, all_rows)
        .or_else(|| if clients.is_empty() { with_best_of(1, one_key) } else { None })
        .or_else(|| with_best_of(usize::MAX, all_rows))
        .or_else(|| with_best_of(usize::MAX, one_key));
    let layout = layout.unwrap_or_else(|| {
        let is_compact = |size: &CardSize| size.density == Density::Compact;
        Layout::with_sizes(frame_for(CardRows { others: 0, ..one_key }), nodes, &is_compact, 0.0)
    });
    Layout { you, clients: others, add_client: Rect::default(), client_row, ..layout }
}

/// Divides a picture into the cards' area, the logs' area, and the places of *You* and *Clients*.
/// Those two go below the logs if there are any, because the cards need the height more.
fn divide(
    (width, height): (f64, f64),
    node_count: usize,
    has_client_cards: bool,
    needs: SlideNeeds,
) -> (Rect, Option<Rect>, [Rect; 2]) {
    let whole = Rect::between((MARGIN, MARGIN), (width - MARGIN, height - MARGIN));
    let above =
        |area: Rect, bottom: f64| Rect::between((area.left(), area.top()), (area.right(), bottom));

    if !needs.has_logs || node_count > MAX_NODES_ON_THE_RIGHT {
        let boxes = boxes_in_row(whole, needs.boxes);
        let has_box = boxes.iter().any(|place| place.width > 0.0);
        let cards =
            if has_box { above(whole, whole.bottom() - BOX_HEIGHT - MARGIN) } else { whole };
        return (cards, None, boxes);
    }

    let has_spare_width = node_count <= 3 && !has_client_cards;
    let usual_width = if has_spare_width { WIDE_LOGS_WIDTH } else { LOGS_WIDTH };
    let needed_width = LOG_NAMES_WIDTH + needs.min_log_columns as f64 * LOG_COLUMN_WIDTH;
    let left = whole.right() - needed_width.clamp(usual_width, MAX_LOGS_WIDTH);
    let cards = Rect::between((whole.left(), whole.top()), (left - GAP, whole.bottom()));
    let column = Rect::between((left, whole.top()), (whole.right(), whole.bottom()));
    let boxes = boxes_in_column(column, needs.boxes);

    // The room for one box is always left, so that the logs stay put when the first request is sent.
    let boxes_top = boxes.iter().map(Rect::top).fold(column.bottom() - BOX_HEIGHT, f64::min);
    (cards, Some(above(column, boxes_top - GAP)), boxes)
}

/// Places *You* and *Clients* side by side, in the middle of the area's lower edge.
fn boxes_in_row(area: Rect, needs: ClientNeeds) -> [Rect; 2] {
    let has_both = needs.has_user_request && needs.has_other_clients;
    let room = if has_both { (area.width - GAP) / 2.0 } else { area.width };
    let width = room.min(MAX_BOX_WIDTH);
    let offset = if has_both { (width + GAP) / 2.0 } else { 0.0 };

    let place = |is_shown: bool, x: f64| {
        let size = if is_shown { (width, BOX_HEIGHT) } else { (0.0, 0.0) };
        Rect::around(x, area.bottom() - size.1 / 2.0, size)
    };
    [
        place(needs.has_user_request, area.x - offset),
        place(needs.has_other_clients, area.x + offset),
    ]
}

/// Stacks *You* on *Clients*, on the area's lower edge.
fn boxes_in_column(area: Rect, needs: ClientNeeds) -> [Rect; 2] {
    let height = if needs.has_stale_read { STALE_BOX_HEIGHT } else { BOX_HEIGHT };
    let place = |is_shown: bool, bottom: f64| {
        let size = if is_shown { (area.width, height) } else { (0.0, 0.0) };
        Rect::around(area.x, bottom - size.1 / 2.0, size)
    };

    let others = place(needs.has_other_clients, area.bottom());
    let user_bottom = if needs.has_other_clients { others.top() - GAP } else { area.bottom() };
    [place(needs.has_user_request, user_bottom), others]
}

/// The sizes of the cards that show all of these rows, the best first.
fn large_card_sizes(rows: CardRows) -> [CardSize; 3] {
    let rows = rows.total() as f64;
    let narrow = |width| CardSize::new(width, 54.0 + 20.0 * rows, 10.0, Density::Narrow);
    let full = CardSize::new(196.0, (64.0 + 22.0 * rows).max(76.0), 16.0, Density::Full);
    [full, narrow(168.0), narrow(140.0)]
}

/// Every size that a slide's cards can have, the best first.
pub(in crate::geometry) fn card_sizes(rows: CardRows) -> Vec<CardSize> {
    let compact = SIZES.into_iter().filter(|size| size.density == Density::Compact);
    large_card_sizes(rows).into_iter().chain(compact).collect()
}

/// Arranges cards of this size, or returns `None` if they don't fit.
fn arrange(frame: Frame, nodes: &[NodeId], size: CardSize) -> Option<Layout> {
    /// How far a card can be from the middle. Longer links would only make the messages faster.
    const MAX_REACH: f64 = 300.0;

    let area = frame.card_area();
    let across = ((area.width - size.width) / 2.0).min(MAX_REACH);
    let down = (area.height - size.height) / 2.0;
    if across < 0.0 || down < 0.0 {
        return None;
    }

    let in_shape = |shape: &&[Point]| {
        let places = shape.iter().map(|(x, y)| {
            let (x, y) = (area.x + x * across, area.y + y * down);
            Rect::around(x.round(), y.round(), (size.width, size.height))
        });
        let layout = Layout::from_cards(frame, nodes.iter().copied().zip(places), size.density);
        layout.has_room(size.gap).then_some(layout)
    };
    match shapes(nodes.len()) {
        [] => Layout::widest_ring(frame, nodes, size),
        shapes => shapes.iter().find_map(in_shape),
    }
}

/// The shapes for a few cards, the best first. Each lists the cards' places clockwise, where -1 and
/// 1 are as far as a card can go.
fn shapes(count: usize) -> &'static [&'static [Point]] {
    match count {
        1 => &[&[(0.0, 0.0)]],
        2 => &[&[(-1.0, 0.0), (1.0, 0.0)]],
        3 => &[&[(0.0, -1.0), (1.0, 1.0), (-1.0, 1.0)]],
        4 => &[&[(1.0, -1.0), (1.0, 1.0), (-1.0, 1.0), (-1.0, -1.0)]],
        5 => &[
            &[(0.0, -1.0), (1.0, -0.1), (0.68, 1.0), (-0.68, 1.0), (-1.0, -0.1)],
            &[(0.0, -1.0), (1.0, 0.0), (0.68, 1.0), (-0.68, 1.0), (-1.0, 0.0)],
            // An arch needs only two rows, which leaves room for the clients' cards.
            &[(0.0, -1.0), (1.0, -0.8), (0.68, 1.0), (-0.68, 1.0), (-1.0, -0.8)],
        ],
        _ => &[],
    }
}
