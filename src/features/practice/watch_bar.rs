//! The bar below the cluster or the blackboard while it shows a practice problem.

use kvorum_playground::ServedStore;
use kvorum_practice::Variable;
use yew::{Html, html};

use super::button;
use crate::features::practice::state::PracticeEvent;
use crate::features::practice::state::round::Attempt;
use crate::model::AppState;
use crate::ui::session::Session;

#[inline(never)]
pub(crate) fn watch_bar(state: &AppState, session: &Session) -> Html {
    let node = state.practice.attempt().and_then(Attempt::node);
    let can_deliver = state.can_deliver_watched_message();
    let text = match node {
        Some(node) => format!("You are {node}."),
        None => "These are the logs from your practice problem.".to_string(),
    };

    let cluster = state.playground.cluster();
    let variables = state.practice.attempt().and_then(|attempt| attempt.problem.variables(cluster));

    let back_class = if can_deliver { "button" } else { "button primary" };
    html! {
        <section class="practice-watch row" aria-label="Practice problem">
            <p>{ text }</p>
            if let Some(variables) = variables {
                <dl translate="no">{ for variables.iter().map(variable) }</dl>
            }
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

fn variable(Variable { name, before, now }: &Variable) -> Html {
    let has_changed = before != now;
    let value = if has_changed { format!("{before} → {now}") } else { now.clone() };
    html! { <div data-changed={has_changed.then_some("")}><dt>{ name }</dt><dd>{ value }</dd></div> }
}
