//! The layout of a cluster view whose clients have cards. Those sit between the nodes and the
//! buttons, and the nodes make do with the height that's left.
//!
//! The places depend only on the size of the view and the numbers of nodes and clients. A client
//! stays where it is during a partition, and its card names its side instead.

use kvorum_playground::view::MessageEnd;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;

use super::arch::arch;
use super::frame::Frame;
use super::layout::{
    CardSize, Layout, MAX_ONE_ROW_HEIGHT, MIN_PATH, READABLE_WIDTH, Rect, SIGN_ROOM, SIZES,
};

/// Any further clients share a summary.
pub const MAX_CLIENT_CARDS: usize = 4;

// Lengths are in pixels. `client-cards.css` fills cards of these heights.
const GAP: f64 = 8.0;
const SUMMARY_WIDTH: f64 = 44.0;
/// On a narrower card, a belief and a request take two lines each.
const MIN_WIDTH_FOR_ONE_LINE: f64 = 250.0;
const LINE_HEIGHT: f64 = 20.0;

/// The least view heights for cards with a row of buttons, and for two rows of cards.
const MIN_HEIGHT_FOR_BUTTONS: f64 = 580.0;
const MIN_HEIGHT_FOR_TWO_ROWS: f64 = 420.0;

/// The height of two rows of readable nodes.
const READABLE_NODES_HEIGHT: f64 = 224.0;

/// How much a client's card can show.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClientCardForm {
    /// A name, a belief, a request, and a row of buttons.
    #[default]
    Tall,
    /// The same without the row of buttons, which are in the menu too.
    Low,
    /// A low card with small text, for a phone.
    Small,
}

impl ClientCardForm {
    fn for_view(frame: Frame) -> Self {
        if frame.is_phone {
            Self::Small
        } else if frame.height >= MIN_HEIGHT_FOR_BUTTONS {
            Self::Tall
        } else {
            Self::Low
        }
    }

    fn min_width(self) -> f64 {
        match self {
            Self::Tall | Self::Low => 148.0,
            // Three fit side by side, with their buttons in their menus.
            Self::Small => 108.0,
        }
    }

    /// The size of a card that may be `max_width` wide.
    fn size(self, max_width: f64) -> (f64, f64) {
        let (full_width, height) = match self {
            Self::Tall => (330.0, 140.0),
            // The extra width makes room for buttons beside the request.
            Self::Low => (420.0, 92.0),
            Self::Small => (330.0, 66.0),
        };
        let width = max_width.min(full_width);
        (width, if width < MIN_WIDTH_FOR_ONE_LINE { height + LINE_HEIGHT } else { height })
    }
}

/// The places of the clients' cards. It's empty if no client has one.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ClientRow {
    /// Every client, including those in the summary.
    clients: Vec<MessageEnd>,
    /// The cards of the first clients, followed by the summary if there is one.
    pub places: Vec<Rect>,
    card_count: usize,
    pub form: ClientCardForm,
    /// The height that the nodes give up for the cards and for the messages to them.
    pub(super) height: f64,
}

impl ClientRow {
    pub(super) fn new(frame: Frame, clients: Vec<MessageEnd>) -> Self {
        let area = frame.card_area();
        let form = ClientCardForm::for_view(frame);

        // Decide how many cards fit. The summary may take the room of one.
        let columns_in = |width: f64| {
            (((width + GAP) / (form.min_width() + GAP)) as usize).clamp(1, MAX_CLIENT_CARDS)
        };
        let max_rows = if frame.height >= MIN_HEIGHT_FOR_TWO_ROWS { 2 } else { 1 };
        let capacity = |width| (columns_in(width) * max_rows).min(MAX_CLIENT_CARDS);
        let has_summary = clients.len() > capacity(area.width);
        let width = if has_summary { area.width - SUMMARY_WIDTH - GAP } else { area.width };
        let card_count = clients.len().min(capacity(width));
        let rows = card_count.div_ceil(columns_in(width)).max(1);
        let columns = card_count.div_ceil(rows).max(1);

        // Each card is in the middle of an equal share of the width.
        let pitch = (width + GAP) / columns as f64;
        let size = form.size((pitch - GAP).floor());
        let cards_height = rows as f64 * (size.1 + GAP) - GAP;
        let top = area.bottom() - cards_height;
        let card = |position: usize| {
            let x = area.left() + ((position % columns) as f64 + 0.5) * pitch - GAP / 2.0;
            let y = top + (position / columns) as f64 * (size.1 + GAP) + size.1 / 2.0;
            Rect::around(x, y, size)
        };

        let mut places: Vec<Rect> = (0..card_count).map(card).collect();
        if has_summary {
            let left = area.right() - SUMMARY_WIDTH;
            places.push(Rect::between((left, top), (area.right(), area.bottom())));
        }

        let height = cards_height + lane_height(area.height - cards_height);
        Self { clients, places, card_count, form, height }
    }

