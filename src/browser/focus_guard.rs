//! Keeps the keyboard working when the focused element is removed or disabled, by moving the focus
//! to the open dialog or the cluster view.
//!
//! The browser would just drop the focus. It doesn't even fire an event for a removed element, so
//! we have to observe changes to the DOM as well.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_events::EventListener;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use wasm_bindgen_futures::spawn_local;
use web_sys::{Element, FocusEvent, MutationObserver, MutationObserverInit};

use crate::browser::{dom, focus};

/// The most recently focused element, or `None` once we've handled its loss of the focus.
type LastFocus = Rc<RefCell<Option<Element>>>;

/// Guards the focus until it's dropped.
pub(crate) struct FocusGuard {
    observer: MutationObserver,
    _on_mutation: Closure<dyn FnMut()>,
    _listeners: [EventListener; 2],
}

impl FocusGuard {
    /// Watches the whole document. Returns `None` if there is no document.
    pub(crate) fn watch() -> Option<Self> {
        let document = dom::document()?;
        let last_focus = LastFocus::default();

        let on_focus_in = EventListener::new(&document, "focusin", {
            let last_focus = Rc::clone(&last_focus);
            move |event| {
                *last_focus.borrow_mut() = event.target().and_then(|target| target.dyn_into().ok());
            }
        });
        let on_focus_out = EventListener::new(&document, "focusout", {
            let last_focus = Rc::clone(&last_focus);
            move |event| {
                let next_focus = event.dyn_ref::<FocusEvent>().and_then(FocusEvent::related_target);
                if next_focus.is_none() {
                    // Check afterward, because the element still has the focus during this event.
                    let last_focus = Rc::clone(&last_focus);
                    spawn_local(async move { recover_lost_focus(&last_focus) });
                }
            }
        });

        let on_mutation = Closure::<dyn FnMut()>::new(move || recover_lost_focus(&last_focus));
        let observer = MutationObserver::new(on_mutation.as_ref().unchecked_ref()).ok()?;
        let options = MutationObserverInit::new();
        options.set_child_list(true);
        options.set_subtree(true);
        observer.observe_with_options(&document, &options).ok()?;

        Some(Self { observer, _on_mutation: on_mutation, _listeners: [on_focus_in, on_focus_out] })
    }
}

impl Drop for FocusGuard {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}

/// Moves the focus to the open dialog or the cluster view if it was lost because the element that
/// had it is no longer focusable.
fn recover_lost_focus(last_focus: &LastFocus) {
    if focus::current().is_some() {
        return;
    }
    let Some(element) = last_focus.take() else { return };
    if can_have_focus(&element) {
        return;
    }

    let is_modal_open = focus::move_into_modal();
    if !is_modal_open {
        focus::set(focus::FALLBACK);
    }
}

fn can_have_focus(element: &Element) -> bool {
    let is_disabled = element.matches(":disabled, [inert], [inert] *").unwrap_or(false);
    let is_laid_out = || element.get_client_rects().length() > 0;
    element.is_connected() && !is_disabled && is_laid_out() && is_visible(element)
}

/// Checks the element's CSS `visibility`, because the content of a closed sheet is hidden but is
/// still laid out.
fn is_visible(element: &Element) -> bool {
    let style = dom::window().and_then(|window| window.get_computed_style(element).ok().flatten());
    style.is_none_or(|style| {
        style.get_property_value("visibility").is_ok_and(|value| value == "visible")
    })
}
