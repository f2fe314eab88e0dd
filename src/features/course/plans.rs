//! The lecture plans in the *Lessons* dialog, and the button that starts a plan's next part.

use kvorum_course::{LECTURE_PLANS, LecturePlan};
use yew::{Callback, Html, html};

use crate::features::course::buttons::PRIMARY_CLASS;
use crate::model::guide::lecture::PlanPosition;
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;

/// Renders the *Lectures* section, which lists every plan.
pub(super) fn lecture_plans(on_request: &Callback<GuideRequest>) -> Html {
    let plans = LECTURE_PLANS.iter().enumerate();
    html! {
        <section class="homework-menu plans" aria-labelledby="plans-title">
            <h3 id="plans-title">{ "Lectures" }</h3>
            { for plans.map(|(index, plan)| plan_details(index, plan, on_request)) }
        </section>
    }
}

/// Renders a collapsible list of a plan's parts. The teacher can start at any of them.
fn plan_details(
    plan_index: usize,
    plan: &LecturePlan,
    on_request: &Callback<GuideRequest>,
) -> Html {
    let part_buttons = plan.parts.iter().enumerate().map(|(part_index, part)| {
        let position = PlanPosition { plan: plan_index, part: part_index };
        let onclick = on_request.reform(move |_| GuideRequest::BeginPart(position));
        html! {
            <button type="button" class="menu-item" {onclick}>
                { part.title() }
                <small>{ format!(" at minute {}", part.start_minute) }</small>
            </button>
        }
    });

    html! {
        <details>
            <summary>{ plan.title() }</summary>
            <p class="quiet">{ "Choose where to start, then press PgDn to advance." }</p>
            <div class="homework-items">{ for part_buttons }</div>
        </details>
    }
}

/// Renders the button that continues a lecture with the part at `next`.
pub(super) fn next_part_button(next: PlanPosition, session: &Session) -> Html {
    let prefix = match next.get() {
        Some(part) => format!("Minute {}", part.start_minute),
        None => "Lecture".to_string(),
    };
    let label = format!("{prefix}: {}", next.title());
    plain_button(PRIMARY_CLASS, &label, session.on_click(GuideRequest::BeginPart(next)))
}
