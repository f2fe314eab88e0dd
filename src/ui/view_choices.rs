//! The user's choices in views and dialogs, which are kept here so that they survive closing one.

use std::cell::Cell;

use kvorum_determinism::time::Duration;
use kvorum_playground::LinkStart;
use kvorum_render::geometry::spacetime::DEFAULT_SPAN;

use crate::rc_by_pointer::RcByPointer;

/// A shared handle to the choices.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct ViewChoices(RcByPointer<Cell<Choices>>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Choices {
    /// How much time the space-time diagram shows.
    pub(crate) spacetime_span: Duration,
    /// How much time the diagram of the clients' operations shows, or `None` for the whole run.
    pub(crate) operations_span: Option<Duration>,
    /// Where a shared link starts.
    pub(crate) link_start: LinkStart,
}

impl Default for Choices {
    fn default() -> Self {
        Self {
            spacetime_span: DEFAULT_SPAN,
            operations_span: None,
            link_start: LinkStart::default(),
        }
    }
}

impl ViewChoices {
    pub(crate) fn get(&self) -> Choices {
        self.0.get()
    }

    pub(crate) fn change(&self, change: impl FnOnce(&mut Choices)) {
        let mut choices = self.0.get();
        change(&mut choices);
        self.0.set(choices);
    }
}
