//! Listens for the global keyboard shortcuts.

use std::cell::RefCell;

use gloo_events::{EventListener, EventListenerOptions};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlInputElement, KeyboardEvent};
use yew::TargetCast;

use crate::browser::keyboard::{guard_composition, is_composing, key_press};
use crate::browser::viewport::has_sheets;
use crate::browser::{dom, focus, offline};
use crate::features::course::guide;
use crate::model::Event;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::{Focus, Shortcut};
use crate::ui::handles::Handles;
use crate::ui::session::Session;
use crate::ui::widgets::popup::{close_guide_popover, is_guide_popover_open};

/// Matches the guide bar when the keyboard can advance it. Challenges and recordings have no steps.
const KEYBOARD_GUIDE_SELECTOR: &str =
    ".guide:not([hidden], [data-kind=challenge], [data-kind=recording])";

/// Matches a lesson's *Next* button while its step is in progress. The button has the focus for the
/// whole lesson, and a presenter still needs the space bar to pause.
const NEXT_DURING_STEP_SELECTOR: &str = ".guide[data-kind=lesson][data-state=waiting] #guide-next";

thread_local! {
    /// The button that the user last clicked, until the focus moves to another element.
    static CLICKED_BUTTON: RefCell<Option<Element>> = const { RefCell::new(None) };
}

/// Handles the global keyboard shortcuts until the returned listeners are dropped.
pub(crate) fn listen(handles: &Handles) -> Vec<EventListener> {
    let listeners = [
        guard_composition(),
        listen_for_keys("keydown", handles.clone(), on_keydown),
        listen_for_keys("keyup", handles.clone(), on_keyup),
    ];
    listeners.into_iter().flatten().chain(track_clicked_button().into_iter().flatten()).collect()
}

/// Keeps [`CLICKED_BUTTON`] up to date.
fn track_clicked_button() -> Option<[EventListener; 2]> {
    let document = dom::document()?;
    let options = EventListenerOptions::run_in_capture_phase();

    let on_press = EventListener::new_with_options(&document, "pointerdown", options, |event| {
        let target = event.target_dyn_into::<Element>();
        CLICKED_BUTTON.set(target.and_then(|target| target.closest("button, summary").ok()?));
    });
    let on_focus = EventListener::new_with_options(&document, "focusin", options, |event| {
        if event.target_dyn_into::<Element>().is_none_or(|target| !was_clicked(&target)) {
            CLICKED_BUTTON.set(None);
        }
    });
    Some([on_press, on_focus])
}

fn was_clicked(element: &Element) -> bool {
    CLICKED_BUTTON.with_borrow(|clicked| clicked.as_ref() == Some(element))
}

/// Whether the space bar should press this focused button. A click leaves the focus on its button,
/// but someone who clicks *Kill* and then presses the space bar wants to pause, not to restart.
fn is_pressed_by_space(button: &Element) -> bool {
    !was_clicked(button) && !button.matches(NEXT_DURING_STEP_SELECTOR).unwrap_or(false)
}

/// Calls `handler` for each keyboard event of the given type, anywhere in the document. The handler
/// is allowed to prevent the browser's default action.
fn listen_for_keys(
    event_type: &'static str,
    handles: Handles,
    handler: fn(&KeyboardEvent, &Handles),
) -> Option<EventListener> {
    let document = dom::document()?;
    let options = EventListenerOptions::enable_prevent_default();

    Some(EventListener::new_with_options(&document, event_type, options, move |event| {
        if let Some(event) = event.dyn_ref::<KeyboardEvent>() {
            handler(event, &handles);
        }
    }))
}

/// Browsers click the focused button when the space bar is released. This prevents that click if
/// the space bar has already acted as a shortcut.
fn on_keyup(event: &KeyboardEvent, handles: &Handles) {
    if event.key() != " " || is_page_covered() || dom::exists(".practice") {
        return;
    }

    let is_modified = false;
    let shortcut = handles.keys.keymap().shortcut(" ", focus_kind(event), is_modified);
    if shortcut.is_some() {
        event.prevent_default();
    }
}

