//! Files and requests for the editor and the homework dialogs, which the page renders only once they are needed.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use kvorum_course::Submissions;
use yew::Callback;

use crate::state::session::listener::Listener;

#[derive(Default)]
pub(crate) struct Inbox {
    changed: Rc<Listener<()>>,
    /// The text of a program file that was opened, until the editor takes it.
    program: RefCell<Option<String>>,
    wants_code: Cell<bool>,
    /// Whether a link or a file has brought homework.
    has_homework: Cell<bool>,
    /// The answers that came before the grading dialog was rendered.
    ungraded: RefCell<Vec<Rc<Submissions>>>,
    on_answers: RefCell<Option<Callback<Rc<Submissions>>>>,
}

impl Inbox {
    pub(super) fn new(changed: Rc<Listener<()>>) -> Self {
        Self { changed, ..Self::default() }
    }

    pub(crate) fn put_program(&self, text: &str) {
        self.program.replace(Some(text.replace("\r\n", "\n").replace('\r', "\n")));
        self.changed.emit(());
    }

    pub(crate) fn has_program(&self) -> bool {
        self.program.borrow().is_some()
    }

    pub(crate) fn take_program(&self) -> Option<String> {
        self.program.take()
    }

    /// Asks the page to show the run's Go module in the mode *Code*.
    pub(crate) fn request_code(&self) {
        self.wants_code.set(true);
        self.changed.emit(());
    }

    pub(crate) fn take_code_request(&self) -> bool {
        self.wants_code.take()
    }

    /// Sets the callback that grades the answers of a class.
    pub(crate) fn on_answers(&self, answers: Callback<Rc<Submissions>>) {
        self.ungraded.take().into_iter().for_each(|collected| answers.emit(collected));
        *self.on_answers.borrow_mut() = Some(answers);
    }

    /// Passes a class's answers on for grading, or queues them until the grading dialog is rendered.
    pub(crate) fn put_answers(&self, collected: Submissions) {
        let grade = self.on_answers.borrow().clone();
        match grade {
            Some(grade) => grade.emit(Rc::new(collected)),
            None => self.ungraded.borrow_mut().push(Rc::new(collected)),
        }
        self.expect_homework();
    }

    /// Requests the homework dialogs, which a page that only shows the stage has not rendered yet.
    pub(crate) fn expect_homework(&self) {
        if !self.has_homework.replace(true) {
            self.changed.emit(());
        }
    }

    pub(crate) fn has_homework(&self) -> bool {
        self.has_homework.get()
    }
}
