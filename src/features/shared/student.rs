//! The record of the student who is working in this tab, which is kept in local storage.
//!
//! If the storage is full, blocked, or damaged, the user gets one notice. The record stays in memory
//! until the tab is closed, so they can keep working.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use gloo_events::EventListener;
use kvorum_course::{Record, RecordStorage, RecordUpdate, Records, StorageProblem};
use yew::{Html, hook, html, use_effect_with};

use crate::browser::{dom, storage, url};
use crate::model::features::student::StudentEvent;
use crate::model::run::saving::StorageEvent;
use crate::model::startup::StorageKey;
use crate::ui::session::Session;

thread_local! {
    static RECORDS: RefCell<Option<Records>> = const { RefCell::new(None) };
    static LAST_REPORTED: Cell<Option<StorageProblem>> = const { Cell::new(None) };
}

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

/// Calls `access` with the records, and then reports any problem with the storage. `access` must not
/// send events, because their effects may need the records too.
pub(crate) fn with_records<T>(session: &Session, access: impl FnOnce(&mut Records) -> T) -> T {
    // A slide stores nothing, and nobody's deletion should end its lesson.
    let is_slide = url::screen().is_slide();
    let (result, problem) = RECORDS.with_borrow_mut(|records| {
        let records = records.get_or_insert_with(|| {
            if !is_slide {
                follow_deletion_in_other_tabs(session.clone());
            }
            Records::new(Box::new(BrowserStorage))
        });
        (access(records), records.take_problem())
    });

    if let Some(problem) = problem
        && !is_slide
        && LAST_REPORTED.replace(Some(problem)) != Some(problem)
    {
        session.show_problem(describe(problem));
    }
    result
}

/// A tab that kept its tasks open would show the deleted work, and save it again.
fn follow_deletion_in_other_tabs(session: Session) {
    let Some(window) = dom::window() else { return };
    let listener = EventListener::new(&window, "storage", move |_| {
        if let Some(previous) = with_records(&session, Records::take_emptied) {
            send_deletion(&session, previous);
        }
    });
    listener.forget();
}

fn describe(problem: StorageProblem) -> &'static str {
    match problem {
        StorageProblem::Unreadable => {
            "Your saved progress couldn't be read, so some of your work will start over. The old \
             data has been set aside."
        }
        StorageProblem::Unsaved => {
            "Browser storage is full or unavailable. You can keep working, but hand in your work \
             or save your progress as a file before you close this page."
        }
    }
}

pub(crate) fn record(session: &Session) -> Rc<Record> {
    with_records(session, Records::current)
}

/// Changes the student's record. Returns whether the browser stored it.
pub(crate) fn change(session: &Session, change: impl FnOnce(&mut Record)) -> bool {
    with_records(session, |records| records.change(change))
}

#[inline(never)]
pub(crate) fn apply(session: &Session, update: &RecordUpdate) {
    change(session, |record| record.apply(update.clone()));
}

/// Gives the model the student's latest record.
#[inline(never)]
pub(crate) fn send_record(session: &Session) {
    session.send(StudentEvent::Read(record(session)));
}

/// Keeps the app up to date with what the student does in other tabs.
#[hook]
pub(crate) fn use_results_of_other_tabs(session: &Session) {
    use_effect_with(session.clone(), |session| {
        let session = session.clone();
        // The browser fires this event when another tab changes the storage.
        let listener = dom::window()
            .map(|window| EventListener::new(&window, "storage", move |_| send_record(&session)));
        || drop(listener)
    });
}

/// Tells the model that the tab now belongs to another student than the one in `previous`.
pub(crate) fn send_change_of_student(session: &Session, previous: Rc<Record>) {
    session.send(StudentEvent::Changed { previous });
}

/// Has the model close the tasks and delete the saved runs of a record that's been emptied.
#[inline(never)]
pub(crate) fn send_deletion(session: &Session, previous: Rc<Record>) {
    let runs = with_records(session, |records| records.abandoned_runs(&previous));

    // Closing the student's tasks saves their run once more, so that has to come first.
    send_change_of_student(session, previous);
    session.send(StorageEvent::Delete(runs));
}

/// Says who is working, at the end of a line that describes their task.
pub(crate) fn student_label(name: Option<&str>) -> Html {
    let Some(name) = name else { return Html::default() };
    html! { <>{ " · " }<b class="student-name"><bdi translate="no">{ name }</bdi></b></> }
}