    /// The places of the clients that have cards of their own, which are the first ones.
    pub fn cards(&self) -> &[Rect] {
        &self.places[..self.card_count]
    }

    pub fn summary(&self) -> Option<&Rect> {
        self.places.get(self.card_count)
    }

    /// The client's card, or the summary that stands for it.
    pub fn place_of(&self, client: MessageEnd) -> Option<&Rect> {
        let position = self.clients.iter().position(|other| *other == client)?;
        self.places.get(position.min(self.card_count))
    }
}

/// The distance between the nodes and the clients, out of the `room` above the clients.
fn lane_height(room: f64) -> f64 {
    /// A message's label fits below the nodes' badges.
    const FOR_LABEL: f64 = 42.0;
    const NARROW: f64 = 20.0;
    const WIDE: f64 = 96.0;
    /// With less room, a label would make the nodes too small to show a value.
    const MIN_ROOM_FOR_LABEL: f64 = 244.0;
    const SHARE_OF_SPARE_ROOM: f64 = 0.3;

    if room < MIN_ROOM_FOR_LABEL {
        return NARROW;
    }
    let spare = (room - FOR_LABEL - READABLE_NODES_HEIGHT).max(0.0);
    (FOR_LABEL + spare * SHARE_OF_SPARE_ROOM).round().min(WIDE)
}

/// The best layout for these nodes and clients in a view of this size.
#[inline(never)]
pub fn layout_with_clients(
    width: f64,
    height: f64,
    nodes: &[NodeId],
    clients: &[ClientId],
) -> Layout {
    let clients = clients.iter().map(|client| MessageEnd::from(*client)).collect();
    let client_row = ClientRow::new(Frame::at_least(width, height), clients);
    let frame = Frame::at_least(width, height).above_clients(client_row.height);

    let is_allowed = |size: &CardSize| is_suitable(size, frame);
    // The opening of an arch gives the clients a free path to most of the nodes.
    let arch_of = |size: &CardSize| {
        let row_gaps = [MIN_PATH + 2.0 * SIGN_ROOM, size.gap];
        row_gaps.into_iter().find_map(|row_gap| arch(frame, nodes, *size, row_gap))
    };
    let layout = SIZES.iter().filter(|size| is_allowed(size)).find_map(arch_of);
    let layout = layout.unwrap_or_else(|| Layout::with_sizes(frame, nodes, &is_allowed, 0.0));
    Layout { client_row, ..layout }
}

/// Whether nodes of this size leave room for messages between them.
fn is_suitable(size: &CardSize, frame: Frame) -> bool {
    const MAX_WIDTH_SHARE: f64 = 0.27;
    const MIN_GAP_BETWEEN_TALL_CARDS: f64 = 60.0;

    if frame.is_phone {
        return size.width < READABLE_WIDTH.min(frame.width / 2.0);
    }
    let max_height = (frame.card_area().height - MIN_GAP_BETWEEN_TALL_CARDS) / 2.0;
    size.width <= READABLE_WIDTH.max(frame.width * MAX_WIDTH_SHARE)
        && size.height <= MAX_ONE_ROW_HEIGHT.max(max_height)
}
