//! Reads and changes the URL in the address bar. See `opened_link` for what the URL asks the app to
//! open.

use kvorum_render::format::address;

use crate::browser::dom;
use crate::model::layout::screen::Screen;

/// Returns the URL without its query and fragment.
pub(crate) fn base() -> String {
    // We can't build this from the origin and the path, because a local file has no origin.
    let href = dom::window().and_then(|window| window.location().href().ok()).unwrap_or_default();
    href.split(['?', '#']).next().unwrap_or_default().to_string()
}

/// Returns the query including its `?`, or an empty string if the URL has no query.
pub(crate) fn query() -> String {
    let location = dom::window().map(|window| window.location());
    location.and_then(|location| location.search().ok()).unwrap_or_default()
}

/// Returns the layout that the query asks for.
pub(crate) fn screen() -> Screen {
    Screen::from_query(&query())
}

/// Returns the value of a query parameter.
pub(crate) fn parameter(name: &str) -> Option<String> {
    address::parameter(&query(), name)
}

pub(crate) fn has_parameter(name: &str) -> bool {
    parameter(name).is_some()
}

/// Returns the fragment including its `#`, or an empty string if the URL has no fragment. Returns
/// `None` if there's no window.
pub(crate) fn fragment() -> Option<String> {
    dom::window()?.location().hash().ok()
}

/// If the fragment starts with `prefix`, removes the fragment from the address bar and from the
/// current history entry, and returns what followed the prefix.
pub(crate) fn take_fragment(prefix: &str) -> Option<String> {
    let value = fragment()?.strip_prefix('#')?.strip_prefix(prefix)?.to_owned();
    replace_query_and_fragment(&query())?;
    Some(value)
}

/// Replaces the query and keeps the fragment, if the browser allows it.
pub(crate) fn replace_query(new_query: &str) {
    if new_query != query() {
        replace_query_and_fragment(&format!("{new_query}{}", fragment().unwrap_or_default()));
    }
}

/// Replaces everything after the URL's path, without loading anything or adding a history entry.
/// Returns `None` if the browser doesn't allow it.
pub(crate) fn replace_query_and_fragment(query_and_fragment: &str) -> Option<()> {
    let new_url = format!("{}{query_and_fragment}", base());
    let history = dom::window()?.history().ok()?;
    history.replace_state_with_url(&history.state().ok()?, "", Some(&new_url)).ok()
}

/// Opens a link in this tab by putting its fragment in the URL, where the app's `hashchange`
/// listener picks it up.
pub(crate) fn open_fragment(fragment: &str) {
    let Some(window) = dom::window() else { return };

    // Clear the fragment first, because setting it to its current value wouldn't fire the event.
    let _ = window.location().set_hash("");
    let _ = window.location().set_hash(fragment);
}
