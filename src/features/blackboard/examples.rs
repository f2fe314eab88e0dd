//! The buttons that put ready-made logs on the blackboard.

use kvorum_board::{FIGURES, Figure};
use yew::{Html, html};

use crate::model::features::blackboard::state::BoardEvent;
use crate::ui::session::Session;

/// The row above the cluster's logs, which leads to the blackboard.
pub(crate) fn open_buttons(session: &Session) -> Html {
    let on_open = session.on_click(BoardEvent::Open);
    html! {
        <div class="row board-tools" role="group" aria-label="Blackboard">
            <button type="button" class="button compact" onclick={on_open}>
                { "Enter your own logs…" }
            </button>
            { example_buttons(session) }
        </div>
    }
}

/// The row on the blackboard. `replaced_text` is what the user had typed before choosing an example.
pub(super) fn examples(replaced_text: Option<&str>, session: &Session) -> Html {
    html! {
        <div class="row" role="group" aria-label="Examples">
            <b>{ "Examples" }</b>
            { example_buttons(session) }
            if let Some(text) = replaced_text {
                <button
                    type="button"
                    class="button compact"
                    onclick={session.on_click(BoardEvent::Type(text.into()))}
                >
                    { "Back to my logs" }
                </button>
            }
        </div>
    }
}

fn example_buttons(session: &Session) -> Html {
    let button = |label: &'static str, title: &'static str, event: BoardEvent| {
        let onclick = session.on_click(event);
        html! {
            <button type="button" class="button compact text underlined" {title} {onclick}>
                { label }
            </button>
        }
    };
    let figure_button = |(index, figure): (usize, &Figure)| {
        button(figure.name, figure.about, BoardEvent::Figure(index))
    };
    let exercise_title = "Generate a short random exercise with the answers hidden";

    html! {
        <>
            { for FIGURES.iter().enumerate().map(figure_button) }
            { button("Random exercise", exercise_title, BoardEvent::Exercise) }
        </>
    }
}
