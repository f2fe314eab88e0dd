//! The dialogs for making, handing in, and grading homework, and for building challenges.
//!
//! Assignments and submissions are links, so they open like any other Kvorum URL.

mod form;
#[cfg(feature = "extras")]
mod grading;
pub(crate) mod lesson_check;
mod menu;
mod review;
pub(crate) mod student;
mod teacher;
#[cfg(test)]
#[cfg(not(target_arch = "wasm32"))]
mod tests;

use std::cell::RefCell;

use kvorum_course::Slug;

use self::student::stored::{assignment_links, first_valid_assignment};

#[cfg(feature = "extras")]
pub(crate) use self::grading::dialog::GradingDialog;
pub(crate) use self::menu::HomeworkMenu;
pub(crate) use self::student::assignment::AssignmentDialog;
pub(crate) use self::student::hand_in::HandInDialog;
pub(crate) use self::student::progress_file::ProgressDialog;
pub(crate) use self::teacher::challenge_builder::ChallengeBuilder;
pub(crate) use self::teacher::new_assignment::NewAssignmentDialog;
#[cfg(feature = "extras")]
pub(crate) use self::teacher::worksheets::WorksheetDialog;

/// What the student's assignment says about one task.
#[derive(Clone, Copy, Default)]
pub(crate) struct AssignmentTerms {
    pub(crate) is_assigned: bool,
    /// Whether its solution is locked until the student has solved it.
    pub(crate) locks_solution: bool,
}

/// The result of the last call to [`assignment_terms`], along with the inputs that it depends on.
struct CachedTerms {
    links: Vec<String>,
    task: Slug,
    terms: AssignmentTerms,
}

/// Looks up whether a task is in the student's assignment, and whether its solution is locked.
pub(crate) fn assignment_terms(task: &Slug) -> AssignmentTerms {
    // Components call this on every render, and parsing an assignment parses all of its parts.
    thread_local! {
        static CACHE: RefCell<Option<CachedTerms>> = const { RefCell::new(None) };
    }

    let links = assignment_links();
    let terms = match CACHE.take() {
        Some(cached) if cached.links == links && cached.task == *task => cached.terms,
        _ => {
            let assignment = first_valid_assignment(&links).unwrap_or_default();
            AssignmentTerms {
                is_assigned: assignment.place_of(task).is_some(),
                locks_solution: assignment.locks(task),
            }
        }
    };

    CACHE.set(Some(CachedTerms { links, task: task.clone(), terms }));
    terms
}

/// Whether the student's assignment locks the solution of a task. The lock opens once the task is
/// solved.
pub(crate) fn is_solution_locked(task: &Slug, is_solved: bool) -> bool {
    assignment_terms(task).locks_solution && !is_solved
}
