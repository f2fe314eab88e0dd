//! What's selected in the *Share* dialog, and the link, the web page, and the file that it becomes.

use std::rc::Rc;

use kvorum_course::LessonMistakes;
use kvorum_handout::Content;

use crate::browser::dom;
use crate::features::runs::moment::Moment;
use crate::features::runs::own_lesson::{Notes, OwnLesson};
use crate::features::runs::share_lesson::{SharedLesson, Target};
use crate::ui::session::Session;

#[derive(Clone)]
pub(super) struct Selection {
    pub(super) target: Target,
    pub(super) moment: Rc<Moment>,
    /// The lesson on screen, whether or not it's the target.
    pub(super) lesson: Option<Rc<SharedLesson>>,
}

impl Selection {
    /// Selects the user's own lesson if there is one, because a link to its run has no captions.
    pub(super) fn new(moment: Moment, lesson: Option<SharedLesson>) -> Self {
        let has_own_lesson = lesson.as_ref().is_some_and(|lesson| lesson.own.is_some());
        let target = if has_own_lesson { Target::Lesson(Notes::Omitted) } else { Target::Run };
        Self { target, moment: Rc::new(moment), lesson: lesson.map(Rc::new) }
    }

    fn selected_lesson(&self) -> Option<(&SharedLesson, Notes)> {
        let Target::Lesson(notes) = self.target else { return None };
        Some((self.lesson.as_deref()?, notes))
    }

    /// The user's own lesson, if it's the target.
    pub(super) fn own_lesson(&self) -> Option<(&OwnLesson, Notes)> {
        let (shared, notes) = self.selected_lesson()?;
        Some((shared.own.as_ref()?, notes))
    }

    pub(super) fn mistakes(&self) -> Option<&LessonMistakes> {
        self.selected_lesson()?.0.mistakes.as_ref()
    }

    pub(super) fn title(&self, session: &Session) -> String {
        match self.selected_lesson() {
            Some((shared, _)) => shared.lesson.heading.title.clone(),
            None => session.playground().title(),
        }
    }

    /// Returns the link's query and fragment, or `None` for a lesson with mistakes or a run that's
    /// too large. The query includes the mode that the user has chosen, if any.
    pub(super) fn link(&self, session: &Session) -> Option<String> {
        if self.mistakes().is_some() {
            return None;
        }

        let mut query = Vec::new();
        let fragment = match self.selected_lesson() {
            None => format!("#{}", self.moment.fragment.as_ref()?),
            Some((SharedLesson { own: Some(own), .. }, notes)) => {
                format!("#{}", own.fragment(notes))
            }
            Some((SharedLesson { lesson, step_number, .. }, _)) => {
                query.push(format!("lesson={}&step={step_number}", lesson.heading.id));
                String::new()
            }
        };
        if self.target != Target::Run && dom::exists(".page[data-projector]") {
            query.push("projector".to_string());
        }
        if let Some(mode) = session.state().appearance.chosen_mode() {
            query.push(format!("mode={}", mode.name()));
        }

        Some(if query.is_empty() { fragment } else { format!("?{}{fragment}", query.join("&")) })
    }

    pub(super) fn link_description(&self) -> String {
        match (self.target, self.own_lesson()) {
            (Target::Run, _) => self.moment.link_description(),
            (_, None) => "It opens the lesson at this step.".into(),
            (_, Some((_, Notes::Omitted))) => "It contains the whole lesson.".into(),
            (_, Some((_, Notes::Included))) => {
                "It contains the whole lesson, including your private notes.".into()
            }
        }
    }

    /// Returns what the standalone HTML file opens with. It never includes private notes, even if
    /// the link does.
    pub(super) fn web_page(&self, session: &Session) -> Content {
        let mut public = self.clone();
        if let Target::Lesson(notes) = &mut public.target {
            *notes = Notes::Omitted;
        }

        let title = self.title(session);
        match public.link(session) {
            Some(link) => Content::from_link(title, link),
            // A link can't hold the run, so pack its current branch as a file instead.
            None => Content::from_file(title, self.moment.run.shown_alone().to_string()),
        }
    }

    /// The text that *Save as file* writes, or `None` if it saves the run. Unless there are notes to
    /// leave out, it's the user's own text, so that a backup keeps their comments and layout.
    pub(super) fn lesson_file(&self) -> Option<&str> {
        let (own, notes) = self.own_lesson()?;
        Some(own.text(if own.has_notes { notes } else { Notes::Included }))
    }

    pub(super) fn file_description(&self) -> &'static str {
        match self.own_lesson() {
            None => "The run with all its branches, to open in Kvorum later.",
            Some((own, _)) if !own.has_notes => "The lesson as text, to edit or keep as a backup.",
            Some((_, Notes::Omitted)) => "The lesson as text, without your private notes.",
            Some((_, Notes::Included)) => "The lesson as text, including your private notes.",
        }
    }
}

#[cfg(test)]
mod tests {
    use kvorum_course::{Lesson, walkthrough_from_link};
    use kvorum_playground::LinkStart;

    use super::*;
    use crate::model::AppState;
    use crate::model::startup::StartupContext;

    const LESSON: &str = "# Takeover\n#\n#id takeover\n#chapter mine\ncluster 3 seed 7\n\
        #: An election.\n#note Secret.\nwait leader\n#: The leader dies.\nkill leader\n";

    /// Returns what the dialog first selects while the lesson in `text` is on screen.
    fn open_dialog(text: &str) -> (Session, Selection) {
        let session = Session::new(AppState::new(StartupContext::default()));
        let shared = SharedLesson::new(Lesson::parse(text).unwrap(), 1, Some(text));

        let selection = Selection::new(Moment::now(&session, LinkStart::Shared), Some(shared));
        (session, selection)
    }

    /// Says whether the link, the file, and the web page have the private note.
    fn formats_with_note(session: &Session, selection: &Selection) -> [bool; 3] {
        let unpack = |link: &str| walkthrough_from_link(link).unwrap().unwrap();
        let link = unpack(&selection.link(session).unwrap());
        let web_page = unpack(&selection.web_page(session).link);

        [&link, selection.lesson_file().unwrap(), &web_page].map(|text| {
            assert!(text.contains("The leader dies."), "{text}");
            text.contains("Secret.")
        })
    }

    #[test]
    fn no_format_has_private_notes_by_default() {
        let (session, selection) = open_dialog(LESSON);

        assert_eq!(formats_with_note(&session, &selection), [false, false, false]);
    }

    #[test]
    fn only_the_link_and_the_file_have_private_notes_on_request() {
        let (session, mut selection) = open_dialog(LESSON);

        selection.target = Target::Lesson(Notes::Included);

        assert_eq!(formats_with_note(&session, &selection), [true, true, false]);
    }

    #[test]
    fn a_lesson_without_notes_is_saved_as_it_was_written() {
        let text = LESSON.replace("#note Secret.\n", "").replace("cluster", "# Week 3\ncluster");
        let (_, selection) = open_dialog(&text);

        assert_eq!(selection.lesson_file(), Some(text.as_str()));
    }

    #[test]
    fn a_lesson_with_a_mistake_has_no_link_but_can_be_saved() {
        let (session, selection) = open_dialog(&LESSON.replace("kill leader", "kill n9"));

        assert!(selection.mistakes().is_some());
        assert_eq!(selection.link(&session), None);
        assert!(selection.lesson_file().unwrap().contains("kill n9"));
    }
}
