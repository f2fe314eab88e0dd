//! A shared pointer that is compared by identity, so that comparing a component's properties stays
//! cheap.

use std::ops::Deref;
use std::rc::Rc;

#[derive(Default)]
pub(crate) struct RcByPointer<T>(Rc<T>);

impl<T> RcByPointer<T> {
    pub(crate) fn new(value: T) -> Self {
        Self(Rc::new(value))
    }
}

impl<T> Clone for RcByPointer<T> {
    fn clone(&self) -> Self {
        Self(Rc::clone(&self.0))
    }
}

impl<T> PartialEq for RcByPointer<T> {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl<T> Deref for RcByPointer<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}
