//! The links to the active lesson: to its step if it is one of the course, or with its whole text
//! if it is a talk.

use std::rc::Rc;

use kvorum_course::{Entry, Feedback, Lesson, Talk, talk_fragment};
use yew::{Callback, Html, html};

use crate::browser::dom;
use crate::browser::download::{download, file_name};
use crate::features::course::walkthrough::stored;
use crate::model::guide::activity::Activity;
use crate::ui::session::Session;

#[derive(Clone)]
pub(super) struct SharedLesson {
    pub(super) lesson: Rc<Lesson>,
    pub(super) feedback: Rc<Feedback>,
    /// The current step, from 1.
    pub(super) number: usize,
    /// The file of a talk.
    text: Option<String>,
    /// The first has no notes.
    links: Vec<LessonLink>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LessonLink {
    label: String,
    pub(super) query: Vec<String>,
    pub(super) fragment: Option<String>,
}

impl SharedLesson {
    pub(super) fn of(session: &Session) -> Option<Self> {
        let lesson = match &session.state().activity {
            Activity::Lesson(active) => active.player.lesson().clone(),
            _ => return None,
        };
        let number = session.state().caption()?.number;
        let (id, title) = (&lesson.heading.id, &lesson.heading.title);
        let projector = dom::exists(".page[data-projector]").then(|| "projector".to_string());
        let link = |label, place: Option<String>, text: Option<&str>| LessonLink {
            label,
            query: place.into_iter().chain(projector.clone()).collect(),
            fragment: text.map(talk_fragment),
        };
        let text = stored::find(session, |other| *other == lesson).map(|(_, text)| text);
        let source = stored::source_of(&lesson, session);
        let feedback = Rc::new(source.as_deref().map(Feedback::of).unwrap_or_default());
        let mut links = Vec::new();
        if let Some(Ok(talk)) = text.as_deref().map(Talk::parse) {
            let public = talk.without_notes().to_string();
            links.push(link(
                format!("The walkthrough “{title}”, with captions"),
                None,
                Some(&public),
            ));
            if lesson.steps.iter().any(|step| !step.notes.is_empty()) {
                links.push(link(
                    "The walkthrough, including your private notes".into(),
                    None,
                    text.as_deref(),
                ));
            }
        } else if Entry::named(id.as_str()).is_some() {
            let place = format!("lesson={id}&step={number}");
            links.push(link(format!("Step {number} of the lesson “{title}”"), Some(place), None));
        }
        Some(Self { lesson: Rc::new(lesson), feedback, number, text, links })
    }

    pub(super) fn is_talk(&self) -> bool {
        self.text.is_some()
    }

    /// A talk is shared as such at first, because a link to its run has no captions.
    pub(super) fn talk_link(&self) -> Option<LessonLink> {
        self.links.first().filter(|_| self.is_talk()).cloned()
    }

    /// The title and the fragment of a talk, for a frame.
    pub(super) fn to_embed(&self) -> Option<(String, String)> {
        Some((self.lesson.heading.title.clone(), self.talk_link()?.fragment?))
    }

    pub(super) fn save(&self) {
        if let Some(text) = &self.text {
            download(&file_name(&self.lesson.heading.title, "kvorum"), text);
        }
    }

    /// Renders the choice between a link to the run and the links to the lesson. The labels are too
    /// long for a segmented control.
    pub(super) fn destinations(
        &self,
        chosen: Option<&LessonLink>,
        on_choice: &Callback<Option<LessonLink>>,
    ) -> Html {
        let choice = |label: &str, of: Option<LessonLink>| {
            let checked = chosen == of.as_ref();
            let onchange = on_choice.reform(move |_: yew::Event| of.clone());
            html! {
                <label key={label} class="toggle">
                    <input type="radio" name="destination" {checked} {onchange} />
                    <span>{ label }</span>
                </label>
            }
        };
        let run =
            if self.is_talk() { "This run, without captions" } else { "This run, as it is now" };
        let links = self.links.iter().map(|link| choice(&link.label, Some(link.clone())));
        html! {
            <fieldset class="choices">
                <legend>{ "Link to" }</legend>
                { for [choice(run, None)].into_iter().chain(links) }
            </fieldset>
        }
    }
}
