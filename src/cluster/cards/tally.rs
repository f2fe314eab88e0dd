//! The badge on which a card counts votes or copies.

use kvorum_playground::director::{Tally, TallyKind};
use yew::{Html, html};

/// It has a dot for each voter if a card of this width has room. A dot is half full while only the
/// voter knows of its vote or copy.
pub(super) fn tally(tally: Tally, width: f64) -> Html {
    let Tally { count, unheard, of, .. } = tally;
    let what = match tally.kind {
        TallyKind::Votes => " votes",
        TallyKind::Copies(_) => " confirmed",
    };
    let dots = if of <= 5 || of <= 9 && width > 250.0 { of } else { 0 };
    let dot = |dot| {
        let fill = if dot <= count { "full" } else { "half" };
        html! { <i data-fill={(dot <= count + unheard).then_some(fill)} /> }
    };
    html! {
        <span class="card-tally" data-reached={tally.is_reached().then_some("")}>
            { for (1..=dots).map(dot) }
            <span translate="no">{ format!("{count} of {of}") }</span>
            <span class="card-word">{ what }{ tally.is_reached().then_some(" ✓") }</span>
            <span class="hidden">{ tally.is_reached().then_some(" majority") }</span>
        </span>
    }
}
