//! The handles that the page gives to its parts, each of which takes only those that it needs.

use std::cell::{Ref, RefCell};
use std::rc::Rc;

use kvorum_playground::history::operation_history::{Operations, Version};
use kvorum_render::geometry::operations::with_room_for_labels;

use crate::browser::storage;
use crate::model::keys::keymap::Keymap;
use crate::rc_by_pointer::RcByPointer;
use crate::ui::frame_context::FrameContext;
use crate::ui::highlight::Pointer;
use crate::ui::practice_responses::{RESPONSES, StoredResponses};
use crate::ui::session::Session;
use crate::ui::view_choices::ViewChoices;

/// Clones share the state behind the handles.
#[derive(Clone, PartialEq)]
pub(crate) struct Handles {
    pub(crate) session: Session,
    pub(crate) frame: FrameContext,
    pub(crate) pointer: Pointer,
    pub(crate) choices: ViewChoices,
    pub(crate) operations: OperationsCache,
    pub(crate) keys: Keys,
    pub(crate) practice_responses: StoredResponses,
}

/// The properties of a view that reads the cluster itself.
#[derive(yew::Properties, PartialEq)]
pub(crate) struct FeedProps {
    pub(crate) handles: Handles,
    /// Incremented when there are new events, to trigger a render.
    pub(crate) feed: u64,
}

impl Handles {
    pub(crate) fn new(session: Session) -> Self {
        Self {
            operations: OperationsCache { session: session.clone(), known: RcByPointer::default() },
            practice_responses: StoredResponses::new(&RESPONSES, session.clone()),
            session,
            frame: FrameContext::default(),
            pointer: Pointer::default(),
            choices: ViewChoices::default(),
            keys: Keys::recall(),
        }
    }
}

/// The user's keymap, saved in local storage; clones share it.
#[derive(Clone, PartialEq)]
pub(crate) struct Keys(RcByPointer<RefCell<Keymap>>);

impl Keys {
    const STORAGE_KEY: &str = "kvorum-keys";

    fn recall() -> Self {
        let stored = storage::local_get(Self::STORAGE_KEY).unwrap_or_default();
        Self(RcByPointer::new(RefCell::new(Keymap::parse(&stored))))
    }

    pub(crate) fn look(&self) -> Ref<'_, Keymap> {
        self.0.borrow()
    }

    /// Changes the keymap, and saves it for the next visit if possible.
    pub(crate) fn change<T>(&self, change: impl FnOnce(&mut Keymap) -> T) -> T {
        // Another tab may have changed other shortcuts.
        if let Some(stored) = storage::local_get(Self::STORAGE_KEY) {
            self.0.replace(Keymap::parse(&stored));
        }
        let changed = change(&mut self.0.borrow_mut());
        storage::local_set(Self::STORAGE_KEY, &self.look().to_string());
        changed
    }
}

/// Caches the clients' operations, so that the search for a linearization runs once per version and
/// not in every frame.
#[derive(Clone, PartialEq)]
pub(crate) struct OperationsCache {
    session: Session,
    known: RcByPointer<RefCell<Option<VersionedOperations>>>,
}

/// The cached operations and their version.
type VersionedOperations = (Version, Rc<Operations>);

impl OperationsCache {
    pub(crate) fn get(&self) -> Rc<Operations> {
        let version = self.session.shown().operations_version();
        let mut known = self.known.borrow_mut();
        match &*known {
            Some((of, operations)) if *of == version => Rc::clone(operations),
            _ => {
                let operations = Rc::new(with_room_for_labels(self.session.shown().operations()));
                *known = Some((version, Rc::clone(&operations)));
                operations
            }
        }
    }
}
