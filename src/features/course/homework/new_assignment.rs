//! A teacher picks lessons and challenges, and gives out one link or one file.

use kvorum_course::{
    AssignedSet, Assignment, CHALLENGES, CourseFile, EXERCISES, Effort, Entry, LESSONS,
    MAX_ASSIGNMENT_PARTS, Part, Slug, Talk,
};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::counts::counted;
use yew::{
    Callback, Html, Properties, UseStateHandle, component, html, use_memo, use_state, use_state_eq,
};

use crate::features::course::homework::assignment_picker::AssignmentPicker;
use crate::features::course::homework::parts::{MAX_FILE_BYTES, field, file_name, tick};
use crate::features::course::homework::practice_offer::{
    PracticeOffer, existing_sets, practice_choices,
};
use crate::features::course::walkthrough::stored;
use crate::ui::widgets::dialog::{Dialog, StayingProps, closer};
use crate::ui::widgets::events::{callback, set_state, toggle};
use crate::ui::widgets::fields::open_file;
use crate::ui::widgets::link::{Audience, Link};
use crate::ui::widgets::text::marked_text::problem_alert;

const ABOUT_LOCK: &str = "Students can see a solution only after they've solved the task, but they \
    can still use hints. A student could get around the lock by using another browser.";

#[component]
pub(crate) fn NewAssignmentDialog(props: &StayingProps) -> Html {
    let (title, note) = (use_state_eq(String::new), use_state_eq(String::new));
    let (parts, problem) = (use_state(Vec::<Part>::new), use_state(|| None::<String>));
    let (locks, practice) = (use_state_eq(|| false), use_state_eq(PracticeOffer::default));
    let own_talks = use_memo(props.opening, |opening| {
        let all = if opening.is_some() { stored::all(&props.session) } else { Vec::new() };
        all.into_iter().filter_map(talk_offer).collect::<Vec<Offer>>()
    });
    let on_file = {
        let (parts, problem) = (parts.clone(), problem.setter());
        Callback::from(move |text: Result<String, String>| match text.and_then(own) {
            Ok(part) => {
                problem.set(None);
                parts.set(parts.iter().cloned().chain([part]).collect());
            }
            Err(why) => problem.set(Some(why)),
        })
    };

    let on_existing = callback(
        (title.setter(), note.setter(), parts.setter(), locks.setter(), practice.setter()),
        |(title, note, parts, locks, practice), existing: Assignment| {
            title.set(existing.title);
            note.set(existing.note);
            locks.set(existing.locks_solutions);
            // Its practice set stays among the parts. Making the set again could change its
            // generator or its seed, and the students' answers would no longer count.
            parts.set(existing.parts);
            practice.set(PracticeOffer::default());
        },
    );

    let set = practice.to_set(title.trim());
    let assignment = Assignment {
        title: title.trim().to_string(),
        note: note.trim().to_string(),
        parts: parts
            .iter()
            .cloned()
            .chain(set.iter().flatten().map(AssignedSet::to_part))
            .collect(),
        locks_solutions: *locks,
    };
    let stages =
        EXERCISES.iter().map(|stage| (stage.heading(), stage.effort(), Part::Known(stage.slug())));
    html! {
        <Dialog
            class="dialog homework"
            id="give-title"
            title="Make an assignment"
            opening={props.opening}
            on_close={closer(&props.session)}
        >
            <EditExisting {on_existing} />
            { field("Assignment title", &title, "Week 3: elections", set_state(&title)) }
            { field("Note", &note, "Due Friday. Email me your links.", set_state(&note)) }
            <div hidden={own_talks.is_empty()}>
                { choices("Your walkthroughs (no notes)", own_talks.iter().cloned(), &parts) }
            </div>
            { choices("Lessons", LESSONS.iter().filter_map(offer), &parts) }
            { choices("Challenges", CHALLENGES.iter().filter_map(offer), &parts) }
            { choices("Build it", stages, &parts) }
            { existing_sets(&parts).unwrap_or_else(|| practice_choices(&practice, title.trim())) }
            { own_parts(&parts) }
            <div class="row">{ open_file("Add your own file…", MAX_FILE_BYTES, on_file) }</div>
            { problem_alert(problem.as_deref()) }
            if set.is_err() {
                <p class="quiet">{ "Fix the practice set to get a link." }</p>
            } else if assignment.parts.is_empty() {
                <p class="quiet">
                    { "Select at least one lesson, challenge, exercise, or practice set to get a \
                       link." }
                </p>
            } else if assignment.parts.len() > MAX_ASSIGNMENT_PARTS {
                <p class="problem">
                    { format!("An assignment can have at most {MAX_ASSIGNMENT_PARTS} parts.") }
                </p>
            } else {
                { summary(&assignment) }
                { tick("Lock the solutions", *locks, set_state(&locks)) }
                <p class="quiet">{ ABOUT_LOCK }</p>
                { link(&assignment) }
            }
        </Dialog>
    }
}

