//! The layout of a partitioned cluster: its sides move apart, with a crack between neighbors.
//!
//! Each side gets a tinted band, its *ground*, and together they fill the view: beside each other
//! in a wide view, below each other in a tall one. A band has the side's name in its corner, and
//! one or more *lanes* of cards, which run along the crack.

use kvorum_raft::NodeId;

use crate::geometry::layout::{
    CardSize, Layout, MAX_NODES_WITH_ROOM, MIN_PATH, READABLE_WIDTH, Rect, SIGN_ROOM, SIZES,
};
use crate::geometry::{Point, slide};

/// The distance between two grounds, which the crack runs through.
const CRACK_WIDTH: f64 = 12.0;
/// The least distance between a card and the edge of its ground.
const PADDING: f64 = 5.0;
/// The size of a side's name.
const NAME_WIDTH: f64 = 52.0;
const NAME_HEIGHT: f64 = 16.0;
/// The room that a name takes from the top of its ground, or else from the left.
const NAME_ABOVE: Point = (PADDING, NAME_HEIGHT + 4.0);
const NAME_BESIDE: Point = (NAME_WIDTH + 12.0, PADDING);
/// The distance between two cards that leaves [`MIN_PATH`] to a message, also after rounding.
const ROOMY_GAP: f64 = MIN_PATH + 2.0 * SIGN_ROOM + 1.0;
/// Cards of one side come this close rather than shrink.
const TIGHT_GAP: f64 = 12.0;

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
    /// The room between the upper left corner of a ground and its cards.
    inset: Point,
}

impl Arrangement {
    const SIDE_BY_SIDE: Self = Self { axis: Axis::Across, is_square: true, inset: NAME_ABOVE };
    const STACKED: Self = Self { axis: Axis::Down, ..Self::SIDE_BY_SIDE };
    /// Saves the height of the names, which a phone may need to keep the buttons on its cards.
    const STACKED_LOW: Self = Self { inset: NAME_BESIDE, ..Self::STACKED };

    /// All arrangements, starting with the best for a view of this shape.
    fn all(is_wide: bool) -> impl Iterator<Item = Self> {
        let square = if is_wide {
            [Self::SIDE_BY_SIDE, Self::STACKED, Self::STACKED_LOW]
        } else {
            [Self::STACKED, Self::STACKED_LOW, Self::SIDE_BY_SIDE]
        };
        square.into_iter().chain(square.map(|it| Self { is_square: false, ..it }))
    }
}

/// Like [`apart`], but shortens the messages' paths rather than make readable cards unreadable.
#[inline(never)]
pub fn apart_and_readable(whole: &Layout, sides: &[Vec<NodeId>]) -> Option<Layout> {
    let is_readable = |layout: &Layout| layout.nodes.values().all(|it| it.width >= READABLE_WIDTH);
    let roomy = apart(whole, sides)?;
    if is_readable(&roomy) || !is_readable(whole) {
        return Some(roomy);
    }

    let smallest_readable = *SIZES.iter().rfind(|size| size.width >= READABLE_WIDTH)?;
    tight_bands(whole, sides, smallest_readable).or(Some(roomy))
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

    let all_sizes = whole.slide.map_or(SIZES.to_vec(), |areas| slide::card_sizes(areas.card_rows));
    let sizes =
        || all_sizes.iter().filter(|size| size.width <= card.width && size.height <= card.height);
    // On a slide, readable cards matter more than long paths.
    if whole.slide.is_some() {
        return sizes().find_map(|size| {
            roomy_bands(whole, sides, *size).or_else(|| tight_bands(whole, sides, *size))
        });
    }

    sizes()
        .find_map(|size| roomy_bands(whole, sides, *size))
        .or_else(|| sizes().find_map(|size| tight_bands(whole, sides, *size)))
}

/// Arranges a few cards so that messages have room between them.
fn roomy_bands(whole: &Layout, sides: &[Vec<NodeId>], size: CardSize) -> Option<Layout> {
    let is_tall = whole.width < whole.height;
    if whole.nodes.len() > MAX_NODES_WITH_ROOM || is_tall || size.density.is_small() {
        return None;
    }

    // In a single row, messages would cross the cards between their ends.
    if 2.0 * size.height + ROOMY_GAP > tinted_area(whole).height - NAME_ABOVE.1 - PADDING {
        return None;
    }
    bands(whole, sides, CardSize { gap: ROOMY_GAP, ..size }, Arrangement::SIDE_BY_SIDE)
}

