//! The layout of the cluster view: a ring of cards above a row of buttons and clients (`frame.rs`).
//!
//! It tries card sizes from large to small until nothing overlaps. For a few nodes in a wide view,
//! it keeps going until messages have room between the cards. All lengths are in CSS pixels.
//!
//! The layout deliberately ignores the cluster's state and the DOM, so that a card moves only when
//! the view is resized or the number of nodes changes. The exceptions are a partition (`sides.rs`)
//! and clients that have cards (`client_row.rs`).
//!
//! Up to 51 cards are on a ring, or in rows where the ring would be too small.
//! `assets/startup/picture.js` repeats this for five cards, and a test compares the two.

use kvorum_determinism::sorted::SortedMap;
use kvorum_raft::NodeId;

use crate::format::decimals::Rem;
use crate::geometry::Point;
use crate::geometry::arch::arch;
use crate::geometry::client_row::ClientRow;
use crate::geometry::frame::Frame;
use crate::geometry::ring::{CardRing, Curve};
use crate::geometry::slide::SlideAreas;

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
    /// The contents of a full card in less space: with shorter words.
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

/// The positions of everything in the cluster view.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Layout {
    pub width: f64,
    pub height: f64,
    pub density: Density,
    pub nodes: SortedMap<NodeId, Rect>,
    /// The middle of the view. Nothing is drawn there, so it has no size.
    pub centre: Rect,
    /// Whether the cards are in rows. Paths then cross other cards, so messages are drawn on top.
    pub in_rows: bool,
    pub you: Rect,
    pub clients: Rect,
    /// The place of *Add client*. It has no width if the button isn't shown.
    pub add_client: Rect,
    pub client_row: ClientRow,
    /// `None` unless this is the picture of a slide.
    pub slide: Option<SlideAreas>,
}

/// How much room a ring leaves for messages.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Spacing {
    /// Every message travels at least [`MIN_PATH`], including those of the user.
    RoomForAll,
    /// Only the messages between two nodes do.
    RoomBetweenCards,
    /// The cards only keep their minimum gap.
    Tight,
}

#[derive(Clone, Copy)]
pub(super) struct CardSize {
    pub(super) width: f64,
    pub(super) height: f64,
    /// The minimum distance between two cards.
    pub(super) gap: f64,
    pub(super) density: Density,
}

impl CardSize {
    pub(super) const fn new(width: f64, height: f64, gap: f64, density: Density) -> Self {
        Self { width, height, gap, density }
    }
}

/// Card sizes to try, the best first. A full or narrow card is as high as its head, its rows of
/// keys and its log.
pub(super) const SIZES: [CardSize; 22] = [
    CardSize::new(280.0, 158.0, 30.0, Density::Full),
    CardSize::new(256.0, 132.0, 30.0, Density::Full),
    CardSize::new(232.0, 130.0, 24.0, Density::Full),
    CardSize::new(256.0, 108.0, 24.0, Density::Full),
    CardSize::new(232.0, 106.0, 20.0, Density::Full),
    CardSize::new(216.0, 104.0, 16.0, Density::Full),
    CardSize::new(200.0, 104.0, 12.0, Density::Full),
    CardSize::new(172.0, 116.0, 10.0, Density::Narrow),
    CardSize::new(128.0, 116.0, 8.0, Density::Narrow),
    CardSize::new(172.0, 96.0, 8.0, Density::Narrow),
    CardSize::new(152.0, 96.0, 8.0, Density::Narrow),
    CardSize::new(128.0, 96.0, 8.0, Density::Narrow),
    CardSize::new(112.0, 84.0, 8.0, Density::Brief),
    CardSize::new(100.0, 80.0, 8.0, Density::Brief),
    CardSize::new(80.0, 70.0, 5.0, Density::Brief),
    CardSize::new(112.0, 60.0, 8.0, Density::Compact),
    CardSize::new(100.0, 56.0, 8.0, Density::Compact),
    CardSize::new(84.0, 50.0, 6.0, Density::Compact),
    CardSize::new(68.0, 46.0, 5.0, Density::Compact),
    CardSize::new(60.0, 44.0, 4.0, Density::Compact),
    CardSize::new(54.0, 40.0, 4.0, Density::Compact),
    CardSize::new(44.0, 30.0, 2.0, Density::Compact),
];

/// A card with more than one row of keys is at most this share of the view's height.
const MAX_HEIGHT_SHARE: f64 = 0.21;
pub(crate) const MAX_ONE_ROW_HEIGHT: f64 = 108.0;

/// A card needs this width for text that can be read from the back of a room.
pub(super) const READABLE_WIDTH: f64 = 216.0;

/// On a phone, wider cards would leave messages no room between the two sides of the ring.
const MAX_PHONE_CARD_WIDTH: f64 = 128.0;

