//! The lesson that's on screen, and the choice between sharing it and sharing its run.

use std::rc::Rc;

use kvorum_course::{Entry, Lesson, LessonMistakes, check_lesson};
use yew::{Callback, Html, html};

use crate::features::course::walkthrough::stored;
use crate::features::runs::own_lesson::{Notes, OwnLesson};
use crate::model::guide::activity::Activity;
use crate::ui::session::Session;
use crate::ui::widgets::choices::checkbox;

/// What the user has chosen to share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Target {
    Run,
    Lesson(Notes),
}

/// The active lesson, with everything that's needed to share or export it.
pub(super) struct SharedLesson {
    pub(super) lesson: Rc<Lesson>,
    /// The current step, counting from 1.
    pub(super) step_number: usize,
    /// `None` for a built-in lesson, which a link only has to name.
    pub(super) own: Option<OwnLesson>,
    /// A lesson with mistakes can be saved as a file, but not handed out in any other way.
    pub(super) mistakes: Option<LessonMistakes>,
}

impl SharedLesson {
    /// Returns the lesson that's on screen, if there is one.
    pub(super) fn active(session: &Session) -> Option<Self> {
        let (lesson, step_number) = active_lesson(session)?;
        let text = own_text(session, &lesson);
        Some(Self::new(lesson, step_number, text.as_deref()))
    }

    /// `own_text` is the file of the user's own lesson. This checks it by running it, which can
    /// take a second.
    pub(super) fn new(lesson: Lesson, step_number: usize, own_text: Option<&str>) -> Self {
        Self {
            lesson: Rc::new(lesson),
            step_number,
            own: own_text.and_then(OwnLesson::parse),
            mistakes: own_text.and_then(|text| check_lesson(text).err()),
        }
    }

    /// Renders the choice between the lesson and its run. It uses radio buttons because the labels
    /// are too long for a segmented control.
    pub(super) fn target_choices(&self, target: Target, on_select: &Callback<Target>) -> Html {
        let title = &self.lesson.heading.title;
        let (lesson_label, run_label) = if self.own.is_some() {
            (format!("The lesson “{title}”"), "This run, without captions")
        } else if Entry::named(self.lesson.heading.id.as_str()).is_some() {
            (format!("Step {} of the lesson “{title}”", self.step_number), "This run, as it is now")
        } else {
            // Another tab has changed or deleted the lesson, so only its run is left to share.
            return Html::default();
        };

        let radio_button = |label: &str, choice: Target, checked: bool| {
            let onchange = on_select.reform(move |_: yew::Event| choice);
            html! {
                <label class="toggle">
                    <input type="radio" name="destination" {checked} {onchange} />
                    <span>{ label }</span>
                </label>
            }
        };

        let is_lesson = target != Target::Run;
        let has_notes = self.own.as_ref().is_some_and(|own| own.has_notes);
        let includes_notes = target == Target::Lesson(Notes::Included);
        let on_notes = on_select.reform(|is_checked| {
            Target::Lesson(if is_checked { Notes::Included } else { Notes::Omitted })
        });

        html! {
            <fieldset class="choices share-target">
                <legend class="hidden">{ "What to share" }</legend>
                { radio_button(run_label, Target::Run, !is_lesson) }
                { radio_button(&lesson_label, Target::Lesson(Notes::Omitted), is_lesson) }
                if is_lesson && has_notes {
                    { checkbox("Include my private notes".into(), includes_notes, &on_notes) }
                }
            </fieldset>
        }
    }
}

/// Returns the lesson that's on screen and the number of its current step.
pub(super) fn active_lesson(session: &Session) -> Option<(Lesson, usize)> {
    let state = session.state();
    let Activity::Lesson(active) = &state.activity else { return None };
    Some((active.player.lesson().clone(), state.caption()?.number))
}

/// Returns the file of `lesson`, private notes included, unless it's a built-in lesson.
pub(super) fn own_text(session: &Session, lesson: &Lesson) -> Option<String> {
    stored::find_lesson(session, |other| other == lesson).map(|(_, text)| text)
}
