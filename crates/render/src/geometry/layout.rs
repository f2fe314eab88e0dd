//! The layout of the stage: cards on a ring, and the clients and the stage's buttons at its edges.
//!
//! Plain geometry in CSS pixels: it tries card sizes from large to small until nothing overlaps
//! and, for a few nodes on a wide stage, until messages have room between the cards. It
//! deliberately knows neither the cluster's state nor the DOM, so that a card moves only because
//! the stage or the number of nodes changed. The one exception is a partition (`sides.rs`).
//!
//! Up to 51 cards are on a ring, or in rows where the ring would be too small. `assets/picture.js`
//! repeats this for five cards, and a test compares the two.

use kvorum_determinism::sorted::SortedMap;
use kvorum_raft::NodeId;

use crate::format::decimals::Fixed;
use crate::geometry::ring::{CardRing, Curve};

/// A rectangle, positioned by its center.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Rect {
    pub x: f64,
    pub y: f64,
    pub width: f64,
    pub height: f64,
}

/// How much a card can show.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Density {
    /// Everything, and its buttons.
    #[default]
    Full,
    /// The contents of a full card in less space: without its vote, and with shorter words.
    Narrow,
    /// Name, role, one value, and the last entries of its log.
    Brief,
    /// Name, role, and one value.
    Compact,
}

impl Density {
    /// Whether a card has room for little more than its name.
    pub fn is_small(self) -> bool {
        matches!(self, Self::Brief | Self::Compact)
    }
}

/// The positions of everything on the stage.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Layout {
    pub width: f64,
    pub height: f64,
    pub density: Density,
    pub nodes: SortedMap<NodeId, Rect>,
    /// The middle of the stage. Nothing is drawn there, so it has no size.
    pub centre: Rect,
    /// Always 0: the cards show the data.
    pub centre_rows: usize,
    /// Whether the cards are in rows. Paths then cross other cards, so messages are drawn on top.
    pub in_rows: bool,
    pub you: Rect,
    pub clients: Rect,
}

pub(super) const MARGIN: f64 = 10.0;
/// The height of the clients and of the stage's buttons: enough for a finger.
pub(super) const BUTTON: f64 = 44.0;
/// The marks below a card, such as that of a failing disk, reach this far beyond the margin.
const MARK_OVERHANG: f64 = 5.0;
/// The distance of the clients and buttons from the stage's edge.
pub(super) const EDGE: f64 = 6.0;
/// A narrower stage may fold its ring into two columns.
const MAX_WIDTH_FOR_COLUMNS: f64 = 520.0;

/// A card size: width, height, minimum gap between cards, and density.
pub(super) type Size = (f64, f64, f64, Density);

/// Card sizes to try, the best first. A full or narrow card is as high as its head, its rows of
/// keys and its log.
pub(super) const SIZES: [Size; 22] = [
    (280.0, 158.0, 30.0, Density::Full),
    (256.0, 132.0, 30.0, Density::Full),
    (232.0, 130.0, 24.0, Density::Full),
    (256.0, 108.0, 24.0, Density::Full),
    (232.0, 106.0, 20.0, Density::Full),
    (216.0, 104.0, 16.0, Density::Full),
    (200.0, 104.0, 12.0, Density::Full),
    (172.0, 116.0, 10.0, Density::Narrow),
    (128.0, 116.0, 8.0, Density::Narrow),
    (172.0, 96.0, 8.0, Density::Narrow),
    (152.0, 96.0, 8.0, Density::Narrow),
    (128.0, 96.0, 8.0, Density::Narrow),
    (112.0, 84.0, 8.0, Density::Brief),
    (100.0, 80.0, 8.0, Density::Brief),
    (80.0, 70.0, 5.0, Density::Brief),
    (112.0, 60.0, 8.0, Density::Compact),
    (100.0, 56.0, 8.0, Density::Compact),
    (84.0, 50.0, 6.0, Density::Compact),
    (68.0, 46.0, 5.0, Density::Compact),
    (60.0, 44.0, 4.0, Density::Compact),
    (54.0, 40.0, 4.0, Density::Compact),
    (45.0, 30.0, 2.0, Density::Compact),
];

