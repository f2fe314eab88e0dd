//! The course's chapters with the student's progress, and the index that jumps to them.

use kvorum_course::{
    CHALLENGES, EXERCISES, Entry, Exercise, LESSONS, LessonProgress, Progress, Protocol, Slug,
    ThumbnailScene,
};
use web_sys::MouseEvent;
use yew::{Callback, Html, html};

use crate::browser::{dom, focus};
use crate::features::course::contents::item::ItemButton;
use crate::features::course::contents::next_lesson;
use crate::features::shared::thumbnail::Thumbnail;
use crate::model::guide::request::GuideRequest;
use crate::ui::widgets::text::citation::with_section_signs;

/// The name of the last chapter, which has no lesson file to name it.
const EXERCISES_CHAPTER: &str = "build-it";

/// The data that all items of the list need.
#[derive(Clone, Copy)]
pub(super) struct ListContext<'a> {
    pub(super) progress: &'a Progress,
    pub(super) has_engine: bool,
    pub(super) on_request: &'a Callback<GuideRequest>,
}

impl ListContext<'_> {
    fn thumbnail(self, scene: ThumbnailScene) -> Html {
        html! { <Thumbnail {scene} has_engine={self.has_engine} /> }
    }
}

/// Renders every chapter, in the order of the course.
pub(super) fn chapters(context: ListContext<'_>) -> Html {
    html! {
        <>
            <>{ for chapter_names().into_iter().map(|name| chapter(name, context)) }</>
            { exercises_chapter(context) }
        </>
    }
}

/// Renders a button for each chapter that jumps to it, and says how much of it is done.
pub(super) fn index(progress: &Progress) -> Html {
    let chapter_button = |name: &'static str| {
        let entries = LESSONS.iter().chain(CHALLENGES).filter(|entry| entry.chapter() == name);
        let items: Vec<bool> = entries.map(|entry| is_done(entry, progress)).collect();
        index_button(name, &chapter_title(name), &items)
    };
    let exercises = EXERCISES.each_ref().map(|exercise| is_passed(exercise, progress));

    html! {
        <nav class="chapter-index" aria-label="Chapters">
            <>{ for chapter_names().into_iter().map(chapter_button) }</>
            { index_button(EXERCISES_CHAPTER, "Build it", &exercises) }
        </nav>
    }
}

/// `are_done` has a flag for each of the chapter's items.
fn index_button(name: &'static str, title: &str, are_done: &[bool]) -> Html {
    let total = are_done.len();
    let done = are_done.iter().filter(|is_done| **is_done).count();
    let onclick = move |_| {
        let heading = format!("#{}", heading_id(name));
        focus::set(&heading);
        dom::scroll_to_top_of(&format!(".chapter:has({heading})"));
    };

    html! {
        <button
            key={name}
            type="button"
            class="menu-item"
            data-is={(done == total).then_some("done")}
            aria-description={format!("Completed {done} of {total}.")}
            {onclick}
        >
            { title }
            <small class="chapter-state" aria-hidden="true">{ format!("{done}/{total}") }</small>
        </button>
    }
}

fn is_done(entry: &Entry, progress: &Progress) -> bool {
    if entry.is_challenge() {
        return progress.challenges.iter().any(|(id, _)| id.as_str() == entry.id);
    }
    next_lesson::progress_in(entry, progress).is_some_and(|saved| saved.done)
}

fn is_passed(exercise: &Exercise, progress: &Progress) -> bool {
    // Passed exercises are stored together with solved challenges.
    progress.challenges.get(&exercise.slug()).is_some()
}

fn chapter_title(name: &str) -> String {
    Slug::new(name).map_or_else(|| name.to_string(), |slug| slug.as_heading())
}

fn heading_id(chapter_name: &str) -> String {
    format!("chapter-{chapter_name}")
}

/// The names of the chapters, in the order of the lessons.
fn chapter_names() -> Vec<&'static str> {
    let mut names: Vec<&str> = Vec::new();
    for entry in LESSONS.iter().chain(CHALLENGES) {
        if !names.contains(&entry.chapter()) {
            names.push(entry.chapter());
        }
    }
    names
}

/// Renders a chapter's lessons, followed by its challenges. The chapter about other protocols ends
/// with a link to their comparison.
fn chapter(name: &'static str, context: ListContext<'_>) -> Html {
    let title = chapter_title(name);
    let is_in_chapter = |entry: &&Entry| entry.chapter() == name;

    // Lessons are numbered across the whole course.
    let lessons = LESSONS.iter().enumerate().filter(|(_, entry)| is_in_chapter(entry));
    let lessons = lessons.map(|(index, entry)| lesson_item(index + 1, entry, context));
    let challenges =
        CHALLENGES.iter().filter(is_in_chapter).map(|entry| challenge_item(entry, context));

    let has_protocols =
        LESSONS.iter().filter(is_in_chapter).any(|lesson| Protocol::named(lesson.id).is_some());
    let comparison = if has_protocols { Some(comparison_item(context)) } else { None };

    html! {
        <section key={name} class="chapter" aria-label={title.clone()}>
            <h3 id={heading_id(name)} tabindex="-1">{ title }</h3>
            <ul role="list">{ for lessons.chain(challenges).chain(comparison) }</ul>
        </section>
    }
}

