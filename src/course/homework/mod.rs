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
use std::rc::Rc;

use gloo_events::EventListener;
use kvorum_course::{ASSIGNMENT_MARK, Answer, Assignment, Slug, Submissions};
use yew::prelude::{Callback, Html, Properties, component, html};
use yew::{Reducible, use_effect_with, use_reducer, use_state_eq};

use crate::browser::page;
use crate::course::homework::answer::HandInDialog;
use crate::course::homework::assignment::AssignmentDialog;
use crate::course::homework::builder::ChallengeBuilder;
use crate::course::homework::grade::GradingDialog;
use crate::course::homework::new_assignment::NewAssignmentDialog;
use crate::course::homework::progress_file::ProgressFile;
use crate::course::homework::worksheets::WorksheetDialog;
use crate::course::storage::{StoredProgress, StoredSolutions};
use crate::state::answer_files::collect;
use crate::state::guide_request::GuideRequest;
use crate::state::homework::{ASSIGNMENT_KEY, Homework, assignment_links};
use crate::state::keys::Shortcut;
use crate::state::rc_by_pointer::RcByPointer;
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

/// The answers that the dialog *Grade answers* shows.
#[derive(Default)]
struct ReceivedAnswers {
    /// The link of a single answer; empty if there is none.
    link: String,
    class: Option<RcByPointer<Submissions>>,
}

enum Arrival {
    Link(String),
    Class(Submissions),
    Clear,
}

/// Answers may arrive one by one, so later ones are added to the class that is already open.
impl Reducible for ReceivedAnswers {
    type Action = Arrival;

    fn reduce(self: Rc<Self>, arrival: Arrival) -> Rc<Self> {
        let known = self.class.as_deref().cloned();
        // Only the grading of a class runs programs in workers, so an exercise's answer is graded as a class of one.
        let is_program = |link: &str| Answer::parse(link).is_ok_and(|it| it.stage().is_some());
        let class = match arrival {
            Arrival::Clear => return Rc::default(),
            Arrival::Link(link) if known.is_none() && !is_program(&link) => {
                return Rc::new(Self { link, class: None });
            }
            Arrival::Link(link) => {
                let mut class = known.unwrap_or_default();
                class.paste(&link);
                class
            }
            Arrival::Class(later) => {
                let mut class = known.unwrap_or_default();
                class.merge(later);
                class
            }
        };
        Rc::new(Self { link: String::new(), class: Some(RcByPointer::new(class)) })
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    /// The dialog that is open.
    pub(crate) open: Option<Homework>,
    /// Opens another dialog.
    pub(crate) on_key: Callback<Shortcut>,
    pub(crate) progress: StoredProgress,
    pub(crate) solutions: StoredSolutions,
    pub(crate) on_ask: Callback<GuideRequest>,
    /// Called when a dialog has closed itself.
    pub(crate) on_closed: Callback<Homework>,
}

#[component]
pub(crate) fn HomeworkDialogs(props: &Props) -> Html {
    let assignment = use_state_eq(|| page::local_get(ASSIGNMENT_KEY).unwrap_or_default());
    let received = use_reducer(ReceivedAnswers::default);
    let follow = {
        let (session, on_key) = (props.session.clone(), props.on_key.clone());
        let (assignment, received) = (assignment.setter(), received.dispatcher());
        Callback::from(move |link: String| {
            if !link.contains(ASSIGNMENT_MARK) {
                received.dispatch(Arrival::Link(link));
                return on_key.emit(Shortcut::Homework(Homework::Grade));
            }
            match Assignment::parse(&link) {
                Ok(_) => {
                    // If storage fails, the link in the address still reopens the assignment.
                    page::local_set(ASSIGNMENT_KEY, &link);
                    assignment.set(link);
                    on_key.emit(Shortcut::Homework(Homework::Assignment));
                }
                Err(why) => session.show_error(&why),
            }
        })
    };
    {
        let follow = follow.clone();
        let (session, on_key) = (props.session.clone(), props.on_key.clone());
        let received = received.dispatcher();
        use_effect_with((), move |()| {
            session.inbox().on_answers(Callback::from(move |new: Rc<Submissions>| {
                received.dispatch(Arrival::Class(Rc::unwrap_or_clone(new)));
                on_key.emit(Shortcut::Homework(Homework::Grade));
            }));
            page::homework_link().into_iter().for_each(|link| follow.emit(link));
            let listens = page::window().map(|window| {
                EventListener::new(&window, "hashchange", move |_| {
                    page::homework_link().into_iter().for_each(|link| follow.emit(link));
                })
            });
            move || drop(listens)
        });
    }
    let on_files = {
        let session = props.session.clone();
        Callback::from(move |chosen| collect(session.clone(), chosen))
    };
    let on_clear = {
        let received = received.dispatcher();
        Callback::from(move |()| received.dispatch(Arrival::Clear))
    };
    let is_open = |homework| props.open == Some(homework);
    let on_close = |homework| props.on_closed.reform(move |()| homework);
    let Props { session, progress, solutions, on_ask, .. } = props;
    html! {
        <>
            <AssignmentDialog is_open={is_open(Homework::Assignment)} progress={progress.clone()} link={(*assignment).clone()} {on_ask} on_close={on_close(Homework::Assignment)} />
            <HandInDialog is_open={is_open(Homework::Answer)} session={session.clone()} progress={progress.clone()} solutions={solutions.clone()} on_close={on_close(Homework::Answer)} />
            <NewAssignmentDialog session={session.clone()} is_open={is_open(Homework::Give)} on_close={on_close(Homework::Give)} />
            <ChallengeBuilder is_open={is_open(Homework::Build)} session={session.clone()} {on_ask} on_close={on_close(Homework::Build)} />
            <GradingDialog is_open={is_open(Homework::Grade)} session={session.clone()} link={received.link.clone()} collected={received.class.clone()} on_link={follow} {on_files} {on_clear} on_close={on_close(Homework::Grade)} />
            <WorksheetDialog session={session.clone()} is_open={is_open(Homework::Sheets)} on_close={on_close(Homework::Sheets)} />
            <ProgressFile is_open={is_open(Homework::Progress)} progress={progress.clone()} solutions={solutions.clone()} on_close={on_close(Homework::Progress)} />
        </>
    }
}
