//! The card for one problem: its statement, the form for the answer, the feedback, and the buttons.

use kvorum_practice::Outcome;
use yew::{Html, Properties, SubmitEvent, component, html, use_state_eq};

use super::fields::Editor;
use super::link_dialog::LinkDialog;
use super::messages::messages;
use super::{actions, answer, feedback, review};
use crate::model::features::practice::state::PracticeEvent;
use crate::model::features::practice::state::round::{Attempt, Round};
use crate::ui::session::Session;
use crate::ui::widgets::events::{set_false, toggle};

/// Lets the *Check answer* button submit the form from outside it.
pub(super) const FORM_ID: &str = "practice-form";

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    pub(super) round: Round,
    pub(super) can_watch: bool,
}

#[component]
pub(super) fn ProblemView(Props { session, round, can_watch }: &Props) -> Html {
    let is_link_dialog_open = use_state_eq(|| false);
    let Some(attempt) = &round.attempt else { return Html::default() };

    let missing_input_prompt = match &attempt.outcome {
        Some(Outcome::Incomplete(prompt)) => Some(prompt),
        Some(Outcome::Checked(_)) | None => None,
    };

    let watch_button = match round.watch() {
        Some(watch) if *can_watch => Some(actions::watch_button(watch, session)),
        _ => None,
    };
    let buttons = match &round.review {
        Some(review) => review::navigation(review, round.position(), watch_button, session),
        None => actions::buttons(round, watch_button, toggle(&is_link_dialog_open), session),
    };

    html! {
        <div class="practice-card practice-problem panel">
            { form(attempt, session) }
            { attempt.feedback().map(feedback::section) }
            <div class="practice-foot group">
                <p class="problem" role="alert">{ missing_input_prompt }</p>
                { buttons }
            </div>
            if *is_link_dialog_open {
                <LinkDialog
                    problem={attempt.problem.id()}
                    source={round.source}
                    on_close={set_false(&is_link_dialog_open)}
                />
            }
        </div>
    }
}

/// The problem's statement and the inputs for the answer, which are disabled once it's checked.
fn form(attempt: &Attempt, session: &Session) -> Html {
    let statement = attempt.problem.statement();
    let question = attempt.problem.question();
    let editor = Editor::new(session, attempt.feedback());

    let onsubmit = session.sender().reform(|event: SubmitEvent| {
        event.prevent_default();
        PracticeEvent::Check
    });

    html! {
        <form id={FORM_ID} class="stack" novalidate=true {onsubmit}>
            <h2 id="practice-heading" tabindex="-1">
                <b>{ &statement.lead }</b>
                { format!(" {} {}", statement.situation, statement.task) }
            </h2>
            { answer::given_state(question) }
            { messages(question, &statement.messages) }
            <fieldset class="practice-answer stack" disabled={attempt.feedback().is_some()}>
                <legend class="quiet">{ statement.instructions }</legend>
                { answer::inputs(question, &attempt.response, &editor) }
            </fieldset>
        </form>
    }
}
