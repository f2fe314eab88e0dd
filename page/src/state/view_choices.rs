//! The user's choices in the views. They survive a switch to the stage.

use std::cell::Cell;
use std::rc::Rc;

use kvorum::geometry::spacetime::SHOWN;
use kvorum::playground::{Duration, NodeId};

/// A handle to the choices; clones share it.
#[derive(Clone, Default)]
pub struct ViewChoices(Rc<Cell<Choices>>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Choices {
    /// How much time the space-time diagram shows.
    pub spacetime: Duration,
    /// How much time the view of the clients' operations shows; `None` for the whole run.
    pub operations: Option<Duration>,
    /// Which states the view of differences compares.
    pub compared: Compared,
}

impl Default for Choices {
    fn default() -> Self {
        Self { spacetime: SHOWN, operations: None, compared: Compared::default() }
    }
}

/// Which nodes are compared, and with what.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Compared {
    /// `None` for all.
    pub who: Option<NodeId>,
    /// `None` for the instant that is pinned.
    pub with: Option<NodeId>,
}

impl ViewChoices {
    pub fn get(&self) -> Choices {
        self.0.get()
    }

    pub fn change(&self, change: impl FnOnce(&mut Choices)) {
        let mut choices = self.0.get();
        change(&mut choices);
        self.0.set(choices);
    }
}

impl PartialEq for ViewChoices {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}
