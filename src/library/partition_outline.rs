//! The outline of a partition around cards that stay in their places: the ground under each side,
//! and the wall between two sides. If no straight wall separates the sides, each side but the
//! largest gets its own enclosing wall, with corridors between its cards.
//!
//! Kvorum's own stage moves the sides apart instead. These functions are for programs that draw a
//! stage themselves.

use kvorum_raft::NodeId;
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::{Layout, Rect};
use kvorum_render::geometry::message_path::{closest, distance_between};
use kvorum_render::geometry::partition_line::turn;
pub use kvorum_render::geometry::partition_line::{divide, extended};

/// The wall between two sides: as far from the cards of both as can be. `None` if no straight line
/// parts them.
pub fn between(layout: &Layout, a: &[NodeId], b: &[NodeId]) -> Option<(Point, Point)> {
    let (near, beyond) = (hull(layout, a), hull(layout, b));
    let (p, q) = gap(&near, &beyond)?;
    let middle = ((p.0 + q.0) / 2.0, (p.1 + q.1) / 2.0);
    // Perpendicular to the shortest line between the sides.
    let ahead = (middle.0 - (q.1 - p.1), middle.1 + (q.0 - p.0));
    let signs = |shape: &[Point]| {
        let turns: Vec<f64> = shape.iter().map(|corner| turn(middle, ahead, *corner)).collect();
        (turns.iter().all(|turn| *turn > 0.0), turns.iter().all(|turn| *turn < 0.0))
    };
    let parted =
        matches!((signs(&near), signs(&beyond)), ((true, _), (_, true)) | ((_, true), (true, _)));
    parted.then(|| extended(layout, middle, ahead))
}

/// The two points at which two shapes come nearest to each other.
fn gap(a: &[Point], b: &[Point]) -> Option<(Point, Point)> {
    let edges = |shape: &[Point]| -> Vec<(Point, Point)> {
        shape.iter().copied().zip(shape.iter().copied().cycle().skip(1)).collect()
    };
    let from_a = edges(b)
        .into_iter()
        .flat_map(|(from, to)| a.iter().map(move |corner| (*corner, closest(from, to, *corner))));
    let from_b = edges(a)
        .into_iter()
        .flat_map(|(from, to)| b.iter().map(move |corner| (closest(from, to, *corner), *corner)));
    let both = from_a.chain(from_b);
    both.min_by(|one, other| {
        distance_between(one.0, one.1).total_cmp(&distance_between(other.0, other.1))
    })
}

/// The pairs of cards to connect so that a side is joined by the shortest corridors (Prim's
/// spanning tree).
pub fn corridors(layout: &Layout, side: &[NodeId]) -> Vec<(Rect, Rect)> {
    let cards = side.iter().filter_map(|node| layout.node(*node));
    let mut lonely: Vec<Rect> = cards.copied().collect();
    let mut joined: Vec<Rect> = lonely.pop().into_iter().collect();
    let mut ways = Vec::new();
    let length =
        |(_, from, to): &(usize, Rect, Rect)| distance_between((from.x, from.y), (to.x, to.y));
    while !lonely.is_empty() {
        let all = lonely.iter().enumerate();
        let all = all.flat_map(|(at, to)| joined.iter().map(move |from| (at, *from, *to)));
        let shortest = all.min_by(|one, other| length(one).total_cmp(&length(other)));
        let Some((at, from, to)) = shortest else { break };
        joined.push(lonely.swap_remove(at));
        ways.push((from, to));
    }
    ways
}

/// Cards of a side within this distance share one enclosure, since no walls fit between them.
const MAX_SHARED_GAP: f64 = 48.0;

/// The area inside a side's wall, as closed shapes that touch: its cards and the corridors between
/// them.
pub fn enclosure(layout: &Layout, side: &[NodeId]) -> Vec<Vec<Point>> {
    let cards = side.iter().filter_map(|node| layout.node(*node));
    let cards = cards.map(|card| corners(card, 0.0).to_vec());
    let ways = corridors(layout, side).into_iter().map(|(from, to)| {
        if apart(&from, &to) > MAX_SHARED_GAP {
            return vec![(from.x, from.y), (to.x, to.y)];
        }
        convex_hull([from, to].iter().flat_map(|card| corners(card, 0.0)).collect())
    });
    cards.chain(ways).collect()
}

/// The background shape of side `number`, and whether it is clear of the other sides' cards.
pub fn ground(layout: &Layout, sides: &[Vec<NodeId>], number: usize) -> (Vec<Point>, bool) {
    let shape = sides.get(number).map(|side| hull(layout, side)).unwrap_or_default();
    let others = sides.iter().enumerate().filter(|(other, _)| *other != number);
    let mut strangers = others.flat_map(|(_, side)| side).filter_map(|node| layout.node(*node));
    let is_clear =
        !strangers.any(|card| corners(card, -4.0).iter().any(|corner| inside(&shape, *corner)));
    (shape, is_clear)
}

/// How far two cards are from each other.
fn apart(a: &Rect, b: &Rect) -> f64 {
    let gap = |middles: f64, sides: f64| (middles.abs() - sides / 2.0).max(0.0);
    gap(a.x - b.x, a.width + b.width).hypot(gap(a.y - b.y, a.height + b.height))
}

fn corners(card: &Rect, pad: f64) -> [Point; 4] {
    let (left, top) = (card.left() - pad, card.top() - pad);
    let (right, bottom) = (card.left() + card.width + pad, card.top() + card.height + pad);
    [(left, top), (right, top), (right, bottom), (left, bottom)]
}

/// The convex hull of a side's cards.
fn hull(layout: &Layout, side: &[NodeId]) -> Vec<Point> {
    let cards = side.iter().filter_map(|node| layout.node(*node));
    convex_hull(cards.flat_map(|card| corners(card, 4.0)).collect())
}

/// The convex hull of some points (Andrew's monotone chain), turning right as the corners of a card
/// do.
fn convex_hull(mut points: Vec<Point>) -> Vec<Point> {
    points.sort_by(|a, b| a.0.total_cmp(&b.0).then(a.1.total_cmp(&b.1)));
    let mut outline: Vec<Point> = Vec::new();
    let backwards: Vec<Point> = points.iter().rev().copied().collect();
    for half in [points, backwards] {
        let start = outline.len();
        for point in half {
            while outline.len() >= start + 2 && last_turn(&outline, point) <= 0.0 {
                outline.pop();
            }
            outline.push(point);
        }
        outline.pop();
    }
    outline
}

fn last_turn(outline: &[Point], point: Point) -> f64 {
    let [.., a, b] = outline else { return 1.0 };
    turn(*a, *b, point)
}

fn inside(shape: &[Point], point: Point) -> bool {
    let next = shape.iter().cycle().skip(1);
    shape.iter().zip(next).all(|(a, b)| turn(*a, *b, point) >= 0.0)
}
