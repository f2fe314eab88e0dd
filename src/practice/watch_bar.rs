//! The bar below the cluster or the blackboard while it shows a practice problem.

use kvorum_practice::Watch;
use yew::{Html, html};

use super::button;
use crate::model::Page;
use crate::model::practice::PracticeEvent;
use crate::state::session::Session;

#[inline(never)]
pub(crate) fn watch_bar(page: &Page, session: &Session) -> Html {
    let attempt = page.practice.round.as_ref().and_then(|round| round.attempt.as_ref());
    let Some(problem) = attempt.map(|attempt| &attempt.problem) else { return Html::default() };
    let can_deliver = page.can_deliver_watched_message();
    let has_message = matches!(problem.watch(), Watch::Run { .. });
    let text = match problem.statement().messages.last() {
        _ if !has_message => "These are the logs from your practice problem.".to_string(),
        Some(message) if can_deliver => format!("{} is on its way.", message.title),
        _ => "Compare the cluster with your answer.".to_string(),
    };
    let back_class = if can_deliver { "button" } else { "button primary" };
    html! {
        <section class="practice-watch" aria-label="Practice problem">
            <p>{ text }</p>
            <button
                type="button"
                class={if can_deliver { "button primary" } else { "button" }}
                hidden={!has_message}
                disabled={!can_deliver}
                onclick={session.on_click(PracticeEvent::Deliver)}
            >
                { "Deliver the message" }
            </button>
            { button("Back to the problem", back_class, PracticeEvent::Continue, session) }
        </section>
    }
}
