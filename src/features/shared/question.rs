//! The possible answers to a question in a lesson or a class, and how many students chose each one.

use kvorum_server_protocol::ClassQuestion;
use yew::{Callback, Html, html};

use crate::browser::viewport::has_sheets;
use crate::ui::widgets::question_fit::QuestionFit;
use crate::ui::widgets::text::marked_text::formatted_text;

/// On a wide screen, a lesson's panel is laid out for this many answers, so that the cards don't
/// move between steps.
const MAX_USUAL_ANSWERS: usize = 4;

/// Renders the answers to a class's question. They're bars once the host has revealed the tally.
/// Until then, they're buttons if the user may answer, and a plain list otherwise.
#[inline(never)]
pub(crate) fn answers(
    question: &ClassQuestion,
    chosen: Option<u8>,
    on_answer: Option<&Callback<u8>>,
) -> Html {
    let list = match (&question.tally, on_answer) {
        (Some(tally), _) => tally_bars(question, tally, chosen),
        (None, Some(on_answer)) => {
            let on_answer = on_answer.reform(|index: usize| index as u8);
            let is_pressed = |index| Some(chosen.map(usize::from) == Some(index));
            button_list(&question.choices, &is_pressed, &on_answer)
        }
        (None, None) => {
            let rows = question.choices.iter().enumerate().map(|(index, label)| {
                html! { <li class="answer" dir="auto">{ numbered_label(index, label) }</li> }
            });
            html! { <ol role="list" class="choices-read" aria-label="Answers">{ for rows }</ol> }
        }
    };

    let mut texts = question.choices.clone();
    texts.push(question.text.clone());
    texts.extend(question.because.clone());
    html! { <>{ list }<QuestionFit {texts} has_tally={question.tally.is_some()} /></> }
}

/// Renders the buttons for the answers to a lesson's question.
pub(crate) fn answer_buttons(
    labels: &[String],
    is_pressed: &dyn Fn(usize) -> Option<bool>,
    on_answer: &Callback<usize>,
) -> Html {
    html! {
        <>
            { button_list(labels, is_pressed, on_answer) }
            if labels.len() > MAX_USUAL_ANSWERS || has_sheets() {
                <QuestionFit texts={labels.to_vec()} has_tally=false />
            }
        </>
    }
}

/// Renders one full-width button for each answer. `is_pressed` returns `None` if the buttons
/// disappear as soon as the user has chosen one.
fn button_list(
    labels: &[String],
    is_pressed: &dyn Fn(usize) -> Option<bool>,
    on_answer: &Callback<usize>,
) -> Html {
    let buttons = labels.iter().enumerate().map(|(index, label)| {
        html! {
            <button
                key={index}
                type="button"
                class="answer"
                dir="auto"
                aria-pressed={is_pressed(index).map(|is_pressed| is_pressed.to_string())}
                onclick={on_answer.reform(move |_| index)}
            >
                { numbered_label(index, label) }
            </button>
        }
    });
    html! {
        <div class="answers" role="group" aria-label="Answers" tabindex="-1">{ for buttons }</div>
    }
}

/// Renders an answer's label after its number, which is also its keyboard shortcut.
fn numbered_label(index: usize, label: &str) -> Html {
    html! { <><span aria-hidden="true">{ index + 1 }</span>{ label }</> }
}

/// Renders a bar for each answer's count, relative to the most popular answer, followed by the
/// explanation if there is one.
fn tally_bars(question: &ClassQuestion, tally: &[u32], chosen: Option<u8>) -> Html {
    let max_count = tally.iter().copied().max().unwrap_or_default().max(1);
    let choices = (0_u8..).zip(&question.choices).zip(tally);
    let bars = choices.map(|((index, label), count)| {
        let is_right = question.right == Some(index);
        let percent = 100 * count / max_count;

        html! {
            <li
                key={index}
                data-is={is_right.then_some("right")}
                data-chosen={(chosen == Some(index)).then_some("")}
            >
                <span class="tally-label">{ if is_right { "✓ " } else { "" } }{ label }</span>
                <span class="tally-bar" aria-hidden="true" style={format!("--part:{percent}%")} />
                <b>{ count }</b>
            </li>
        }
    });

    let explanation = question.because.as_deref().map(formatted_text);
    html! {
        <>
            <ol role="list" class="tally" aria-label="How the class answered">{ for bars }</ol>
            <p class="tally-because" hidden={explanation.is_none()}>{ explanation }</p>
        </>
    }
}

/// The feedback on a wrong choice, for places that show the right one too.
pub(crate) fn why_not(label: &str, feedback: &str) -> String {
    format!("Why not “{label}”? {feedback}")
}
