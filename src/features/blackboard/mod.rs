//! The blackboard, where users enter logs of their own and get answers to three questions about
//! them. It takes the place of the cluster's logs in the *Logs* view.
//!
//! The logs are stored only as text. The squares are drawn from that text, and editing a square
//! rewrites it.

mod answers;
pub(crate) mod examples;
pub(crate) mod played;
mod squares;

use std::rc::Rc;

use kvorum_board::{Draft, Explanation, Mistake};
use kvorum_render::format::address::BoardLink;
use yew::{Callback, Html, MouseEvent, Properties, component, html, use_memo, use_state};

use self::answers::Answers;
use self::examples::examples;
use self::squares::{Marks, editable_squares, read_only_squares};
use crate::features::shared::link::{Audience, Link};
use crate::model::features::blackboard::state::{BoardEvent, BoardView, POSSIBLE_ANSWER};
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::dialog::Dialog;
use crate::ui::widgets::events::{field_value, set_false, toggle};
use crate::ui::widgets::text::marked_text::problem_alert;

/// The most lines that the text field shows.
const MAX_TEXT_ROWS: usize = 4;

const TEXT_LABEL: &str = "Enter the terms in each node's log. Separate nodes with / or a new line, \
    and use - for an empty log.";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) board: BoardView,
}

struct ParsedBoard {
    /// As much of the text as could be read, even if it has a mistake.
    draft: Draft,
    explanation: Result<Rc<Explanation>, Mistake>,
}

impl ParsedBoard {
    fn new(text: &str) -> Self {
        let draft = Draft::parse(text);
        let explanation = draft.board().map(|board| Rc::new(board.explain()));
        Self { draft, explanation }
    }

    /// Whether to enable the buttons that need a history which leads to these logs.
    fn offers_history(&self, hidden: [bool; 3]) -> bool {
        let Ok(explanation) = &self.explanation else { return false };

        // While the first answer is hidden, a disabled button would give it away.
        hidden[POSSIBLE_ANSWER] || explanation.is_possible() == Some(true)
    }
}

#[component]
pub(crate) fn BlackboardView(Props { session, board }: &Props) -> Html {
    let BoardView { text, hidden, entry } = board;
    let parsed = use_memo(text.clone(), |text| ParsedBoard::new(text));
    let shows_link = use_state(|| false);

    let draft = &parsed.draft;
    let explanation = parsed.explanation.as_ref().ok().cloned();
    let mistake = parsed.explanation.as_ref().err();
    let marks = Marks { mistake, explanation: explanation.as_deref(), hidden: *hidden };

    let on_type = session.sender().reform(BoardEvent::Type);
    let replaced_text = session.state().blackboard.replaced_text().map(str::to_string);

    html! {
        <div class="blackboard">
            <div class="board-panel panel">
                { title_row(toggle(&shows_link), session) }
                <div class="board-logs group">
                    { editable_squares(draft, &marks, &on_type) }
                    { text_field(text, mistake.is_some(), &on_type) }
                    { problem_alert(mistake.map(|mistake| mistake.sentence.as_str())) }
                    if !draft.skipped.is_empty() {
                        <p class="quiet">{ draft.skipped_sentence() }</p>
                    }
                    { examples(replaced_text.as_deref(), session) }
                </div>
                <Answers
                    session={session.clone()}
                    explanation={explanation.clone()}
                    hidden={*hidden}
                    chosen_entry={entry.clone()}
                />
                { actions(parsed.offers_history(*hidden), *hidden, session) }
            </div>
            if *shows_link { { link_dialog(board, &set_false(&shows_link)) } }
        </div>
    }
}

fn title_row(on_link: Callback<MouseEvent>, session: &Session) -> Html {
    let on_close = session.on_click(BoardEvent::Close);
    html! {
        <div class="board-title row">
            <h2>{ "Blackboard" }</h2>
            <button
                type="button"
                class="button compact text end"
                aria-haspopup="dialog"
                onclick={on_link}
            >
                { "Link to this board…" }
            </button>
            { plain_button("button compact text", "Cluster logs", on_close) }
        </div>
    }
}

fn text_field(text: &str, has_mistake: bool, on_type: &Callback<String>) -> Html {
    let rows = text.lines().count().clamp(1, MAX_TEXT_ROWS);
    html! {
        <label class="field" for="board-text">
            <small>{ TEXT_LABEL }</small>
            <textarea
                id="board-text"
                rows={rows.to_string()}
                value={text.to_string()}
                oninput={on_type.reform(field_value)}
                spellcheck="false"
                autocapitalize="off"
                translate="no"
                aria-invalid={has_mistake.to_string()}
            />
        </label>
    }
}

fn actions(offers_history: bool, hidden: [bool; 3], session: &Session) -> Html {
    let shows_an_answer = hidden.contains(&false);
    html! {
        <div class="board-actions row">
            <button
                type="button"
                class="button primary"
                disabled={!offers_history}
                onclick={session.on_click(BoardEvent::LoadIntoCluster)}
                title="Create a paused cluster with exactly these logs"
            >
                { "Load into a cluster" }
            </button>
            <button
                type="button"
                class="button"
                disabled={!offers_history}
                onclick={session.on_click(BoardEvent::StartWalkthrough(None))}
                title="Step through a history that leads to these logs, one term at a time"
            >
                { "How did this happen?" }
            </button>
            <button
                type="button"
                class="button text end"
                onclick={session.on_click(BoardEvent::Hide([shows_an_answer; 3]))}
            >
                { if shows_an_answer { "Hide answers" } else { "Reveal answers" } }
            </button>
        </div>
    }
}

fn link_dialog(board: &BoardView, on_close: &Callback<()>) -> Html {
    let hides_answers = board.hidden == [true; 3];
    let target = BoardLink { logs: board.text.clone(), hides_answers }.to_query();

    html! {
        <Dialog class="dialog" id="board-link-title" title="Link to this board" {on_close}>
            <Link
                id="board-link"
                label={if hides_answers { "Link (answers hidden)" } else { "Link" }}
                {target}
                audience={Audience::Anybody { title: "Blackboard".to_string() }}
                file="board.txt"
            />
        </Dialog>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct FollowedProps {
    pub(crate) board: BoardView,
}

/// The host's board on a phone or in the projector's window, with the answers that are revealed.
#[component]
pub(crate) fn FollowedBoard(props: &FollowedProps) -> Html {
    let BoardView { text, hidden, entry } = &props.board;
    let parsed = use_memo(text.clone(), |text| ParsedBoard::new(text));

    let explanation = parsed.explanation.as_ref().ok().cloned();
    let marks = Marks { mistake: None, explanation: explanation.as_deref(), hidden: *hidden };
    let squares = read_only_squares(&parsed.draft, &marks);

    html! {
        <div
            class="blackboard followed"
            tabindex="0"
            role="group"
            aria-label="The host's blackboard"
        >
            <div class="board-panel panel">
                <div class="board-logs">{ squares }</div>
                <Answers {explanation} hidden={*hidden} chosen_entry={entry.clone()} />
            </div>
        </div>
    }
}
