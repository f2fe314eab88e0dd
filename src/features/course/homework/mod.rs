//! Homework: giving out assignments, handing in and grading answers, and building challenges.
//!
//! Each has a dialog. Assignments and answers are links, which open like any other link in the
//! address.

mod form;
mod grading;
mod menu;
mod review;
pub(crate) mod state;
pub(crate) mod student;
mod teacher;
#[cfg(test)]
#[cfg(not(target_arch = "wasm32"))]
mod tests;

use std::cell::RefCell;

use kvorum_course::{Assignment, Slug};

use self::student::stored::assignment_links;

pub(crate) use self::grading::dialog::GradingDialog;
pub(crate) use self::student::assignment::AssignmentDialog;
pub(crate) use self::student::hand_in::HandInDialog;
pub(crate) use self::student::progress_file::ProgressFile;
pub(crate) use self::teacher::challenge_builder::ChallengeBuilder;
pub(crate) use self::teacher::new_assignment::NewAssignmentDialog;
pub(crate) use self::teacher::worksheets::WorksheetDialog;

pub(crate) use crate::features::course::homework::menu::HomeworkMenu;

/// The terms that the student's assignment sets for a task.
#[derive(Clone, Copy, Default)]
pub(crate) struct Terms {
    pub(crate) is_assigned: bool,
    /// Whether its solution is locked until the student has solved it.
    pub(crate) locks_solution: bool,
}

pub(crate) fn terms_of(task: &Slug) -> Terms {
    thread_local! {
        /// Caches the last result: the bar asks on every render, and parsing an assignment parses
        /// all its parts.
        static CACHE: RefCell<Option<(Vec<String>, Slug, Terms)>> = const { RefCell::new(None) };
    }
    let links = assignment_links();
    let known = CACHE.take().filter(|known| (&known.0, &known.1) == (&links, task));
    let read = || {
        let assignment =
            links.iter().find_map(|link| Assignment::parse(link).ok()).unwrap_or_default();
        Terms {
            is_assigned: assignment.place_of(task).is_some(),
            locks_solution: assignment.locks(task),
        }
    };
    let terms = known.map_or_else(read, |known| known.2);
    CACHE.set(Some((links, task.clone(), terms)));
    terms
}

/// Whether the student's assignment locks the solution of a task. The lock opens once the task is
/// solved.
pub(crate) fn is_locked(task: &Slug, is_solved: bool) -> bool {
    terms_of(task).locks_solution && !is_solved
}
