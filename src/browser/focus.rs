//! Moves the keyboard focus, for example when a dialog closes or a panel opens.

use std::cell::RefCell;

use gloo_timers::future::TimeoutFuture;
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::spawn_local;
use web_sys::{HtmlDialogElement, HtmlElement, HtmlInputElement};

use crate::browser::dom;

/// The element that receives the focus when no other element can.
pub(super) const FALLBACK: &str = ".stage, .practice";

const TOP_MODAL: &str = "dialog:modal:not(:has(dialog:modal))";

/// The latest call to [`set_when_rendered`].
#[derive(Default)]
struct FocusRequest {
    id: u32,
    /// The element that has the focus unless the user has moved it since the request.
    expected_focus: Option<HtmlElement>,
}

thread_local! {
    static FOCUS_REQUEST: RefCell<FocusRequest> = RefCell::default();
}

/// Returns the focused element, or `None` if the focus is on the body, where browsers put it when
/// nothing else has it.
pub(crate) fn current() -> Option<HtmlElement> {
    let focused = dom::document()?.active_element()?;
    focused.dyn_into().ok().filter(|focused: &HtmlElement| focused.tag_name() != "BODY")
}

/// Focuses the first element that matches `selector`. If it's an input, this also selects its text,
/// as pressing Tab would.
pub(crate) fn set(selector: &str) {
    let Some(element) = dom::find_html(selector) else { return };
    // An embedded app must not steal the focus from the page around it.
    if is_focus_outside_frame() {
        return;
    }

    // If the element isn't focusable, the focus stays where it is.
    let _ = element.focus();
    if let Some(input) = element.dyn_ref::<HtmlInputElement>() {
        input.select();
    }
}

/// Whether the app is embedded in a frame that doesn't have the focus.
fn is_focus_outside_frame() -> bool {
    let is_framed = dom::window().is_some_and(|window| window.top().ok().flatten() != Some(window));
    is_framed && dom::document().is_some_and(|document| document.has_focus() == Ok(false))
}

/// Gives the focus back to `previous`, or to the cluster view if that element is gone or can't be
/// focused anymore.
pub(crate) fn restore(previous: Option<HtmlElement>) {
    let is_restored = previous.is_some_and(|element| {
        // Focusing an unfocusable element isn't an error, so check where the focus ended up.
        let _ = element.focus();
        current().as_ref() == Some(&element)
    });
    if !is_restored {
        set(FALLBACK);
    }
    record_moved_by_app();
}

/// Records that it was the app that moved the focus, so that a pending [`set_when_rendered`]
/// doesn't mistake the move for the user's and give up.
pub(crate) fn record_moved_by_app() {
    FOCUS_REQUEST.with_borrow_mut(|request| request.expected_focus = current());
}

/// Focuses the first enabled button in the topmost modal dialog. Returns whether a modal dialog is
/// open, in which case nothing outside it can have the focus.
pub(super) fn move_into_modal() -> bool {
    let is_open = dom::exists("dialog:modal");
    if is_open {
        set(&format!("{TOP_MODAL} button:enabled"));
    }
    is_open
}

/// Focuses an element as soon as it's rendered, which can take several frames on a slow machine.
/// The request is canceled by a newer one, or if the user moves the focus in the meantime.
pub(crate) fn set_when_rendered(selector: impl Into<String>) {
    const MAX_FRAMES: u32 = 120;
    const FRAME_MS: u32 = 16;

    let selector = selector.into();
    let request_id = FOCUS_REQUEST.with_borrow_mut(|request| {
        *request = FocusRequest { id: request.id.wrapping_add(1), expected_focus: current() };
        request.id
    });

    spawn_local(async move {
        TimeoutFuture::new(0).await;
        for _ in 0..MAX_FRAMES {
            if is_canceled(request_id) {
                return;
            }

            set(&selector);
            let is_focused =
                current().is_some_and(|element| element.matches(&selector).unwrap_or(false));
            if is_focused {
                return;
            }
            TimeoutFuture::new(FRAME_MS).await;
        }
    });
}

/// Whether a focus request has been replaced by a newer one, or the user has moved the focus since.
fn is_canceled(request_id: u32) -> bool {
    // The focus can get lost or move to the fallback without the user doing anything.
    let focused = current();
    let is_lost_or_on_fallback =
        focused.as_ref().is_none_or(|element| element.matches(FALLBACK).unwrap_or(false));

    FOCUS_REQUEST.with_borrow(|request| {
        let is_moved_by_user = focused != request.expected_focus && !is_lost_or_on_fallback;
        request.id != request_id || is_moved_by_user
    })
}

/// Focuses the next or previous enabled button in a container, wrapping around at the ends. If none
/// of the buttons has the focus, the first one gets it.
pub(crate) fn cycle_buttons(container_selector: &str, is_forward: bool) {
    let focused = dom::document().and_then(|document| document.active_element());
    let buttons = dom::find_all(&format!("{container_selector} button:enabled"));
    if buttons.is_empty() {
        return;
    }

    let next_index = match buttons.iter().position(|button| focused.as_ref() == Some(button)) {
        Some(index) if is_forward => (index + 1) % buttons.len(),
        Some(index) => (index + buttons.len() - 1) % buttons.len(),
        None => 0,
    };
    if let Some(button) = buttons[next_index].dyn_ref::<HtmlElement>() {
        // If the button isn't focusable, the focus stays where it is.
        let _ = button.focus();
    }
}

/// Closes the topmost modal dialog, which makes the browser restore the previous focus.
pub(crate) fn close_modal() {
    let Some(element) = dom::find(TOP_MODAL) else { return };
    if let Some(dialog) = element.dyn_ref::<HtmlDialogElement>() {
        dialog.close();
    }
}
