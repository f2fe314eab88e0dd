//! The blackboard, which takes the place of the cluster's logs: a text, its squares, and the three
//! answers.

mod answers;
pub(crate) mod played;
mod squares;
pub(crate) mod state;

use std::rc::Rc;

use kvorum_board::{Draft, Explanation, FIGURES, Figure, Mistake};
use kvorum_render::format::address::BoardLink;
use yew::{Callback, Html, Properties, component, html, use_memo, use_state};

use crate::features::blackboard::state::{Blackboard, BoardEvent, BoardView, POSSIBLE_ANSWER};
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_button};
use crate::ui::widgets::events::{field_value, switch_off, toggle};
use crate::ui::widgets::link::{Audience, Link};
use crate::ui::widgets::text::marked_text::problem_alert;
use answers::Answers;
use squares::{Marks, fixed_squares, squares};

/// The most lines that the text field shows.
const MAX_TEXT_ROWS: usize = 4;

const TEXT_LABEL: &str = "Enter the terms in each node's log. Separate nodes with / or a new line, \
    and use - for an empty log.";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) board: BoardView,
}

#[component]
pub(crate) fn BlackboardView(props: &Props) -> Html {
    let Props { session, board: BoardView { text, hidden, entry } } = props;
    let read = use_memo(text.clone(), |text| read(text));
    let (draft, explanation) = (&read.0, read.1.as_ref());
    let on_type = session.sender().reform(BoardEvent::Type);
    let marks = Marks {
        mistake: explanation.err(),
        explanation: explanation.ok().map(Rc::as_ref),
        hidden: *hidden,
    };
    // While the first answer is hidden, a disabled button would give it away.
    let lacks_history =
        explanation.is_ok_and(|explanation| explanation.is_possible() != Some(true));
    let is_blocked = explanation.is_err() || (lacks_history && !hidden[POSSIBLE_ANSWER]);
    let shows_link = use_state(|| false);
    let rows = text.lines().count().clamp(1, MAX_TEXT_ROWS);
    html! {
        <div class="blackboard">
            <div class="board-logs">
                <label class="field" for="board-text">
                    <span>{ TEXT_LABEL }</span>
                    <textarea
                        id="board-text"
                        rows={rows.to_string()}
                        value={text.clone()}
                        oninput={on_type.reform(field_value)}
                        spellcheck="false"
                        autocapitalize="off"
                        translate="no"
                        aria-invalid={explanation.is_err().to_string()}
                    />
                </label>
                { problem_alert(explanation.err().map(|mistake| mistake.sentence.as_str())) }
                <p class="quiet" hidden={draft.skipped.is_empty()}>{ draft.skipped_sentence() }</p>
                { squares(draft, &marks, &on_type) }
                { buttons(session, *hidden, is_blocked, toggle(&shows_link)) }
            </div>
            <Answers
                session={session.clone()}
                explanation={explanation.ok().cloned()}
                hidden={*hidden}
                entry={entry.clone()}
            />
            if *shows_link { { link_dialog(text, *hidden == [true; 3], &switch_off(&shows_link)) } }
        </div>
    }
}

fn buttons(
    session: &Session,
    hidden: [bool; 3],
    is_blocked: bool,
    on_link: Callback<yew::MouseEvent>,
) -> Html {
    let hides = hidden.contains(&false);
    html! {
        <div class="row">
            <button
                type="button"
                class="button primary"
                disabled={is_blocked}
                onclick={session.on_click(BoardEvent::LoadIntoCluster)}
                title="Create a paused cluster with exactly these logs"
            >
                { "Load into a cluster" }
            </button>
            <button
                type="button"
                class="button"
                disabled={is_blocked}
                onclick={session.on_click(BoardEvent::StartWalkthrough(None))}
                title="Step through a history that leads to these logs, one term at a time"
            >
                { "How did this happen?" }
            </button>
            <button type="button" class="button" aria-haspopup="dialog" onclick={on_link}>
                { "Link to this board…" }
            </button>
            <button
                type="button"
                class="button"
                onclick={session.on_click(BoardEvent::Hide([hides; 3]))}
            >
                { if hides { "Hide answers" } else { "Reveal answers" } }
            </button>
        </div>
    }
}

fn read(text: &str) -> (Draft, Result<Rc<Explanation>, Mistake>) {
    let draft = Draft::parse(text);
    let explanation = draft.board().map(|board| Rc::new(board.explain()));
    (draft, explanation)
}

#[derive(Properties, PartialEq)]
pub(crate) struct FollowedProps {
    pub(crate) board: BoardView,
}

/// The host's board on a phone or in the projector's window, with the answers that are revealed.
#[component]
pub(crate) fn FollowedBoard(props: &FollowedProps) -> Html {
    let BoardView { text, hidden, entry } = &props.board;
    let read = use_memo(text.clone(), |text| read(text));
    let explanation = read.1.as_ref().ok().cloned();
    let marks = Marks { mistake: None, explanation: explanation.as_deref(), hidden: *hidden };
    let squares = fixed_squares(&read.0, &marks);
    html! {
        <div
            class="blackboard followed"
            tabindex="0"
            role="group"
            aria-label="The host's blackboard"
        >
            <div class="board-logs">{ squares }</div>
            <Answers {explanation} hidden={*hidden} entry={entry.clone()} />
        </div>
    }
}

fn link_dialog(text: &str, is_exercise: bool, on_close: &Callback<()>) -> Html {
    let target = BoardLink { logs: text.to_string(), hides_answers: is_exercise }.to_query();
    let audience = Audience::Anybody { title: "Blackboard".to_string() };
    html! {
        <Dialog class="dialog share" title="Link to this board" {on_close}>
            <div class="dialog-head">
                <h2>{ "Link to this board" }</h2>
                { close_button(on_close) }
            </div>
            <Link
                id="board-link"
                label={if is_exercise { "Link (answers hidden)" } else { "Link" }}
                {target}
                {audience}
                file="board.txt"
            />
        </Dialog>
    }
}

/// The buttons above the logs, of the cluster or of the board.
pub(crate) fn tools(session: &Session, board: &Blackboard, is_open: bool) -> Html {
    let (words, event) = if is_open {
        ("Cluster logs", BoardEvent::Close)
    } else {
        ("Enter your own logs…", BoardEvent::Open)
    };
    let figure = |(place, figure): (usize, &Figure)| {
        html! {
            <button
                type="button"
                class="button"
                title={figure.about}
                onclick={session.on_click(BoardEvent::Figure(place))}
            >
                { figure.name }
            </button>
        }
    };
    html! {
        <div class="row board-tools" role="group" aria-label="Blackboard">
            <button type="button" class="button" onclick={session.on_click(event)}>
                { words }
            </button>
            { for FIGURES.iter().enumerate().map(figure) }
            <small>{ "Exercise:" }</small>
            <button
                type="button"
                class="button"
                title="Generate a short random exercise with the answers hidden"
                onclick={session.on_click(BoardEvent::Exercise)}
            >
                { "Another one" }
            </button>
            if let Some(typed) = board.replaced_text().filter(|_| is_open) {
                <button
                    type="button"
                    class="button"
                    onclick={session.on_click(BoardEvent::Type(typed.into()))}
                >
                    { "Back to my logs" }
                </button>
            }
        </div>
    }
}
