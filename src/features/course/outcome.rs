//! The outcome of a lesson's question: the student's answer, whether it was right, and why.

use kvorum_course::{Caption, Outcome, Prediction, Question};
use kvorum_playground::view::Sentence;
use kvorum_render::format::sentences::abridged;
use yew::{Html, html};

use crate::features::course::lesson::unexplained_terms;
use crate::ui::session::Session;
use crate::ui::widgets::popup::popover_head;
use crate::ui::widgets::text::glossary_term::text_with_new_words;
use crate::ui::widgets::text::marked_text::formatted_text;
use crate::ui::widgets::time_buttons::seek_button;

const EVENTS_ID: &str = "since-the-question";

/// Shows the chosen answer and, once the step has played, the verdict. The `feedback` for a wrong
/// answer replaces the question's explanation, which then moves into the [`events_popover`].
pub(super) fn question_outcome(
    question: &Question,
    prediction: &Prediction,
    feedback: Option<&str>,
    session: &Session,
) -> Html {
    let result = match &prediction.outcome {
        None => html! { { "Watch what happens, or click “Next” to skip to the result." } },
        Some(outcome) => {
            let has_moved_explanation = feedback.is_some() && question.because.is_some();
            let has_popover = has_moved_explanation || !outcome.events.is_empty();

            let reason = reason(question, outcome, feedback);
            let (before, after) =
                verdict(question, prediction.chosen, outcome.right, feedback.is_some());

            html! {
                <>
                    <b>{ before }</b>
                    { explanation(reason, outcome, session) }
                    if let Some(answer) = after { <b>{ answer }</b>{ " " } }
                    <button
                        type="button"
                        class="word"
                        popovertarget={EVENTS_ID}
                        hidden={!has_popover}
                    >
                        { "What happened" }
                    </button>
                </>
            }
        }
    };

    html! { <>{ chosen_answer(question, prediction) }<p>{ result }</p></> }
}

/// The verdict and its explanation as plain text, or `None` until the step has played.
pub(crate) fn outcome_text(question: &Question) -> Option<String> {
    let prediction = question.prediction.as_ref()?;
    let outcome = prediction.outcome.as_ref()?;
    let feedback = question.feedback.as_deref();

    let (before, after) = verdict(question, prediction.chosen, outcome.right, feedback.is_some());
    let explanation = match reason(question, outcome, feedback) {
        Some(reason) => Some(reason.to_string()),
        None => outcome.because.as_ref().map(|event| abridged(&event.plain)),
    };

    let sentences: Vec<String> = [Some(before), explanation, after].into_iter().flatten().collect();
    Some(sentences.join(" "))
}

/// The lesson's own explanation, which doesn't apply if none of its answers came true.
fn reason<'a>(
    question: &'a Question,
    outcome: &Outcome,
    feedback: Option<&'a str>,
) -> Option<&'a str> {
    outcome.right.and(feedback.or(question.because.as_deref()))
}

/// Renders the answer that the student chose. Its number turns into a mark when the result is in.
fn chosen_answer(question: &Question, prediction: &Prediction) -> Option<Html> {
    let chosen = prediction.chosen?;
    let label = question.choices.get(chosen)?;
    let (result, mark) = match prediction.outcome.as_ref().and_then(|outcome| outcome.right) {
        None => ("pending", (chosen + 1).to_string()),
        Some(right) if right == chosen => ("right", "✓".to_string()),
        Some(_) => ("wrong", "✕".to_string()),
    };

    Some(html! {
        <p class="answer" dir="auto" data-is={result}>
            <span role="img" aria-label="Your answer:">{ mark }</span>
            { label }
        </p>
    })
}

/// Tells the student whether they were right, in the sentences that go before and after the
/// explanation. `chosen` and `right` are indexes into the choices.
fn verdict(
    question: &Question,
    chosen: Option<usize>,
    right: Option<usize>,
    has_feedback: bool,
) -> (String, Option<String>) {
    let Some(right) = right else {
        return ("The run was changed, so none of the answers apply.".to_string(), None);
    };

    let label = question.choices.get(right).map_or("", String::as_str);
    let answer = format!("The answer is “{label}”.");
    match chosen {
        Some(chosen) if chosen == right => ("Correct.".to_string(), None),
        // After the right answer, feedback such as "That would happen if…" would seem to be about it.
        Some(_) if has_feedback => ("Not quite.".to_string(), Some(answer)),
        Some(_) => (format!("Not quite. {answer}"), None),
        None => (answer, None),
    }
}

/// Shows the reason that the lesson gives, or else the event that decided the outcome.
fn explanation(reason: Option<&str>, outcome: &Outcome, session: &Session) -> Html {
    if let Some(reason) = reason {
        let text = text_with_new_words(reason, &mut unexplained_terms(session));
        return html! { <span>{ " " }{ text }{ " " }</span> };
    }

    let Some(event) = &outcome.because else { return html! { <span>{ " " }</span> } };
    html! {
        <span class="guide-because">
            { " Decided at " }
            { seek_button(session, event.at) }
            { ": " }
            { formatted_text(&abridged(&event.plain)) }
            { " " }
        </span>
    }
}

/// Lists the events since the question, each with a button that seeks to its time. If feedback
/// has replaced the question's explanation in the panel, the explanation appears here instead.
pub(super) fn events_popover(caption: &Caption, has_feedback: bool, session: &Session) -> Html {
    let question = caption.question.as_ref();
    let outcome = question.and_then(|question| question.prediction.as_ref()?.outcome.as_ref());
    let events = outcome.map_or(&[][..], |outcome| &outcome.events);
    let explanation =
        if has_feedback { question.and_then(|question| question.because.as_deref()) } else { None };

    let event_row = |event: &Sentence| {
        html! {
            <li key={event.id}>
                { seek_button(session, event.at) }
                <span>{ formatted_text(&abridged(&event.plain)) }</span>
            </li>
        }
    };

    html! {
        <div
            id={EVENTS_ID}
            class="popup guide-popover"
            popover="auto"
            role="group"
            aria-label="What happened since the question"
        >
            { popover_head("What happened", EVENTS_ID) }
            <p dir="auto" hidden={explanation.is_none()}>{ explanation.map(formatted_text) }</p>
            <h3 hidden={events.is_empty()}>{ "Since the question" }</h3>
            <ul role="list" class="guide-events">{ for events.iter().map(event_row) }</ul>
        </div>
    }
}
