//! Fills the guide's panel with the current lesson, challenge, recording, or step of the tour.

use kvorum_course::{ACTS, Caption, QuizScore, Tour};
use kvorum_server_protocol::ClassQuestion;
use web_sys::KeyboardEvent;
use yew::{Callback, Html, Properties, component, html};

use crate::features::course::buttons::{exit_button, next_button};
use crate::features::course::challenge::ChallengeBar;
use crate::features::course::guide::GuideContent;
use crate::features::course::walkthrough::recording::recording_bar;
use crate::features::course::{lesson, summary};
use crate::features::shared::question;
use crate::model::guide::is_lesson_disturbed;
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::bar::{GuideParts, guide_panel};
use crate::ui::widgets::popup::is_guide_popover_open;
use crate::ui::widgets::text::glossary_term::text_with_glossary_links;
use crate::ui::widgets::text::marked_text::formatted_text;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) content: Option<GuideContent>,
    pub(crate) session: Session,
    pub(crate) is_paused: bool,
    /// Whether another window shows the cluster, so that only the teacher sees this one.
    pub(crate) has_second_window: bool,
    /// The class's answers, once the host has revealed them.
    pub(crate) tally: Option<ClassQuestion>,
    /// The explanation of the student's wrong answer to the current question.
    pub(crate) feedback: Option<String>,
    pub(crate) score: Option<QuizScore>,
    /// The name of the student who is working.
    pub(crate) student: Option<String>,
}

/// The panel for whichever guide is active. It's hidden if there is none.
#[component]
pub(crate) fn GuideBar(props: &Props) -> Html {
    let Props { content, session, .. } = props;
    let on_request = &session.sender();

    let mut parts = match content {
        None => GuideParts::default(),
        Some(GuideContent::Tour(tour)) => {
            let has_glossary = session.state().has_deferred;
            tour_panel(*tour, has_glossary, on_request)
        }
        Some(GuideContent::Lesson(caption, _)) => {
            lesson::step_panel(caption, props.feedback.as_deref(), session)
        }
        Some(GuideContent::AfterLesson(caption, links)) => {
            summary::lesson_summary(caption, *links, props.score, session)
        }
        Some(GuideContent::Recording(status)) => return recording_bar(status, on_request),
        Some(GuideContent::Challenge(view, best, links)) => {
            return html! {
                <ChallengeBar
                    view={view.clone()}
                    best={*best}
                    links={*links}
                    is_paused={props.is_paused}
                    student={props.student.clone()}
                    session={session.clone()}
                />
            };
        }
    };

    // The tally waits for the end of the step, so that the class watches the cluster first.
    let state = panel_state(content.as_ref());
    let tally = match &props.tally {
        Some(tally) if state != "waiting" => Some(question::answers(tally, None, None)),
        _ => None,
    };
    parts.outcome = html! { <>{ parts.outcome }{ tally }</> };

    if let Some(GuideContent::Lesson(caption, _)) = content
        && props.has_second_window
    {
        parts.aside = lesson::teacher_aside(caption);
    }

    let kind = content.as_ref().map(GuideContent::kind);
    guide_panel("Guide", (kind, state), parts, on_keydown(on_request))
}

/// The value of the panel's `data-state` attribute, which the stylesheet matches.
fn panel_state(content: Option<&GuideContent>) -> &'static str {
    match content {
        Some(GuideContent::Lesson(caption, _)) => lesson_state(caption),
        Some(GuideContent::Tour(tour)) if !tour.is_done() => "waiting",
        _ => "ready",
    }
}

fn lesson_state(caption: &Caption) -> &'static str {
    if caption.is_waiting && caption.trouble.is_none() {
        "waiting"
    } else if caption.asks() {
        // Once the user has changed the run, the panel no longer offers the answers.
        if is_lesson_disturbed(caption) { "ready" } else { "asking" }
    } else if caption.question.is_some() {
        "answered"
    } else {
        "ready"
    }
}

/// Handles the keys that work only while the focus is in the panel.
pub(super) fn on_keydown(on_request: &Callback<GuideRequest>) -> Callback<KeyboardEvent> {
    let on_request = on_request.clone();
    Callback::from(move |event: KeyboardEvent| {
        if is_guide_popover_open() {
            return;
        }

        let request = match event.key().as_str() {
            "ArrowRight" | "PageDown" => GuideRequest::Next,
            "ArrowLeft" | "PageUp" => GuideRequest::Back,
            _ => return,
        };
        event.prevent_default();
        event.stop_propagation();
        on_request.emit(request);
    })
}

fn tour_panel(tour: Tour, has_glossary: bool, on_request: &Callback<GuideRequest>) -> GuideParts {
    let (act, number) = tour.act();
    let next_label = if tour.is_last() {
        "First lesson"
    } else if tour.is_done() {
        "Next"
    } else {
        "Skip"
    };

    GuideParts {
        title: act.title.to_string(),
        beside_title: html! {
            <>
                <span class="guide-step">{ format!("Step {number} of {}", ACTS.len()) }</span>
                <div class="guide-small">
                    { exit_button(on_request, "Exit and keep the cluster (Esc)") }
                </div>
            </>
        },
        text: if has_glossary {
            text_with_glossary_links(tour.text())
        } else {
            formatted_text(tour.text())
        },
        buttons: html! {
            <div class="guide-buttons">
                <button
                    type="button"
                    class="button"
                    title="Back to the previous step (PgUp)"
                    disabled={number == 1}
                    onclick={on_request.reform(|_| GuideRequest::Back)}
                >
                    { "Back" }
                </button>
                { next_button(on_request, next_label) }
            </div>
        },
        ..GuideParts::default()
    }
}
