//! The parts of the cluster view that labels and callouts must leave uncovered.

use crate::geometry::layout::{Layout, Rect};

// Lengths are in pixels.

/// How far a card's badges hang below it.
const BADGE_OVERHANG: f64 = 12.0;
/// The least distance between a label and anything else.
const GAP: f64 = 2.0;
/// The least distance between a label and the edges of the view.
const MARGIN: f64 = 8.0;

pub(super) struct Obstacles {
    view_width: f64,
    view_height: f64,
    rects: Vec<Rect>,
}

impl Obstacles {
    /// The cards with their badges, the clients, the buttons, and any `others`.
    pub(super) fn new(layout: &Layout, others: &[Rect]) -> Self {
        let with_badges = |card: &Rect| Rect {
            y: card.y + BADGE_OVERHANG / 2.0,
            height: card.height + BADGE_OVERHANG,
            ..*card
        };

        let mut rects: Vec<Rect> = layout.nodes.values().map(with_badges).collect();
        rects.extend_from_slice(&[layout.you, layout.clients, layout.add_client]);
        rects.extend_from_slice(&layout.client_row.places);
        rects.extend_from_slice(&layout.buttons());
        rects.extend(layout.slide.and_then(|slide| slide.logs));
        rects.extend_from_slice(others);
        Self { view_width: layout.width, view_height: layout.height, rects }
    }

    pub(super) fn add(&mut self, rect: Rect) {
        self.rects.push(rect);
    }

    /// Whether `rect` is inside the view and covers nothing.
    pub(super) fn has_room_for(&self, rect: &Rect) -> bool {
        let is_inside = rect.left() >= MARGIN
            && rect.top() >= MARGIN
            && rect.left() + rect.width <= self.view_width - MARGIN
            && rect.top() + rect.height <= self.view_height - MARGIN;
        is_inside && !self.rects.iter().any(|other| rect.crowds(other, GAP))
    }

    /// The free place that is nearest to `ideal` and has the same size. It covers none of the
    /// `extra` obstacles either.
    pub(super) fn nearest_room(&self, ideal: Rect, extra: &[Rect]) -> Option<Rect> {
        // On each axis, the nearest place is either in line with the ideal one or right next to an
        // obstacle or an edge. The extra pixel guards against rounding.
        let reach_x = ideal.width / 2.0 + 1.0;
        let reach_y = ideal.height / 2.0 + 1.0;
        let mut xs = vec![ideal.x, MARGIN + reach_x, self.view_width - MARGIN - reach_x];
        let mut ys = vec![ideal.y, MARGIN + reach_y, self.view_height - MARGIN - reach_y];
        for other in self.rects.iter().chain(extra) {
            let dx = other.width / 2.0 + GAP + reach_x;
            let dy = other.height / 2.0 + GAP + reach_y;
            xs.extend_from_slice(&[other.x - dx, other.x + dx]);
            ys.extend_from_slice(&[other.y - dy, other.y + dy]);
        }

        let mut nearest = None;
        let mut nearest_distance = f64::INFINITY;
        for &x in &xs {
            for &y in &ys {
                let place = Rect { x, y, ..ideal };
                let distance = (x - ideal.x).abs() + (y - ideal.y).abs();
                if distance < nearest_distance
                    && self.has_room_for(&place)
                    && !extra.iter().any(|other| place.crowds(other, GAP))
                {
                    nearest = Some(place);
                    nearest_distance = distance;
                }
            }
        }
        nearest
    }
}
