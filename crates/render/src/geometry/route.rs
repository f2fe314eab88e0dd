//! The way between two places of the stage, which avoids the cards between them.
//!
//! On a flat ring, the line between the middles of two cards may cross a third one. Then both of
//! its ends move toward the inside of the ring, where the cards face each other. If no straight
//! line is free, a message flies in an arc.

use crate::geometry::Point;
use crate::geometry::layout::{Layout, Rect};

/// How far the ends move from a card's middle to its inner edge, in the order in which it is tried.
const SHIFTS: [f64; 5] = [0.0, 0.3, 0.55, 0.75, 0.92];

/// How far an arc bends, as a share of the way from the middle of the straight line to the middle
/// of the stage.
const BENDS: [f64; 4] = [0.6, 1.0, 1.4, 1.8];

/// The distance that a way keeps from other cards: the lane and the sign of a message, less the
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
    /// The straight way, which ends `pad` outside of the two places.
    pub(super) fn straight(layout: &Layout, places: [&Rect; 2], pad: f64) -> Self {
        let lines = SHIFTS.into_iter().map(|shift| Self::line(layout, places, pad, shift));
        // A link needs less room than a message, and is better seen beside a card than behind it.
        let grazing = std::iter::once_with(|| Self::line(layout, places, pad, 1.0));
        first_free(lines, layout, places, CLEARANCE)
            .or_else(|| first_free(grazing.filter(|_| pad == 0.0), layout, places, 2.0))
            .unwrap_or_else(|| Self::line(layout, places, pad, 0.0))
    }

    /// The straight way if it is free, or else an arc if that is.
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

    fn line(layout: &Layout, [from, to]: [&Rect; 2], pad: f64, shift: f64) -> Self {
        let aims = (aim(layout, from, shift), aim(layout, to, shift));
        let start = along(aims.0, aims.1, within(from, pad, aims).map_or(0.0, |(_, last)| last));
        let end = along(aims.0, aims.1, within(to, pad, aims).map_or(1.0, |(first, _)| first));
        Self { start, control: along(start, end, 0.5), end }
    }

    /// The point at `part` of the way, from 0 to 1.
    pub(super) fn point(&self, part: f64) -> Point {
        along(along(self.start, self.control, part), along(self.control, self.end, part), part)
    }
}

pub(super) fn first_free(
    mut routes: impl Iterator<Item = Route>,
    layout: &Layout,
    places: [&Rect; 2],
    clearance: f64,
) -> Option<Route> {
    const PIECES: u8 = 6;
    let is_free = |route: &Route| {
        let at = |piece: u8| route.point(f64::from(piece) / f64::from(PIECES));
        let others = || layout.nodes.values().filter(|card| !places.contains(card));
        let mut pieces = (0..PIECES).map(|piece| (at(piece), at(piece + 1)));
        pieces.all(|piece| others().all(|card| within(card, clearance, piece).is_none()))
    };
    (layout.nodes.len() <= MAX_NODES && !layout.in_rows).then(|| routes.find(is_free))?
}

pub(super) fn along(from: Point, to: Point, part: f64) -> Point {
    (from.0 + (to.0 - from.0) * part, from.1 + (to.1 - from.1) * part)
}

/// The point of a place that is `shift` of the way from its middle to its point nearest the middle
/// of the stage.
fn aim(layout: &Layout, place: &Rect, shift: f64) -> Point {
    let toward = |own: f64, middle: f64, size: f64| {
        own + shift * (middle - own).clamp(-size / 2.0, size / 2.0)
    };
    (toward(place.x, layout.centre.x, place.width), toward(place.y, layout.centre.y, place.height))
}

/// The part of a line, from 0 to 1, that is inside of a rectangle grown by `pad`.
fn within(rect: &Rect, pad: f64, (start, end): (Point, Point)) -> Option<(f64, f64)> {
    let axes = [
        (start.0 - rect.x, end.0 - start.0, rect.width),
        (start.1 - rect.y, end.1 - start.1, rect.height),
    ];
    axes.into_iter().try_fold((0.0_f64, 1.0_f64), |(first, last), (offset, length, size)| {
        let reach = size / 2.0 + pad;
        if length == 0.0 {
            return (offset.abs() <= reach).then_some((first, last));
        }
        let [one, other] = [-reach, reach].map(|edge| (edge - offset) / length);
        let part = (first.max(one.min(other)), last.min(one.max(other)));
        (part.0 <= part.1).then_some(part)
    })
}
