//! Moves the keyboard's focus.

use std::cell::RefCell;

use gloo_timers::future::TimeoutFuture;
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::spawn_local;
use web_sys::{HtmlDialogElement, HtmlElement, HtmlInputElement};

use crate::browser::dom;

/// The element that receives the focus when no other element can.
pub(super) const FALLBACK: &str = ".stage, .practice";

const TOP_MODAL: &str = "dialog:modal:not(:has(dialog:modal))";

/// Whether this page is in a frame of another page, and the focus is outside that frame.
fn is_focus_outside_frame() -> bool {
    let is_framed = dom::window().is_some_and(|window| window.top().ok().flatten() != Some(window));
    is_framed && dom::document().is_some_and(|document| document.has_focus() == Ok(false))
}

/// Focuses the first element that matches a selector. The text of an input is selected, as after a
/// Tab.
///
/// An embedded page never takes the focus from the page around it.
pub(crate) fn set(selector: &str) {
    if let Some(element) = dom::find_html(selector).filter(|_| !is_focus_outside_frame()) {
        // If the element is not focusable, the focus stays where it is.
        let _ = element.focus();
        if let Some(field) = element.dyn_ref::<HtmlInputElement>() {
            field.select();
        }
    }
}

/// The element that has the focus, if an element of the page does.
pub(crate) fn current() -> Option<HtmlElement> {
    let focused = dom::document()?.active_element()?;
    focused.dyn_into().ok().filter(|focused: &HtmlElement| focused.tag_name() != "BODY")
}

/// Gives the focus back to an element, or to the stage if that element is gone or can't have the
/// focus.
pub(crate) fn restore(had_it: Option<HtmlElement>) {
    let is_back = had_it.is_some_and(|element| {
        // If the element is not focusable, the focus stays where it is.
        let _ = element.focus();
        current().as_ref() == Some(&element)
    });
    if !is_back {
        set(FALLBACK);
    }
    note_moved();
}

/// Records that the page, not the user, has moved the focus, so that a pending [`set_when_rendered`] is not
/// canceled.
pub(crate) fn note_moved() {
    FOCUS_REQUEST.with_borrow_mut(|request| request.had_it = current());
}

/// Moves the focus to the first button of the modal dialog that is open, if one is: nothing outside
/// of it can have the focus. Returns whether there is such a dialog.
pub(crate) fn into_dialog() -> bool {
    let is_open = dom::exists("dialog:modal");
    if is_open {
        set(&format!("{TOP_MODAL} button:enabled"));
    }
    is_open
}

/// A pending request to focus an element that is not rendered yet.
#[derive(Default)]
struct FocusRequest {
    number: u32,
    /// The element that had the focus at the time of the request. If another one has it later, the
    /// user has moved it.
    had_it: Option<HtmlElement>,
}

thread_local! {
    static FOCUS_REQUEST: RefCell<FocusRequest> = RefCell::default();
}

/// Focuses an element as soon as it is rendered, which takes several frames on a slow machine. The
/// request is canceled by a newer one, or if the user moves the focus meanwhile.
pub(crate) fn set_when_rendered(selector: impl Into<String>) {
    const MAX_FRAMES: u32 = 120;

    let selector = selector.into();
    let number = FOCUS_REQUEST.with_borrow_mut(|request| {
        *request = FocusRequest { number: request.number.wrapping_add(1), had_it: current() };
        request.number
    });
    let is_given_up = move || {
        let has_it = current();
        let is_on_stage =
            has_it.as_ref().is_none_or(|element| element.matches(FALLBACK).unwrap_or(false));
        FOCUS_REQUEST.with_borrow(|request| {
            request.number != number || (has_it != request.had_it && !is_on_stage)
        })
    };
    spawn_local(async move {
        TimeoutFuture::new(0).await;
        for _ in 0..MAX_FRAMES {
            if is_given_up() {
                return;
            }
            set(&selector);
            let is_there =
                current().is_some_and(|element| element.matches(&selector).unwrap_or(false));
            if is_there {
                return;
            }
            TimeoutFuture::new(16).await;
        }
    });
}

/// Focuses the next or the previous enabled button inside the element that matches `within`.
pub(crate) fn next(within: &str, forward: bool) {
    let active = dom::document().and_then(|document| document.active_element());
    let buttons = dom::find_all(&format!("{within} button:enabled"));
    let here = buttons.iter().position(|button| active.as_ref() == Some(button));
    let next = match (here, forward) {
        (Some(here), true) => here + 1,
        (Some(here), false) => here + buttons.len() - 1,
        (None, _) => 0,
    };
    let button = next.checked_rem(buttons.len()).and_then(|next| buttons.get(next));
    if let Some(button) = button.and_then(JsCast::dyn_ref::<HtmlElement>) {
        // If the element is not focusable, the focus stays where it is.
        let _ = button.focus();
    }
}

/// Closes the topmost modal dialog, which gives the focus back.
pub(crate) fn close_modal() {
    if let Some(dialog) =
        dom::find(TOP_MODAL).and_then(|element| element.dyn_into::<HtmlDialogElement>().ok())
    {
        dialog.close();
    }
}