fn comparison_item(context: ListContext<'_>) -> Html {
    let description =
        "See what a write costs in each protocol and what happens when a node or link fails.";
    let button = ItemButton {
        marker: "=",
        thumbnail: context.thumbnail(ThumbnailScene::protocol_comparison()),
        title: "Compare them with Raft",
        description_prefix: "",
        description,
        status: "",
        onclick: context.on_request.reform(|_: MouseEvent| GuideRequest::CompareProtocols),
    };
    html! { <li key="comparison">{ button.render() }</li> }
}

/// Renders the last chapter, in which the student writes programs.
fn exercises_chapter(context: ListContext<'_>) -> Html {
    let items = EXERCISES.iter().map(|exercise| exercise_item(exercise, context));
    html! {
        <section class="chapter" aria-label="Build it">
            <h3 id={heading_id(EXERCISES_CHAPTER)} tabindex="-1">
                { "Build it: write Raft in JavaScript" }
            </h3>
            <ul role="list">{ for items }</ul>
        </section>
    }
}

fn exercise_item(exercise: &'static Exercise, context: ListContext<'_>) -> Html {
    let is_done = is_passed(exercise, context.progress);
    let status = format!("{}{}", exercise.effort(), if is_done { " · ✓ passed" } else { "" });
    let number = exercise.number.to_string();

    let button = ItemButton {
        marker: &number,
        thumbnail: context.thumbnail(ThumbnailScene::Exercise(exercise)),
        title: exercise.title,
        description_prefix: "Exercise: ",
        description: exercise.missing,
        status: &status,
        onclick: context.on_request.reform(|_: MouseEvent| GuideRequest::Build(exercise.id)),
    };
    html! { <li key={exercise.id} data-is={is_done.then_some("done")}>{ button.render() }</li> }
}

/// Renders a lesson. If the student left it partway through, it resumes there and gets a separate
/// *Restart* button.
fn lesson_item(number: usize, entry: &'static Entry, context: ListContext<'_>) -> Html {
    let saved = next_lesson::progress_in(entry, context.progress);
    let is_done = saved.is_some_and(|saved| saved.done);

    let (request, status, restart) = match saved {
        Some(LessonProgress { done: true, .. }) => {
            (GuideRequest::Begin(entry.id), "✓ done".to_string(), None)
        }
        // A lesson that was left at its first step has nothing to resume.
        Some(LessonProgress { step, .. }) if step > 1 => (
            GuideRequest::BeginAtStep(entry.id, step),
            format!("at step {step}"),
            Some(restart_button(entry, context.on_request)),
        ),
        _ => (GuideRequest::Begin(entry.id), String::new(), None),
    };

    html! {
        <li key={entry.id} data-is={is_done.then_some("done")}>
            { entry_button(entry, request, &format!("{number}"), &status, context) }
            { restart }
        </li>
    }
}

fn restart_button(lesson: &'static Entry, on_request: &Callback<GuideRequest>) -> Html {
    let onclick = on_request.reform(|_: MouseEvent| GuideRequest::Begin(lesson.id));
    let label = format!("Restart “{}”", lesson.title());
    html! {
        <button type="button" class="button compact" aria-label={label} {onclick}>
            { "Restart" }
        </button>
    }
}

/// Renders a challenge, with the student's best result if they've solved it.
fn challenge_item(entry: &'static Entry, context: ListContext<'_>) -> Html {
    let solved = context.progress.challenges.iter().find(|(id, _)| id.as_str() == entry.id);
    let status = match solved {
        Some((_, best)) => {
            let hint_note = if best.without_hints { ", without hints" } else { "" };
            format!("✓ best: {}{hint_note}", best.actions)
        }
        None => String::new(),
    };

    html! {
        <li key={entry.id} data-is={solved.is_some().then_some("done")}>
            { entry_button(entry, GuideRequest::Begin(entry.id), "★", &status, context) }
        </li>
    }
}

/// Renders the button that opens a lesson or challenge by sending `request`. Its last line shows
/// the expected effort, followed by `status` unless that's empty.
fn entry_button(
    entry: &'static Entry,
    request: GuideRequest,
    marker: &str,
    status: &str,
    context: ListContext<'_>,
) -> Html {
    let effort = entry.effort().to_string();
    let status = if status.is_empty() { effort } else { format!("{effort} · {status}") };
    let description = with_section_signs(entry.about());

    let button = ItemButton {
        marker,
        thumbnail: context.thumbnail(ThumbnailScene::Course(entry)),
        title: entry.title(),
        description_prefix: if entry.is_challenge() { "Challenge: " } else { "" },
        description: &description,
        status: &status,
        onclick: context.on_request.reform(move |_: MouseEvent| request.clone()),
    };
    button.render()
}
