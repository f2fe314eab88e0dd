//! Gives a lesson and each open dialog an entry in the browser's history, so that *Back* leaves
//! them and not the site. An entry is added when its dialog opens, and never in response to *Back*,
//! because Chrome's *Back* button would then skip all of the page's entries.
//!
//! An entry stays when its lesson or dialog ends, since only a navigation could remove it. The next
//! one reuses it, and *Back* skips it.

use gloo_events::EventListener;
use wasm_bindgen::JsValue;
use web_sys::History;

use crate::browser::dom;

const LESSON: &str = "lesson";

/// A changed fragment causes `popstate` too, so the entry before one of those is marked.
const BEFORE: &str = "before";

fn history() -> Option<History> {
    dom::window()?.history().ok()
}

fn is_at(history: &History, mark: &str) -> bool {
    history.state().is_ok_and(|state| state == mark)
}

/// A dialog's entry is marked with the number of dialogs that were open. This is 0 at other entries.
fn dialog_depth(history: &History) -> usize {
    history.state().ok().and_then(|state| state.as_f64()).map_or(0, |depth| depth as usize)
}

pub(crate) fn enter_lesson() {
    let Some(history) = history().filter(|history| !is_at(history, LESSON)) else { return };
    if dialog_depth(&history) > 0 {
        // A lesson takes the entry of the dialog in which it was chosen.
        let _ = history.replace_state(&LESSON.into(), "");
    } else {
        push(&history, &LESSON.into());
    }
}

/// An embedded page adds no entry, since it shares the history of the page around it.
pub(crate) fn enter_dialog() {
    let Some(history) = history().filter(|_| !dom::exists(".page[data-embed]")) else { return };
    let depth = dom::find_all("dialog:modal").len();
    if dialog_depth(&history) < depth {
        push(&history, &JsValue::from_f64(depth as f64));
    }
}

/// If the browser refuses the entry, *Back* leaves the site.
fn push(history: &History, mark: &JsValue) {
    let _ = history.replace_state(&BEFORE.into(), "");
    let _ = history.push_state(mark, "");
}

/// Calls `leave` on *Back* from such an entry. It returns whether there was something to leave.
pub(crate) fn on_back(leave: impl Fn() -> bool + 'static) -> Option<EventListener> {
    let (window, history) = dom::window().zip(history())?;
    Some(EventListener::new(&window, "popstate", move |_| {
        if is_at(&history, BEFORE) {
            // Without its mark, the entry can't turn a later *Forward* around.
            let _ = history.replace_state(&JsValue::NULL, "");
            if !leave() {
                let _ = history.back();
            }
        }
    }))
}
