//! The lecture plans in the *Lessons* dialog, and the button that starts a plan's next part.

use kvorum_course::{LECTURE_PLANS, LecturePlan};
use yew::{Callback, Html, html};

use crate::features::course::buttons::onward_button;
use crate::features::course::summary::PRIMARY;
use crate::model::guide::lecture::PlanPosition;
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;

pub(super) fn plans(on_ask: &Callback<GuideRequest>) -> Html {
    let list = |(plan, LecturePlan { minutes, parts, .. }): (usize, &LecturePlan)| {
        let items = parts.iter().enumerate().map(|(place, part)| {
            let at = PlanPosition { plan, part: place };
            let onclick = on_ask.reform(move |_| GuideRequest::BeginPart(at));
            html! {
                <button type="button" class="menu-item" {onclick}>
                    { part.title() }
                    <small>{ format!(" at minute {}", part.minute) }</small>
                </button>
            }
        });
        html! {
            <details>
                <summary>{ format!("{minutes}-minute plan") }</summary>
                <p class="quiet">{ "Choose where to start, then press PgDn to advance." }</p>
                <div class="homework-items">{ for items }</div>
            </details>
        }
    };
    html! {
        <section class="homework-menu plans" aria-labelledby="plans-title">
            <h3 id="plans-title">{ "Lectures" }</h3>
            { for LECTURE_PLANS.iter().enumerate().map(list) }
        </section>
    }
}

pub(super) fn next_part_button(next: PlanPosition, session: &Session) -> Html {
    let start = next.get().map_or("Lecture".to_string(), |part| format!("Minute {}", part.minute));
    let label = format!("{start}: {}", next.title());
    onward_button(PRIMARY, &label, session.on_click(GuideRequest::BeginPart(next)))
}
