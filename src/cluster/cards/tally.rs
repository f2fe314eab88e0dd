//! The count of a candidate's votes, or of the confirmed copies of a leader's entry.

use kvorum_playground::director::{Tally, TallyKind};
use kvorum_playground::view::RoleView;
use kvorum_render::content::{CardTally, TallyDot, tally_description};
use kvorum_render::geometry::layout::Density;
use yew::{Html, html};

/// Shows as much of "●●○○○ 2 of 5" as fits. Screen readers always get the full description.
pub(super) fn tally_label(
    tally: Tally,
    role: Option<RoleView>,
    density: Density,
    card_width: f64,
) -> Html {
    let CardTally { dots, label } = CardTally::new(tally, density, card_width);
    let description = tally_description(tally, role);
    let counts_copies = tally.kind != TallyKind::Votes;

    html! {
        <span
            class="card-tally"
            title={description.clone()}
            data-copies={counts_copies.then_some("")}
            data-reached={tally.is_reached().then_some("")}
        >
            { for dots.into_iter().map(voter_dot) }
            <span class="card-count" aria-hidden="true">{ label }</span>
            <span class="hidden">{ description }</span>
        </span>
    }
}

fn voter_dot(dot: TallyDot) -> Html {
    let fill = match dot {
        TallyDot::Counted => Some("full"),
        TallyDot::Unheard => Some("half"),
        TallyDot::Missing => None,
    };
    html! { <i data-fill={fill} /> }
}
