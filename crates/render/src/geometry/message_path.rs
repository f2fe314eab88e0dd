//! The paths of messages and links in the cluster view, and which of them is under the pointer.
//!
//! Drawing and hit testing use the same functions, so they can't disagree. All lengths are in CSS
//! pixels, and nothing here depends on the canvas or the DOM.

use kvorum_determinism::sorted::SortedSet;
use kvorum_determinism::time::Duration;
use kvorum_playground::view::{LinkView, MessageEnd, MessageFacts};
use kvorum_raft::NodeId;

use crate::geometry::layout::{Density, Layout, Rect, SIGN_ROOM};
use crate::geometry::partition_line::turn;
use crate::geometry::route::{Route, along, first_free};
use crate::geometry::signs::Sign;
use crate::geometry::{Point, signs, slide};

/// The path that a message takes from one box to another. Between two nodes, it follows their
/// [`link`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct MessagePath(Route);

impl MessagePath {
    /// How far to the right of its link a message travels.
    const LANE: f64 = 5.0;

    /// Where a link grazes a third card, its messages swerve by the first of these that clears it.
    const BOWS: [f64; 7] = [0.0, -6.0, 6.0, -14.0, 14.0, -22.0, 22.0];

    /// The path of a message, which keeps a little to the right like traffic on a road. Returns
    /// `None` if one of its ends isn't in the layout.
    pub fn of(message: &MessageFacts, layout: &Layout) -> Option<Self> {
        Self::with_offset(message, layout, Self::LANE)
    }

    /// Like [`Self::of`], but right on top of the link.
    pub(crate) fn centered(message: &MessageFacts, layout: &Layout) -> Option<Self> {
        Self::with_offset(message, layout, 0.0)
    }

    /// The path of a message that keeps `offset` pixels to the right, and avoids other cards.
    fn with_offset(message: &MessageFacts, layout: &Layout, offset: f64) -> Option<Self> {
        let places = [&locate(message.from, layout)?, &locate(message.to, layout)?];
        let detour = || Self::in_lane(Route::free(layout, places, SIGN_ROOM), offset, 0.0);
        let (MessageEnd::Node(from), MessageEnd::Node(to)) = (message.from, message.to) else {
            // A client's messages may curve around the cards, and its link follows them.
            return Some(Self(detour()));
        };

        // Leave room for the message's sign at both ends of the link.
        let (start, end) = link(layout, from, to)?;
        let inset = (SIGN_ROOM / distance_between(start, end)).min(0.25);
        let [start, control, end] = [inset, 0.5, 1.0 - inset].map(|at| along(start, end, at));
        let on_link = Route { start, control, end };

        // Bowing doesn't help if the link grazes a card near its end, but leaving the lane does.
        let bowed = |bow| Self::in_lane(on_link, offset, bow);
        let routes = Self::BOWS.into_iter().map(bowed).chain([on_link]);
        let free = first_free(routes, layout, places, 1.0);

        // A link that runs behind a third card can't be followed, so the message flies around it.
        let around = || first_free(std::iter::once_with(detour), layout, places, 0.0);
        Some(Self(free.or_else(around).unwrap_or_else(|| bowed(0.0))))
    }

    /// Moves a route `offset` pixels to the right, and its middle another `bow` pixels.
    fn in_lane(Route { start, control, end }: Route, offset: f64, bow: f64) -> Route {
        let (dx, dy) = (end.0 - start.0, end.1 - start.1);
        let length = dx.hypot(dy).max(1.0);
        let shift = |(x, y): Point, by: f64| (x - dy / length * by, y + dx / length * by);
        Route {
            start: shift(start, offset),
            control: shift(control, offset + 2.0 * bow),
            end: shift(end, offset),
        }
    }

    /// The point at `progress`, from 0 to 1.
    pub fn point(&self, progress: f64) -> Point {
        self.0.point(progress.clamp(0.0, 1.0))
    }

    /// The progress at which a lost message ends: at the first of the `cracks` that its path meets,
    /// or else halfway.
    pub fn end_of_lost(&self, cracks: &[(Point, Point)]) -> f64 {
        let crossings = cracks.iter().filter_map(|crack| self.crossing(*crack));
        crossings.reduce(f64::min).unwrap_or(0.5)
    }

