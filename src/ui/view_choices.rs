//! The user's choices in views and dialogs. Closing a view or a dialog keeps them.

use std::cell::Cell;

use kvorum_determinism::time::Duration;
use kvorum_playground::LinkStart;
use kvorum_raft::NodeId;
use kvorum_render::geometry::spacetime::DEFAULT_SPAN;

use crate::rc_by_pointer::RcByPointer;

/// A handle to the choices; clones share it.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct ViewChoices(RcByPointer<Cell<Choices>>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Choices {
    /// How much time the space-time diagram shows.
    pub(crate) spacetime: Duration,
    /// How much time the view of the clients' operations shows; `None` for the whole run.
    pub(crate) operations: Option<Duration>,
    /// Which states the view of differences compares.
    pub(crate) compared: ComparedNodes,
    /// Where a shared link starts.
    pub(crate) link_start: LinkStart,
}

impl Default for Choices {
    fn default() -> Self {
        let (compared, link_start) = Default::default();
        Self { spacetime: DEFAULT_SPAN, operations: None, compared, link_start }
    }
}

/// Which nodes are compared, and with what.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ComparedNodes {
    /// `None` for all.
    pub(crate) who: Option<NodeId>,
    /// `None` for the pinned moment, or for the leader if nothing is pinned.
    pub(crate) with: Option<NodeId>,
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
