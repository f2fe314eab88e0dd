//! Homework: giving out assignments, handing in and grading answers, and building challenges.
//!
//! Each has a dialog. Assignments and answers are links, which open like any other link in the address.

pub(crate) mod answer;
pub(crate) mod assignment;
pub(crate) mod builder;
mod class_grades;
mod desk;
mod goals;
pub(crate) mod grade;
mod menu;
pub(crate) mod new_assignment;
mod parts;
pub(crate) mod progress_file;
mod worksheets;

use std::cell::RefCell;

use kvorum_course::{Assignment, Slug};
use yew::prelude::{Callback, Html, Properties, component, html};

use crate::course::homework::answer::HandInDialog;
use crate::course::homework::assignment::AssignmentDialog;
use crate::course::homework::builder::ChallengeBuilder;
use crate::course::homework::grade::GradingDialog;
use crate::course::homework::new_assignment::NewAssignmentDialog;
use crate::course::homework::progress_file::ProgressFile;
use crate::course::homework::worksheets::WorksheetDialog;
use crate::course::storage::{StoredProgress, StoredSolutions};
use crate::model::guide_request::GuideRequest;
use crate::model::homework::{Arrival, Homework, HomeworkState};
use crate::state::answer_files::collect;
use crate::state::homework::assignment_links;
use crate::state::session::Session;

pub(crate) use crate::course::homework::menu::HomeworkMenu;

/// The terms that the student's assignment sets for a task.
#[derive(Clone, Copy, Default)]
pub(crate) struct Terms {
    pub(crate) is_assigned: bool,
    /// Whether its solution is locked until the student has solved it.
    pub(crate) locks_solution: bool,
}

pub(crate) fn terms_of(task: &Slug) -> Terms {
    thread_local! {
        /// Caches the last result: the bar asks on every render, and parsing an assignment parses all its parts.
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

/// Whether the student's assignment locks the solution of a task. The lock opens once the task is solved.
pub(crate) fn is_locked(task: &Slug, is_solved: bool) -> bool {
    terms_of(task).locks_solution && !is_solved
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    /// The dialog that is open.
    pub(crate) open: Option<Homework>,
    pub(crate) state: HomeworkState,
    pub(crate) progress: StoredProgress,
    pub(crate) solutions: StoredSolutions,
    pub(crate) on_close: Callback<()>,
}

#[component]
pub(crate) fn HomeworkDialogs(props: &Props) -> Html {
    let Props { session, progress, solutions, state, on_close, .. } = props;
    let on_files = {
        let session = session.clone();
        Callback::from(move |chosen| collect(session.clone(), chosen))
    };
    let (on_link, on_clear) =
        (session.sender().reform(Arrival::Link), session.sender().reform(|()| Arrival::Clear));
    let is_open = |homework| props.open == Some(homework);
    html! {
        <>
            <AssignmentDialog is_open={is_open(Homework::Assignment)} progress={progress.clone()} link={state.assignment.clone()} on_ask={session.sender::<GuideRequest>()} {on_close} />
            <HandInDialog is_open={is_open(Homework::Answer)} session={session.clone()} progress={progress.clone()} solutions={solutions.clone()} {on_close} />
            <NewAssignmentDialog session={session.clone()} is_open={is_open(Homework::Give)} {on_close} />
            <ChallengeBuilder is_open={is_open(Homework::Build)} session={session.clone()} {on_close} />
            <GradingDialog is_open={is_open(Homework::Grade)} session={session.clone()} link={state.answer.clone()} collected={state.class.clone()} {on_link} {on_files} {on_clear} {on_close} />
            <WorksheetDialog session={session.clone()} is_open={is_open(Homework::Sheets)} {on_close} />
            <ProgressFile is_open={is_open(Homework::Progress)} progress={progress.clone()} solutions={solutions.clone()} {on_close} />
        </>
    }
}
