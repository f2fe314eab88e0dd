//! Finds a route between two boxes in the cluster view that avoids the cards between them.
//!
//! On a flat ring, the line between the middles of two cards may cross a third one. Then both of
//! its ends move toward the inside of the ring, where the cards face each other. If no straight
//! line is free, a message flies in an arc.

use crate::geometry::Point;
use crate::geometry::layout::{Layout, Rect};

/// The shifts to try for the ends of a line, from 0 at a card's middle to 1 at its inner edge.
const SHIFTS: [f64; 5] = [0.0, 0.3, 0.55, 0.75, 0.92];

/// How far an arc bends, as a share of the way from the middle of the straight line to the middle
/// of the view.
const BENDS: [f64; 4] = [0.6, 1.0, 1.4, 1.8];

/// The distance that a route keeps from other cards: the lane and the sign of a message, less the
/// padding of a card.
const CLEARANCE: f64 = 8.0;

/// With more nodes, most lines cross a card anyway.
const MAX_NODES: usize = 9;

/// A quadratic Bézier curve, which is a line if `control` is in the middle.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Route {
    pub(super) start: Point,
    pub(super) control: Point,
    pub(super) end: Point,
}

impl Route {
    /// A straight route that ends `pad` outside of the two places. It avoids other cards if it can.
    pub(super) fn straight(layout: &Layout, places: [&Rect; 2], pad: f64) -> Self {
        let lines = SHIFTS.into_iter().map(|shift| Self::line(layout, places, pad, shift));
        // A link needs less room than a message, and is better seen beside a card than behind it.
        let grazing = std::iter::once_with(|| Self::line(layout, places, pad, 1.0));
        first_free(lines, layout, places, CLEARANCE)
            .or_else(|| first_free(grazing.filter(|_| pad == 0.0), layout, places, 2.0))
            .unwrap_or_else(|| Self::line(layout, places, pad, 0.0))
    }

    /// Like [`Self::straight`], but bends into an arc if only that avoids the other cards.
    pub(super) fn free(layout: &Layout, places: [&Rect; 2], pad: f64) -> Self {
        let straight = Self::straight(layout, places, pad);
        let arcs = BENDS.into_iter().map(|bend| {
            let middle = along(straight.start, straight.end, 0.5);
            let (x, y) = along(middle, (layout.centre.x, layout.centre.y), bend);
            let [start, end] = places.map(|place| place.edge_towards(x, y, pad));
            Self { start, control: (x, y), end }
        });
        first_free([straight].into_iter().chain(arcs), layout, places, CLEARANCE)
            .unwrap_or(straight)
    }

    /// The line between the points that [`aim`] picks in two places, cut off `pad` outside of them.
    fn line(layout: &Layout, [from, to]: [&Rect; 2], pad: f64, shift: f64) -> Self {
        let (a, b) = (aim(layout, from, shift), aim(layout, to, shift));
        let start = along(a, b, part_inside(from, pad, (a, b)).map_or(0.0, |(_, exit)| exit));
        let end = along(a, b, part_inside(to, pad, (a, b)).map_or(1.0, |(entry, _)| entry));
        Self { start, control: along(start, end, 0.5), end }
    }

    /// The point at `part` of the way, from 0 to 1.
    pub(super) fn point(&self, part: f64) -> Point {
        along(along(self.start, self.control, part), along(self.control, self.end, part), part)
    }
}

/// The first of the `routes` that stays `clearance` away from every card but the two `places` at
/// its ends. Returns `None` without trying if there are many cards, or if they're in rows.
pub(super) fn first_free(
    mut routes: impl Iterator<Item = Route>,
    layout: &Layout,
    places: [&Rect; 2],
    clearance: f64,
) -> Option<Route> {
    /// A curve is approximated by this many straight pieces.
    const PIECES: u8 = 6;

    if layout.nodes.len() > MAX_NODES || layout.in_rows {
        return None;
    }

    routes.find(|route| {
        let at = |piece: u8| route.point(f64::from(piece) / f64::from(PIECES));
        let others = || layout.nodes.values().filter(|card| !places.contains(card));
        let mut pieces = (0..PIECES).map(|piece| (at(piece), at(piece + 1)));
        pieces.all(|piece| others().all(|card| part_inside(card, clearance, piece).is_none()))
    })
}

/// The point that's `part` of the way along a line, from 0 at `from` to 1 at `to`.
pub(super) fn along(from: Point, to: Point, part: f64) -> Point {
    (from.0 + (to.0 - from.0) * part, from.1 + (to.1 - from.1) * part)
}

/// The point in `place` that a line aims at. With a `shift` of 0, that's its middle. With 1, it's
/// the point that's nearest to the middle of the view.
fn aim(layout: &Layout, place: &Rect, shift: f64) -> Point {
    let toward = |own: f64, middle: f64, size: f64| {
        own + shift * (middle - own).clamp(-size / 2.0, size / 2.0)
    };
    (toward(place.x, layout.centre.x, place.width), toward(place.y, layout.centre.y, place.height))
}

/// Where a line enters and exits a rectangle that's grown by `pad`, from 0 at the line's start to 1
/// at its end. Returns `None` if the line misses it.
fn part_inside(rect: &Rect, pad: f64, (start, end): (Point, Point)) -> Option<(f64, f64)> {
    let axes = [
        (start.0 - rect.x, end.0 - start.0, rect.width),
        (start.1 - rect.y, end.1 - start.1, rect.height),
    ];

    // Clip the line to the left and right edges, and then to the upper and lower ones.
    axes.into_iter().try_fold((0.0_f64, 1.0_f64), |(entry, exit), (offset, length, size)| {
        let reach = size / 2.0 + pad;
        // A line that's parallel to the two edges is either between them throughout, or never.
        if length == 0.0 {
            return (offset.abs() <= reach).then_some((entry, exit));
        }

        let [one, other] = [-reach, reach].map(|edge| (edge - offset) / length);
        let entry = entry.max(one.min(other));
        let exit = exit.min(one.max(other));
        (entry <= exit).then_some((entry, exit))
    })
}
