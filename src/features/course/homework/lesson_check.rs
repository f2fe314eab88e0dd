//! Checks a teacher's own lessons before a dialog hands them out.

use std::rc::Rc;

use kvorum_course::{Lesson, LessonMistakes, check_lesson};
use wasm_bindgen_futures::spawn_local;
use yew::{Html, html, use_effect_with, use_memo, use_state};

use crate::features::course::walkthrough::mistakes::mistake_list;
use crate::features::programs::program_loader::await_engine;
use crate::ui::session::Session;

pub(crate) enum LessonCheck {
    Passed,
    /// A lesson runs a program, and the JavaScript engine isn't loaded. The text says why.
    NeedsEngine(&'static str),
    /// The first lesson that has mistakes.
    Failed {
        title: String,
        mistakes: LessonMistakes,
    },
}

/// Runs the lessons among `texts` whenever those change, and ignores any challenges.
#[yew::hook]
pub(crate) fn use_lesson_check(session: &Session, texts: Vec<String>) -> Rc<LessonCheck> {
    let needs_engine = *use_memo(texts.clone(), |texts| {
        texts.iter().any(|text| Lesson::parse(text).is_ok_and(|lesson| lesson.has_program()))
    });

    let engine = use_state(|| Err("Loading the JavaScript engine to check your lesson…"));
    use_effect_with(needs_engine, {
        let session = session.clone();
        let engine = engine.setter();
        move |&needs_engine| {
            if needs_engine {
                spawn_local(async move { engine.set(await_engine(&session).await) });
            }
        }
    });

    let readiness = if needs_engine { *engine } else { Ok(()) };
    use_memo((texts, readiness), |(texts, readiness)| match *readiness {
        Ok(()) => check_all(texts),
        Err(reason) => LessonCheck::NeedsEngine(reason),
    })
}

fn check_all(texts: &[String]) -> LessonCheck {
    for text in texts {
        if let Ok(lesson) = Lesson::parse(text)
            && let Err(mistakes) = check_lesson(text)
        {
            return LessonCheck::Failed { title: lesson.heading.title, mistakes };
        }
    }
    LessonCheck::Passed
}

/// Tells the teacher why a lesson can't be handed out.
pub(crate) fn mistakes_box(mistakes: &LessonMistakes) -> Html {
    html! {
        <div class="message-box" data-tone="fault" role="alert">
            <p><b>{ "This lesson has mistakes. Fix them before you share it." }</b></p>
            { mistake_list(mistakes) }
        </div>
    }
}
