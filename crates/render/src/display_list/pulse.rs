//! Shapes a leader's pulse, which spreads out from its card and fades until the next heartbeat.

use kvorum_playground::view::Pulse;
use kvorum_raft::NodeId;

use super::Paint;
use crate::geometry::layout::{Density, Layout, Rect};
use crate::geometry::signs::Color;

// Lengths are in pixels.
const CARD_RADIUS: f64 = 12.0;
const REACH: f64 = 20.0;
const REACH_ON_SMALL_CARDS: f64 = 10.0;

/// The share of its reach that a pulse already covers when it starts.
const INITIAL_SPREAD: f64 = 0.25;
const INITIAL_OPACITY: f64 = 0.34;

/// The widths of a pulse's bands, relative to the widest. They overlap next to the card, which makes
/// the pulse strongest there.
const BANDS: [f64; 2] = [1.0, 0.5];

/// A translucent border around a card.
#[derive(Clone, Copy, Debug)]
pub struct Band {
    /// The rounded rectangle that runs along the middle of the border.
    pub outline: Rect,
    pub radius: f64,
    pub width: f64,
    pub paint: Paint,
    pub opacity: f64,
}

/// The bands that draw these pulses. Only the current `leader` is gold, so an old leader pulses in
/// its term's color.
pub fn bands(pulses: &[Pulse], layout: &Layout, leader: Option<NodeId>) -> Vec<Band> {
    let reach = if layout.density == Density::Full { REACH } else { REACH_ON_SMALL_CARDS };

    let mut bands = Vec::new();
    for pulse in pulses {
        let Some(card) = layout.node(pulse.node) else { continue };
        let paint =
            if leader == Some(pulse.node) { Color::Leader.into() } else { Paint::Term(pulse.term) };

        // The pulse spreads quickly at first and then slows down, like a ripple.
        let remaining = 1.0 - f64::from(pulse.progress);
        let spread = 1.0 - (1.0 - INITIAL_SPREAD) * remaining * remaining * remaining;
        let opacity = INITIAL_OPACITY * remaining;

        for share in BANDS {
            let width = reach * spread * share;
            let outline = Rect { width: card.width + width, height: card.height + width, ..*card };
            bands.push(Band { outline, radius: CARD_RADIUS + width / 2.0, width, paint, opacity });
        }
    }
    bands
}
