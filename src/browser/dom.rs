//! Finds and manipulates the document's elements.
//!
//! Components should normally use Yew for this. These functions are for elements that belong to
//! another component or to `index.html`, and for things that markup can't express, like scrolling.

use gloo_timers::callback::Timeout;
use wasm_bindgen::JsCast;
use web_sys::{Document, Element, HtmlElement, Node, NodeList, Window};

/// Returns the browser window, or `None` in a worker or a native build.
pub(crate) fn window() -> Option<Window> {
    if cfg!(target_arch = "wasm32") { web_sys::window() } else { None }
}

pub(crate) fn document() -> Option<Document> {
    window()?.document()
}

/// Returns the first element that matches `selector`.
pub(crate) fn find(selector: &str) -> Option<Element> {
    document()?.query_selector(selector).ok().flatten()
}

/// Returns the first element that matches `selector`, provided that it's an HTML element.
pub(crate) fn find_html(selector: &str) -> Option<HtmlElement> {
    find(selector)?.dyn_into().ok()
}

/// Returns all the elements that match `selector`, in document order.
pub(crate) fn find_all(selector: &str) -> Vec<Element> {
    let nodes = document().and_then(|document| document.query_selector_all(selector).ok());
    let count = nodes.as_ref().map_or(0, NodeList::length);
    (0..count).filter_map(|index| nodes.as_ref()?.get(index)?.dyn_into().ok()).collect()
}

/// Whether any element matches `selector`.
pub(crate) fn exists(selector: &str) -> bool {
    find(selector).is_some()
}

/// Whether the first element that matches `selector` is laid out, which it isn't if it or one of
/// its ancestors has `display: none`.
pub(crate) fn is_displayed(selector: &str) -> bool {
    find(selector).is_some_and(|element| element.get_client_rects().length() > 0)
}

/// Reads an attribute of the first element that matches `selector`.
pub(crate) fn attribute(selector: &str, name: &str) -> Option<String> {
    find(selector)?.get_attribute(name)
}

/// Replaces the content of the element with this ID by a blank text node, and returns that node.
/// For text that changes often, updating the node is cheaper than replacing it each time.
pub(crate) fn reset_text_node(document: &Document, id: &str) -> Option<Node> {
    let element = document.get_element_by_id(id)?;
    // An empty string wouldn't create a node.
    element.set_text_content(Some(" "));
    element.first_child()
}

/// Scrolls to the top of the first element that matches `selector`.
pub(crate) fn scroll_to_top_of(selector: &str) {
    if let Some(element) = find(selector) {
        element.scroll_into_view_with_bool(true);
    }
}

/// Waits for the pending render, and then scrolls to the bottom of the first element that matches
/// `selector`.
pub(crate) fn scroll_to_after_render(selector: &'static str) {
    let scroll = move || {
        if let Some(element) = find(selector) {
            let align_to_top = false;
            element.scroll_into_view_with_bool(align_to_top);
        }
    };
    Timeout::new(0, scroll).forget();
}

pub(crate) fn close_popover(id: &str) {
    if let Some(popover) = find_html(&format!("#{id}")) {
        // It doesn't matter if the popover is already closed.
        let _ = popover.hide_popover();
    }
}

/// Makes the browser compute styles and layout now instead of in the next frame.
pub(crate) fn force_layout() {
    if let Some(body) = document().and_then(|document| document.body()) {
        // The browser has to finish the layout before it can report a width.
        let _ = body.client_width();
    }
}