/// A card with more than one row of keys is at most this share of the stage's height.
const MAX_HEIGHT_SHARE: f64 = 0.21;
pub(crate) const MAX_ONE_ROW_HEIGHT: f64 = 108.0;

/// A card needs this width for text that can be read from the back of a room.
pub(super) const READABLE_WIDTH: f64 = 216.0;

/// On a phone, wider cards would leave messages no room between the two sides of the ring.
const MAX_PHONE_CARD_WIDTH: f64 = 128.0;

/// The most nodes whose ring leaves the user room for a request.
const MAX_NODES_WITH_WIDE_USER: usize = 9;

/// The most nodes whose cards may have a log and buttons.
const MAX_FULL_CARDS: usize = 15;

/// The length of the shortest path on which a message can be followed.
pub(super) const MIN_PATH: f64 = 80.0;

/// The widest card on a roomy ring, as a share of the stage's width. Wider ones leave no straight
/// line for a cut.
const MAX_SHARE: f64 = 0.3;

/// The distance between the ends of a message's path and the cards.
pub(super) const SIGN_ROOM: f64 = 6.0;

/// The most nodes for which cards shrink to leave [`MIN_PATH`] between them.
pub(super) const MAX_NODES_WITH_ROOM: usize = 7;

impl Rect {
    /// A rectangle around a point.
    pub fn around(x: f64, y: f64, (width, height): (f64, f64)) -> Self {
        Self { x, y, width, height }
    }

    pub fn left(&self) -> f64 {
        self.x - self.width / 2.0
    }

    pub fn top(&self) -> f64 {
        self.y - self.height / 2.0
    }

    /// The position and size as inline CSS.
    pub fn style(&self) -> String {
        let [left, top, width, height] =
            [self.left(), self.top(), self.width, self.height].map(Fixed);
        format!("left:{left}px;top:{top}px;width:{width}px;height:{height}px")
    }

    /// Whether two rectangles come closer than `gap`.
    pub fn crowds(&self, other: &Self, gap: f64) -> bool {
        (self.x - other.x).abs() < (self.width + other.width) / 2.0 + gap
            && (self.y - other.y).abs() < (self.height + other.height) / 2.0 + gap
    }

    /// Where the line to a point leaves the rectangle, `pad` outside of it.
    pub fn edge_towards(&self, x: f64, y: f64, pad: f64) -> (f64, f64) {
        let (dx, dy) = (x - self.x, y - self.y);
        let (half_width, half_height) = (self.width / 2.0 + pad, self.height / 2.0 + pad);
        let across = if dx == 0.0 { f64::INFINITY } else { half_width / dx.abs() };
        let down = if dy == 0.0 { f64::INFINITY } else { half_height / dy.abs() };
        let part = across.min(down).min(1.0);
        (self.x + dx * part, self.y + dy * part)
    }

    /// The length of the line between the middles of two rectangles that is more than `pad` outside
    /// of both. It is negative if they overlap.
    pub(super) fn distance_to(&self, other: &Self, pad: f64) -> f64 {
        let (dx, dy) = ((self.x - other.x).abs(), (self.y - other.y).abs());
        let inside = |rect: &Self| {
            ((rect.width / 2.0 + pad) / dx).min((rect.height / 2.0 + pad) / dy).min(1.0)
        };
        (dx * dx + dy * dy).sqrt() * (1.0 - inside(self) - inside(other))
    }

    /// Whether it contains a point.
    pub fn contains(&self, x: f64, y: f64) -> bool {
        (x - self.x).abs() <= self.width / 2.0 && (y - self.y).abs() <= self.height / 2.0
    }
}

impl Layout {
    /// The best layout for these nodes on a stage of this size.
    pub fn new(width: f64, height: f64, nodes: &[NodeId]) -> Self {
        let highest = MAX_ONE_ROW_HEIGHT.max(height * MAX_HEIGHT_SHARE);
        Self::with_sizes(width, height, nodes, &|size| size.1 <= highest, 0.0)
    }

