//! Places the callouts: the boxes that spell out a message's fields, and the first timer's label.
//!
//! A message's callout stays at the middle of its link instead of moving along with the message, so
//! that it can be read while time passes.

use kvorum_playground::view::{MessageEnd, MessageFacts, MessageFilter, MessageView, Shape};
use kvorum_raft::NodeId;

use crate::data::field_lines;
use crate::format::columns::columns;
use crate::geometry::layout::{Layout, Rect};
use crate::geometry::message_path::{FULL_SIGN_SCALE, MessagePath, sign_scale};

/// The most messages that spell out their fields at the same time.
pub const MAX_CALLOUTS: usize = 2;

pub const TIMER_LABEL: &str = "election timer";

/// The font size on cards of the usual size, in pixels.
const FONT_SIZE: f64 = 16.0;

/// The average width of a letter, the height of a line, and the padding, as multiples of the font
/// size.
const LETTER_WIDTH: f64 = 0.56;
const LINE_HEIGHT: f64 = 1.35;
const PADDING: (f64, f64) = (0.75, 0.5);

/// The least distance between a callout and the edge of the cluster view.
const MARGIN: f64 = 4.0;

/// The box that spells out a message's fields.
#[derive(Clone, Debug, PartialEq)]
pub struct Callout {
    pub message: u64,
    /// The first line is a heading.
    pub lines: Vec<String>,
    /// The size is an estimate, since the text isn't measured.
    pub place: Rect,
    pub font_size: f64,
}

/// The callouts of the messages that match `filter`. The first one is always shown, but a second is
/// shown only if it covers nothing.
pub(super) fn callouts(
    messages: &[MessageFacts],
    layout: &Layout,
    filter: MessageFilter,
) -> Vec<Callout> {
    let matching = || messages.iter().filter(|message| message.matches(filter));
    // A heartbeat is an AppendEntries too, but it shouldn't distract from one that carries entries.
    let only_routine = matching().all(|message| message.is_routine);
    let wanted = matching().filter(|message| only_routine || !message.is_routine);
    let readable = wanted.filter_map(|message| Some((&message.view, field_lines(message)?)));
    let font_size = (FONT_SIZE * sign_scale(layout) / FULL_SIGN_SCALE).max(FONT_SIZE).round();
    let mut taken: Vec<Rect> = layout.nodes.values().chain([&layout.you]).copied().collect();
    let mut callouts = Vec::new();
    for (message, lines) in readable.take(MAX_CALLOUTS) {
        let Some(path) = MessagePath::of(message, layout) else { continue };
        let (x, y) = path.point(0.5);
        let ideal = Rect::around(x, y, size(&lines, font_size, layout));
        let place = best_place(ideal, layout, &taken, message);
        if callouts.is_empty() || covered_area(&place, &taken) == 0.0 {
            taken.push(place);
            callouts.push(Callout { message: message.id, lines, place, font_size });
        }
    }
    callouts
}

/// A line that is wider than the cluster view wraps.
fn size(lines: &[String], font_size: f64, layout: &Layout) -> (f64, f64) {
    let padding = 2.0 * PADDING.0 * font_size;
    let room = (layout.width - 2.0 * MARGIN - padding).max(font_size);
    let widths = || lines.iter().map(|line| columns(line) as f64 * LETTER_WIDTH * font_size);
    let rows: f64 = widths().map(|width| (width / room).ceil()).sum();
    let width = widths().fold(0.0, f64::max).min(room) + padding;
    (width, (rows * LINE_HEIGHT + 2.0 * PADDING.1) * font_size)
}

/// The strip along the upper edge of a card where the candidate or leader that exchanges this
/// message counts its votes or copies.
fn tally_area(message: &MessageView, layout: &Layout) -> Option<Rect> {
    const HEIGHT: f64 = 22.0;
    /// The tally's center is this far above the card's edge.
    const LIFT: f64 = 4.0;
    let is_reply = matches!(
        message.shape,
        Shape::VoteGranted | Shape::VoteRefused | Shape::AppendOk | Shape::AppendRefused
    );
    let MessageEnd::Node(node) = (if is_reply { message.to } else { message.from }) else {
        return None;
    };
    let card = layout.node(node)?;
    Some(Rect::around(card.x, card.top() - LIFT, (card.width, HEIGHT)))
}

/// The place near `ideal` that covers the least, inside the cluster view.
fn best_place(ideal: Rect, layout: &Layout, taken: &[Rect], message: &MessageView) -> Rect {
    /// The tally is small, but it matters more than any other part of a card.
    const TALLY_WEIGHT: f64 = 50.0;
    /// Where it has to cover something, it spares the sender and the receiver.
    const END_WEIGHT: f64 = 3.0;
    let card = |end| if let MessageEnd::Node(node) = end { layout.node(node) } else { None };
    let ends: Vec<Rect> =
        [message.from, message.to].into_iter().filter_map(card).copied().collect();
    let tally = tally_area(message, layout);
    const STEP: (f64, f64) = (36.0, 16.0);
    let inside = |middle: f64, size: f64, room: f64| {
        middle.min(room - size / 2.0 - MARGIN).max(size / 2.0 + MARGIN)
    };
    let mut best = (f64::INFINITY, ideal);
    for (column, row) in (-4..=4).flat_map(|column| (-9..=9).map(move |row| (column, row))) {
        let x = inside(ideal.x + f64::from(column) * STEP.0, ideal.width, layout.width);
        let y = inside(ideal.y + f64::from(row) * STEP.1, ideal.height, layout.height);
        let place = Rect { x, y, ..ideal };
        let covered = covered_area(&place, taken)
            + END_WEIGHT * covered_area(&place, &ends)
            + TALLY_WEIGHT * covered_area(&place, tally.as_slice());
        let cost = covered + (x - ideal.x).abs() + (y - ideal.y).abs();
        if cost < best.0 {
            best = (cost, place);
        }
    }
    best.1
}

fn covered_area(place: &Rect, taken: &[Rect]) -> f64 {
    let shared = |distance: f64, one: f64, other: f64| {
        (one.midpoint(other) - distance.abs()).min(one).min(other).max(0.0)
    };
    let area = |other: &Rect| {
        shared(place.x - other.x, place.width, other.width)
            * shared(place.y - other.y, place.height, other.height)
    };
    taken.iter().map(area).sum()
}

/// The label of a node's election timer, whose ring is in the card's upper left corner.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TimerCallout {
    pub place: Rect,
    /// Whether it's above the ring. Otherwise, it's to the left of the ring.
    pub is_above: bool,
}

impl TimerCallout {
    /// Returns `None` on small cards, which may have no ring.
    pub fn of(node: NodeId, layout: &Layout) -> Option<Self> {
        const SIZE: (f64, f64) = (116.0, 24.0);
        const GAP: f64 = 6.0;
        /// The distance of the ring's center from the card's upper and left edges.
        const RING_INSET: f64 = 25.0;
        let card = layout.node(node).filter(|_| !layout.density.is_small())?;
        let is_above = card.top() >= SIZE.1 + GAP || card.left() < SIZE.0 + GAP;
        let (x, y) = if is_above {
            (card.left() + SIZE.0 / 2.0, (card.top() - GAP - SIZE.1 / 2.0).max(SIZE.1 / 2.0))
        } else {
            (card.left() - GAP - SIZE.0 / 2.0, card.top() + RING_INSET)
        };
        Some(Self { place: Rect::around(x, y, SIZE), is_above })
    }
}