/// Arranges the cards in any way that fits.
fn tight_bands(whole: &Layout, sides: &[Vec<NodeId>], size: CardSize) -> Option<Layout> {
    let size = CardSize { gap: size.gap.min(TIGHT_GAP), ..size };
    Arrangement::all(whole.width >= whole.height).find_map(|it| bands(whole, sides, size, it))
}

/// The area that the grounds share. Its lower padding lies in the room for the cards' badges.
fn tinted_area(layout: &Layout) -> Rect {
    let area = layout.frame().card_area();
    Rect::between((area.left(), area.top()), (area.right(), area.bottom() + PADDING))
}

/// Places each side in a band of its own, or returns `None` if the cards don't fit.
///
/// To handle both axes alike, this measures a *breadth* across the lanes and a *length* along them.
fn bands(
    whole: &Layout,
    sides: &[Vec<NodeId>],
    CardSize { width, height, gap, density }: CardSize,
    Arrangement { axis, is_square, inset }: Arrangement,
) -> Option<Layout> {
    let area = tinted_area(whole);
    let (first_edge, lane_start) = axis.turn((area.left(), area.top()));
    let (area_breadth, area_length) = axis.turn((area.width, area.height));
    let (card_breadth, card_length) = axis.turn((width, height));
    let (inset_breadth, inset_length) = axis.turn(inset);

    // Divide each side into lanes.
    let lane_room = area_length - inset_length - PADDING;
    if lane_room < card_length {
        return None;
    }
    let max_per_lane = ((lane_room + gap) / (card_length + gap)) as usize;
    let lanes = lanes(whole, sides, axis, |count| {
        let square = if is_square { (count as f64).sqrt().round() as usize } else { 1 };
        count.div_ceil(max_per_lane).max(square)
    });

    // Each lane gets an equal share of the spare room, half on either side.
    let band_count = lanes.len() as f64;
    let lane_count = lanes.iter().map(Vec::len).sum::<usize>() as f64;
    let between_bands = PADDING + CRACK_WIDTH + inset_breadth - gap;
    let needed = lane_count * (card_breadth + gap) + band_count * between_bands - CRACK_WIDTH;
    if needed > area_breadth {
        return None;
    }
    let share = (area_breadth - needed) / lane_count;

    // All lanes have the same pitch, so that their cards line up.
    let longest_lane = lanes.iter().flatten().map(Vec::len).max()?;
    let pitch = lane_pitch(lane_room, longest_lane, card_length, gap);
    let lane_middle = lane_start + inset_length + lane_room / 2.0;

    let mut cards = Vec::new();
    let mut lane_position = first_edge + inset_breadth + (share + card_breadth) / 2.0;
    for band in &lanes {
        for lane in band {
            for (index, node) in lane.iter().enumerate() {
                let steps = index as f64 - (lane.len() - 1) as f64 / 2.0;
                let (x, y) = axis.turn((lane_position, lane_middle + steps * pitch));
                cards.push((*node, Rect::around(x.round(), y.round(), (width, height))));
            }
            lane_position += card_breadth + gap + share;
        }
        lane_position += between_bands;
    }

    let in_rows = whole.in_rows || longest_lane > 3;
    Some(Layout { nodes: cards.into_iter().collect(), density, in_rows, ..whole.clone() })
}

/// The distance between the middles of `count` cards that spread over a lane.
fn lane_pitch(lane_room: f64, count: usize, card_length: f64, min_gap: f64) -> f64 {
    /// The spare room at both ends of a lane together, compared to that between two cards.
    const END_SHARE: f64 = 0.4;

    let gaps = (count - 1) as f64;
    let spare = lane_room - card_length - gaps * (card_length + min_gap);
    card_length + min_gap + (spare / (gaps + END_SHARE)).floor()
}

/// Divides each side into lanes. `lane_count` says how many lanes a side with that many nodes gets.
/// Cards keep the order that they have in `whole`, so few of them cross paths as they move apart.
fn lanes(
    whole: &Layout,
    sides: &[Vec<NodeId>],
    axis: Axis,
    lane_count: impl Fn(usize) -> usize,
) -> Vec<Vec<Vec<NodeId>>> {
    let at =
        |node: &NodeId| whole.node(*node).map_or((0.0, 0.0), |rect| axis.turn((rect.x, rect.y)));
    let split = |(side_index, mut side): (usize, Vec<NodeId>)| {
        tiny_sort::stable::sort_by(&mut side, |a, b| at(a).0.total_cmp(&at(b).0));
        let count = lane_count(side.len());
        let take_lane = |lanes_left: usize| {
            // The shorter lanes face the crack.
            let length = if side_index == 0 {
                side.len().div_ceil(lanes_left)
            } else {
                side.len() / lanes_left
            };
            let mut lane: Vec<NodeId> = side.drain(..length).collect();
            tiny_sort::stable::sort_by(&mut lane, |a, b| at(a).1.total_cmp(&at(b).1));
            lane
        };
        (1..=count).rev().map(take_lane).collect()
    };
    sides.iter().filter(|side| !side.is_empty()).cloned().enumerate().map(split).collect()
}

