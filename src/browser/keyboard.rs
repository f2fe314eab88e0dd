//! Reads keyboard events, and leaves the keys of an input method (IME) to that input method.

use gloo_events::{EventListener, EventListenerOptions, EventListenerPhase};
use wasm_bindgen::JsCast;
use web_sys::{Element, KeyboardEvent};
use yew::TargetCast;

use crate::browser::dom;
use crate::model::keys::press::KeyPress;

/// The `keyCode` of every key that an input method handles.
const IME_KEY_CODE: u32 = 229;

pub(crate) fn key_press(event: &KeyboardEvent) -> KeyPress {
    KeyPress {
        key: event.key(),
        code: event.code(),
        shift: event.shift_key(),
        ctrl: event.ctrl_key(),
        alt: event.alt_key(),
        alt_graph: event.get_modifier_state("AltGraph"),
        meta: event.meta_key(),
    }
}

/// Whether the key belongs to an input method's composition. Safari ends a composition before it
/// reports the key that ended it, so `isComposing` alone would miss that key.
pub(crate) fn is_composing(event: &KeyboardEvent) -> bool {
    event.is_composing() || event.key_code() == IME_KEY_CODE
}

/// Keeps the keys of a composition from reaching any of the app's handlers. The code editor still
/// gets them, because it tracks compositions itself.
pub(crate) fn guard_composition() -> Option<EventListener> {
    let options = EventListenerOptions { phase: EventListenerPhase::Capture, passive: false };
    Some(EventListener::new_with_options(dom::window()?.as_ref(), "keydown", options, |event| {
        let Some(event) = event.dyn_ref::<KeyboardEvent>() else { return };
        if !is_composing(event) {
            return;
        }

        if event.key() == "Escape" && !event.is_composing() {
            // Safari has already canceled the composition, and would close the dialog too.
            event.prevent_default();
        }

        let target = event.target_dyn_into::<Element>();
        let editor = target.and_then(|target| target.closest("code-editor").ok().flatten());
        if editor.is_none() {
            event.stop_propagation();
        }
    }))
}
