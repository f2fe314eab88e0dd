//! Connects homework to the rest of the app: the dialogs, the notices, and the browser's storage.

pub(crate) mod state;

use crate::model::AppState;
use crate::model::features::homework::state::{HomeworkEvent, Request};
use crate::model::layout::panels::Dialog;
use crate::model::startup::StorageKey;

impl AppState {
    /// Passes an event to the homework state and carries out the requests that it returns.
    #[inline(never)]
    pub(in crate::model) fn on_homework_event(&mut self, event: HomeworkEvent) {
        for request in self.homework.update(event) {
            match request {
                Request::OpenDialog(dialog) => self.panels.open(Dialog::Homework(dialog)),
                // Even if saving fails, the link in the URL still reopens the assignment.
                Request::SaveAssignment(link) => self.store(StorageKey::Assignment, Some(link)),
                Request::ShowError(error) => self.show_error(&error),
            }
        }
    }
}
