//! Explains the result of a problem and walks through Raft's rules.

use kvorum_practice::{Feedback, Mark, Step};
use yew::{Html, html};

/// Says whether the answer was correct, and why. After a wrong one, the steps start out expanded.
pub(super) fn section(feedback: &Feedback) -> Html {
    let is_correct = feedback.is_correct;
    html! {
        <section class="practice-feedback stack" aria-label="Feedback">
            <div class="message-box group" data-tone={if is_correct { "good" } else { "fault" }}>
                // The heading gets the focus, so a screen reader announces it and its description.
                <h2
                    id="practice-feedback"
                    tabindex="-1"
                    aria-describedby="practice-explanation"
                    data-correct={is_correct.to_string()}
                >
                    { &feedback.headline }
                </h2>
                <p id="practice-explanation">{ &feedback.explanation }</p>
                if let Some(misconception) = feedback.misconception {
                    <p>{ misconception.description() }</p>
                }
                if !is_correct {
                    <p><b>{ "Correct answer: " }</b>{ &feedback.answer }</p>
                }
            </div>
            <details open={!is_correct}>
                <summary>{ feedback.steps_title }</summary>
                <ol role="list">{ for feedback.steps.iter().map(step_item) }</ol>
            </details>
        </section>
    }
}

/// One step of the reasoning. If the student followed it, only screen readers get its label.
fn step_item(Step { text, mark }: &Step) -> Html {
    let is_followed = *mark == Mark::Followed;
    html! {
        <li>
            <span aria-hidden="true" data-correct={is_followed.to_string()}>
                { if is_followed { "✓" } else { "✕" } }
            </span>
            <span>
                <b class={is_followed.then_some("hidden")}>{ mark.label() }{ ": " }</b>
                { text }
            </span>
        </li>
    }
}
