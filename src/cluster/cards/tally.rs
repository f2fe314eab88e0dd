//! The badge that counts a candidate's votes or the confirmed copies of a leader's entry.

use kvorum_playground::director::{Tally, TallyKind};
use yew::{Html, html};

const MAX_DOTS: usize = 5;
const MAX_DOTS_ON_WIDE_CARD: usize = 9;

/// A card counts as wide if it's wider than this many pixels.
const WIDE_CARD_THRESHOLD: f64 = 250.0;

/// A badge such as "2 of 5 votes", with a dot for each voter if the card has room for all of them.
pub(super) fn tally_badge(tally: Tally, card_width: f64) -> Html {
    let Tally { count, of: voter_count, .. } = tally;
    let has_majority = tally.is_reached();
    let unit = match tally.kind {
        TallyKind::Votes => " votes",
        TallyKind::Copies(_) => " confirmed",
    };

    let max_dots = if card_width > WIDE_CARD_THRESHOLD { MAX_DOTS_ON_WIDE_CARD } else { MAX_DOTS };
    let dot_count = if voter_count <= max_dots { voter_count } else { 0 };

    html! {
        <span class="card-tally" data-reached={has_majority.then_some("")}>
            { for (1..=dot_count).map(|number| voter_dot(tally, number)) }
            <span translate="no">{ format!("{count} of {voter_count}") }</span>
            <span class="card-word">{ unit }{ has_majority.then_some(" ✓") }</span>
            <span class="hidden">{ has_majority.then_some(" majority") }</span>
        </span>
    }
}

/// One of the tally's dots, numbered from 1. A full dot is a vote or copy that the node has
/// counted, and a half-full dot is one that exists but that the node hasn't heard about yet.
fn voter_dot(tally: Tally, number: usize) -> Html {
    let fill = if number <= tally.count {
        Some("full")
    } else if number <= tally.count + tally.unheard {
        Some("half")
    } else {
        None
    };
    html! { <i data-fill={fill} /> }
}
