//! The buttons below a problem while its saved answer is being reviewed.

use yew::{Html, html};

use super::button;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::features::practice::state::review::{Review, Reviewer};
use crate::ui::session::Session;

pub(super) fn title(review: &Review) -> String {
    match &review.reviewer {
        Reviewer::Student => "Your answers".to_string(),
        Reviewer::Teacher { student_name } => format!("Answers by {student_name}"),
    }
}

/// The buttons that move between a review's problems or leave it. `current` is the position of the
/// problem on the screen, counting from 0.
pub(super) fn navigation(
    review: &Review,
    current: usize,
    watch_button: Option<Html>,
    session: &Session,
) -> Html {
    let (back_label, back) = match review.reviewer {
        Reviewer::Student => ("Back to the assignment", PracticeEvent::BackToAssignment),
        Reviewer::Teacher { .. } => ("Back to the gradebook", PracticeEvent::BackToGradebook),
    };

    let next_button = review.next_answered(current + 1).map(|(position, _)| {
        button("Next problem", "button primary", PracticeEvent::ReviewProblem(position), session)
    });
    let problem_buttons =
        review.results.iter().enumerate().map(|(position, result)| {
            problem_button(position, *result, position == current, session)
        });

    html! {
        <>
            <div class="practice-actions row">
                { next_button }
                { watch_button }
                { button(back_label, "button text end", back, session) }
            </div>
            <nav class="review-problems row" aria-label="Problems">{ for problem_buttons }</nav>
        </>
    }
}

/// A numbered button that shows a problem's result and opens it, unless it wasn't answered.
fn problem_button(
    position: usize,
    result: Option<bool>,
    is_current: bool,
    session: &Session,
) -> Html {
    let number = position + 1;
    let (sign, description) = match result {
        Some(true) => ("✓", "correct"),
        Some(false) => ("✕", "wrong"),
        None => ("–", "not answered"),
    };

    html! {
        <button
            type="button"
            class="button compact"
            aria-label={format!("Problem {number}, {description}")}
            aria-current={is_current.then_some("step")}
            disabled={result.is_none()}
            onclick={session.on_click(PracticeEvent::ReviewProblem(position))}
        >
            { number }
            <span data-correct={result.map(|is_correct| is_correct.to_string())}>{ sign }</span>
        </button>
    }
}
