//! The view and the cards that the host has open, so that the participants see them too. The hub passes this on unread.

use std::cell::RefCell;
use std::rc::Rc;

use kvorum::class::{Message, write};
use kvorum::playground::NodeId;
use serde::{Deserialize, Serialize};

use crate::state::highlight::{Highlight, Pointer};
use crate::state::page::middle::ViewMode;
use crate::state::page::panels::Tab;
use crate::state::screen::Mode;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Look {
    pub mode: Mode,
    pub view_mode: ViewMode,
    pub tab: Tab,
    /// The node that the inspector shows.
    pub inspected: Option<NodeId>,
    /// The nodes that a lesson names, or whose menu is open.
    pub named: Vec<NodeId>,
    pub pointed: Option<Highlight>,
    /// The sentence that is below the stage.
    pub sentence: String,
    /// Whether the cluster currently refuses requests from outside.
    pub refuses_requests: bool,
}

impl Message for Look {}

/// A handle to this page's current [`Look`]; clones share it.
#[derive(Clone)]
pub struct Looking {
    look: Rc<RefCell<Look>>,
    pointer: Pointer,
}

impl Looking {
    pub fn new(pointer: Pointer) -> Self {
        Self { look: Rc::default(), pointer }
    }

    /// Updates the look after a render. The pointer's highlight changes without a render, so it is read separately.
    pub fn at(&self, look: Look) {
        *self.look.borrow_mut() = look;
    }

    /// Returns the encoded look if it differs from the last one sent, `told`, and updates `told`.
    pub fn news(&self, told: &mut Vec<u8>) -> Option<Vec<u8>> {
        let pointed = self.pointer.highlight();
        let look = write(&Look { pointed, ..self.look.borrow().clone() });
        (*told != look).then(|| {
            told.clone_from(&look);
            look
        })
    }
}
