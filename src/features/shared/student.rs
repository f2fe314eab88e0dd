//! Gives the model the browser's storage for the students' records, and gives components short ways
//! to read the record and to report what the student did.

use std::rc::Rc;

use gloo_events::EventListener;
use kvorum_course::{Record, RecordStorage, RecordUpdate, Records};
use yew::{Html, html};

use crate::browser::{dom, storage};
use crate::model::features::student::StudentEvent;
use crate::model::startup::StorageKey;
use crate::ui::session::Session;

struct BrowserStorage;

impl RecordStorage for BrowserStorage {
    fn get(&self, key: &str) -> Option<String> {
        storage::local_get(key)
    }

    fn set(&self, key: &str, value: &str) -> bool {
        storage::local_set(key, value)
    }

    fn remove(&self, key: &str) {
        storage::local_remove(key);
    }

    fn keys(&self) -> Vec<String> {
        storage::local_keys()
    }

    fn tab_student(&self) -> Option<String> {
        storage::session_get(StorageKey::Student.name())
    }

    fn set_tab_student(&self, id: &str) {
        storage::session_set(StorageKey::Student.name(), id);
    }
}

#[inline(never)]
pub(crate) fn open_records() -> Records {
    Records::new(Box::new(BrowserStorage))
}

/// Tells the model whenever another tab changes the storage.
pub(crate) fn watch_other_tabs(session: Session) {
    let Some(window) = dom::window() else { return };
    let listener = EventListener::new(&window, "storage", move |_| {
        if session.state().student.has_opened_records() {
            session.send(StudentEvent::StorageChanged);
        }
    });
    listener.forget();
}

pub(crate) fn record(session: &Session) -> Rc<Record> {
    session.state().record()
}

/// Has the model update the student's record, and returns whether the browser stored it. The caller
/// mustn't be holding the app's state, or the update would have to wait.
pub(crate) fn update(session: &Session, update: RecordUpdate) -> bool {
    session.send(StudentEvent::Update(Box::new(update)));
    session.state().student.is_saved
}

/// Says who is working, at the end of a line that describes their task.
pub(crate) fn student_label(name: Option<&str>) -> Html {
    let Some(name) = name else { return Html::default() };
    html! { <>{ " · " }<b class="student-name"><bdi translate="no">{ name }</bdi></b></> }
}