    /// The best layout with one of the allowed card sizes. To give messages room, cards may shrink
    /// to `min_roomy_width`.
    fn with_sizes(
        width: f64,
        height: f64,
        nodes: &[NodeId],
        is_allowed: &dyn Fn(&Size) -> bool,
        min_roomy_width: f64,
    ) -> Self {
        let stage = (width.max(180.0), height.max(172.0));
        let is_few = nodes.len() <= MAX_FULL_CARDS;
        let is_phone = stage.0 <= MAX_WIDTH_FOR_COLUMNS && nodes.len() > 2;
        let is_meant = move |size: &&Size| {
            is_allowed(size)
                && (is_few || size.3 == Density::Compact)
                && (!is_phone || size.0 <= MAX_PHONE_CARD_WIDTH)
        };
        let sizes = || SIZES.iter().filter(is_meant);
        let curves = [2.0, 2.6, 3.6, 6.0].map(Curve::new);
        let rings = |size, is_roomy| Self::rings(stage, nodes, size, &curves, is_roomy);
        let wants_room = nodes.len() <= MAX_NODES_WITH_ROOM && stage.0 > MAX_WIDTH_FOR_COLUMNS;
        let ring = |size| Self::columns(stage, nodes, size).or_else(|| rings(size, false).next());
        // Prefer a ring, where few paths cross a card. If the stage is too small, as on a phone,
        // use rows.
        sizes()
            .filter(|size| wants_room && !size.3.is_small() && size.0 <= stage.0 * MAX_SHARE)
            .filter(|size| size.0 >= min_roomy_width)
            .find_map(|size| rings(*size, true).find(Self::is_roomy))
            .or_else(|| {
                sizes()
                    .find(|size| (size.0 - min_roomy_width).abs() < 1.0)
                    .and_then(|size| Self::horseshoe(stage, nodes, *size).or_else(|| ring(*size)))
            })
            .or_else(|| sizes().filter(|size| size.0 > 50.0).find_map(|size| ring(*size)))
            .or_else(|| sizes().find_map(|size| Self::grid(stage, nodes, *size, false)))
            .or_else(|| Self::grid(stage, nodes, *SIZES.last()?, true))
            .unwrap_or_default()
    }

    pub fn node(&self, node: NodeId) -> Option<&Rect> {
        self.nodes.get(&node)
    }

    /// The part of a card that has its name, role and term. Small cards have little else.
    pub fn name_on(&self, card: &Rect) -> Rect {
        const PADDING: f64 = 8.0;
        const NAME: f64 = 40.0;
        let inner = (card.width - 2.0 * PADDING, card.height - 2.0 * PADDING);
        let height = if self.density.is_small() { inner.1 } else { NAME.min(inner.1) };
        Rect::around(card.x, card.top() + PADDING + height / 2.0, (inner.0, height))
    }

    /// The places of the buttons that add a node and cut the network: the lower corners.
    pub fn buttons(&self) -> [Rect; 2] {
        let width = button_width(self.width);
        let (x, y) = (EDGE + width / 2.0, self.height - EDGE - BUTTON / 2.0);
        [x, self.width - x].map(|x| Rect::around(x, y, (width, BUTTON)))
    }

    /// A layout with the cards at these places. The user is in the middle of the lower edge. The
    /// other clients are beside the user if the cards leave that edge free (`has_floor`), and else
    /// in the upper right corner.
    pub(super) fn with(
        (width, height): (f64, f64),
        cards: impl Iterator<Item = (NodeId, Rect)>,
        density: Density,
        has_floor: bool,
    ) -> Self {
        let size = (button_width(width).min(64.0), BUTTON);
        let you = Rect::around(width / 2.0, height - EDGE - BUTTON / 2.0, size);
        let clients = if has_floor {
            Rect { x: you.x + size.0 + 4.0, ..you }
        } else {
            Rect::around(width - EDGE - size.0 / 2.0, EDGE + BUTTON / 2.0, size)
        };
        let (nodes, centre) =
            (cards.collect(), Rect::around(width / 2.0, height / 2.0, (0.0, 0.0)));
        Self { width, height, density, nodes, centre, centre_rows: 0, in_rows: false, you, clients }
    }

