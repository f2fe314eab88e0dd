//! Adds a history entry for a lesson and for each open dialog, so that *Back* closes them instead
//! of leaving the site.
//!
//! An entry is added when its dialog opens, and never in response to *Back*, because Chrome's
//! *Back* button would then skip all of the app's entries. The entry stays after its lesson or
//! dialog ends, since only a navigation could remove it. The next lesson or dialog reuses it, and
//! *Back* skips it.

use gloo_events::EventListener;
use wasm_bindgen::JsValue;
use web_sys::History;

use crate::browser::dom;

const LESSON_STATE: &str = "lesson";

/// The state of the entry before one of ours. It lets us recognize *Back*, which we otherwise
/// couldn't, because changing the fragment fires `popstate` too.
const BEFORE_STATE: &str = "before";

fn history() -> Option<History> {
    dom::window()?.history().ok()
}

fn has_state(history: &History, expected: &str) -> bool {
    history.state().is_ok_and(|state| state == expected)
}

/// Returns how many dialogs were open when the current entry was added, or 0 if the entry doesn't
/// belong to a dialog.
fn dialog_depth(history: &History) -> usize {
    history.state().ok().and_then(|state| state.as_f64()).map_or(0, |depth| depth as usize)
}

/// Adds an entry for a lesson that has just started, unless there's one to reuse.
pub(crate) fn enter_lesson() {
    let Some(history) = history() else { return };
    if has_state(&history, LESSON_STATE) {
        return;
    }

    if dialog_depth(&history) > 0 {
        // The lesson takes over the entry of the dialog in which it was chosen.
        let _ = history.replace_state(&LESSON_STATE.into(), "");
    } else {
        push_entry(&history, &LESSON_STATE.into());
    }
}

/// Adds an entry for a dialog that has just opened, unless there's one to reuse.
pub(crate) fn enter_dialog() {
    let Some(history) = history() else { return };
    // An embedded app shares its history with the page around it.
    if dom::exists(".page[data-embed]") {
        return;
    }

    let open_dialogs = dom::find_all("dialog:modal").len();
    if dialog_depth(&history) < open_dialogs {
        push_entry(&history, &JsValue::from_f64(open_dialogs as f64));
    }
}

/// Marks the current entry so that [`on_back`] can recognize it, and adds a new one after it. If
/// the browser rejects this, *Back* simply leaves the site.
fn push_entry(history: &History, state: &JsValue) {
    let _ = history.replace_state(&BEFORE_STATE.into(), "");
    let _ = history.push_state(state, "");
}

/// Calls `close` when the user goes back from the entry of a lesson or a dialog. `close` returns
/// whether anything was still open. If nothing was, the browser goes back one more step.
pub(crate) fn on_back(close: impl Fn() -> bool + 'static) -> Option<EventListener> {
    let window = dom::window()?;
    let history = history()?;

    Some(EventListener::new(&window, "popstate", move |_| {
        if !has_state(&history, BEFORE_STATE) {
            return;
        }

        // Clear the state, or else arriving here with *Forward* would look like *Back*.
        let _ = history.replace_state(&JsValue::NULL, "");
        let was_open = close();
        if !was_open {
            let _ = history.back();
        }
    }))
}
