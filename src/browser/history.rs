//! Gives a lesson an entry in the browser's history, so that *Back* leaves the lesson and not the
//! site.
//!
//! The entry stays when the lesson ends, since only a navigation could remove it. The next lesson
//! reuses it, and *Back* skips it.

use gloo_events::EventListener;
use wasm_bindgen::JsValue;
use web_sys::History;

use crate::browser::page;

const LESSON: &str = "lesson";

/// A changed fragment causes `popstate` too, so the entry before the lesson's is marked.
const BEFORE_LESSON: &str = "before-lesson";

fn history() -> Option<History> {
    page::window()?.history().ok()
}

fn is_at(history: &History, mark: &str) -> bool {
    history.state().is_ok_and(|state| state == mark)
}

pub(crate) fn enter_lesson() {
    if let Some(history) = history().filter(|history| !is_at(history, LESSON)) {
        // If the browser refuses, *Back* leaves the site.
        let _ = history.replace_state(&BEFORE_LESSON.into(), "");
        let _ = history.push_state(&LESSON.into(), "");
    }
}

/// Calls `leave` on *Back* from a lesson's entry. It returns whether there still was a lesson.
pub(crate) fn on_back(leave: impl Fn() -> bool + 'static) -> Option<EventListener> {
    let (window, history) = page::window().zip(history())?;
    Some(EventListener::new(&window, "popstate", move |_| {
        if is_at(&history, BEFORE_LESSON) && !leave() {
            // Without its mark, the entry can't turn a later *Forward* around.
            let _ = history.replace_state(&JsValue::NULL, "");
            let _ = history.back();
        }
    }))
}
