//! One problem: its statement, the form for the answer, the feedback, and the buttons below them.

use kvorum_practice::{Link, MessageCard, Outcome};
use kvorum_sim::counts::counted;
use yew::{Callback, Html, MouseEvent, Properties, SubmitEvent, component, html, use_state_eq};

use super::fields::Editor;
use super::link_dialog::LinkDialog;
use super::{answer, button, feedback, review};
use crate::features::practice::state::PracticeEvent;
use crate::features::practice::state::round::Round;
use crate::ui::session::Session;
use crate::ui::widgets::events::{switch_off, toggle};

const FORM_ID: &str = "practice-form";

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    pub(super) round: Round,
    pub(super) can_watch: bool,
}

#[component]
pub(super) fn ProblemView(Props { session, round, can_watch }: &Props) -> Html {
    let shows_link = use_state_eq(|| false);
    let Some(attempt) = &round.attempt else { return Html::default() };
    let statement = attempt.problem.statement();
    let onsubmit = session.sender().reform(|event: SubmitEvent| {
        event.prevent_default();
        PracticeEvent::Check
    });
    let prompt = match &attempt.outcome {
        Some(Outcome::Incomplete(prompt)) => prompt.as_str(),
        Some(Outcome::Checked(_)) | None => "",
    };
    let editor = Editor::new(session, attempt.feedback());
    html! {
        <div class="practice-problem">
            <form id={FORM_ID} class="practice-card" novalidate=true {onsubmit}>
                <h2 id="practice-heading" tabindex="-1">
                    <b>{ &statement.lead }</b>
                    { format!(" {} ", statement.situation) }
                    <span>{ &statement.task }</span>
                </h2>
                <div class="practice-messages">{ for statement.messages.iter().map(message) }</div>
                <fieldset class="practice-answer" disabled={attempt.feedback().is_some()}>
                    <legend class="practice-hint">{ statement.instructions }</legend>
                    { answer::inputs(attempt.problem.question(), &attempt.response, &editor) }
                </fieldset>
            </form>
            { feedback::panel(attempt.feedback(), round.watch().filter(|_| *can_watch), session) }
            <div class="practice-card practice-actions">
                <p class="practice-prompt" role="alert">{ prompt }</p>
                if let Some(review) = &round.review {
                    { review::navigation(review, round.position(), session) }
                } else {
                    <div class="row">{ main_buttons(round, session) }</div>
                    { side_buttons(round, toggle(&shows_link), session) }
                }
            </div>
            if *shows_link {
                <LinkDialog
                    problem={attempt.problem.id()}
                    source={round.source}
                    on_close={switch_off(&shows_link)}
                />
            }
        </div>
    }
}

fn message(card: &MessageCard) -> Html {
    let fields = card.fields.iter().map(|(name, value)| {
        html! { <li>{ name }{ " " }<b>{ value }</b></li> }
    });
    let entries = card.entries.iter().map(|(index, entry)| {
        html! { <li>{ format!("entry {index}: {} (term {})", entry.command, entry.term) }</li> }
    });
    html! {
        <div class="practice-message">
            <h3>{ &card.title }</h3>
            <ul role="list" translate="no">{ for fields }</ul>
            if !card.entries.is_empty() { <ul role="list" translate="no">{ for entries }</ul> }
            if let Some(note) = &card.note { <small>{ note }</small> }
        </div>
    }
}

fn main_buttons(round: &Round, session: &Session) -> Html {
    let Some(feedback) = round.feedback() else {
        return html! {
            <button type="submit" form={FORM_ID} class="button primary">{ "Check answer" }</button>
        };
    };
    let action = |label: &'static str, event: PracticeEvent, is_primary: bool| {
        let session = session.clone();
        // These buttons replace "Check answer", so a double click on it would skip the feedback.
        let onclick = Callback::from(move |click: MouseEvent| {
            if click.detail() <= 1 {
                session.send(event.clone());
            }
        });
        let class = if is_primary { "button primary" } else { "button" };
        html! { <button type="button" {class} {onclick}>{ label }</button> }
    };
    let offers_similar = !round.source.is_homework();
    let suggests_similar = offers_similar && !feedback.is_correct;
    let is_last = round.session.number() == round.session.total();
    let next = if is_last { "See results" } else { "Next problem" };
    html! {
        <>
            { action(next, PracticeEvent::Next, !suggests_similar) }
            if offers_similar {
                { action("Try a similar problem", PracticeEvent::TrySimilar, suggests_similar) }
            }
        </>
    }
}

fn side_buttons(round: &Round, on_link: Callback<MouseEvent>, session: &Session) -> Html {
    let score = match round.session.attempted() {
        0 if round.source.is_homework() => "Only your first answer counts".to_string(),
        0 => String::new(),
        attempted => {
            let attempted = counted(attempted.into(), "problem", "problems");
            format!("{} of {attempted} solved", round.session.solved())
        }
    };
    html! {
        <div class="practice-side-buttons">
            <p>{ score }</p>
            if round.source.is_homework() {
                { button("Back to the assignment", "button", PracticeEvent::BackToAssignment, session) }
            } else {
                { button("Practice menu", "button", PracticeEvent::Open(Link::Menu), session) }
                <button type="button" class="button" aria-haspopup="dialog" onclick={on_link}>
                    { "Get a link…" }
                </button>
            }
        </div>
    }
}