/// Handles a key press. In order of priority, the key can answer a lesson's question, trigger a
/// shortcut, move through a lesson, or close something.
fn on_keydown(event: &KeyboardEvent, Handles { session, keys, .. }: &Handles) {
    if event.default_prevented() || is_composing(event) {
        return;
    }
    if is_page_covered() {
        return on_covered_keydown(event, session);
    }
    let is_escape = event.key() == "Escape";
    if is_escape && dom::exists(":popover-open") {
        // The browser closes the popover itself.
        return;
    }

    let press = key_press(event);
    let focus = focus_kind(event);
    let shortcut = keys.keymap().shortcut_of(&press, focus);

    // Practice mode hides the cluster and the lesson, so keys must not act on them.
    if session.state().practice.is_open() && !is_escape {
        if let Some(shortcut) = shortcut.filter(|shortcut| shortcut.works_in_practice()) {
            event.prevent_default();
            session.send(shortcut);
        }
        return;
    }

    if let Some(answer) = guide::request_for_answer_key(&press.name(), focus)
        && !press.is_modified()
        && dom::exists(".answers")
    {
        event.prevent_default();
        session.send(answer);
        return;
    }

    // A slide has nothing for the shortcuts to open, and `frame.js` has taken the remote's keys.
    if session.state().appearance.screen.is_slide() {
        if is_escape {
            on_escape(focus, session);
        }
        return;
    }

    if let Some(shortcut) = shortcut {
        event.prevent_default();
        if !is_late_answer(&press.key, shortcut) {
            session.send(shortcut);
        }
        return;
    }

    if press.is_modified() {
        return;
    }
    if let Some(request) = guide_request(&event.key(), focus, session) {
        event.prevent_default();
        session.send(request);
    } else if is_escape {
        on_escape(focus, session);
    }
}

/// Lets a presenter's remote get past one of the guide's popovers, or answer the question that its
/// last key raised. Any other key or dialog is left alone.
fn on_covered_keydown(event: &KeyboardEvent, session: &Session) {
    let Some(request) = guide::request_for_remote_key(&event.key()) else { return };
    let is_for_remote = if dom::exists("dialog[open]") {
        // Holding the key down mustn't answer the question.
        session.state().unconfirmed_remote_key().is_some() && !event.repeat()
    } else {
        session.state().accepts_remote()
    };

    if is_for_remote && !key_press(event).is_modified() {
        event.prevent_default();
        close_guide_popover();
        session.send(request);
    }
}

/// Maps a key from the keyboard or a presenter's remote to a request to continue or go back.
/// Returns `None` if the key does neither right now.
fn guide_request(key: &str, focus: Focus, session: &Session) -> Option<GuideRequest> {
    if let Some(request) = guide::request_for_key(key, focus)
        && dom::exists(KEYBOARD_GUIDE_SELECTOR)
        && !dom::exists(".practice")
    {
        return Some(request);
    }

    let request = guide::request_for_remote_key(key)?;
    session.state().accepts_remote().then_some(request)
}

/// On narrow screens, the side panels open as sheets that cover the cluster.
fn has_open_sheet() -> bool {
    has_sheets() && dom::is_displayed("[data-sheet] .sheet-button")
}

/// Handles the Escape key by leaving the text field or closing the topmost popup, sheet, or notice.
fn on_escape(focus: Focus, session: &Session) {
    let has_sheet = has_open_sheet();
    if focus == Focus::Text && !has_sheet {
        // Leave the text field, so that shortcuts work again.
        focus::set(".stage");
        return;
    }

    // The new version notice is the only one that isn't part of the app's state.
    let shows_new_version = session.state().notice().is_none() && dom::exists(".notice[data-tone]");
    if shows_new_version || offline::is_outdated() {
        offline::postpone_new_version();
    }
    session.send(Event::Escape { has_sheet });
}

/// Whether the key is a digit that was pressed during a lesson. The user probably meant to answer a
/// question that has just closed, so the digit must not select a node.
fn is_late_answer(key: &str, shortcut: Shortcut) -> bool {
    let is_digit = matches!(shortcut, Shortcut::Node(_)) || key.chars().all(|c| c.is_ascii_digit());
    is_digit && dom::exists(".page[data-guided=lesson]")
}

/// Whether a dialog or one of the guide's popovers is open. Keys must not act on what's behind it.
fn is_page_covered() -> bool {
    dom::exists("dialog[open]") || is_guide_popover_open()
}

/// Classifies the element that received a key press. This determines which keys the element needs
/// for itself, and which ones are free to be shortcuts.
fn focus_kind(event: &KeyboardEvent) -> Focus {
    let Some(target) = event.target_dyn_into::<Element>() else {
        return Focus::Elsewhere;
    };
    let tag = target.tag_name();
    let input_type = target.dyn_ref::<HtmlInputElement>().map(HtmlInputElement::type_);

    // Everything in a menu counts as a menu item, except for fields that take a value.
    let takes_value = input_type.as_deref().is_some_and(|input_type| input_type != "checkbox")
        || matches!(tag.as_str(), "TEXTAREA" | "SELECT");
    if !takes_value && matches!(target.closest(".menu, .page-menu"), Ok(Some(_))) {
        return Focus::Choice;
    }

    match (tag.as_str(), input_type.as_deref()) {
        ("INPUT", Some("range" | "radio")) => Focus::Adjustable,
        ("INPUT", Some("checkbox")) => Focus::Choice,
        ("BUTTON" | "SUMMARY", _) if is_pressed_by_space(&target) => Focus::Choice,
        ("BUTTON" | "SUMMARY" | "A", _) => Focus::Pressable,
        ("INPUT" | "TEXTAREA" | "SELECT" | "CODE-EDITOR", _) => Focus::Text,
        _ => Focus::Elsewhere,
    }
}
