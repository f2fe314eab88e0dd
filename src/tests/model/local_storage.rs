//! The part of a simulated browser's storage that holds the students' records.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use kvorum_course::{RecordStorage, Records};

/// Clones belong to the same tab.
#[derive(Clone, Default)]
pub(crate) struct TabStorage {
    shared: Rc<RefCell<BTreeMap<String, String>>>,
    student: Rc<RefCell<Option<String>>>,
    tab_count: Rc<Cell<u64>>,
    pub(super) is_full: Rc<Cell<bool>>,
}

impl TabStorage {
    pub(crate) fn opener(&self) -> Rc<dyn Fn() -> Records> {
        let storage = self.clone();
        Rc::new(move || Records::new(Box::new(storage.clone())))
    }

    /// The storage of a new tab in the same browser.
    pub(super) fn new_tab(&self) -> Self {
        self.tab_count.update(|count| count + 1);
        Self { student: Rc::default(), ..self.clone() }
    }

    /// How many tabs have been opened in this browser.
    pub(super) fn tab_count(&self) -> u64 {
        self.tab_count.get()
    }

    /// The storage of another browser that starts with the same contents.
    pub(super) fn copy(&self) -> Self {
        Self { shared: Rc::new(RefCell::clone(&self.shared)), ..Self::default() }
    }
}

impl RecordStorage for TabStorage {
    fn get(&self, key: &str) -> Option<String> {
        self.shared.borrow().get(key).cloned()
    }

    fn set(&self, key: &str, value: &str) -> bool {
        if self.is_full.get() {
            return false;
        }
        self.shared.borrow_mut().insert(key.to_string(), value.to_string());
        true
    }

    fn remove(&self, key: &str) {
        self.shared.borrow_mut().remove(key);
    }

    fn keys(&self) -> Vec<String> {
        self.shared.borrow().keys().cloned().collect()
    }

    fn tab_student(&self) -> Option<String> {
        self.student.borrow().clone()
    }

    fn set_tab_student(&self, id: &str) {
        self.student.replace(Some(id.to_string()));
    }
}