#[derive(Properties, PartialEq)]
struct EditExistingProps {
    on_existing: Callback<Assignment>,
}

/// Loads an assignment that was already given out into the form.
#[component]
fn EditExisting(EditExistingProps { on_existing }: &EditExistingProps) -> Html {
    let is_open = use_state_eq(|| false);
    let link = use_state_eq(String::new);

    let set_link = link.setter();
    let on_link = callback(on_existing.clone(), move |on_existing, link: String| {
        if let Ok(assignment) = Assignment::parse(&link) {
            on_existing.emit(assignment);
        }
        set_link.set(link);
    });

    html! {
        <>
            <button
                type="button"
                class="button"
                aria-expanded={is_open.to_string()}
                onclick={toggle(&is_open)}
            >
                { "Edit an existing assignment…" }
            </button>
            if *is_open {
                <AssignmentPicker label="Link to edit" link={link.to_string()} {on_link} />
            }
        </>
    }
}

fn link(assignment: &Assignment) -> Html {
    html! {
        <Link
            id="assignment-link"
            label="Link to the assignment"
            target={format!("#{}", assignment.to_fragment())}
            audience={Audience::Anybody { title: assignment.title.clone() }}
            file={file_name("assignment", &assignment.title, "txt")}
        />
    }
}

fn summary(assignment: &Assignment) -> Html {
    let parts = counted(assignment.parts.len() as u64, "part", "parts");
    let minutes = counted(assignment.minutes() as u64, "minute", "minutes");
    html! { <p role="status">{ format!("{parts} selected (about {minutes})") }</p> }
}

/// Parses a teacher's own file as a part of the assignment.
fn own(text: String) -> Result<Part, String> {
    match CourseFile::parse(&text) {
        Ok(_) => Ok(Part::Own(text).without_notes()),
        Err(why) => Err(format!(
            "This file isn't a valid lesson or challenge. {}",
            sentence(&why.to_string())
        )),
    }
}

/// The title and the effort of something that can be assigned.
type Offer = (String, Effort, Part);

fn offer(entry: &Entry) -> Option<Offer> {
    Some((entry.title().to_string(), entry.effort(), Part::Known(Slug::new(entry.id)?)))
}

fn talk_offer(talk: Talk) -> Option<Offer> {
    let part = Part::Own(talk.clone().without_notes().to_string());
    Some((talk.title, part.effort()?, part))
}

fn choices(
    title: &'static str,
    offers: impl Iterator<Item = Offer>,
    parts: &UseStateHandle<Vec<Part>>,
) -> Html {
    let choice = |(place, (title, effort, part)): (usize, Offer)| {
        let is_chosen = parts.contains(&part);
        let on_ticked = callback(parts.clone(), move |parts, is_on: bool| {
            let others = parts.iter().filter(|other| **other != part).cloned();
            parts.set(others.chain(is_on.then(|| part.clone())).collect());
        });
        html! {
            <div key={place} class="homework-offer">
                { tick(&title, is_chosen, on_ticked) }
                <small>{ effort.to_string() }</small>
            </div>
        }
    };
    html! {
        <fieldset class="homework-choices">
            <legend>{ title }</legend>
            { for offers.enumerate().map(choice) }
        </fieldset>
    }
}

/// The parts that came from files, each with a button that removes it.
fn own_parts(parts: &UseStateHandle<Vec<Part>>) -> Html {
    let row = |(place, part): (usize, &Part)| {
        let Part::Own(text) = part else { return None };
        let title = CourseFile::parse(text).map(|file| file.heading().title.clone()).ok()?;
        let onclick = callback(parts.clone(), move |parts, _| {
            let others = parts.iter().enumerate().filter(|(other, _)| *other != place);
            parts.set(others.map(|(_, part)| part.clone()).collect());
        });
        Some(html! {
            <li key={place}>
                <span>
                    { &title }
                    { " " }
                    <small>{ part.effort().map(|effort| effort.to_string()) }</small>
                </span>
                <button
                    type="button"
                    class="button"
                    aria-label={format!("Remove {title}")}
                    {onclick}
                >
                    { "Remove" }
                </button>
            </li>
        })
    };
    let rows: Vec<Html> = parts.iter().enumerate().filter_map(row).collect();
    if rows.is_empty() {
        return html! { <div hidden=true /> };
    }
    html! { <ul role="list" class="homework-own" aria-label="Your own files">{ for rows }</ul> }
}
