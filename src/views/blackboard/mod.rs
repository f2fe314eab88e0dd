//! The blackboard, which takes the place of the cluster's logs: a text, its squares, and the three answers.

mod answers;
mod squares;

use std::rc::Rc;

use kvorum_board::{Draft, FIGURES, Figure};
use kvorum_render::format::address::parameter_value;
use yew::{Callback, Html, Properties, component, html, use_memo, use_state};

use crate::browser::page;
use crate::model::blackboard::{Blackboard, BoardEvent, GUESS_PARAMETER, LOGS_PARAMETER};
use crate::state::session::Session;
use crate::widgets::dialog::{Dialog, close_button};
use crate::widgets::events::{field_value, switch_off, toggle};
use crate::widgets::link::Link;
use crate::widgets::text::marked_text::problem_alert;
use answers::Answers;
use squares::{Marks, squares};

/// The most lines that the text field shows.
const MAX_TEXT_ROWS: usize = 4;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) board: Blackboard,
}

#[component]
pub(crate) fn BlackboardView(props: &Props) -> Html {
    let Props { session, board: Blackboard { text, hidden, .. } } = props;
    let read = use_memo(text.clone(), |text| {
        let draft = Draft::parse(text);
        let explanation = draft.board().map(|board| Rc::new(board.explain()));
        (draft, explanation)
    });
    let (draft, explanation) = (&read.0, read.1.as_ref());
    let on_type = session.sender().reform(BoardEvent::Type);
    let marks = Marks {
        mistake: explanation.err(),
        explanation: explanation.ok().map(|it| &**it),
        hidden: *hidden,
    };
    // While the first answer is hidden, a disabled button would give it away.
    let is_blocked = explanation.is_err()
        || explanation.is_ok_and(|it| it.is_possible() != Some(true) && !hidden[0]);
    let hides = hidden.contains(&false);
    let shows_link = use_state(|| false);
    let rows = text.lines().count().clamp(1, MAX_TEXT_ROWS);
    html! {
        <div class="blackboard">
            <div class="board-logs">
                <label class="field" for="board-text">
                    <span>{ "The terms in each log. Put / or a new line between the nodes; - is an empty log." }</span>
                    <textarea id="board-text" rows={rows.to_string()} value={text.clone()} oninput={on_type.reform(field_value)}
                        spellcheck="false" autocapitalize="off" translate="no" aria-invalid={explanation.is_err().to_string()} />
                </label>
                { problem_alert(explanation.err().map(|mistake| mistake.sentence.as_str())) }
                { squares(draft, &marks, &on_type) }
                <div class="row">
                    <button type="button" class="button primary" disabled={is_blocked} onclick={session.on_click(BoardEvent::Stage)}
                        title="A paused cluster with exactly these logs">{ "Put it on the stage" }</button>
                    <button type="button" class="button" disabled={is_blocked} onclick={session.on_click(BoardEvent::Tell(None))}
                        title="Plays the history, one term in each step">{ "How did this happen?" }</button>
                    <button type="button" class="button" aria-haspopup="dialog" onclick={toggle(&shows_link)}>{ "Link to this board…" }</button>
                    <button type="button" class="button" onclick={session.on_click(BoardEvent::Hide([hides; 3]))}>
                        { if hides { "Hide answers" } else { "Reveal answers" } }
                    </button>
                </div>
            </div>
            <Answers session={session.clone()} explanation={explanation.ok().cloned()} hidden={*hidden} />
            if *shows_link { { link_dialog(text, *hidden == [true; 3], &switch_off(&shows_link)) } }
        </div>
    }
}

fn link_dialog(text: &str, is_exercise: bool, on_close: &Callback<()>) -> Html {
    let guess = if is_exercise { format!("&{GUESS_PARAMETER}") } else { String::new() };
    let link = format!("{}?{LOGS_PARAMETER}={}{guess}", page::address(), parameter_value(text));
    html! {
        <Dialog class="dialog small" title="Link to this board" {on_close}>
            <div class="dialog-head"><h2>{ "Link to this board" }</h2>{ close_button(on_close) }</div>
            <Link id="board-link" label={if is_exercise { "The link, with the answers hidden" } else { "The link" }} {link} file="board.txt" />
        </Dialog>
    }
}

/// Stands beside the logs of a talk about the board.
pub(crate) fn way_back(session: &Session) -> Html {
    html! {
        <div class="board-back">
            <button type="button" class="button" onclick={session.on_click(BoardEvent::Open)}>{ "Back to the blackboard" }</button>
            <p class="quiet">{ "A square is filled once its node knows that the entry is committed. A restarted node has to learn that again." }</p>
        </div>
    }
}

/// The buttons above the logs, of the cluster or of the board.
pub(crate) fn tools(session: &Session, board: &Blackboard, is_open: bool) -> Html {
    let (words, event) = match is_open {
        true => ("The cluster’s logs", BoardEvent::Close),
        false => ("Type logs…", BoardEvent::Open),
    };
    let figure = |(place, figure): (usize, &Figure)| {
        html! { <button type="button" class="button" title={figure.about} onclick={session.on_click(BoardEvent::Figure(place))}>{ figure.name }</button> }
    };
    html! {
        <div class="row board-tools" role="group" aria-label="Blackboard">
            <button type="button" class="button" onclick={session.on_click(event)}>{ words }</button>
            { for FIGURES.iter().enumerate().map(figure) }
            <small>{ "Exercise:" }</small>
            <button type="button" class="button" title="A small random exercise, with its answers hidden"
                onclick={session.on_click(BoardEvent::Exercise)}>{ "Another one" }</button>
            if let Some(typed) = board.replaced_text().filter(|_| is_open) {
                <button type="button" class="button" onclick={session.on_click(BoardEvent::Type(typed.into()))}>{ "Back to my logs" }</button>
            }
        </div>
    }
}
