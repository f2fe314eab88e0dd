//! A value that is saved as text in local storage.
//!
//! A full, blocked or damaged storage causes one notice, but loses no work: the value stays in
//! memory until the page is closed.

use std::cell::{Cell, RefCell};

use crate::browser::storage;
use crate::rc_by_pointer::RcByPointer;
use crate::ui::session::Session;

/// Describes how a value is stored.
pub(crate) struct StorageSpec<T> {
    /// The key in local storage.
    pub(crate) storage_key: &'static str,
    pub(crate) to_text: fn(&T) -> String,
    pub(crate) parse: fn(&str) -> Option<T>,
    /// The notice for stored text that can't be parsed.
    pub(crate) read_failure: &'static str,
    /// The notice for a value that can't be saved.
    pub(crate) save_failure: &'static str,
}

/// A handle to a stored value; clones share it.
#[derive(Clone, PartialEq)]
pub(crate) struct StoredValue<T: 'static>(RcByPointer<Shared<T>>);

struct Shared<T: 'static> {
    spec: &'static StorageSpec<T>,
    session: Session,
    value: RefCell<T>,
    /// Whether the user has had a notice about the storage.
    has_warned: Cell<bool>,
}

impl<T: Clone + Default + PartialEq> StoredValue<T> {
    pub(crate) fn new(spec: &'static StorageSpec<T>, session: Session) -> Self {
        let (value, has_warned) = (RefCell::default(), Cell::new(false));
        Self(RcByPointer::new(Shared { spec, session, value, has_warned }))
    }

    /// Reads the value from the storage, since another tab may have changed it.
    pub(crate) fn get(&self) -> T {
        let StorageSpec { storage_key, to_text, parse, read_failure, .. } = self.0.spec;
        if let Some(text) = storage::local_get(storage_key) {
            match parse(&text) {
                Some(stored) => *self.0.value.borrow_mut() = stored,
                None => {
                    // Back the text up: a newer version may have written it.
                    storage::local_set(&format!("{storage_key}-unreadable"), &text);
                    storage::local_set(storage_key, &to_text(&self.0.value.borrow()));
                    self.warn_once(read_failure);
                }
            }
        }
        self.0.value.borrow().clone()
    }

    /// Applies `change`, and saves the value if it differs.
    pub(crate) fn change(&self, change: impl FnOnce(&mut T)) {
        let before = self.get();
        let mut after = before.clone();
        change(&mut after);
        if after != before {
            self.set(after);
        }
    }

    /// Replaces and saves the value. Returns whether the browser stored it.
    pub(crate) fn set(&self, new: T) -> bool {
        let is_saved = storage::local_set(self.0.spec.storage_key, &(self.0.spec.to_text)(&new));
        *self.0.value.borrow_mut() = new;
        if !is_saved {
            self.warn_once(self.0.spec.save_failure);
        }
        is_saved
    }

    pub(super) fn warn_once(&self, words: &str) {
        if !self.0.has_warned.replace(true) {
            self.0.session.show_problem(words);
        }
    }
}
