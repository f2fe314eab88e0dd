//! The course's table of contents: chapters, lessons and challenges, with the visitor's progress.

mod next_lesson;

use kvorum_course::{
    BestResult, CHALLENGES, EXERCISES, Entry, Exercise, LESSONS, LessonProgress, Progress,
    Protocol, Scene, Slug, is_story,
};
use yew::{Callback, Html, Properties, component, html};

use crate::browser::focus;
use crate::features::course::homework::HomeworkMenu;
use crate::features::course::plans::plans;
use crate::features::course::practice_links;
use crate::features::course::walkthrough::list::{TalkChapter, TalkTools};
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_then, closer};
use crate::ui::widgets::figures::figures;
use crate::ui::widgets::text::citation::with_section_signs;
use crate::ui::widgets::thumbnail::Thumbnail;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) progress: Progress,
    /// Whether the JavaScript engine is loaded, which the pictures of other protocols need.
    pub(crate) has_engine: bool,
    /// Further tools for teachers.
    #[prop_or_default]
    pub(crate) children: Html,
}

#[component]
pub(crate) fn CourseContents(props: &Props) -> Html {
    let session = &props.session;
    let on_ask = close_then::<GuideRequest>(session);
    let list = List { progress: &props.progress, has_engine: props.has_engine, on_ask: &on_ask };

    html! {
        <Dialog
            class="dialog wide contents"
            id="contents-title"
            title="Lessons and challenges"
            on_close={closer(session)}
        >
            { next_lesson::banner(&props.progress, &on_ask) }
            <p class="quiet">{ progress_summary(&props.progress) }</p>
            <TalkChapter session={session.clone()} on_ask={&on_ask} />
            <>{ for chapters().into_iter().map(|name| chapter(name, list)) }</>
            { exercises(list) }
            { student_tools(session) }
            { teacher_tools(props, &on_ask) }
            <div class="dialog-foot">{ footer_buttons(session) }</div>
        </Dialog>
    }
}

/// Renders the buttons that scroll to the sections after the course or open another activity.
fn footer_buttons(session: &Session) -> Html {
    let about_explore = "Counterexamples, incidents, other protocols, and your own programs";
    html! {
        <>
            <button type="button" class="button text" onclick={|_| focus::set("#student-tools")}>
                { "Homework" }
            </button>
            <button type="button" class="button text" onclick={|_| focus::set("#teacher-tools")}>
                { "For teachers" }
            </button>
            { practice_links::menu_button(session) }
            <button
                type="button"
                class="button text"
                aria-description="A four-step introduction to Kvorum"
                onclick={close_then(session).reform(|_| GuideRequest::Tour)}
            >
                { "Take the tour" }
            </button>
            <button
                type="button"
                class="button text"
                aria-description={about_explore}
                onclick={close_then(session).reform(|_| Shortcut::Explore)}
            >
                { "Explore more…" }
            </button>
        </>
    }
}

fn student_tools(session: &Session) -> Html {
    html! {
        <section class="contents-tools" aria-labelledby="student-tools">
            <h2 id="student-tools" tabindex="-1">{ "For students" }</h2>
            <HomeworkMenu session={session.clone()} />
            { figures(&close_then(session)) }
        </section>
    }
}

/// These come last, where they don't distract students.
fn teacher_tools(props: &Props, on_ask: &Callback<GuideRequest>) -> Html {
    let Props { session, children, .. } = props;
    html! {
        <section class="contents-tools" aria-labelledby="teacher-tools">
            <h2 id="teacher-tools" tabindex="-1">{ "For teachers" }</h2>
            { plans(on_ask) }
            <HomeworkMenu session={session.clone()} is_for_teachers=true>
                { children.clone() }
            </HomeworkMenu>
            <TalkTools session={session.clone()} {on_ask} />
        </section>
    }
}

/// The data that all items of the list need.
#[derive(Clone, Copy)]
struct List<'a> {
    progress: &'a Progress,
    has_engine: bool,
    on_ask: &'a Callback<GuideRequest>,
}

impl List<'_> {
    fn picture(self, scene: Scene) -> Html {
        html! { <Thumbnail {scene} has_engine={self.has_engine} /> }
    }
}

/// The names of the chapters, in the order of the lessons.
fn chapters() -> Vec<&'static str> {
    let mut chapters: Vec<&str> = Vec::new();
    for entry in LESSONS.iter().chain(CHALLENGES) {
        if !chapters.contains(&entry.chapter()) {
            chapters.push(entry.chapter());
        }
    }
    chapters
}

/// Stories store their progress too, but are no lessons of the course.
pub(super) fn finished_lessons(progress: &Progress) -> usize {
    progress.lessons.iter().filter(|(id, lesson)| lesson.done && !is_story(id)).count()
}

fn progress_summary(progress: &Progress) -> String {
    let lessons = finished_lessons(progress);
    let (challenges, exercises) = progress.solved_and_built();
    format!(
        "Completed {lessons} of {} lessons, {challenges} of {} challenges, and {exercises} of {} \
         exercises.",
        LESSONS.len(),
        CHALLENGES.len(),
        EXERCISES.len()
    )
}

