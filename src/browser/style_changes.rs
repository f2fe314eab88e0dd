//! Detects that the styles may have changed, as when the user or the system switches the theme.

use std::cell::Cell;
use std::rc::Rc;

use gloo_events::EventListener;

use crate::browser::{dom, idle_loop};

/// The settings of the system that the styles depend on.
const MEDIA: [&str; 3] =
    ["(prefers-color-scheme: dark)", "(forced-colors: active)", "(prefers-reduced-motion: reduce)"];

/// Listens for style changes until the last clone is dropped.
#[derive(Clone)]
pub(crate) struct StyleChanges(Rc<Shared>);

struct Shared {
    is_due: Rc<Cell<bool>>,
    _listeners: Vec<EventListener>,
}

impl StyleChanges {
    /// Begins to listen to the system. The first call of `take` reports a change.
    pub(crate) fn listen() -> Self {
        let is_due = Rc::new(Cell::new(true));
        let listener = |query: &str| {
            let list = dom::window()?.match_media(query).ok().flatten()?;
            let is_due = Rc::clone(&is_due);
            Some(EventListener::new(&list, "change", move |_| {
                is_due.set(true);
                idle_loop::wake();
            }))
        };
        let listeners = MEDIA.into_iter().filter_map(listener).collect();
        Self(Rc::new(Shared { is_due, _listeners: listeners }))
    }

    /// Records a change that the page itself has made.
    pub(crate) fn note(&self) {
        self.0.is_due.set(true);
        idle_loop::wake();
    }

    /// Returns whether there was a change since the last call.
    pub(crate) fn take(&self) -> bool {
        self.0.is_due.take()
    }
}
