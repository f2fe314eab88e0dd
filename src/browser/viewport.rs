//! Describes the user's screen, for code that has to agree with the stylesheets' media queries.

use crate::browser::dom;

pub(crate) fn matches_media(query: &str) -> bool {
    let query_list = dom::window().and_then(|window| window.match_media(query).ok().flatten());
    query_list.is_some_and(|query_list| query_list.matches())
}

/// Whether the window is too narrow for panels beside the cluster view, so that they open as sheets
/// that cover it.
pub(crate) fn has_sheets() -> bool {
    matches_media("(width < 900px)")
}

/// Whether the user probably has a touch screen. The stylesheets use the same query to enlarge the
/// controls.
pub(crate) fn is_touch_likely() -> bool {
    matches_media("(width < 900px), (pointer: coarse)")
}

/// Returns the window's width in CSS pixels, or 0 if there's no window.
pub(crate) fn width() -> f64 {
    dom::window().and_then(|window| window.inner_width().ok()?.as_f64()).unwrap_or_default()
}
