//! Highlights the item under the pointer in every view that shows it.
//!
//! The attributes `data-node`, `data-entry`, `data-message` and `data-request` name what an element
//! shows. The marked elements get `data-lit`, which Yew never writes. Code that draws on a canvas
//! reads the [`SharedHighlight`] instead.

use std::cell::Cell;

use kvorum_raft::NodeId;
use kvorum_render::display_list::Focus;
use web_sys::Element;

use crate::browser::dom;
use crate::model::layout::main_view::Highlight;
use crate::rc_by_pointer::RcByPointer;

impl Highlight {
    /// Finds the item that `element` or one of its ancestors shows. If there are several, an entry
    /// takes priority, followed by a message, a request, and a node.
    pub(crate) fn from_element(element: &Element) -> Option<Self> {
        if let Some(index) = closest_number(element, "data-entry") {
            return Some(Self::Entry(index));
        }
        if let Some(id) = closest_number(element, "data-message") {
            return Some(Self::Message(id));
        }
        if let Some(id) = closest_number(element, "data-request") {
            return Some(Self::Request(id));
        }

        let id = u32::try_from(closest_number(element, "data-node")?).ok()?;
        Some(Self::Node(NodeId(id)))
    }

    /// What the diagrams should emphasize. They don't show log entries, so an entry gives `None`.
    pub(crate) fn focus(self) -> Option<Focus> {
        match self {
            Self::Node(node) => Some(Focus::Node(node)),
            Self::Message(id) => Some(Focus::Message(id)),
            Self::Request(id) => Some(Focus::Request(id)),
            Self::Instant(at) => Some(Focus::Instant(at)),
            Self::Entry(_) => None,
        }
    }

    /// The CSS selector for the elements that show this item. No element shows an instant.
    fn selector(self) -> Option<String> {
        match self {
            Self::Node(node) => Some(format!("[data-node=\"{}\"]", node.0)),
            Self::Entry(index) => Some(format!("[data-entry=\"{index}\"]")),
            Self::Message(id) => Some(format!("[data-message=\"{id}\"]")),
            Self::Request(id) => Some(format!("[data-request=\"{id}\"]")),
            Self::Instant(_) => None,
        }
    }
}

/// Parses `attribute` on `element`, or else on the closest ancestor that has it.
fn closest_number(element: &Element, attribute: &str) -> Option<u64> {
    let owner = element.closest(&format!("[{attribute}]")).ok().flatten()?;
    owner.get_attribute(attribute)?.parse().ok()
}

/// A shared handle to the current highlight.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct SharedHighlight(RcByPointer<Cell<Option<Highlight>>>);

impl SharedHighlight {
    pub(crate) fn highlight(&self) -> Option<Highlight> {
        self.0.get()
    }

    /// Sets or clears the highlight.
    pub(crate) fn set_highlight(&self, highlight: Option<Highlight>) {
        self.0.set(highlight);
    }
}

const MATCH_NOTHING_SELECTOR: &str = ":not(*)";

/// Keeps the `data-lit` attribute on exactly the elements that are highlighted.
#[derive(Default)]
pub(crate) struct HighlightMarker {
    has_marks: bool,
}

impl HighlightMarker {
    /// Marks the highlighted elements and unmarks all others. Call this in every frame, because a
    /// render may have reused an element for a different item.
    pub(crate) fn mark(&mut self, highlight: Option<Highlight>) {
        let selector = highlight.and_then(Highlight::selector);
        if selector.is_none() && !self.has_marks {
            return;
        }
        self.has_marks = selector.is_some();

        let selector = selector.as_deref().unwrap_or(MATCH_NOTHING_SELECTOR);
        for element in dom::find_all(&format!("[data-lit]:not({selector})")) {
            let _ = element.remove_attribute("data-lit");
        }
        for element in dom::find_all(&format!("{selector}:not([data-lit])")) {
            let _ = element.set_attribute("data-lit", "");
        }
    }
}
