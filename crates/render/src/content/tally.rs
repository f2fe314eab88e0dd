//! How a card presents its count of votes or copies, as in "●●○○○ 2 of 5".

use kvorum_playground::director::{Tally, TallyKind};
use kvorum_playground::view::{NodeView, RoleView, Status};

use crate::format::words::votes_and_voters;
use crate::geometry::layout::Density;

/// Nobody can count more dots than this at a glance.
const MAX_DOTS: usize = 9;

// Estimated widths in pixels, for deciding what fits without measuring any text.
const MIN_DOT_PITCH: f64 = 8.0;
const CHAR_WIDTH: f64 = 7.0;

/// The dot that stands for one voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TallyDot {
    /// The node has counted this vote or copy.
    Counted,
    /// The vote or copy exists, but the node hasn't heard about it yet.
    Unheard,
    Missing,
}

/// As much of a tally as fits on a card.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CardTally {
    /// One dot per voter, or none if they don't all fit.
    pub dots: Vec<TallyDot>,
    /// The count, such as "2 of 5". It's empty if only the dots fit.
    pub label: String,
}

impl CardTally {
    /// Fits a tally on a card. The dots get their room first, and the count gets what's left. If
    /// there are too many dots or they don't fit, only the count is shown.
    pub fn new(tally: Tally, density: Density, card_width: f64) -> Self {
        // The tally shares its line with the timer and the term, or with the role and the term.
        let reserved_width = match density {
            Density::Full => 118.0,
            Density::Narrow => 88.0,
            Density::Brief | Density::Compact => 40.0,
        };
        let width = card_width - reserved_width;

        let dots_width = tally.of as f64 * MIN_DOT_PITCH;
        if tally.of > MAX_DOTS || dots_width > width {
            let label = label(tally, width).unwrap_or_else(|| fraction(tally));
            return Self { dots: Vec::new(), label };
        }

        let dots = (1..=tally.of).map(|number| dot(tally, number)).collect();
        Self { dots, label: label_beside_dots(tally, width - dots_width) }
    }
}

/// The votes or pre-votes that a running candidate has counted, taken from its own view. Unlike the
/// director's tallies, this is also available for a real cluster and for another branch.
pub fn candidate_tally(node: &NodeView) -> Option<Tally> {
    if node.status != Status::Running {
        return None;
    }
    let (_, needed) = node.votes?;
    let (count, voters) = votes_and_voters(node)?;
    Some(Tally { node: node.id, kind: TallyKind::Votes, count, unheard: 0, needed, of: voters })
}

/// Describes a tally in full, for a tooltip or a screen reader.
pub fn tally_description(tally: Tally, role: Option<RoleView>) -> String {
    let unit = match tally.kind {
        TallyKind::Votes if role == Some(RoleView::PreCandidate) => "pre-votes",
        TallyKind::Votes => "votes",
        TallyKind::Copies(_) => "copies confirmed",
    };
    let majority = if tally.is_reached() { ", a majority" } else { "" };
    format!("{} of {} {unit}{majority}", tally.count, tally.of)
}

/// One of the dots, which are numbered from 1.
fn dot(tally: Tally, number: usize) -> TallyDot {
    if number <= tally.count {
        TallyDot::Counted
    } else if number <= tally.count + tally.unheard {
        TallyDot::Unheard
    } else {
        TallyDot::Missing
    }
}

/// The count next to the dots. They already show the total, so a leader uses the room to say that
/// it's counting copies rather than votes.
fn label_beside_dots(tally: Tally, width: f64) -> String {
    const MIN_WIDTH_FOR_COPIES: f64 = 80.0;

    match (tally.kind, tally.count) {
        (TallyKind::Copies(_), 1) if width >= MIN_WIDTH_FOR_COPIES => "1 copy".to_string(),
        (TallyKind::Copies(_), count) if width >= MIN_WIDTH_FOR_COPIES => format!("{count} copies"),
        _ => label(tally, width).unwrap_or_default(),
    }
}

/// The longest form of the count that fits. It's measured for a full tally, so that the form
/// doesn't change as the count grows.
fn label(tally: Tally, width: f64) -> Option<String> {
    let digits = 2 * tally.of.to_string().len();
    let fits = |words: &str| (digits + words.len()) as f64 * CHAR_WIDTH <= width;

    if tally.kind != TallyKind::Votes && fits(" of  copies") {
        Some(format!("{} of {} copies", tally.count, tally.of))
    } else if fits(" of ") {
        Some(format!("{} of {}", tally.count, tally.of))
    } else if fits("/") {
        Some(fraction(tally))
    } else {
        None
    }
}

fn fraction(tally: Tally) -> String {
    format!("{}/{}", tally.count, tally.of)
}

#[cfg(test)]
mod tests {
    use kvorum_raft::{Index, NodeId};

    use super::*;

    /// Draws a tally in which two voters are counted and a third hasn't been heard from.
    fn draw_tally(kind: TallyKind, voters: usize, density: Density, card_width: f64) -> String {
        let needed = voters / 2 + 1;
        let tally = Tally { node: NodeId(1), kind, count: 2, unheard: 1, needed, of: voters };
        let CardTally { dots, label } = CardTally::new(tally, density, card_width);

        let symbol = |dot| match dot {
            TallyDot::Counted => '●',
            TallyDot::Unheard => '◐',
            TallyDot::Missing => '○',
        };
        format!("{} {label}", String::from_iter(dots.into_iter().map(symbol))).trim().to_string()
    }

    #[test]
    fn a_narrower_card_shortens_the_count_before_it_drops_the_dots() {
        assert_eq!(draw_tally(TallyKind::Votes, 5, Density::Full, 200.0), "●●◐○○ 2 of 5");
        assert_eq!(draw_tally(TallyKind::Votes, 5, Density::Narrow, 152.0), "●●◐○○ 2/5");
        assert_eq!(draw_tally(TallyKind::Votes, 5, Density::Narrow, 128.0), "●●◐○○");
        assert_eq!(draw_tally(TallyKind::Votes, 5, Density::Compact, 45.0), "2/5");
    }

    #[test]
    fn a_large_cluster_gets_a_count_without_dots() {
        assert_eq!(draw_tally(TallyKind::Votes, 15, Density::Full, 280.0), "2 of 15");
    }

    #[test]
    fn a_wide_card_says_that_it_counts_copies() {
        let copies = TallyKind::Copies(Index::after(None));

        assert_eq!(draw_tally(copies, 5, Density::Full, 256.0), "●●◐○○ 2 copies");
        assert_eq!(draw_tally(copies, 15, Density::Full, 256.0), "2 of 15 copies");
    }
}
