//! The bar below the cluster or the blackboard while it shows a practice problem.

use kvorum_practice::Variable;
use yew::{Html, html};

use super::button;
use crate::model::AppState;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::features::practice::state::round::Attempt;
use crate::ui::session::Session;

/// Shows the student's node and its variables, with buttons that deliver the problem's message and
/// return to the problem.
#[inline(never)]
pub(crate) fn watch_bar(state: &AppState, session: &Session) -> Html {
    let node = state.practice.attempt().and_then(Attempt::node);
    let introduction = match node {
        Some(node) => format!("You are {node}."),
        None => "These are the logs from your practice problem.".to_string(),
    };

    let cluster = state.playground.cluster();
    let variables = state.practice.attempt().and_then(|attempt| attempt.problem.variables(cluster));

    // The primary button is the student's next step.
    let can_deliver = state.can_deliver_watched_message();
    let deliver_class = if can_deliver { "button primary" } else { "button" };
    let back_class = if can_deliver { "button" } else { "button primary" };

    html! {
        <section class="practice-watch row" aria-label="Practice problem">
            <p>{ introduction }</p>
            if let Some(variables) = variables {
                <dl translate="no">{ for variables.iter().map(variable_item) }</dl>
            }
            <button
                type="button"
                class={deliver_class}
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

/// A variable's name and value, or its old and new values if it has changed.
fn variable_item(Variable { name, before, now }: &Variable) -> Html {
    let has_changed = before != now;
    let value = if has_changed { format!("{before} → {now}") } else { now.clone() };

    html! { <div data-changed={has_changed.then_some("")}><dt>{ name }</dt><dd>{ value }</dd></div> }
}
