//! The places of cards on a ring that fills the stage, with equal gaps between neighbors.

use crate::geometry::Point;
use crate::geometry::layout::{MARGIN, Rect};

/// Each card lets the ring reach this much farther to either side, as far as the stage allows.
const WIDTH_PER_CARD: f64 = 88.0;

/// A gap to the user above this length does not take room from the gaps between the cards.
const MAX_USER_GAP: f64 = 96.0;

/// The right half of a superellipse with the radius 1, from top to bottom. It approaches a square
/// as its power grows.
pub(super) struct Curve(Vec<Point>);

impl Curve {
    const SAMPLES: u32 = 360;

    pub(super) fn new(power: f64) -> Self {
        let sample = |number: u32| {
            let part = f64::from(number) / f64::from(Self::SAMPLES);
            let (sin, cos) = (part * std::f64::consts::PI).sin_cos();
            let far = (sin.abs().powf(power) + cos.abs().powf(power)).powf(-1.0 / power);
            (far * sin, far * cos)
        };
        Self((0..=Self::SAMPLES).map(sample).collect())
    }
}

pub(super) struct CardRing {
    pub(super) width: f64,
    pub(super) height: f64,
    pub(super) count: usize,
    pub(super) card: (f64, f64),
    pub(super) min_gap: f64,
    /// The user's place, if the lowest cards are to leave a gap to it too.
    pub(super) user: Option<Rect>,
}

impl CardRing {
    /// The places clockwise from the top, with the widest gap that they allow. None is at the
    /// middle of the lower edge.
    pub(super) fn places(&self, curve: &Curve) -> Option<Vec<Rect>> {
        let down = (self.height - self.card.1) / 2.0 - MARGIN;
        // Few cards don't move to the far ends of a wide stage.
        let widest = (down * 1.5 + 60.0).max(self.count as f64 * WIDTH_PER_CARD);
        let across = ((self.width - self.card.0) / 2.0 - MARGIN).min(widest);
        if down < 0.0 || across < 0.0 {
            return None;
        }
        let middle = (self.width / 2.0).round();
        let card = |(x, y): &Point| {
            let at = (middle + (x * across).round(), (self.height / 2.0 - y * down).round());
            Rect::around(at.0, at.1, self.card)
        };
        let mirrored = |card: &Rect| Rect { x: 2.0 * middle - card.x, ..*card };
        // Each card takes the first place that leaves the gap to the card before it.
        let right_half = |gap: f64| {
            let mut free = curve.0.iter().map(card);
            let mut cards: Vec<Rect> = free.by_ref().take(self.count % 2).collect();
            while cards.len() < self.count.div_ceil(2) {
                let before = |card: &Rect| cards.last().copied().unwrap_or(mirrored(card));
                cards.push(free.find(|card| card.distance_to(&before(card), 0.0) >= gap)?);
            }
            let has_room = |last: &Rect| {
                let to_user = self.user.map_or(f64::MAX, |user| last.distance_to(&user, 0.0));
                last.distance_to(&mirrored(last), 0.0) >= gap && to_user >= gap.min(MAX_USER_GAP)
            };
            (self.count < 2 || cards.last().is_some_and(has_room)).then_some(cards)
        };
        let (mut gap, mut cards) = (self.min_gap, right_half(self.min_gap)?);
        for step in (0..10).rev().map(|power| f64::from(1 << power)) {
            if let Some(wider) = right_half(gap + step) {
                (gap, cards) = (gap + step, wider);
            }
        }
        let left_half: Vec<Rect> = cards[self.count % 2..].iter().rev().map(mirrored).collect();
        Some([cards, left_half].concat())
    }
}
