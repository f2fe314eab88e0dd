//! What a student sees: the assignment, the dialog for handing in, and the progress file.

pub(crate) mod answer;
pub(crate) mod assignment;
pub(super) mod hand_in;
mod name;
pub(super) mod part_row;
pub(super) mod progress_file;
pub(crate) mod stored;
pub(super) mod work;

use yew::Properties;

use crate::features::course::homework::student::work::StudentWork;
use crate::features::course::storage::{StoredProgress, StoredSolutions};
use crate::ui::practice_responses::StoredResponses;
use crate::ui::session::Session;

/// The properties of the dialogs that show a student's work.
#[derive(Properties, Clone, PartialEq)]
pub(crate) struct StudentProps {
    pub(crate) session: Session,
    pub(crate) progress: StoredProgress,
    pub(crate) solutions: StoredSolutions,
    pub(crate) responses: StoredResponses,
}

impl StudentProps {
    /// Reads the student's current work from storage.
    fn work(&self) -> StudentWork {
        StudentWork {
            progress: self.progress.get(),
            solutions: self.solutions.get(),
            responses: self.responses.get(),
        }
    }
}
