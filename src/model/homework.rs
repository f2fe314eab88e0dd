//! The homework dialogs and their menu, the student's assignment, and the answers that a teacher
//! grades.

use kvorum_course::{ASSIGNMENT_MARK, Answer, Assignment, PracticeSubmission, Submissions};

use crate::model::AppState;
use crate::model::layout::panels::Dialog;
use crate::model::startup::{StartupContext, StorageKey};
use crate::rc_by_pointer::RcByPointer;

pub(crate) enum Arrival {
    /// The link of an assignment or of an answer.
    Link(String),
    /// The links of several submissions that were pasted together.
    Links(Vec<String>),
    /// Answers, and the link of the assignment if its file came with them.
    Class(Submissions, Option<String>),
    /// The teacher has put the answers away.
    Clear,
}

#[derive(Clone, Default, PartialEq)]
pub(crate) struct HomeworkState {
    /// The link of the assignment that was opened last.
    pub(crate) assignment: String,
    /// The link of a single answer; empty if there is none.
    pub(crate) answer: String,
    pub(crate) class: Option<RcByPointer<Submissions>>,
    /// The link of the last assignment that came with the answers of the class.
    pub(crate) class_assignment: Option<RcByPointer<String>>,
}

impl HomeworkState {
    pub(super) fn of(visit: &StartupContext) -> Self {
        let assignment = visit.stored(StorageKey::Assignment).unwrap_or_default().to_string();
        Self { assignment, ..Self::default() }
    }
}

impl AppState {
    /// Answers may arrive one by one, so later ones are added to the class that is already open.
    #[inline(never)]
    pub(super) fn receive_homework(&mut self, arrival: Arrival) {
        let mut class = self.homework.class.as_deref().cloned();
        let mut answer = String::new();
        // Only the gradebook runs programs and checks practice sets, so a single submission for
        // either is graded as a class of one.
        let needs_gradebook = |link: &str| {
            Answer::parse(link).is_ok_and(|answer| {
                answer.stage().is_some() || PracticeSubmission::of(&answer).is_some()
            })
        };
        match arrival {
            Arrival::Link(link) if link.contains(ASSIGNMENT_MARK) => return self.assign(link),
            Arrival::Link(link) if class.is_none() && !needs_gradebook(&link) => answer = link,
            Arrival::Link(link) => class.get_or_insert_default().paste(&link),
            Arrival::Links(links) => {
                for link in links {
                    class.get_or_insert_default().paste(&link);
                }
            }
            Arrival::Class(later, assignment) => {
                class.get_or_insert_default().merge(later);
                if let Some(link) = assignment {
                    self.homework.class_assignment = Some(RcByPointer::new(link));
                }
            }
            Arrival::Clear => (class, self.homework.class_assignment) = (None, None),
        }
        self.homework.answer = answer;
        self.homework.class = class.map(RcByPointer::new);
        self.panels.open(Dialog::Homework(Homework::Grade));
    }

    fn assign(&mut self, link: String) {
        if let Err(why) = Assignment::parse(&link) {
            return self.show_error(&why);
        }
        // If storage fails, the link in the address still reopens the assignment.
        self.store(StorageKey::Assignment, Some(link.clone()));
        self.homework.assignment = link;
        self.panels.open(Dialog::Homework(Homework::Assignment));
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Homework {
    /// A student's assignment and the progress on it.
    Assignment,
    /// A solution to hand in.
    Answer,
    /// A teacher picks lessons and challenges.
    Give,
    /// A teacher makes a challenge.
    Build,
    /// An answer that was handed in.
    Grade,
    /// A lesson's questions on paper.
    Sheets,
    /// Progress as a file.
    Progress,
}

impl Homework {
    /// Each dialog with its title and description.
    pub(crate) const MENU: [(Self, &str, &str); 7] = [
        (Self::Assignment, "My assignment", "See your assignment and how much you've completed."),
        (
            Self::Answer,
            "Hand in a solution",
            "Get a file or a link with your work to give to your teacher.",
        ),
        (
            Self::Give,
            "Make an assignment",
            "Pick lessons and challenges, then share them as a single link or file.",
        ),
        (
            Self::Build,
            "Build a challenge",
            "Turn this cluster into a challenge by choosing a starting point and a goal.",
        ),
        (
            Self::Grade,
            "Grade submissions",
            "Replay submissions from one student or a whole class to see which ones pass.",
        ),
        (
            Self::Sheets,
            "Printable worksheets",
            "Print a lesson's questions along with an answer key.",
        ),
        (
            Self::Progress,
            "Progress as a file",
            "Save your progress, import it from another browser, or reset it.",
        ),
    ];
}
