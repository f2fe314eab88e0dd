//! The outcome of a lesson's question: whether the answer was right, why, and what happened.

use kvorum_course::{Caption, Outcome, Prediction, Question};
use kvorum_playground::view::Sentence;
use kvorum_render::format::sentences::abridged;
use yew::{Html, html};

use crate::ui::session::Session;
use crate::ui::widgets::text::glossary_term::text_with_new_words;
use crate::ui::widgets::text::marked_text::text_with_marks;
use crate::ui::widgets::time_buttons::moment;

const EVENTS_ID: &str = "since-the-question";

/// Says whether the answer was right, and why. The `feedback` for a wrong answer replaces the
/// question's explanation, which then moves into the [`popover`].
pub(super) fn outcome(
    (question, prediction): (&Question, &Prediction),
    feedback: Option<&str>,
    unexplained: &[&'static str],
    session: &Session,
) -> Html {
    let Some(outcome) = &prediction.outcome else {
        return html! { <p>{ "Watch what happens, or click “Next” to skip to the result." }</p> };
    };
    let is_right = prediction.chosen.is_some() && prediction.chosen == outcome.right;
    let reason = feedback.or(question.because.as_deref()).filter(|_| outcome.right.is_some());
    let has_popover =
        !outcome.events.is_empty() || feedback.is_some() && question.because.is_some();
    html! {
        <p data-is={if is_right { "right" } else { "other" }}>
            <b>{ verdict(question, prediction.chosen, outcome.right) }</b>
            { explanation(reason, outcome, unexplained, session) }
            <button type="button" class="word" popovertarget={EVENTS_ID} hidden={!has_popover}>
                { "What happened" }
            </button>
        </p>
    }
}

/// Lists the events since the question, each with a button that seeks to its time.
pub(super) fn popover(caption: &Caption, has_feedback: bool, session: &Session) -> Html {
    let question = caption.question.as_ref();
    let outcome = question.and_then(|question| question.prediction.as_ref()?.outcome.as_ref());
    let events = outcome.map_or(&[][..], |outcome| &outcome.events);
    let because = question.and_then(|question| question.because.as_deref());
    let because = because.filter(|_| has_feedback);
    let happened = |event: &Sentence| {
        html! {
            <li key={event.id}>
                { moment(session, event.at) }
                <span>{ text_with_marks(&abridged(&event.plain)) }</span>
            </li>
        }
    };
    html! {
        <div
            id={EVENTS_ID}
            class="guide-popover"
            popover="auto"
            role="group"
            aria-label="What happened since the question"
        >
            <p dir="auto" hidden={because.is_none()}>{ because.map(text_with_marks) }</p>
            <p hidden={events.is_empty()}><b>{ "Since the question" }</b></p>
            <ul role="list" class="guide-events">{ for events.iter().map(happened) }</ul>
        </div>
    }
}

fn verdict(question: &Question, chosen: Option<usize>, right: Option<usize>) -> String {
    let label = |place: usize| question.choices.get(place).map_or("", String::as_str);
    match (chosen, right) {
        (_, None) => "The run was changed, so none of the answers apply.".to_string(),
        (Some(chosen), Some(right)) if chosen == right => format!("Correct: “{}”.", label(right)),
        (Some(_), Some(right)) => format!("Not quite. The answer is “{}”.", label(right)),
        (None, Some(right)) => format!("The answer is “{}”.", label(right)),
    }
}

/// Shows the reason that the lesson gives, or else the event that decided the outcome.
fn explanation(
    reason: Option<&str>,
    outcome: &Outcome,
    unexplained: &[&'static str],
    session: &Session,
) -> Html {
    if let Some(reason) = reason {
        return html! {
            <span>{ " " }{ text_with_new_words(reason, &mut unexplained.to_vec()) }{ " " }</span>
        };
    }
    match &outcome.because {
        Some(event) => html! {
            <span class="guide-because">
                { " Decided at " }
                { moment(session, event.at) }
                { ": " }
                { text_with_marks(&abridged(&event.plain)) }
                { " " }
            </span>
        },
        None => html! { <span>{ " " }</span> },
    }
}
