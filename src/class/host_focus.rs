//! The view and the cards that the host has open, so that the participants see them too. The hub passes this on unread.

use std::cell::RefCell;
use std::rc::Rc;

use kvorum_hub_protocol::{Message, write};
use kvorum_raft::NodeId;
use serde::{Deserialize, Serialize};

use crate::model::middle::ViewMode;
use crate::model::panels::Tab;
use crate::model::screen::Mode;
use crate::state::highlight::{Highlight, Pointer};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HostFocus {
    pub(crate) mode: Mode,
    pub(crate) view_mode: ViewMode,
    pub(crate) tab: Tab,
    /// The node that the inspector shows.
    pub(crate) inspected: Option<NodeId>,
    /// The nodes that a lesson names, or whose menu is open.
    pub(crate) named: Vec<NodeId>,
    pub(crate) pointed: Option<Highlight>,
    /// The sentence that is below the stage.
    pub(crate) sentence: String,
    /// Whether the cluster currently refuses requests from outside.
    pub(crate) refuses_requests: bool,
}

impl Message for HostFocus {}

/// A handle to this page's current [`HostFocus`]; clones share it.
#[derive(Clone)]
pub(crate) struct HostFocusHandle {
    look: Rc<RefCell<HostFocus>>,
    pointer: Pointer,
}

impl HostFocusHandle {
    pub(crate) fn new(pointer: Pointer) -> Self {
        Self { look: Rc::default(), pointer }
    }

    /// Updates the look after a render. The pointer's highlight changes without a render, so it is read separately.
    pub(crate) fn set(&self, look: HostFocus) {
        *self.look.borrow_mut() = look;
    }

    /// Returns the encoded look if it differs from the last one sent, `sent`, and updates `sent`.
    pub(crate) fn news(&self, sent: &mut Vec<u8>) -> Option<Vec<u8>> {
        let pointed = self.pointer.highlight();
        let look = write(&HostFocus { pointed, ..self.look.borrow().clone() });
        (*sent != look).then(|| {
            sent.clone_from(&look);
            look
        })
    }
}
