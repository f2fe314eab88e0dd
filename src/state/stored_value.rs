//! A value that is saved as text in local storage.
//!
//! A full, blocked or damaged storage causes one notice, but loses no work: the value stays in memory until the page is
//! closed.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use crate::browser::page;
use crate::state::notice::Notice;
use crate::state::session::Session;

/// Describes how a value is stored.
pub(crate) struct StorageSpec<T> {
    /// The key in local storage.
    pub(crate) memory: &'static str,
    pub(crate) to_text: fn(&T) -> String,
    pub(crate) parse: fn(&str) -> Option<T>,
    /// The notice for stored text that can't be parsed.
    pub(crate) is_unreadable: &'static str,
    /// The notice for a value that can't be saved.
    pub(crate) is_not_kept: &'static str,
}

/// A handle to a stored value; clones share it.
pub(crate) struct StoredValue<T: 'static>(Rc<Shared<T>>);

struct Shared<T: 'static> {
    kind: &'static StorageSpec<T>,
    session: Session,
    known: RefCell<T>,
    /// Whether the user has had a notice about the storage.
    is_told: Cell<bool>,
}

impl<T: 'static> Clone for StoredValue<T> {
    fn clone(&self) -> Self {
        Self(Rc::clone(&self.0))
    }
}

impl<T: 'static> PartialEq for StoredValue<T> {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl<T: Clone + Default + PartialEq> StoredValue<T> {
    pub(crate) fn new(kind: &'static StorageSpec<T>, session: Session) -> Self {
        let (known, is_told) = (RefCell::default(), Cell::new(false));
        Self(Rc::new(Shared { kind, session, known, is_told }))
    }

    /// Reads the value from the storage, since another tab may have changed it.
    pub(crate) fn get(&self) -> T {
        let StorageSpec { memory, to_text, parse, is_unreadable, .. } = self.0.kind;
        if let Some(text) = page::local_get(memory) {
            match parse(&text) {
                Some(kept) => *self.0.known.borrow_mut() = kept,
                None => {
                    // Back the text up: a newer version may have written it.
                    page::local_set(&format!("{memory}-unreadable"), &text);
                    page::local_set(memory, &to_text(&self.0.known.borrow()));
                    self.tell_once(is_unreadable);
                }
            }
        }
        self.0.known.borrow().clone()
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

    /// Replaces and saves the value.
    pub(crate) fn set(&self, new: T) {
        let is_kept = page::local_set(self.0.kind.memory, &(self.0.kind.to_text)(&new));
        *self.0.known.borrow_mut() = new;
        if !is_kept {
            self.tell_once(self.0.kind.is_not_kept);
        }
    }

    fn tell_once(&self, words: &str) {
        if !self.0.is_told.replace(true) {
            self.0.session.show_notice(Notice::problem(words));
        }
    }
}