/// Cards that are this narrow are never put on a ring, only in rows.
const TOO_NARROW_FOR_RING: f64 = 50.0;

/// The shapes to try for a ring, from an ellipse to almost a rectangle. See [`Curve`].
const RING_POWERS: [f64; 4] = [2.0, 2.6, 3.6, 6.0];

/// The most nodes whose cards may have a log and buttons.
const MAX_FULL_CARDS: usize = 15;

/// The length of the shortest path on which a message can be followed.
pub(super) const MIN_PATH: f64 = 80.0;

/// The widest card on a roomy ring, as a share of the view's width. Wider ones leave no straight
/// line for a cut.
const MAX_WIDTH_SHARE: f64 = 0.3;

/// The distance between the ends of a message's path and the cards.
pub(super) const SIGN_ROOM: f64 = 6.0;

/// The most nodes for which cards shrink to leave [`MIN_PATH`] between them.
pub(super) const MAX_NODES_WITH_ROOM: usize = 7;

impl Rect {
    /// A rectangle around a point.
    pub fn around(x: f64, y: f64, (width, height): (f64, f64)) -> Self {
        Self { x, y, width, height }
    }

    /// The rectangle with these upper left and lower right corners.
    pub(super) fn between((left, top): Point, (right, bottom): Point) -> Self {
        Self::around(left.midpoint(right), top.midpoint(bottom), (right - left, bottom - top))
    }

    pub fn left(&self) -> f64 {
        self.x - self.width / 2.0
    }

    pub fn top(&self) -> f64 {
        self.y - self.height / 2.0
    }

    pub fn right(&self) -> f64 {
        self.x + self.width / 2.0
    }

    pub fn bottom(&self) -> f64 {
        self.y + self.height / 2.0
    }

    /// The position and size as inline CSS.
    pub fn style(&self) -> String {
        let [left, top, width, height] =
            [self.left(), self.top(), self.width, self.height].map(Rem);
        format!("left:{left};top:{top};width:{width};height:{height}")
    }

    /// Whether two rectangles come closer than `gap`.
    pub fn crowds(&self, other: &Self, gap: f64) -> bool {
        (self.x - other.x).abs() < (self.width + other.width) / 2.0 + gap
            && (self.y - other.y).abs() < (self.height + other.height) / 2.0 + gap
    }

    /// Where the line from the center to a point leaves the rectangle, once that's grown by `pad`.
    pub fn edge_towards(&self, x: f64, y: f64, pad: f64) -> (f64, f64) {
        let (dx, dy) = (x - self.x, y - self.y);
        let (half_width, half_height) = (self.width / 2.0 + pad, self.height / 2.0 + pad);
        let across = if dx == 0.0 { f64::INFINITY } else { half_width / dx.abs() };
        let down = if dy == 0.0 { f64::INFINITY } else { half_height / dy.abs() };
        let part = across.min(down).min(1.0);
        (self.x + dx * part, self.y + dy * part)
    }

    /// The gap between two rectangles that are grown by `pad`, measured along the line between
    /// their centers. It's negative if they overlap.
    pub(super) fn distance_to(&self, other: &Self, pad: f64) -> f64 {
        let (dx, dy) = ((self.x - other.x).abs(), (self.y - other.y).abs());
        let share_inside = |rect: &Self| {
            ((rect.width / 2.0 + pad) / dx).min((rect.height / 2.0 + pad) / dy).min(1.0)
        };
        (dx * dx + dy * dy).sqrt() * (1.0 - share_inside(self) - share_inside(other))
    }

    /// Whether it contains a point.
    pub fn contains(&self, x: f64, y: f64) -> bool {
        (x - self.x).abs() <= self.width / 2.0 && (y - self.y).abs() <= self.height / 2.0
    }
}

impl Layout {
    /// The best layout for these nodes in a view of this size.
    pub fn new(width: f64, height: f64, nodes: &[NodeId]) -> Self {
        let max_height = MAX_ONE_ROW_HEIGHT.max(height * MAX_HEIGHT_SHARE);
        let frame = Frame::at_least(width, height);
        Self::with_sizes(frame, nodes, &|size| size.height <= max_height, 0.0)
    }

