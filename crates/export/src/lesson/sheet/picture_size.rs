//! Sizes a worksheet's pictures so that their text can be read on paper.

use kvorum_playground::view::View;
use kvorum_render::geometry::layout::Layout;
use kvorum_render::geometry::sides;

// Sizes in pixels.
/// A picture is stretched across the page, which is 186 mm wide between the margins of A4 paper. At
/// this width, the smallest text in a picture (10 px) prints at just over 8 pt.
pub(super) const WIDTH: f64 = 650.0;
/// The heights to try. The greatest leaves room for a question and its choices on the same page.
const MIN_HEIGHT: u32 = 270;
const MAX_HEIGHT: u32 = 660;
const HEIGHT_STEP: usize = 15;
/// Narrower cards cut their notes short.
const ROOMY_CARD_WIDTH: f64 = 172.0;

/// The lowest picture whose cards are roomy or, failing that, large enough to show their logs. It's
/// higher than `room` only if the cards couldn't show their logs otherwise.
pub(super) fn cluster_size(view: &View, room: u32) -> (f64, f64) {
    // Any lower, and the cards may cover each other's notes and the messages between them.
    let comfortable_height = match view.nodes.len() {
        0..=2 => MIN_HEIGHT,
        3 => 420,
        _ => 510,
    };
    let has_cards = |height: u32, min_card_width: f64| {
        lay_out(view, f64::from(height)).is_some_and(|layout| {
            !layout.density.is_small()
                && layout.nodes.values().all(|card| card.width >= min_card_width)
        })
    };

    let heights = || (MIN_HEIGHT..=MAX_HEIGHT).step_by(HEIGHT_STEP);
    let comfortable = || heights().filter(|height| (comfortable_height..=room).contains(height));
    let height = comfortable()
        .find(|height| has_cards(*height, ROOMY_CARD_WIDTH))
        .or_else(|| heights().filter(|it| *it <= room && has_cards(*it, 0.0)).last())
        .or_else(|| heights().find(|height| has_cards(*height, 0.0)));
    (WIDTH, f64::from(height.unwrap_or(MAX_HEIGHT)))
}

/// Places the cards, or returns `None` if the sides of a partition can't be moved apart.
fn lay_out(view: &View, height: f64) -> Option<Layout> {
    let nodes: Vec<_> = view.nodes.iter().map(|node| node.id).collect();
    let together = Layout::new(WIDTH, height, &nodes);
    if view.sides.len() > 1 { sides::apart(&together, &view.sides) } else { Some(together) }
}
