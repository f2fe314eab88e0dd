//! The bar below the cluster or the blackboard while it shows a practice problem.

use yew::{Html, html};

use super::button;
use crate::model::Page;
use crate::model::practice::PracticeEvent;
use crate::model::practice::round::Attempt;
use crate::state::session::Session;

#[inline(never)]
pub(crate) fn watch_bar(page: &Page, session: &Session) -> Html {
    let node = page.practice.attempt().and_then(Attempt::node);
    let can_deliver = page.can_deliver_watched_message();
    let text = match node {
        Some(node) if can_deliver => format!("In this problem, you are {node}."),
        Some(node) => format!("Compare what {node} did with your answer."),
        None => "These are the logs from your practice problem.".to_string(),
    };
    let back_class = if can_deliver { "button" } else { "button primary" };
    html! {
        <section class="practice-watch" aria-label="Practice problem">
            <p>{ text }</p>
            <button
                type="button"
                class={if can_deliver { "button primary" } else { "button" }}
                hidden={node.is_none()}
                disabled={!can_deliver}
                onclick={session.on_click(PracticeEvent::Deliver)}
            >
                { "Deliver the message" }
            </button>
            { button("Back to the problem", back_class, PracticeEvent::Continue, session) }
        </section>
    }
}