/// The ground and the name of each side, in the order of `sides`, and the ends of the cracks
/// between them.
#[derive(Default)]
pub struct Grounds {
    pub places: Vec<Rect>,
    pub names: Vec<Rect>,
    pub cracks: Vec<(Point, Point)>,
}

/// Finds the grounds that surround the sides' cards. Returns `None` unless the sides are apart.
#[inline(never)]
pub fn grounds(layout: &Layout, sides: &[Vec<NodeId>]) -> Option<Grounds> {
    let bounds: Vec<Rect> = sides.iter().map(|side| bounds(layout, side)).collect::<Option<_>>()?;
    if bounds.len() < 2 {
        return None;
    }
    let area = tinted_area(layout);
    [Axis::Across, Axis::Down].into_iter().find_map(|axis| grounds_along(axis, &area, &bounds))
}

/// Divides `area` among the sides, whose cards have these `bounds`. Returns `None` unless they
/// follow each other along `axis`.
fn grounds_along(axis: Axis, area: &Rect, bounds: &[Rect]) -> Option<Grounds> {
    let start = |rect: &Rect| axis.turn((rect.left(), rect.top()));
    let end = |rect: &Rect| axis.turn((rect.right(), rect.bottom()));
    let near_end = |position: f64| axis.turn((position, start(area).1));
    let far_end = |position: f64| axis.turn((position, end(area).1));

    let mut grounds = Grounds::default();
    let mut from = start(area).0;
    for (side, cards) in bounds.iter().enumerate() {
        let mut to = end(area).0;
        if let Some(next) = bounds.get(side + 1) {
            let crack = crack_position(axis, end(cards).0, start(next).0)?;
            grounds.cracks.push((near_end(crack), far_end(crack)));
            to = crack - CRACK_WIDTH / 2.0;
        }

        let ground = Rect::between(near_end(from), far_end(to));
        grounds.places.push(ground);
        grounds.names.push(name_place(&ground, cards));
        from = to + CRACK_WIDTH;
    }
    Some(grounds)
}

/// Where the crack runs between the cards of one side, which end at `from`, and those of the next,
/// which start at `to`. Returns `None` if they're too close.
fn crack_position(axis: Axis, from: f64, to: f64) -> Option<f64> {
    let spare = to - from - 2.0 * PADDING - CRACK_WIDTH;
    // Rounding to whole pixels may take one from the gap.
    if spare < -1.0 {
        return None;
    }

    // A ground below the crack needs more of the room, for its name.
    let for_name = axis.turn(NAME_ABOVE).0 - PADDING;
    Some(from + PADDING + CRACK_WIDTH / 2.0 + (spare - for_name).max(0.0) / 2.0)
}

/// Puts a name in the upper left corner of its ground, as far inside as the cards allow.
fn name_place(ground: &Rect, cards: &Rect) -> Rect {
    const MAX_INSET: f64 = 10.0;

    let left = ground.left() + ((ground.width - NAME_WIDTH) / 2.0).min(MAX_INSET);
    let top =
        ground.top() + ((cards.top() - ground.top() - NAME_HEIGHT) / 2.0).clamp(2.0, MAX_INSET);
    Rect::between((left, top), (left + NAME_WIDTH, top + NAME_HEIGHT))
}

/// The ends of the cracks between the sides, if they are apart.
#[inline(never)]
pub fn cracks(layout: &Layout, sides: &[Vec<NodeId>]) -> Vec<(Point, Point)> {
    grounds(layout, sides).unwrap_or_default().cracks
}

/// The smallest rectangle around the cards of a side.
fn bounds(layout: &Layout, side: &[NodeId]) -> Option<Rect> {
    side.iter().filter_map(|node| layout.node(*node)).copied().reduce(|a, b| {
        let upper_left = (a.left().min(b.left()), a.top().min(b.top()));
        Rect::between(upper_left, (a.right().max(b.right()), a.bottom().max(b.bottom())))
    })
}
