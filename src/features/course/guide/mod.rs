//! The guide follows the active lesson, challenge, tour, or recording. It works out what the panel
//! should show, saves the student's progress, and maps keys to requests.

mod content;
mod progress_tracking;
mod subjects;

use std::cell::{Cell, RefCell};

use kvorum_course::{Lesson, Stopwatch};
use kvorum_playground::RunId;

use crate::browser::{dom, focus};
use crate::features::course::guide::subjects::LessonSubjects;
use crate::features::course::homework::assignment_terms;
use crate::features::course::walkthrough::stored;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Focus;
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::ui::session::Session;

pub(crate) use crate::features::course::guide::content::{
    CourseAddress, GuideContent, NextLinks, highlighted_tour_step, step_subject,
};
pub(crate) use crate::features::course::guide::subjects::LogTableNeeds;

/// The panel's content, along with the state that's needed to keep it up to date.
pub(crate) struct Guide {
    session: Session,
    content: Option<GuideContent>,
    subjects: RefCell<LessonSubjects>,
    /// Measures the time spent on the active challenge.
    stopwatch: Cell<Stopwatch>,
    /// The lesson's run, as long as its current step is about the clients' history.
    history_run: Cell<Option<RunId>>,
}

impl Guide {
    pub(crate) fn new(session: Session) -> Self {
        Self {
            session,
            content: None,
            subjects: RefCell::default(),
            stopwatch: Cell::default(),
            history_run: Cell::new(None),
        }
    }

    /// Brings the panel's content up to date with the app's state, and saves any new progress.
    pub(crate) fn refresh(&mut self) {
        let previous = self.content.take();
        self.content = self.next_content(previous.as_ref());

        // A question replaces the “Next” button, so move the focus to the answers.
        let is_new_question = is_asking(self.content.as_ref()) && !is_asking(previous.as_ref());
        if is_new_question && dom::exists(".guide :focus") {
            focus::set_when_rendered(".answers");
        }

        self.switch_view_for_step(self.session.playground().run_id());
    }

    /// Saving progress is an event, so this lets go of the app's state first.
    fn next_content(&self, previous: Option<&GuideContent>) -> Option<GuideContent> {
        let state = self.session.state();
        match &state.activity {
            Activity::Free { .. } => None,
            Activity::Tour(tour) => Some(GuideContent::Tour(*tour)),
            Activity::Lesson(lesson) => {
                let shows_summary = lesson.shows_summary;
                let caption = state.caption()?;
                drop(state);
                Some(self.refresh_lesson(caption, shows_summary, previous))
            }
            Activity::Challenge(challenge) => {
                let view = challenge.view.clone();
                drop(state);
                Some(self.refresh_challenge(view, previous))
            }
            Activity::Recording(_) => state.recording().map(GuideContent::Recording),
        }
    }

    /// Whether the current lesson step is about the clients' history.
    fn shows_history(&self) -> bool {
        matches!(&self.content, Some(GuideContent::Lesson(_, subject)) if subject.history)
    }

    /// Opens the Clients view when a lesson turns to the history, and closes it afterward. In
    /// between, the user is free to choose another view.
    fn switch_view_for_step(&self, run: RunId) {
        // Starting a lesson resets the view, so a new run counts as a change too.
        let history_run = if self.shows_history() { Some(run) } else { None };
        if self.history_run.replace(history_run) == history_run {
            return;
        }

        if self.shows_history() {
            self.session.send(MainViewMessage::View(ViewMode::Clients));
        } else if self.session.state().main_view.view_mode == ViewMode::Clients {
            self.session.send(MainViewMessage::View(ViewMode::Cluster));
        }
    }

    /// What the active guide needs from the log table.
    pub(crate) fn table_needs(&self) -> LogTableNeeds {
        match self.content {
            Some(GuideContent::Lesson(..) | GuideContent::AfterLesson(..)) => {
                self.subjects.borrow().needs
            }
            // This includes a class, whose panel has no content here.
            _ => LogTableNeeds { is_hands_on: true, ..LogTableNeeds::default() },
        }
    }

    /// The explanation of the student's wrong answer to the current question.
    pub(crate) fn feedback(&self) -> Option<String> {
        let Some(GuideContent::Lesson(caption, _)) = &self.content else { return None };
        caption.question.as_ref()?.feedback.clone()
    }

    /// The panel's content, if any.
    pub(crate) fn content(&self) -> Option<&GuideContent> {
        self.content.as_ref()
    }
}

/// Whether the panel shows a lesson's question that hasn't been answered yet.
fn is_asking(content: Option<&GuideContent>) -> bool {
    matches!(content, Some(GuideContent::Lesson(caption, _)) if caption.asks())
}

/// Removes any other lesson than the starting `lesson` from the URL, checks its file if that's
/// still to be done, and tells the app if the lesson is part of the student's assignment.
#[inline(never)]
pub(crate) fn on_guide_started(session: &Session, lesson: Option<&Lesson>) {
    stored::remove_other_from_url(lesson);
    stored::check_waiting_file(session, lesson);
    if lesson.is_some_and(|lesson| assignment_terms(&lesson.heading.id).is_assigned) {
        session.send(GuideRequest::IsAssigned);
    }
}

/// Maps a key to a request for the lesson or the tour. These keys also work outside the panel.
pub(crate) fn request_for_key(key: &str, focus: Focus) -> Option<GuideRequest> {
    match (key, focus) {
        (_, Focus::Text) => None,
        ("Enter", Focus::Elsewhere) => Some(GuideRequest::Next),
        _ => request_for_remote_key(key),
    }
}

/// Maps the two keys that a presenter's remote sends to requests.
pub(crate) fn request_for_remote_key(key: &str) -> Option<GuideRequest> {
    match key {
        "PageDown" => Some(GuideRequest::Next),
        "PageUp" => Some(GuideRequest::Back),
        _ => None,
    }
}

/// Maps the keys 1 to 9 to the answers of a question.
pub(crate) fn request_for_answer_key(key: &str, focus: Focus) -> Option<GuideRequest> {
    if focus == Focus::Text {
        return None;
    }

    match key.parse::<usize>() {
        Ok(number @ 1..=9) => Some(GuideRequest::Answer(Some(number - 1))),
        _ => None,
    }
}