    /// Whether the cards keep this gap to each other, and cover neither a client nor a button.
    fn has_room(&self, gap: f64) -> bool {
        let ([add, cut], cards) = (self.buttons(), || self.nodes.values());
        cards().enumerate().all(|(place, card)| {
            !cards().skip(place + 1).any(|other| card.crowds(other, gap))
                && ![add, cut, self.you, self.clients].iter().any(|other| card.crowds(other, 3.0))
        })
    }

    /// Whether no card is well below the first, so that paths run along the cards' edges.
    fn is_flat(&self) -> bool {
        let min_gap = match self.nodes.len() {
            0..=2 | 4 => return false,
            3 => 0.0,
            _ => MIN_PATH / 2.0,
        };
        let top = self.nodes.values().next().map_or(0.0, |first| first.y);
        self.nodes.values().all(|card| card.y - top <= card.height + min_gap)
    }

    /// Whether every message between two nodes, or a node and the user, is easy to follow.
    fn is_roomy(&self) -> bool {
        let ends = || self.nodes.values().chain([&self.you]);
        let is_apart = |(place, end): (usize, &Rect)| {
            ends().skip(place + 1).all(|other| end.distance_to(other, SIGN_ROOM) >= MIN_PATH)
        };
        !self.is_flat() && ends().enumerate().all(is_apart)
    }

    /// The rings on which cards of this size have room, the roundest first. With `is_roomy`, they
    /// keep away from the user.
    fn rings(
        stage: (f64, f64),
        nodes: &[NodeId],
        (width, height, gap, density): Size,
        curves: &[Curve; 4],
        is_roomy: bool,
    ) -> impl Iterator<Item = Self> {
        let tries = curves.iter().flat_map(|curve| [(curve, false), (curve, true)]);
        let layouts = tries.filter_map(move |(curve, has_floor)| {
            let mut empty = Self::with(stage, [].into_iter(), density, has_floor);
            if nodes.len() <= MAX_NODES_WITH_WIDE_USER && stage.0 > MAX_WIDTH_FOR_COLUMNS {
                let extra = ((stage.0 - 400.0) / 10.0).floor().min(12.0);
                empty.you.width += 2.0 * extra;
                empty.clients.x += if has_floor { extra } else { 0.0 };
            }
            let ring = CardRing {
                width: stage.0,
                height: stage.1 - if has_floor { BUTTON } else { MARK_OVERHANG },
                count: nodes.len(),
                card: (width, height),
                min_gap: if is_roomy { MIN_PATH } else { gap },
                user: is_roomy.then_some(empty.you),
            };
            Some(Self { nodes: nodes.iter().copied().zip(ring.places(curve)?).collect(), ..empty })
        });
        layouts.filter(move |layout| layout.has_room(gap))
    }

    /// A ring for a narrow stage: down its right side and up its left, below the first card if
    /// their number is odd.
    fn columns(stage: (f64, f64), nodes: &[NodeId], size: Size) -> Option<Self> {
        let (card, count) = ((size.0, size.1), nodes.len());
        let (rows, odd) = (count.div_ceil(2), count % 2);
        let (across, down) =
            ((stage.0 - card.0) / 2.0 - EDGE, stage.1 - BUTTON - card.1 - 2.0 * MARGIN);
        if stage.0 > MAX_WIDTH_FOR_COLUMNS || rows < 2 || across < 0.0 || down < 0.0 {
            return None;
        }
        let place = |(number, node): (usize, &NodeId)| {
            let (row, side) = match number {
                0 if odd == 1 => (0, 0.0),
                _ if number < rows => (number, 1.0),
                _ => (count - 1 - number + odd, -1.0),
            };
            // Five cards form a pentagon, which leaves the longest paths between its lower cards.
            let (across, depth) = match (count, row) {
                (5, 1) => (across, 0.43),
                (5, 2) => (across * 0.88, 1.0),
                _ => (across, row as f64 / (rows - 1) as f64),
            };
            let y = MARGIN + card.1 / 2.0 + down * depth;
            (*node, Rect::around((stage.0 / 2.0 + side * across).round(), y.round(), card))
        };
        Some(Self::with(stage, nodes.iter().enumerate().map(place), size.3, true))
            .filter(|layout| layout.has_room(size.2))
    }