fn chapter(name: &'static str, list: List<'_>) -> Html {
    let List { progress, on_ask, .. } = list;
    let title = Slug::new(name).map_or_else(|| name.to_string(), |slug| slug.as_heading());
    let of_it = |entry: &&Entry| entry.chapter() == name;
    let lessons = LESSONS.iter().enumerate().filter(|(_, entry)| of_it(entry));
    let lessons = lessons.map(|(place, entry)| {
        lesson(place + 1, entry, next_lesson::progress_in(entry, progress), list)
    });
    let challenges = CHALLENGES.iter().filter(of_it).map(|entry| {
        let best = progress.challenges.iter().find(|(id, _)| id.as_str() == entry.id);
        challenge(entry, best.map(|(_, best)| *best), list)
    });
    let has_protocols =
        LESSONS.iter().filter(of_it).any(|lesson| Protocol::named(lesson.id).is_some());
    let comparison = has_protocols.then(|| {
        let about =
            "See what a write costs in each protocol and what happens when a node or link fails.";
        let onclick = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::CompareProtocols);
        let picture = list.picture(Scene::protocol_comparison());
        html! {
            <li key="comparison">
                { item(("=", picture), "Compare them with Raft", ("", about), "", onclick) }
            </li>
        }
    });
    html! {
        <section key={name} class="chapter" aria-label={title.clone()}>
            <h3>{ title }</h3>
            <ul role="list">{ for lessons.chain(challenges).chain(comparison) }</ul>
        </section>
    }
}

/// The last chapter, in which the visitor writes programs.
fn exercises(list: List<'_>) -> Html {
    let List { progress, on_ask, .. } = list;
    let exercise = |exercise: &'static Exercise| {
        let is_done = progress.challenges.get(&exercise.slug()).is_some();
        let state = format!("{}{}", exercise.effort(), if is_done { " · ✓ passed" } else { "" });
        let onclick = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::Build(exercise.id));
        let number = exercise.number.to_string();
        let picture = list.picture(Scene::Exercise(exercise));
        let about = ("Exercise: ", exercise.missing);
        html! {
            <li key={exercise.id} data-is={is_done.then_some("done")}>
                { item((&number, picture), exercise.title, about, &state, onclick) }
            </li>
        }
    };
    html! {
        <section key="build" class="chapter" aria-label="Build it">
            <h3>{ "Build it: write Raft in JavaScript" }</h3>
            <ul role="list">{ for EXERCISES.iter().map(exercise) }</ul>
        </section>
    }
}

fn lesson(
    number: usize,
    entry: &'static Entry,
    known: Option<LessonProgress>,
    list: List<'_>,
) -> Html {
    // A lesson that was left at its first step has nothing to resume.
    let left = known.filter(|known| !known.done && known.step > 1).map(|known| known.step);
    let state = match known {
        Some(LessonProgress { done: true, .. }) => "✓ done".to_string(),
        _ => left.map_or_else(String::new, |step| format!("at step {step}")),
    };
    let anew = left.map(|_| {
        let onclick = list.on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::Begin(entry.id));
        let label = format!("Restart “{}”", entry.title());
        html! {
            <button type="button" class="button compact" aria-label={label} {onclick}>
                { "Restart" }
            </button>
        }
    });
    let ask = left
        .map_or(GuideRequest::Begin(entry.id), |step| GuideRequest::BeginAtStep(entry.id, step));
    html! {
        <li key={entry.id} data-is={known.is_some_and(|known| known.done).then_some("done")}>
            { begin(entry, ask, &format!("{number}"), &state, list) }
            { anew }
        </li>
    }
}

fn challenge(entry: &'static Entry, best: Option<BestResult>, list: List<'_>) -> Html {
    let state = best.map_or_else(String::new, |best| {
        let mark = if best.without_hints { ", without hints" } else { "" };
        format!("✓ best: {}{mark}", best.actions)
    });
    html! {
        <li key={entry.id} data-is={best.map(|_| "done")}>
            { begin(entry, GuideRequest::Begin(entry.id), "★", &state, list) }
        </li>
    }
}

fn begin(
    entry: &'static Entry,
    ask: GuideRequest,
    sign: &str,
    state: &str,
    list: List<'_>,
) -> Html {
    let onclick = list.on_ask.reform(move |_: web_sys::MouseEvent| ask.clone());
    let kind = if entry.is_challenge() { "Challenge: " } else { "" };
    let time = entry.effort().to_string();
    let state = if state.is_empty() { time } else { format!("{time} · {state}") };
    item(
        (sign, list.picture(Scene::Course(entry))),
        entry.title(),
        (kind, &with_section_signs(entry.about())),
        &state,
        onclick,
    )
}

/// A menu item. The summary and the progress are its accessible description, not part of its
/// accessible name.
pub(super) fn item(
    (sign, picture): (&str, Html),
    title: &str,
    (kind, about): (&str, &str),
    state: &str,
    onclick: Callback<web_sys::MouseEvent>,
) -> Html {
    html! {
        <button
            type="button"
            class="menu-item"
            aria-description={format!("{kind}{about} {state}")}
            {onclick}
        >
            { picture }
            <span>
                <b><span class="quiet" aria-hidden="true">{ sign }{ " " }</span>{ title }</b>
                <small aria-hidden="true">{ about }</small>
                <small class="chapter-state" aria-hidden="true">{ state }</small>
            </span>
        </button>
    }
}
