//! Moves the keyboard focus to the stage, or to an open dialog, when the focused element is removed
//! or disabled, so that keys keep working. The browser would drop the focus, and for a removed
//! element it fires no event.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_events::EventListener;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use wasm_bindgen_futures::spawn_local;
use web_sys::{Element, FocusEvent, MutationObserver, MutationObserverInit};

use crate::browser::{dom, focus};

/// The element that had the focus last; `None` once nothing has it.
type LastFocus = Rc<RefCell<Option<Element>>>;

/// Watches until it is dropped.
pub(crate) struct FocusGuard {
    observer: MutationObserver,
    _mutated: Closure<dyn FnMut()>,
    _listeners: [EventListener; 2],
}

impl FocusGuard {
    /// Watches the whole document. Returns `None` if there is no document.
    pub(crate) fn watch() -> Option<Self> {
        let document = dom::document()?;
        let last = LastFocus::default();
        let gained = EventListener::new(&document, "focusin", {
            let last = Rc::clone(&last);
            move |event| {
                *last.borrow_mut() = event.target().and_then(|target| target.dyn_into().ok());
            }
        });
        let lost = EventListener::new(&document, "focusout", {
            let last = Rc::clone(&last);
            move |event| {
                let goes_on = event.dyn_ref::<FocusEvent>().and_then(FocusEvent::related_target);
                if goes_on.is_none() {
                    // The element still has the focus while the event is dispatched.
                    let last = Rc::clone(&last);
                    spawn_local(async move { check(&last) });
                }
            }
        });
        let mutated = Closure::<dyn FnMut()>::new(move || check(&last));
        let observer = MutationObserver::new(mutated.as_ref().unchecked_ref()).ok()?;
        let what = MutationObserverInit::new();
        what.set_child_list(true);
        what.set_subtree(true);
        observer.observe_with_options(&document, &what).ok()?;
        Some(Self { observer, _mutated: mutated, _listeners: [gained, lost] })
    }
}

impl Drop for FocusGuard {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}

/// Moves the focus to the open dialog or the stage if it was lost because the last element is no
/// longer focusable.
fn check(last: &LastFocus) {
    if focus::current().is_some() {
        return;
    }
    let Some(element) = last.take() else { return };
    if !can_have_focus(&element) && !focus::into_dialog() {
        focus::set(focus::FALLBACK);
    }
}

fn can_have_focus(element: &Element) -> bool {
    let is_refused = element.matches(":disabled, [inert], [inert] *").unwrap_or(false);
    element.is_connected()
        && !is_refused
        && element.get_client_rects().length() > 0
        && is_visible(element)
}

/// Whether CSS shows the element: a closed sheet keeps its place but hides its content.
fn is_visible(element: &Element) -> bool {
    let style = dom::window().and_then(|window| window.get_computed_style(element).ok().flatten());
    style.is_none_or(|style| {
        style.get_property_value("visibility").is_ok_and(|value| value == "visible")
    })
}