    /// The best layout with one of the allowed card sizes. To give messages room, cards may shrink
    /// to `min_roomy_width`.
    pub(super) fn with_sizes(
        frame: Frame,
        nodes: &[NodeId],
        is_allowed: &dyn Fn(&CardSize) -> bool,
        min_roomy_width: f64,
    ) -> Self {
        let is_few = nodes.len() <= MAX_FULL_CARDS;
        let has_two_columns = frame.is_phone && nodes.len() > 2;
        let is_suitable = move |size: &&CardSize| {
            is_allowed(size)
                && (is_few || size.density == Density::Compact)
                && (!has_two_columns || size.width <= MAX_PHONE_CARD_WIDTH)
        };
        let sizes = || SIZES.iter().filter(is_suitable).copied();

        let curves = RING_POWERS.map(Curve::new);
        let tight_ring = |size| {
            Self::columns(frame, nodes, size)
                .or_else(|| if frame.is_phone { Self::horseshoe(frame, nodes, size) } else { None })
                .or_else(|| Self::ring(frame, nodes, size, &curves, Spacing::Tight))
        };
        let wants_room = nodes.len() <= MAX_NODES_WITH_ROOM && !frame.is_phone;
        let max_roomy_width = frame.width * MAX_WIDTH_SHARE;
        let roomy_ring = |spacing| {
            sizes()
                .filter(|size| wants_room && !size.density.is_small())
                .filter(|size| size.width >= min_roomy_width && size.width <= max_roomy_width)
                .find_map(|size| Self::ring(frame, nodes, size, &curves, spacing))
        };

        // Prefer a ring, where few paths cross a card, and which leaves room for messages.
        roomy_ring(Spacing::RoomForAll)
            .or_else(|| roomy_ring(Spacing::RoomBetweenCards))
            // Give up that room before making the cards narrower than `min_roomy_width`.
            .or_else(|| {
                let size = sizes().find(|size| (size.width - min_roomy_width).abs() < 1.0)?;
                Self::horseshoe(frame, nodes, size).or_else(|| tight_ring(size))
            })
            .or_else(|| {
                sizes().filter(|size| size.width > TOO_NARROW_FOR_RING).find_map(tight_ring)
            })
            // If the view is too small for any ring, use rows, which overlap as a last resort.
            .or_else(|| sizes().find_map(|size| Self::grid(frame, nodes, size, false)))
            .or_else(|| Self::grid(frame, nodes, *SIZES.last()?, true))
            .unwrap_or_default()
    }

    pub fn node(&self, node: NodeId) -> Option<&Rect> {
        self.nodes.get(&node)
    }

    /// The places of the buttons that add a node and split the network, in the lower left corner.
    /// On a slide, they have no size.
    pub fn buttons(&self) -> [Rect; 2] {
        if self.slide.is_some() { Default::default() } else { self.frame().buttons() }
    }

    pub(super) fn frame(&self) -> Frame {
        let frame = match self.slide {
            Some(areas) => Frame::of_slide((self.width, self.height), areas),
            None => Frame::new(self.width, self.height),
        };
        frame.above_clients(self.client_row.height)
    }

    /// Gives the room of *Add client* to the clients' boxes.
    pub fn without_add_client(self) -> Self {
        Self { add_client: Rect::default(), ..self }
    }

    /// The cards of the nodes, followed by those of the clients.
    pub fn cards(&self) -> impl Iterator<Item = &Rect> {
        self.nodes.values().chain(&self.client_row.places)
    }

    /// A layout with the cards at these places, and clients that show only their names.
    pub(super) fn from_cards(
        frame: Frame,
        cards: impl Iterator<Item = (NodeId, Rect)>,
        density: Density,
    ) -> Self {
        let [you, clients] = frame.small_clients();
        Self {
            width: frame.width,
            height: frame.height,
            density,
            nodes: cards.collect(),
            centre: frame.centre(),
            in_rows: false,
            you,
            clients,
            add_client: frame.add_client_button(f64::INFINITY),
            client_row: ClientRow::default(),
            slide: frame.slide,
        }
    }

