//! The badge on which a card counts votes or confirmations up to the majority.

use kvorum_playground::director::{Tally, TallyKind};
use yew::{Html, html};

/// A larger majority has only its numbers.
const MAX_PIPS: usize = 5;

pub(super) fn tally(tally: Tally) -> Html {
    let Tally { count, needed, of, .. } = tally;
    let what = match tally.kind {
        TallyKind::Votes => " votes",
        TallyKind::Confirmations => " confirmed",
    };
    let pips = if needed <= MAX_PIPS { needed } else { 0 };
    html! {
        <span class="card-tally" data-reached={tally.is_reached().then_some("")}>
            { for (1..=pips).map(|pip| html! { <i data-full={(pip <= count).then_some("")} /> }) }
            <span translate="no">{ format!("{count} of {of}") }</span>
            <span class="card-word">{ what }{ tally.is_reached().then_some(" ✓") }</span>
            <span class="hidden">{ tally.is_reached().then_some(" majority") }</span>
        </span>
    }
}