    /// The progress at which the path crosses the line through `a` and `b`, found by bisection.
    /// Returns `None` if the path ends on the side where it starts.
    fn crossing(&self, (a, b): (Point, Point)) -> Option<f64> {
        const BISECTIONS: i32 = 13;

        let is_on_start_side =
            |progress: f64| turn(a, b, self.point(progress)) * turn(a, b, self.0.start) > 0.0;
        if is_on_start_side(1.0) {
            return None;
        }

        let mut progress = 0.0;
        for power in 1..=BISECTIONS {
            let step = 0.5_f64.powi(power);
            if is_on_start_side(progress + step) {
                progress += step;
            }
        }
        Some(progress)
    }
}

/// Lets each message that a partition stops travel up to the crack, in the time that it would take
/// to get halfway.
pub fn stop_at_cracks(messages: &mut [MessageFacts], layout: &Layout, cracks: &[(Point, Point)]) {
    for message in messages.iter_mut().filter(|message| message.lost && !cracks.is_empty()) {
        let end = MessagePath::of(message, layout).map_or(0.5, |path| path.end_of_lost(cracks));
        // An `f32` is precise enough for a position on a path.
        message.progress = (message.progress * 2.0).min(1.0) * end as f32;
    }
}

/// The part of a card that has text.
pub fn card_text_area(card: &Rect) -> Rect {
    const PADDING: f64 = 6.0;
    Rect::around(card.x, card.y, (card.width - 2.0 * PADDING, card.height - 2.0 * PADDING))
}

/// The box of a message's sender or receiver. Clients without cards share one, except for the user.
fn locate(end: MessageEnd, layout: &Layout) -> Option<Rect> {
    match end {
        MessageEnd::Node(node) => layout.node(node).copied(),
        MessageEnd::You => Some(layout.you),
        MessageEnd::Named(_) | MessageEnd::Client(_) | MessageEnd::Timer => {
            Some(*layout.client_row.place_of(end).unwrap_or(&layout.clients))
        }
    }
}

/// How far along its path a message is drawn. With reduced motion, every message is in the middle.
pub fn shown_progress(message: &MessageFacts, is_still: bool) -> f64 {
    if is_still { 0.5 } else { f64::from(message.progress) }
}

/// The scale of the signs beside full cards of the usual size. It gives labels a 14 px font.
pub(crate) const FULL_SIGN_SCALE: f64 = 1.25;

/// The scale factor for the signs of messages. If the cards are in rows, messages pass over them,
/// so the signs shrink along with the cards.
pub fn sign_scale(layout: &Layout) -> f64 {
    /// Wider cards are meant to be read from afar, so the labels grow in proportion.
    const USUAL_CARD_WIDTH: f64 = 220.0;
    const SMALL_SIGN_SCALE: f64 = 0.72;

    let card_width = layout.nodes.values().next().map_or(0.0, |card| card.width);
    match layout.density {
        Density::Brief | Density::Compact if layout.in_rows => {
            (card_width / 120.0).clamp(0.4, SMALL_SIGN_SCALE)
        }
        Density::Brief | Density::Compact => SMALL_SIGN_SCALE,
        Density::Full if layout.slide.is_some() => slide::SIGN_SCALE,
        Density::Narrow if layout.slide.is_some() => FULL_SIGN_SCALE,
        Density::Full => {
            let growth = (card_width / USUAL_CARD_WIDTH).clamp(1.0, 1.32);
            // Rounding to a multiple of 0.05 keeps the number short in an SVG file.
            (FULL_SIGN_SCALE * growth * 20.0).round() / 20.0
        }
        Density::Narrow => 1.1,
    }
}

/// The opacity of a message at `progress`. A message that will be lost fades toward the middle.
pub fn opacity(message: &MessageFacts, progress: f64) -> f64 {
    if message.lost { (1.0 - (progress - 0.3).max(0.0) * 3.0).clamp(0.25, 1.0) } else { 1.0 }
}

/// Points along the line from a client's card to a node, which its messages follow.
pub fn client_link(layout: &Layout, client: &Rect, node: NodeId) -> Option<Vec<Point>> {
    const PIECES: u8 = 8;

    let places = [client, layout.node(node)?];
    let route = Route::free(layout, places, SIGN_ROOM);
    Some((0..=PIECES).map(|piece| route.point(f64::from(piece) / f64::from(PIECES))).collect())
}

