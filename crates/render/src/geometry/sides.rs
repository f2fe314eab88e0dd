//! The layout of a partitioned cluster: its sides move apart, with a crack between neighbors.
//!
//! Each side gets a band of the stage: beside each other on a wide stage, below each other on a
//! tall one. A band has one or more *lanes* of cards, which run along the crack.

use kvorum_raft::NodeId;

use crate::geometry::Point;
use crate::geometry::layout::{
    BUTTON, Density, Layout, MARGIN, MAX_NODES_WITH_ROOM, MIN_PATH, READABLE_WIDTH, Rect,
    SIGN_ROOM, SIZES, Size,
};

/// The least distance between the cards of two sides: room for their grounds and the crack.
const MIN_CRACK_GAP: f64 = 22.0;
/// The room above the stage's buttons for the marks that hang below a card.
const MARK_ROOM: f64 = 8.0;
/// The distance between two cards that leaves [`MIN_PATH`] to a message, also after rounding.
const ROOMY_GAP: f64 = MIN_PATH + 2.0 * SIGN_ROOM + 1.0;
/// The farthest that a ground reaches beyond its cards.
const MAX_PADDING: f64 = 18.0;

/// The direction in which the sides follow each other.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Axis {
    Across,
    Down,
}

impl Axis {
    /// Turns x and y into the distances along and across this axis, and back.
    fn turn(self, (x, y): Point) -> Point {
        match self {
            Self::Across => (x, y),
            Self::Down => (y, x),
        }
    }
}

/// One way of arranging the cards in bands.
#[derive(Clone, Copy)]
struct Arrangement {
    axis: Axis,
    /// Whether a side has about as many lanes as cards per lane, so that few links cross a card.
    is_square: bool,
    mark_room: f64,
    /// The widest gap between the cards in a lane, as a multiple of a card's size.
    max_spacing: f64,
}

impl Arrangement {
    const SIDE_BY_SIDE: Self =
        Self { axis: Axis::Across, is_square: true, mark_room: MARK_ROOM, max_spacing: 0.8 };
}

/// Like [`apart`], but shortens the messages' paths rather than make readable cards unreadable.
#[inline(never)]
pub fn apart_and_readable(whole: &Layout, sides: &[Vec<NodeId>]) -> Option<Layout> {
    let is_readable = |layout: &Layout| layout.nodes.values().all(|it| it.width >= READABLE_WIDTH);
    let roomy = apart(whole, sides)?;
    if is_readable(&roomy) || !is_readable(whole) {
        return Some(roomy);
    }

    // The lanes end up close together, so spreading out each one gives the messages some room back.
    let spread_out = Arrangement { max_spacing: 2.0, ..Arrangement::SIDE_BY_SIDE };
    let smallest_readable = *SIZES.iter().rfind(|(width, ..)| *width >= READABLE_WIDTH)?;
    bands(whole, sides, smallest_readable, spread_out)
        .or_else(|| {
            bands(whole, sides, smallest_readable, Arrangement { is_square: false, ..spread_out })
        })
        .or(Some(roomy))
}

