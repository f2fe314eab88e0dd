//! One step of a lesson in the guide's panel: a sentence, or a question with its answers.

use kvorum_course::{Caption, StepProblem};
use kvorum_render::format::glossary::RAFT_ONLY;
use kvorum_render::format::sentences::sentence;
use yew::{Callback, Html, html};

use crate::features::course::buttons::{
    back_button, button, exit_button, glossary_button, next_button, note_paragraphs, notes_button,
    on_click,
};
use crate::features::course::outcome::{events_popover, question_outcome};
use crate::features::shared::question::answer_buttons;
use crate::features::shared::student::student_label;
use crate::model::guide::request::GuideRequest;
use crate::model::guide::{is_lesson_disturbed, is_lesson_finished};
use crate::ui::session::Session;
use crate::ui::widgets::bar::GuideParts;
use crate::ui::widgets::text::glossary_term::text_with_new_words;
use crate::ui::widgets::text::marked_text::formatted_text;

pub(super) const EXIT_TITLE: &str = "Exit and keep the cluster, with the lesson's faults cleared";

/// The panel's content for one step. `feedback` explains the student's wrong answer.
#[inline(never)]
pub(super) fn step_panel(
    caption: &Caption,
    feedback: Option<&str>,
    session: &Session,
) -> GuideParts {
    let on_request = &session.sender();
    let retry_position = session.state().retry_position(caption.number);
    let is_retry = retry_position.is_some();

    let outcome = caption.question.as_ref().and_then(|question| {
        let prediction = question.prediction.as_ref()?;
        Some(question_outcome(question, prediction, feedback, session))
    });
    let answers = match &caption.question {
        Some(question) if can_answer(caption) => {
            let on_answer = on_request.reform(|index| GuideRequest::Answer(Some(index)));
            Some(answer_buttons(&question.choices, &|_| None, &on_answer))
        }
        _ => None,
    };
    let is_finished = is_lesson_finished(caption) && !is_retry;

    GuideParts {
        title: caption.title.clone(),
        beside_title: html! {
            <>
                <span class="guide-step">
                    { step_counter(caption, retry_position) }
                    { student_label(session.state().student_name()) }
                </span>
                <div class="guide-small">
                    { glossary_button() }
                    { exit_button(on_request, EXIT_TITLE) }
                </div>
                { events_popover(caption, feedback.is_some(), session) }
            </>
        },
        text: text_with_new_words(&caption.sentence, &mut unexplained_terms(session)),
        outcome: html! {
            <>
                { outcome }
                if is_finished { <p class="guide-note">{ "The cluster is yours now." }</p> }
            </>
        },
        problem: caption.trouble.as_ref().map(describe_problem),
        buttons: html! {
            <>
                <div class="guide-answers">{ answers }</div>
                { button_row(caption, is_retry, on_request) }
            </>
        },
        ..GuideParts::default()
    }
}

/// Whether the step is waiting for an answer, and the user hasn't changed the run.
fn can_answer(caption: &Caption) -> bool {
    caption.asks() && !is_lesson_disturbed(caption)
}

/// The terms that the glossary must not explain. In other protocols, words such as "leader" and
/// "commit" mean something else.
pub(super) fn unexplained_terms(session: &Session) -> Vec<&'static str> {
    if session.playground().program().is_some() { RAFT_ONLY.to_vec() } else { Vec::new() }
}

/// Returns a label such as "Step 3 of 9: time is paused". While the student is retrying missed
/// questions, it counts only those.
fn step_counter(caption: &Caption, retry_position: Option<(usize, usize)>) -> String {
    let status = if can_answer(caption) {
        ": time is paused"
    } else if matches!(caption.trouble, Some(StepProblem::Broken(_))) {
        ": property violated"
    } else if caption.is_waiting {
        ", in progress…"
    } else {
        ""
    };

    match retry_position {
        Some((number, total)) => format!("Question {number} of {total}{status}"),
        None => format!("Step {} of {}{status}", caption.number, caption.of),
    }
}

/// Renders the buttons at the bottom of the panel. The rightmost one continues the lesson.
fn button_row(caption: &Caption, is_retry: bool, on_request: &Callback<GuideRequest>) -> Html {
    if is_lesson_disturbed(caption) {
        return resume_buttons(on_request);
    }

    let forward_button = if caption.asks() {
        let on_show = on_click(on_request, GuideRequest::Answer(None));
        let title = "See what happens without guessing";
        button("button text underlined end show-me", "Show me", title, on_show)
    } else {
        next_button(on_request, "Next")
    };

    // Autoplay stops at a question anyway, and in a retry it would move past the missed ones.
    let is_autoplay_on = caption.is_autoplaying;
    html! {
        <div class="guide-buttons">
            { back_button(on_request, "button") }
            { notes_button(&caption.notes) }
            <button
                key="autoplay"
                type="button"
                class="button text guide-auto"
                aria-pressed={is_autoplay_on.to_string()}
                title="Advance automatically at reading pace, stopping at each question"
                hidden={is_retry || caption.asks()}
                onclick={on_click(on_request, GuideRequest::AutoAdvance(!is_autoplay_on))}
            >
                { "Autoplay" }
            </button>
            { forward_button }
        </div>
    }
}

/// Lets a user who has changed the run choose between exploring further and resuming the lesson.
fn resume_buttons(on_request: &Callback<GuideRequest>) -> Html {
    let on_leave = on_click(on_request, GuideRequest::Leave);
    let on_resume = on_click(on_request, GuideRequest::Resume);
    let resume_title = "Return to the start of this step";

    html! {
        <div class="guide-buttons">
            { button("button", "Keep exploring", EXIT_TITLE, on_leave) }
            { button("button primary end", "Resume lesson", resume_title, on_resume) }
        </div>
    }
}

/// Renders the teacher's notes and a preview of the next step.
#[inline(never)]
pub(super) fn teacher_aside(caption: &Caption) -> Html {
    html! {
        <aside class="guide-aside message-box" aria-label="For the teacher">
            { note_paragraphs(&caption.notes) }
            if let Some(next) = &caption.next {
                <p class="quiet"><b>{ "Next: " }</b>{ formatted_text(next) }</p>
            }
        </aside>
    }
}

fn describe_problem(problem: &StepProblem) -> String {
    match problem {
        StepProblem::Refused(reason) => format!(
            "This step can no longer run. {} You can go back a step, continue anyway, or exit.",
            sentence(reason)
        ),
        StepProblem::Disturbed => "You changed this run, so the next steps may not match what you \
            see. Your changes are saved as a branch."
            .to_string(),
        StepProblem::Broken(violation) => format!(
            "The cluster paused because a property was violated. {} Click “Next” to continue.",
            sentence(violation)
        ),
        StepProblem::Late(condition) => format!(
            "This step is taking longer than expected ({condition}). You can go back a step, \
             continue anyway, or exit."
        ),
    }
}