/// The ends of a link's line, from card to card.
pub fn link(layout: &Layout, a: NodeId, b: NodeId) -> Option<(Point, Point)> {
    let route = Route::straight(layout, [layout.node(a)?, layout.node(b)?], 0.0);
    Some((route.start, route.end))
}

/// The link whose line is nearest to a point, if it is within `reach`.
pub fn link_at(
    links: impl Iterator<Item = (NodeId, NodeId)>,
    layout: &Layout,
    at: Point,
    reach: f64,
) -> Option<(NodeId, NodeId)> {
    let distance = |(a, b)| {
        let (from, to) = link(layout, a, b)?;
        Some(((a, b), distance_between(closest(from, to, at), at)))
    };
    nearest(links.filter_map(distance), reach)
}

/// All pairs of nodes, the lower number first.
pub fn pairs(layout: &Layout) -> impl Iterator<Item = (NodeId, NodeId)> + '_ {
    let nodes = || layout.nodes.keys().copied();
    nodes().flat_map(move |a| nodes().filter(move |b| a < *b).map(move |b| (a, b)))
}

/// The links that are drawn, and so can be clicked: all of them for up to six nodes. For more,
/// only the leader's and the `notable` ones, such as faulty links, which a full mesh would hide.
pub fn lines(
    layout: &Layout,
    leader: Option<NodeId>,
    notable: impl Iterator<Item = (NodeId, NodeId)>,
) -> Vec<(NodeId, NodeId)> {
    const MAX_FULL_MESH_NODES: usize = 6;

    let notable: SortedSet<_> = notable.map(|(a, b)| (a.min(b), a.max(b))).collect();
    let is_drawn = |(a, b): &(NodeId, NodeId)| {
        let has_leader = leader == Some(*a) || leader == Some(*b);
        layout.nodes.len() <= MAX_FULL_MESH_NODES || has_leader || notable.contains(&(*a, *b))
    };
    pairs(layout).filter(is_drawn).collect()
}

/// The signs for one direction of a link, and their positions near its start. One marks a link
/// that can be slower than the network's longest `latency`, and one marks a lossy link.
pub fn link_signs(
    link: &LinkView,
    latency: Duration,
    (start, end): (Point, Point),
) -> impl Iterator<Item = (Sign, Point)> {
    let slow = (link.latency.1 > latency).then_some((signs::SLOW, 0.22));
    let lossy = (link.loss > 0).then_some((signs::LOSSY, 0.38));
    slow.into_iter().chain(lossy).map(move |(sign, part)| (sign, along(start, end, part)))
}

/// The two lines that mark a link as cut in one direction: a stub from `start` that stops short of
/// the middle, and a crossbar at its tip.
pub fn barrier_lines(start: Point, end: Point) -> [(Point, Point); 2] {
    const STUB_SHARE: f64 = 0.4;
    const HALF_CROSSBAR: f64 = 8.0;

    let (x, y) = along(start, end, STUB_SHARE);
    let length = distance_between(start, end).max(1.0);
    let dx = -(end.1 - start.1) / length * HALF_CROSSBAR;
    let dy = (end.0 - start.0) / length * HALF_CROSSBAR;
    [(start, (x, y)), ((x - dx, y - dy), (x + dx, y + dy))]
}

/// The point on the line between `from` and `to` that's nearest to `at`.
pub fn closest(from: Point, to: Point, at: Point) -> Point {
    let (dx, dy) = (to.0 - from.0, to.1 - from.1);
    let squared_length = (dx * dx + dy * dy).max(f64::MIN_POSITIVE);
    let part = ((at.0 - from.0) * dx + (at.1 - from.1) * dy) / squared_length;
    along(from, to, part.clamp(0.0, 1.0))
}

pub fn distance_between(a: Point, b: Point) -> f64 {
    (a.0 - b.0).hypot(a.1 - b.1)
}

/// Picks the candidate with the smallest distance, if that's within `reach`. The first wins a tie.
pub(crate) fn nearest<T>(candidates: impl Iterator<Item = (T, f64)>, reach: f64) -> Option<T> {
    let near = candidates.filter(|(_, distance)| *distance <= reach);
    near.min_by(|a, b| a.1.total_cmp(&b.1)).map(|(candidate, _)| candidate)
}
