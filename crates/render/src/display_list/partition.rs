//! Draws a partition as a tinted background under each side, with cracks between the sides.

use kvorum_raft::NodeId;

use super::{Align, DisplayList, Font, Item, Paint, Stroke};
use crate::format::words::side_letter;
use crate::geometry::Point;
use crate::geometry::layout::Layout;
use crate::geometry::message_path::distance_between;
use crate::geometry::sides;
use crate::geometry::signs::Color;

/// The name of a side's color in the style sheets.
pub fn side_token(side: usize) -> &'static str {
    ["side-a", "side-b", "side-c"][side.min(2)]
}

/// Draws each side's background and name, and the cracks between the sides.
#[inline(never)]
pub(super) fn draw(list: &mut DisplayList, layout: &Layout, sides: &[Vec<NodeId>]) {
    let Some(grounds) = sides::grounds(layout, sides) else { return };
    for (side, place) in grounds.places.into_iter().enumerate() {
        let fill = Paint::Token(side_token(side));
        list.items.push(Item::Rect { place, radius: 12.0, fill, edge: None, opacity: 1.0 });
    }
    for (side, place) in grounds.names.into_iter().enumerate() {
        let name = format!("Side {}", side_letter(side));
        list.text((place.left(), place.y), name, Font::Name(Align::Left), Color::Ink);
    }
    for (from, to) in grounds.cracks {
        let points = crack_corners(from, to);
        let stroke = Stroke::new(Color::Fault, 3.0);
        list.items.push(Item::Line { points, stroke, opacity: 1.0 });
    }
}

/// The corners of a jagged line between two points.
fn crack_corners(from: Point, to: Point) -> Vec<Point> {
    /// How far successive corners are from the straight line, in pixels.
    const OFFSETS: [f64; 5] = [-2.0, 4.0, -4.0, 1.0, 4.0];
    /// The greatest distance between two corners along the line, in pixels.
    const MAX_STEP_LENGTH: f64 = 22.0;

    let length = distance_between(from, to).max(1.0);
    let steps = (length / MAX_STEP_LENGTH).ceil();
    let dx = to.0 - from.0;
    let dy = to.1 - from.1;

    // `(-dy, dx)` is perpendicular to the line.
    let corner = |(step, offset): (usize, &f64)| {
        let along = step as f64 / steps;
        let across = offset / length;
        (from.0 + dx * along - dy * across, from.1 + dy * along + dx * across)
    };
    (0..=steps as usize).zip(OFFSETS.iter().cycle()).map(corner).collect()
}