/// Moves the sides of `whole` apart, with cards as large as possible but no larger than before.
/// `None` if there is no partition, or if so many sides don't fit.
#[inline(never)]
pub fn apart(whole: &Layout, sides: &[Vec<NodeId>]) -> Option<Layout> {
    let card = whole.nodes.values().next()?;
    let is_complete = whole.nodes.keys().all(|node| sides.iter().any(|side| side.contains(node)));
    if sides.len() < 2 || !is_complete {
        return None;
    }
    let (first, second) = if whole.width >= whole.height {
        (Axis::Across, Axis::Down)
    } else {
        (Axis::Down, Axis::Across)
    };
    let tries = [(first, true), (second, true), (first, false), (second, false)];
    let sizes = || SIZES.iter().filter(|size| size.0 <= card.width && size.1 <= card.height);
    // A few cards shrink to leave room for messages. In a single row, these would cross the cards
    // between.
    let roomy = |&(width, height, _, density): &Size| {
        let size = (width, height, ROOMY_GAP, density);
        let has_two_rows = 2.0 * height + ROOMY_GAP <= free_height(whole, MARK_ROOM);
        let is_meant = whole.nodes.len() <= MAX_NODES_WITH_ROOM && first == Axis::Across;
        (is_meant && has_two_rows && !density.is_small())
            .then(|| bands(whole, sides, size, Arrangement::SIDE_BY_SIDE))?
    };
    let tight = |&(width, height, gap, density): &Size| {
        let size = &(width, height, gap.min(12.0), density);
        let fit = |mark_room: f64| {
            let place = |&(axis, is_square)| {
                let arrangement =
                    Arrangement { axis, is_square, mark_room, ..Arrangement::SIDE_BY_SIDE };
                bands(whole, sides, *size, arrangement)
            };
            tries.iter().find_map(place)
        };
        // On a phone, the switches of narrow cards matter more than the room for marks.
        let is_tight = size.3 == Density::Narrow && whole.height > whole.width;
        fit(MARK_ROOM).or_else(|| is_tight.then(|| fit(0.0))?)
    };
    sizes().find_map(roomy).or_else(|| sizes().find_map(tight))
}

fn free_height(whole: &Layout, mark_room: f64) -> f64 {
    whole.height - BUTTON - mark_room - 2.0 * MARGIN
}

/// Places each side in a band of its own, or returns `None` if the cards don't fit.
fn bands(
    whole: &Layout,
    sides: &[Vec<NodeId>],
    (width, height, gap, density): Size,
    Arrangement { axis, is_square, mark_room, max_spacing }: Arrangement,
) -> Option<Layout> {
    let card = axis.turn((width, height));
    let room = axis.turn((whole.width - 2.0 * MARGIN, free_height(whole, mark_room)));
    // A negative number becomes 0.
    let max = ((room.1 + gap) / (card.1 + gap)) as usize;
    if max == 0 {
        return None;
    }
    let lanes = lanes(whole, sides, axis, |count| {
        let square = if is_square { (count as f64).sqrt().round() as usize } else { 1 };
        count.div_ceil(max).max(square)
    });
    let cracks = (lanes.len() - 1) as f64;
    let gaps = lanes.iter().map(|side| side.len() - 1).sum::<usize>() as f64;
    let spare = room.0 - (gaps + cracks + 1.0) * card.0 - gaps * gap - cracks * MIN_CRACK_GAP;
    if spare < 0.0 {
        return None;
    }
    // A crack gets twice the spare room of a gap, and the two margins together get as much as a
    // gap.
    let share = (spare / (gaps + 2.0 * cracks + 1.0)).min(card.0 * 0.6);
    let mut along = MARGIN + (spare - (gaps + 2.0 * cracks) * share + card.0) / 2.0;
    let mut cards = Vec::new();
    for side in &lanes {
        for lane in side {
            let steps = (lane.len() - 1) as f64;
            let pitch =
                ((room.1 - card.1) / steps.max(1.0)).min(card.1 + gap.max(card.1 * max_spacing));
            let start = MARGIN + (room.1 - steps * pitch) / 2.0;
            for (place, node) in lane.iter().enumerate() {
                let (x, y) = axis.turn((along, start + place as f64 * pitch));
                cards.push((*node, Rect::around(x.round(), y.round(), (width, height))));
            }
            along += card.0 + gap + share;
        }
        along += MIN_CRACK_GAP - gap + share;
    }
    let in_rows = whole.in_rows || lanes.iter().flatten().any(|lane| lane.len() > 3);
    let layout = Layout::with((whole.width, whole.height), cards.into_iter(), density, true);
    Some(Layout { in_rows, ..layout })
}

