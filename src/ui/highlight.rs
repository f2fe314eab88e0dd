//! The thing that the user points at in one view is marked in all views.
//!
//! The attributes `data-node`, `data-entry`, `data-message` and `data-request` name what an element
//! shows. The marked elements get `data-lit`, which Yew never writes. Code that draws on a canvas
//! reads the [`Pointer`] instead.

use std::cell::Cell;

use kvorum_raft::NodeId;
use kvorum_render::display_list::Focus;
use web_sys::Element;

use crate::browser::dom;
use crate::model::layout::main_view::Highlight;
use crate::rc_by_pointer::RcByPointer;

impl Highlight {
    /// The thing that an element shows, or the nearest element around it that shows one.
    pub(crate) fn of(element: &Element) -> Option<Self> {
        let number = |name: &str| {
            let bearer = element.closest(&format!("[{name}]")).ok().flatten()?;
            bearer.get_attribute(name)?.parse::<u64>().ok()
        };
        let node = || number("data-node").and_then(|node| u32::try_from(node).ok()).map(NodeId);
        let entry = number("data-entry").map(Self::Entry);
        let message = || number("data-message").map(Self::Message);
        let request = || number("data-request").map(Self::Request);
        entry.or_else(message).or_else(request).or_else(|| node().map(Self::Node))
    }

    /// The highlight as the diagrams know it; they show no entries.
    pub(crate) fn focus(self) -> Option<Focus> {
        match self {
            Self::Node(node) => Some(Focus::Node(node)),
            Self::Message(id) => Some(Focus::Message(id)),
            Self::Request(id) => Some(Focus::Request(id)),
            Self::Instant(at) => Some(Focus::Instant(at)),
            Self::Entry(_) => None,
        }
    }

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

/// A handle to the current highlight; clones share it.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Pointer(RcByPointer<Cell<Option<Highlight>>>);

impl Pointer {
    pub(crate) fn highlight(&self) -> Option<Highlight> {
        self.0.get()
    }

    /// Sets or clears the highlight.
    pub(crate) fn point(&self, highlight: Option<Highlight>) {
        self.0.set(highlight);
    }
}

/// A selector that matches no element.
const NOTHING: &str = ":not(*)";

/// Maintains the attribute `data-lit` on the page's elements.
#[derive(Default)]
pub(crate) struct Marker {
    has_marks: bool,
}

impl Marker {
    /// Marks the highlighted elements. Call it in each frame: a render may have given an element
    /// another item to show.
    pub(crate) fn mark(&mut self, lit: Option<Highlight>) {
        let selector = lit.and_then(Highlight::selector);
        let had_marks = std::mem::replace(&mut self.has_marks, selector.is_some());
        let Some(selector) = selector.as_deref().or(had_marks.then_some(NOTHING)) else { return };
        for element in dom::find_all(&format!("[data-lit]:not({selector})")) {
            let _ = element.remove_attribute("data-lit");
        }
        for element in dom::find_all(&format!("{selector}:not([data-lit])")) {
            let _ = element.set_attribute("data-lit", "");
        }
    }
}
