//! A callback that can be replaced through a shared reference.

use std::cell::RefCell;

use yew::Callback;

pub(super) struct Listener<T>(RefCell<Callback<T>>);

impl<T> Default for Listener<T> {
    fn default() -> Self {
        Self(RefCell::default())
    }
}

impl<T> Listener<T> {
    pub(super) fn set(&self, callback: Callback<T>) {
        *self.0.borrow_mut() = callback;
    }

    /// The callback is not borrowed while it runs, so it may use the session.
    pub(super) fn emit(&self, value: T) {
        let callback = self.0.borrow().clone();
        callback.emit(value);
    }
}
