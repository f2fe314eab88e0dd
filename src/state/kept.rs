//! Something that this browser keeps as a text.
//!
//! A storage that is full, blocked or damaged costs one notice, and never the work: what is done stays known until
//! the page is left.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use crate::browser::page;
use crate::state::notice::Notice;
use crate::state::session::Session;

/// What is kept, and how.
pub(crate) struct Kind<T> {
    /// The name under which the browser keeps it.
    pub(crate) memory: &'static str,
    pub(crate) to_text: fn(&T) -> String,
    pub(crate) parse: fn(&str) -> Option<T>,
    /// What is said where it can't be read.
    pub(crate) is_unreadable: &'static str,
    /// What is said where the browser does not keep it.
    pub(crate) is_not_kept: &'static str,
}

/// A handle to something that is kept; clones share it.
pub(crate) struct Kept<T: 'static>(Rc<Shared<T>>);

struct Shared<T: 'static> {
    kind: &'static Kind<T>,
    session: Session,
    known: RefCell<T>,
    /// Whether the visitor was told that something is wrong with the storage.
    is_told: Cell<bool>,
}

impl<T: 'static> Clone for Kept<T> {
    fn clone(&self) -> Self {
        Self(Rc::clone(&self.0))
    }
}

impl<T: 'static> PartialEq for Kept<T> {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl<T: Clone + Default + PartialEq> Kept<T> {
    pub(crate) fn new(kind: &'static Kind<T>, session: Session) -> Self {
        let (known, is_told) = (RefCell::default(), Cell::new(false));
        Self(Rc::new(Shared { kind, session, known, is_told }))
    }

    /// What is kept. Another tab may have changed it.
    pub(crate) fn get(&self) -> T {
        let Kind { memory, to_text, parse, is_unreadable, .. } = self.0.kind;
        if let Some(text) = page::kept(memory) {
            match parse(&text) {
                Some(kept) => *self.0.known.borrow_mut() = kept,
                None => {
                    // It may be of a newer version.
                    page::keep(&format!("{memory}-unreadable"), &text);
                    page::keep(memory, &to_text(&self.0.known.borrow()));
                    self.tell_once(is_unreadable);
                }
            }
        }
        self.0.known.borrow().clone()
    }

    /// Changes it, and keeps it if it is another one then.
    pub(crate) fn change(&self, change: impl FnOnce(&mut T)) {
        let before = self.get();
        let mut after = before.clone();
        change(&mut after);
        if after != before {
            self.set(after);
        }
    }

    /// Keeps this in place of what there was.
    pub(crate) fn set(&self, new: T) {
        let is_kept = page::keep(self.0.kind.memory, &(self.0.kind.to_text)(&new));
        *self.0.known.borrow_mut() = new;
        if !is_kept {
            self.tell_once(self.0.kind.is_not_kept);
        }
    }

    fn tell_once(&self, words: &str) {
        if !self.0.is_told.replace(true) {
            self.0.session.tell(Notice::problem(words));
        }
    }
}