    /// Whether all the cards are at least `gap` apart.
    pub(super) fn has_room(&self, gap: f64) -> bool {
        let cards = || self.nodes.values();
        cards()
            .enumerate()
            .all(|(index, card)| !cards().skip(index + 1).any(|other| card.crowds(other, gap)))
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

    /// Whether every message between two nodes, or between a node and the `user`, is easy to follow.
    fn is_roomy(&self, user: Option<Rect>) -> bool {
        let ends = || self.nodes.values().chain(&user);
        let is_apart = |(index, end): (usize, &Rect)| {
            ends().skip(index + 1).all(|other| end.distance_to(other, SIGN_ROOM) >= MIN_PATH)
        };
        !self.is_flat() && ends().enumerate().all(is_apart)
    }

    /// The roundest ring that fits cards of this size, with gaps as wide as it allows.
    pub(super) fn widest_ring(frame: Frame, nodes: &[NodeId], size: CardSize) -> Option<Self> {
        Self::ring(frame, nodes, size, &RING_POWERS.map(Curve::new), Spacing::Tight)
    }

    /// The roundest ring on which cards of this size have this spacing.
    fn ring(
        frame: Frame,
        nodes: &[NodeId],
        CardSize { width, height, gap, density }: CardSize,
        curves: &[Curve; 4],
        spacing: Spacing,
    ) -> Option<Self> {
        let is_tight = spacing == Spacing::Tight;
        let [user, _] = frame.small_clients();
        let ring = CardRing {
            area: frame.card_area(),
            count: nodes.len(),
            card: (width, height),
            min_gap: if is_tight { gap } else { MIN_PATH },
            padding: if is_tight { 0.0 } else { SIGN_ROOM },
            user: (spacing == Spacing::RoomForAll).then_some(user),
        };
        curves
            .iter()
            .filter_map(|curve| ring.places(curve))
            .chain(if spacing == Spacing::RoomBetweenCards { ring.flat_pentagon() } else { None })
            .map(|places| Self::from_cards(frame, nodes.iter().copied().zip(places), density))
            .find(|layout| layout.has_room(gap) && (is_tight || layout.is_roomy(ring.user)))
    }

    /// A ring for a phone, which runs down the right edge and back up the left. If the number of
    /// cards is odd, the first one has the top row to itself.
    fn columns(frame: Frame, nodes: &[NodeId], size: CardSize) -> Option<Self> {
        let CardSize { width, height, gap, density } = size;
        let area = frame.card_area();
        let count = nodes.len();
        let rows = count.div_ceil(2);
        let across = (area.width - width) / 2.0;
        let down = area.height - height;
        if !frame.is_phone || rows < 2 || across < 0.0 || down < 0.0 {
            return None;
        }

        let place = |(index, node): (usize, &NodeId)| {
            // `side` is -1 for the left column, 0 for the middle, and 1 for the right column.
            let (row, side) = match index {
                0 if count % 2 == 1 => (0, 0.0),
                _ if index < rows => (index, 1.0),
                _ => (count - 1 - index + count % 2, -1.0),
            };
            let depth = row as f64 / (rows - 1) as f64;
            let y = area.top() + height / 2.0 + (down * depth).round();
            (*node, Rect::around(area.x + side * across, y, (width, height)))
        };
        Some(Self::from_cards(frame, nodes.iter().enumerate().map(place), density))
            .filter(|layout| layout.has_room(gap))
    }

    /// An arch of five cards, for a view that is too low for a ring.
    fn horseshoe(frame: Frame, nodes: &[NodeId], size: CardSize) -> Option<Self> {
        const MAX_AREA_HEIGHT: f64 = 326.0;
        const ROW_GAP: f64 = 44.0;

        if nodes.len() != 5 || frame.card_area().height > MAX_AREA_HEIGHT {
            return None;
        }
        arch(frame, nodes, size, ROW_GAP)
    }

    /// Rows of cards. Returns `None` if they don't fit, unless they `may_overlap`.
    fn grid(frame: Frame, nodes: &[NodeId], size: CardSize, may_overlap: bool) -> Option<Self> {
        let CardSize { width, height, gap, density } = size;
        let area = frame.card_area();
        let count = nodes.len() as f64;
        let max_columns = ((area.width + gap) / (width + gap)).floor();
        let rows = (count / max_columns).ceil();
        if rows * (height + gap) - gap > area.height && !may_overlap {
            return None;
        }

        // Spread the cards out where there's room, so that the links between them can be seen.
        let columns = (count / rows).ceil();
        let pitch = |room: f64, cards: f64| (room / (cards - 1.0).max(1.0)).floor();
        let across = pitch(area.width - width, columns).min((width * 1.5).floor());
        let down = pitch(area.height - height, rows).min(height * 2.0);

        let place = |(index, node): (u32, &NodeId)| {
            let row = (f64::from(index) / columns).floor();
            let column = f64::from(index) % columns;
            let x = area.x + (column - (columns - 1.0) / 2.0) * across;
            let y = area.y + (row - (rows - 1.0) / 2.0) * down;
            (*node, Rect::around(x.round(), y.round(), (width, height)))
        };
        let layout = Self::from_cards(frame, (0..).zip(nodes).map(place), density);
        Some(Self { in_rows: true, ..layout })
    }
}

/// The layout for a projector, or for cards next to the log table. The cards are low, and a few of
/// them stay wide enough to read even if that shortens the paths between them.
pub fn readable_layout(width: f64, height: f64, nodes: &[NodeId]) -> Layout {
    let max_width = READABLE_WIDTH.max(width * MAX_WIDTH_SHARE);
    let is_allowed = |size: &CardSize| size.height <= MAX_ONE_ROW_HEIGHT && size.width <= max_width;
    let min_roomy_width = if nodes.len() <= 5 { READABLE_WIDTH } else { 0.0 };
    Layout::with_sizes(Frame::at_least(width, height), nodes, &is_allowed, min_roomy_width)
}

/// Whether there are so many cards that only the shortest labels fit between them.
pub(crate) fn is_crowded(layout: &Layout) -> bool {
    layout.density.is_small() && layout.nodes.len() > 9
}
