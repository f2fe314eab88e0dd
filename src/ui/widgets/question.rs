//! A question that was put to a class: its answers, and how often each was chosen once that is
//! revealed.

use kvorum_hub_protocol::ClassQuestion;
use yew::{Callback, Html, html};

use crate::ui::widgets::text::marked_text::text_with_marks;

/// Renders the answers: as bars once the host has revealed them, else as buttons if the user may
/// answer, else as a list.
#[inline(never)]
pub(crate) fn answers(
    question: &ClassQuestion,
    chosen: Option<u8>,
    on_answer: Option<&Callback<u8>>,
) -> Html {
    match (&question.tally, on_answer) {
        (Some(tally), _) => bars(question, tally, chosen),
        (None, Some(on_answer)) => buttons(question, chosen, on_answer),
        (None, None) => {
            let choices = question.choices.iter().map(|label| {
                html! { <li key={label.clone()}>{ label.clone() }</li> }
            });
            html! { <ol class="choices-read" aria-label="Answers">{ for choices }</ol> }
        }
    }
}

fn bars(question: &ClassQuestion, tally: &[u32], chosen: Option<u8>) -> Html {
    let max = tally.iter().copied().max().unwrap_or_default().max(1);
    let choices = (0_u8..).zip(&question.choices).zip(tally);
    let bar = |((place, label), count): ((u8, &String), &u32)| {
        let part = format!("--part:{}%", 100 * count / max);
        let is_right = question.right == Some(place);
        html! {
            <li
                key={place}
                data-is={is_right.then_some("right")}
                data-chosen={(chosen == Some(place)).then_some("")}
            >
                <span class="tally-label">
                    { if is_right { "✓ " } else { "" } }
                    { label.clone() }
                </span>
                <span class="tally-bar" aria-hidden="true" style={part} />
                <b>{ count }</b>
            </li>
        }
    };
    let because = question.because.as_ref().map(|why| text_with_marks(why));
    html! {
        <>
            <ol role="list" class="tally" aria-label="How the class answered">
                { for choices.map(bar) }
            </ol>
            <p class="tally-because" hidden={because.is_none()}>{ because }</p>
        </>
    }
}

fn buttons(question: &ClassQuestion, chosen: Option<u8>, on_answer: &Callback<u8>) -> Html {
    let button = |(place, label): (u8, &String)| {
        let onclick = on_answer.reform(move |_: web_sys::MouseEvent| place);
        let is_chosen = (chosen == Some(place)).to_string();
        html! {
            <button
                key={place}
                type="button"
                class="answer"
                dir="auto"
                aria-pressed={is_chosen}
                {onclick}
            >
                <span aria-hidden="true">{ place + 1 }</span>
                { label.clone() }
            </button>
        }
    };
    html! {
        <div class="guide-buttons answers" role="group" aria-label="Answers" tabindex="-1">
            { for (0_u8..).zip(&question.choices).map(button) }
        </div>
    }
}
