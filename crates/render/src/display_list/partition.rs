//! The display list of a partition: a named, tinted ground under each side, and the cracks.

use kvorum_raft::NodeId;

use super::{Align, DisplayList, Font, Item, Paint, Stroke};
use crate::format::words::side_letter;
use crate::geometry::layout::Layout;
use crate::geometry::message_path::distance_between;
use crate::geometry::sides;
use crate::geometry::signs::Color;

/// The name of a side's color in the style sheets.
pub fn side_token(side: usize) -> &'static str {
    ["side-a", "side-b", "side-c"][side.min(2)]
}

/// Draws the grounds, their names, and the cracks.
#[inline(never)]
pub(super) fn draw(list: &mut DisplayList, layout: &Layout, sides: &[Vec<NodeId>]) {
    /// How far the corners of a crack are from its straight line.
    const JAGS: [f64; 5] = [-2.0, 4.0, -4.0, 1.0, 4.0];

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
        let length = distance_between(from, to).max(1.0);
        let (steps, (dx, dy)) = ((length / 22.0).ceil(), (to.0 - from.0, to.1 - from.1));
        let corner = |(step, jag): (usize, &f64)| {
            let (part, jag) = (step as f64 / steps, jag / length);
            (from.0 + dx * part - dy * jag, from.1 + dy * part + dx * jag)
        };
        let points = (0..=steps as usize).zip(JAGS.iter().cycle()).map(corner).collect();
        list.items.push(Item::Line {
            points,
            stroke: Stroke::new(Color::Fault, 3.0),
            opacity: 1.0,
        });
    }
}
