//! Listens for the global keyboard shortcuts.

use gloo_events::{EventListener, EventListenerOptions};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlInputElement, KeyboardEvent};
use yew::TargetCast;

use crate::browser::keyboard::{guard_composition, is_composing, key_press};
use crate::browser::page::has_sheets;
use crate::browser::{focus, offline, page};
use crate::features::course::guide;
use crate::model::keys::{Focus, Shortcut};
use crate::model::{AppState, Event};
use crate::ui::handles::{Handles, Keys};

/// Selects the guide if keys may advance or leave it. Challenges and recordings are excluded, so
/// that a stray key can't end one.
const KEYBOARD_GUIDE_SELECTOR: &str =
    ".guide:not([hidden], [data-kind=challenge], [data-kind=recording])";

/// Turns keys into events, until the listeners are dropped.
pub(super) fn listen(handles: &Handles) -> Vec<EventListener> {
    [guard_composition(), listen_down(handles.clone()), listen_up(handles.keys.clone())]
        .into_iter()
        .flatten()
        .collect()
}

/// Browsers click the focused button when the space bar is released. Prevents that where the space
/// bar is a shortcut.
fn listen_up(keys: Keys) -> Option<EventListener> {
    let document = page::document()?;
    let options = EventListenerOptions::enable_prevent_default();
    Some(EventListener::new_with_options(&document, "keyup", options, move |event| {
        let Some(event) = event.dyn_ref::<KeyboardEvent>().filter(|event| event.key() == " ")
        else {
            return;
        };
        let target = event.target_dyn_into::<Element>();
        let is_shortcut = keys.look().shortcut(" ", focus_of(target.as_ref()), false).is_some();
        if !is_dialog_open() && !page::has(".practice") && is_shortcut {
            event.prevent_default();
        }
    }))
}

fn listen_down(Handles { session, keys, .. }: Handles) -> Option<EventListener> {
    let document = page::document()?;
    let options = EventListenerOptions::enable_prevent_default();
    Some(EventListener::new_with_options(&document, "keydown", options, move |event| {
        let Some(event) = event.dyn_ref::<KeyboardEvent>() else {
            return;
        };
        if event.default_prevented() || is_composing(event) || is_dialog_open() {
            return;
        }
        if event.key() == "Escape" && page::has(":popover-open") {
            // The browser closes the popover.
            return;
        }
        let press = key_press(event);
        let modified = press.is_modified();
        let target = event.target_dyn_into::<Element>();
        let focus = focus_of(target.as_ref());
        let shortcut = keys.look().shortcut_of(&press, focus);
        if session.page().practice.is_open() && event.key() != "Escape" {
            // Keys must not act on the hidden cluster or lesson.
            if let Some(shortcut) = shortcut.filter(|shortcut| shortcut.works_in_practice()) {
                event.prevent_default();
                session.send(shortcut);
            }
        } else if let Some(ask) = guide::answer_key(&press.name(), focus)
            && !modified
            && page::has(".answers")
        {
            event.prevent_default();
            session.send(ask);
        } else if shortcut.is_some_and(|shortcut| is_late_answer(&press.key, shortcut)) {
            // A digit typed too late for a question must not select a node.
            event.prevent_default();
        } else if let Some(shortcut) = shortcut {
            event.prevent_default();
            session.send(shortcut);
        } else if let Some(ask) = guide::key(&event.key(), focus)
            && !modified
            && page::has(KEYBOARD_GUIDE_SELECTOR)
            && !page::has(".practice")
        {
            event.prevent_default();
            session.send(ask);
        } else if let Some(ask) = guide::remote_key(&event.key())
            && !modified
            && takes_remote(&session.page())
        {
            event.prevent_default();
            session.send(ask);
        } else if event.key() == "Escape" && !modified {
            let has_sheet = has_sheets()
                && page::is_displayed(".sheet-button")
                && session.page().panels.sheet.is_some();
            if focus == Focus::Text && !has_sheet {
                // Leave the text field, so that shortcuts work again.
                focus::set(".stage");
            } else {
                if session.page().notice().is_none() && page::has(".notice[data-tone]") {
                    offline::postpone_new_version();
                }
                session.send(Event::Escape { has_sheet });
            }
        }
    }))
}

/// In a lecture, the remote also works in a challenge and in a text field, but not in the editor.
fn takes_remote(page: &AppState) -> bool {
    page.is_lecturing() && !page.shows_code()
}

/// Whether the key is a digit during a lesson that has no open question.
fn is_late_answer(key: &str, shortcut: Shortcut) -> bool {
    let is_digit =
        matches!(shortcut, Shortcut::Node(_)) || key.chars().all(|key| key.is_ascii_digit());
    is_digit && page::has(".page[data-guided=lesson]")
}

fn is_dialog_open() -> bool {
    page::has("dialog[open]")
}

fn focus_of(target: Option<&Element>) -> Focus {
    let Some(target) = target else {
        return Focus::Elsewhere;
    };
    let kind = target.dyn_ref::<HtmlInputElement>().map(HtmlInputElement::type_);
    let is_in_menu = kind.as_deref().is_none_or(|kind| kind == "checkbox")
        && !matches!(target.tag_name().as_str(), "TEXTAREA" | "SELECT")
        && matches!(target.closest(".menu, .page-menu"), Ok(Some(_)));
    match (target.tag_name().as_str(), kind.as_deref()) {
        _ if is_in_menu => Focus::Choice,
        ("INPUT", Some("range" | "radio")) => Focus::Adjustable,
        ("INPUT", Some("checkbox")) => Focus::Choice,
        ("BUTTON" | "SUMMARY" | "A", _) => Focus::Pressable,
        ("INPUT" | "TEXTAREA" | "SELECT" | "CODE-EDITOR", _) => Focus::Text,
        _ => Focus::Elsewhere,
    }
}
