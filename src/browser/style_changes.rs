//! Detects that the styles may have changed, as when the user or the system switches the theme.

use std::cell::Cell;
use std::rc::Rc;

use gloo_events::EventListener;

use crate::browser::{dom, idle_loop};

/// The system settings that the styles depend on.
const MEDIA_QUERIES: [&str; 3] =
    ["(prefers-color-scheme: dark)", "(forced-colors: active)", "(prefers-reduced-motion: reduce)"];

/// Listens for style changes until the last clone is dropped.
#[derive(Clone)]
pub(crate) struct StyleChanges(Rc<Shared>);

struct Shared {
    has_changed: Rc<Cell<bool>>,
    _listeners: Vec<EventListener>,
}

impl StyleChanges {
    /// Starts listening to the system settings. The first call to [`Self::take_change`] always
    /// reports a change, so that the caller reads the initial styles.
    pub(crate) fn listen() -> Self {
        let has_changed = Rc::new(Cell::new(true));
        let listen_to = |query: &str| {
            let query_list = dom::window()?.match_media(query).ok().flatten()?;
            let has_changed = Rc::clone(&has_changed);
            Some(EventListener::new(&query_list, "change", move |_| {
                has_changed.set(true);
                idle_loop::wake();
            }))
        };

        let listeners = MEDIA_QUERIES.into_iter().filter_map(listen_to).collect();
        Self(Rc::new(Shared { has_changed, _listeners: listeners }))
    }

    /// Records a change that the app itself has made, such as switching the theme.
    pub(crate) fn mark_changed(&self) {
        self.0.has_changed.set(true);
        idle_loop::wake();
    }

    /// Returns whether there was a change since the last call.
    pub(crate) fn take_change(&self) -> bool {
        self.0.has_changed.take()
    }
}
