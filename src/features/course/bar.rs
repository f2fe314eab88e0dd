//! The bar of the guide: below the stage in the mode for lessons, above it in the others.

use kvorum_course::{ACTS, QuizScore, Tour};
use kvorum_hub_protocol::ClassQuestion;
use web_sys::KeyboardEvent;
use yew::{Callback, Html, Properties, component, html};

use crate::browser::page;
use crate::features::course::buttons::{back_button, button, next_button};
use crate::features::course::challenge::ChallengeBar;
use crate::features::course::guide::GuideContent;
use crate::features::course::lesson;
use crate::features::course::walkthrough::recording::recording_bar;
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::bar::{Parts, bar};
use crate::ui::widgets::question;
use crate::ui::widgets::text::glossary_term::text_with_words;
use crate::ui::widgets::text::marked_text::text_with_marks;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) shown: Option<GuideContent>,
    pub(crate) session: Session,
    pub(crate) is_paused: bool,
    /// Whether another window shows the stage, so that only the teacher sees this one.
    pub(crate) has_second_window: bool,
    /// The class's answers, once the host has revealed them.
    pub(crate) tally: Option<ClassQuestion>,
    /// The explanation of the student's wrong answer to the current question.
    pub(crate) feedback: Option<String>,
    pub(crate) score: Option<QuizScore>,
}

#[component]
pub(crate) fn GuideBar(props: &Props) -> Html {
    let Props { shown, session, .. } = props;
    let on_ask = &session.sender();
    if let Some(GuideContent::Challenge(view, best, onward)) = shown {
        return html! {
            <ChallengeBar
                view={view.clone()}
                best={*best}
                onward={*onward}
                is_paused={props.is_paused}
                session={session.clone()}
            />
        };
    }
    let parts = match shown {
        Some(GuideContent::Recording(status)) => return recording_bar(status, on_ask),
        None | Some(GuideContent::Challenge(..)) => Parts::default(),
        Some(GuideContent::Tour(tour)) => of_tour(*tour, session.state().has_deferred, on_ask),
        Some(GuideContent::Lesson(caption, _)) => {
            lesson::step(caption, props.feedback.as_deref(), session, on_ask)
        }
        Some(GuideContent::AfterLesson(caption, onward)) => {
            lesson::after(caption, *onward, props.score, session, on_ask)
        }
    };
    let state = match shown {
        Some(GuideContent::Lesson(caption, _))
            if caption.is_waiting && caption.trouble.is_none() =>
        {
            "waiting"
        }
        Some(GuideContent::Lesson(caption, _)) if caption.asks() => "asking",
        Some(GuideContent::Lesson(caption, _)) if caption.question.is_some() => "answered",
        Some(GuideContent::Tour(tour)) if !tour.is_done() => "waiting",
        _ => "ready",
    };
    // While the class watches, the stage needs the room.
    let tally = props
        .tally
        .as_ref()
        .filter(|_| state != "waiting")
        .map(|put| question::answers(put, None, None));
    let outcome = html! { <>{ parts.outcome }{ tally }</> };
    let parts = Parts { aside: aside(props), outcome, ..parts };
    bar("Guide", (shown.as_ref().map(GuideContent::kind), state), parts, keys(on_ask))
}

/// The teacher's notes, while the class looks at another window.
fn aside(props: &Props) -> Html {
    match &props.shown {
        Some(GuideContent::Lesson(caption, _)) if props.has_second_window => lesson::aside(caption),
        _ => html! { <div hidden=true /> },
    }
}

/// The keys of the bar while the focus is in it.
fn keys(on_ask: &Callback<GuideRequest>) -> Callback<KeyboardEvent> {
    let on_ask = on_ask.clone();
    Callback::from(move |event: KeyboardEvent| {
        let ask = match event.key().as_str() {
            "ArrowRight" | "PageDown" => GuideRequest::Next,
            "ArrowLeft" | "PageUp" => GuideRequest::Back,
            "Escape" if !page::has(":popover-open") => GuideRequest::Leave,
            _ => return,
        };
        event.prevent_default();
        event.stop_propagation();
        on_ask.emit(ask);
    })
}

fn of_tour(tour: Tour, has_glossary: bool, on_ask: &Callback<GuideRequest>) -> Parts {
    let (act, number) = tour.act();
    let next = match tour {
        _ if tour.is_last() => "First lesson",
        _ if !tour.is_done() => "Skip",
        _ => "Next",
    };
    Parts {
        title: act.title.to_string(),
        beside_title: html! {
            <span class="guide-step">{ format!("Step {number} of {}", ACTS.len()) }</span>
        },
        text: if has_glossary {
            text_with_words(tour.text())
        } else {
            text_with_marks(tour.text())
        },
        buttons: html! {
            <div class="guide-buttons">
                { back_button(on_ask, number == 1) }
                { next_button(on_ask, next) }
                { button(on_ask, GuideRequest::Leave, "Exit", "Exit and keep the cluster (Esc)") }
            </div>
        },
        ..Parts::default()
    }
}