/// The lanes of each side. Cards keep the order that they have in `whole`, so few of them cross on
/// their way.
fn lanes(
    whole: &Layout,
    sides: &[Vec<NodeId>],
    axis: Axis,
    lane_count: impl Fn(usize) -> usize,
) -> Vec<Vec<Vec<NodeId>>> {
    let at =
        |node: &NodeId| whole.node(*node).map_or((0.0, 0.0), |rect| axis.turn((rect.x, rect.y)));
    let split = |(number, mut side): (usize, Vec<NodeId>)| {
        tiny_sort::stable::sort_by(&mut side, |a, b| at(a).0.total_cmp(&at(b).0));
        let count = lane_count(side.len());
        let lane = |left: usize| {
            // The shorter lanes face the crack.
            let length = if number == 0 { side.len().div_ceil(left) } else { side.len() / left };
            let mut lane: Vec<NodeId> = side.drain(..length).collect();
            tiny_sort::stable::sort_by(&mut lane, |a, b| at(a).1.total_cmp(&at(b).1));
            lane
        };
        (1..=count).rev().map(lane).collect()
    };
    sides.iter().filter(|side| !side.is_empty()).cloned().enumerate().map(split).collect()
}

/// The ground under each side, in the order of `sides`, and the ends of the cracks between them.
pub struct Grounds {
    pub places: Vec<Rect>,
    pub cracks: Vec<(Point, Point)>,
}

/// `None` unless the sides are apart.
pub fn grounds(layout: &Layout, sides: &[Vec<NodeId>]) -> Option<Grounds> {
    let bounds: Vec<Rect> = sides.iter().map(|side| bounds(layout, side)).collect::<Option<_>>()?;
    [Axis::Across, Axis::Down].into_iter().find_map(|axis| {
        let span = |rect: &Rect| {
            let (start, size) =
                (axis.turn((rect.left(), rect.top())), axis.turn((rect.width, rect.height)));
            (start.0, start.0 + size.0)
        };
        let mut spans: Vec<Point> = bounds.iter().map(span).collect();
        tiny_sort::stable::sort_by(&mut spans, |a, b| a.0.total_cmp(&b.0));
        let gaps = || spans.windows(2).map(|pair| (pair[0].1, pair[1].0));
        let narrowest = gaps().map(|(from, to)| to - from).reduce(f64::min)?;
        // Rounding to whole pixels may take one from the gap.
        if narrowest < MIN_CRACK_GAP - 1.0 {
            return None;
        }
        let padding = 2.0 * (narrowest / 2.0 - 6.0).min(MAX_PADDING);
        let padded = |rect: &Rect| {
            let margin = [rect.left(), rect.top(), layout.width - rect.left() - rect.width];
            let padding =
                margin.into_iter().fold(padding, |min, margin| min.min(2.0 * margin - 4.0));
            Rect { width: rect.width + padding, height: rect.height + padding, ..*rect }
        };
        let length = axis.turn((layout.width, layout.height - BUTTON - MARGIN / 2.0)).1;
        let crack = |(from, to): Point| {
            let at = from.midpoint(to);
            (axis.turn((at, MARGIN / 2.0)), axis.turn((at, length - MARGIN / 2.0)))
        };
        let places = bounds.iter().map(padded).collect();
        Some(Grounds { places, cracks: gaps().map(crack).collect() })
    })
}

/// The ends of the cracks between the sides, if they are apart.
#[inline(never)]
pub fn cracks(layout: &Layout, sides: &[Vec<NodeId>]) -> Vec<(Point, Point)> {
    grounds(layout, sides).map_or(Vec::new(), |grounds| grounds.cracks)
}

/// The smallest rectangle around the cards of a side.
fn bounds(layout: &Layout, side: &[NodeId]) -> Option<Rect> {
    side.iter().filter_map(|node| layout.node(*node)).copied().reduce(|a, b| {
        let (left, top) = (a.left().min(b.left()), a.top().min(b.top()));
        let right = (a.left() + a.width).max(b.left() + b.width);
        let bottom = (a.top() + a.height).max(b.top() + b.height);
        Rect::around(left.midpoint(right), top.midpoint(bottom), (right - left, bottom - top))
    })
}
