//! Controls the browser tab that the app runs in: its title, its visibility, and reloading it.

use gloo_events::{EventListener, EventListenerOptions};
use js_sys::Reflect;
use web_sys::VisibilityState;

use crate::browser::{dom, url};

/// Sets the tab's title to `title` followed by "Kvorum", or to just "Kvorum" if `title` is empty.
pub(crate) fn set_title(title: &str) {
    let full_title =
        if title.is_empty() { "Kvorum".to_string() } else { format!("{title} · Kvorum") };
    if let Some(document) = dom::document() {
        document.set_title(&full_title);
    }
}

/// Whether the tab is out of sight, for example because it's in the background.
pub(crate) fn is_hidden() -> bool {
    dom::document().is_some_and(|document| document.visibility_state() == VisibilityState::Hidden)
}

pub(crate) fn reload() {
    if let Some(window) = dom::window() {
        // A document is always allowed to reload itself.
        let _ = window.location().reload();
    }
}

/// Makes the browser ask before it reloads or closes the tab, until the result is dropped.
pub(crate) fn ask_before_leaving() -> Option<EventListener> {
    let window = dom::window()?;
    let options = EventListenerOptions::enable_prevent_default();
    Some(EventListener::new_with_options(&window, "beforeunload", options, |event| {
        event.prevent_default();
    }))
}

/// Whether the user got here by reloading or with *Back* or *Forward*, rather than by following a
/// link or entering the URL.
pub(crate) fn was_reloaded() -> bool {
    navigation_type().is_some_and(|navigation| navigation != "navigate")
}

/// Asks the Navigation Timing API how the document was opened, such as `navigate` or `reload`.
fn navigation_type() -> Option<String> {
    let entries = dom::window()?.performance()?.get_entries_by_type("navigation");
    Reflect::get(&entries.get(0), &"type".into()).ok()?.as_string()
}

/// Opens the app in a popup window with the given query. Returns whether the browser allowed it.
pub(crate) fn open_popup(query: &str) -> bool {
    const FEATURES: &str = "popup,width=1280,height=720";

    let Some(window) = dom::window() else { return false };
    let popup_url = format!("{}{query}", url::base());
    let popup = window.open_with_url_and_target_and_features(&popup_url, "_blank", FEATURES);
    matches!(popup, Ok(Some(_)))
}