    /// Five cards along the upper and side edges of a stage that is too low for a ring, which keeps
    /// the middle free for messages.
    fn horseshoe(stage: (f64, f64), nodes: &[NodeId], size: Size) -> Option<Self> {
        const MAX_HEIGHT: f64 = 390.0;
        const ROW_GAP: f64 = 44.0;
        let (card, middle) = ((size.0, size.1), (stage.0 / 2.0).round());
        let across = (middle - card.0 / 2.0 - MARGIN).min(340.0);
        let (top, low) = (MARGIN + card.1 / 2.0, stage.1 - BUTTON - MARGIN - card.1 / 2.0);
        let high = low - card.1 - ROW_GAP;
        if nodes.len() != 5 || stage.1 > MAX_HEIGHT || high < top {
            return None;
        }
        let places = [(0.0, top), (1.0, high), (1.0, low), (-1.0, low), (-1.0, high)];
        let cards = places.map(|(side, y)| Rect::around(middle + side * across, y, card));
        Some(Self::with(stage, nodes.iter().copied().zip(cards), size.3, true))
            .filter(|layout| layout.has_room(size.2))
    }

    /// Rows of cards above the clients. If they don't fit, there are none, unless they
    /// `may_overlap`.
    fn grid(
        (width, height): (f64, f64),
        nodes: &[NodeId],
        (card_width, card_height, gap, density): Size,
        may_overlap: bool,
    ) -> Option<Self> {
        let pitch = (card_width + gap, card_height + gap);
        let columns = ((width - 16.0 + gap) / pitch.0).floor();
        let room = (height - BUTTON - 2.0 * MARGIN) / (nodes.len() as f64 / columns).ceil();
        if room < pitch.1 && !may_overlap {
            return None;
        }
        // More room between the cards where there is some, so that links are seen.
        let across = pitch.0.max(((width - 16.0) / columns).min(pitch.0 * 1.3));
        let down = room.min(pitch.1 * 1.6);
        let left = (width - (columns - 1.0) * across) / 2.0;
        let place = |(number, node): (u32, &NodeId)| {
            let number = f64::from(number);
            let (row, column) = ((number / columns).floor(), number % columns);
            let (x, y) = (left + column * across, MARGIN + card_height / 2.0 + row * down);
            (*node, Rect::around(x.round(), y.round(), (card_width, card_height)))
        };
        let layout = Self::with((width, height), (0..).zip(nodes).map(place), density, true);
        Some(Self { in_rows: true, ..layout })
    }
}

/// The layout for a projector, or for cards next to the log table. The cards are low, and a few of
/// them stay wide enough to read even if that shortens the paths between them.
pub fn readable_layout(width: f64, height: f64, nodes: &[NodeId]) -> Layout {
    let widest = READABLE_WIDTH.max(width * MAX_SHARE);
    let is_allowed = |size: &Size| size.1 <= MAX_ONE_ROW_HEIGHT && size.0 <= widest;
    let min_roomy_width = if nodes.len() <= 5 { READABLE_WIDTH } else { 0.0 };
    Layout::with_sizes(width, height, nodes, &is_allowed, min_roomy_width)
}

/// The lower edge has room for five buttons: the user is in the middle, with two on one side.
fn button_width(stage: f64) -> f64 {
    ((stage - 2.0 * EDGE) / 5.0 - 4.0).floor().min(112.0)
}
