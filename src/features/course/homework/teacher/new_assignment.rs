//! A teacher picks lessons and challenges, and gives out one link or one file.

use kvorum_course::{
    AssignedSet, Assignment, CHALLENGES, CourseFile, EXERCISES, Effort, Entry, LESSONS,
    MAX_ASSIGNMENT_PARTS, Part, Slug, Talk,
};
use kvorum_determinism::text::counts::counted;
use kvorum_render::format::sentences::sentence;
use yew::{
    Callback, Html, Properties, UseStateHandle, component, html, use_memo, use_state, use_state_eq,
};

use crate::features::course::homework::form::{MAX_FILE_BYTES, field, file_name, group};
use crate::features::course::homework::teacher::assignment_picker::AssignmentPicker;
use crate::features::course::homework::teacher::practice_offer::{
    PracticeOffer, existing_sets, practice_choices,
};
use crate::features::course::walkthrough::stored;
use crate::ui::widgets::choices::checkbox;
use crate::ui::widgets::dialog::{Dialog, StayingProps, closer};
use crate::ui::widgets::events::{callback, set_state, toggle};
use crate::ui::widgets::fields::open_file;
use crate::ui::widgets::link::{Audience, Link};
use crate::ui::widgets::text::marked_text::problem_alert;

const ABOUT_LOCK: &str = "Students can see a solution only after they've solved the task, but they \
    can still use hints. A student could get around the lock by using another browser.";

#[component]
pub(crate) fn NewAssignmentDialog(props: &StayingProps) -> Html {
    let form = Form {
        title: use_state_eq(String::new),
        note: use_state_eq(String::new),
        parts: use_state(Vec::new),
        practice: use_state_eq(PracticeOffer::default),
        locks_solutions: use_state_eq(|| false),
    };
    let own_talks = use_memo(props.opening, |opening| {
        let all = if opening.is_some() { stored::all(&props.session) } else { Vec::new() };
        all.into_iter().filter_map(talk_offer).collect::<Vec<Offer>>()
    });

    let Form { title, note, parts, practice, .. } = &form;
    let exercises = EXERCISES
        .iter()
        .map(|exercise| (exercise.heading(), exercise.effort(), Part::Known(exercise.slug())));

    html! {
        <Dialog
            class="dialog wide homework"
            id="give-title"
            title="Make an assignment"
            opening={props.opening}
            on_close={closer(&props.session)}
        >
            <div class="assignment-form">
                <div>
                    <div class="group">
                        <div class="field-grid">
                            { field("Assignment title", title, "Week 3: elections", set_state(title)) }
                            { field("Note", note, "Due Friday. Email me your links.", set_state(note)) }
                        </div>
                        <EditExisting on_existing={callback(form.clone(), Form::load)} />
                    </div>
                    if !own_talks.is_empty() {
                        { choices("Your walkthroughs (no notes)", own_talks.iter().cloned(), parts) }
                    }
                    { choices("Lessons", LESSONS.iter().filter_map(offer), parts) }
                    { choices("Challenges", CHALLENGES.iter().filter_map(offer), parts) }
                    { choices("Build it", exercises, parts) }
                    { existing_sets(parts).unwrap_or_else(|| practice_choices(practice, title.trim())) }
                    <OwnFiles
                        parts={(**parts).clone()}
                        on_parts={set_state(parts)}
                    />
                </div>
                <div class="panel group assignment-sharing">
                    <h3>{ "Share with your students" }</h3>
                    { sharing(&form) }
                </div>
            </div>
        </Dialog>
    }
}

#[derive(Clone)]
struct Form {
    title: UseStateHandle<String>,
    note: UseStateHandle<String>,
    parts: UseStateHandle<Vec<Part>>,
    /// A new practice set, which comes after the other parts.
    practice: UseStateHandle<PracticeOffer>,
    locks_solutions: UseStateHandle<bool>,
}

impl Form {
    fn load(&self, existing: Assignment) {
        self.title.set(existing.title);
        self.note.set(existing.note);
        self.locks_solutions.set(existing.locks_solutions);

        // Its practice set stays among the parts. Making the set again could change its generator
        // or its seed, and the students' answers would no longer count.
        self.parts.set(existing.parts);
        self.practice.set(PracticeOffer::default());
    }

    /// Returns `None` while the practice set has an invalid field.
    fn to_assignment(&self) -> Option<Assignment> {
        let title = self.title.trim();
        let set = self.practice.to_set(title).ok()?;

        let mut parts = self.parts.to_vec();
        parts.extend(set.as_ref().map(AssignedSet::to_part));
        Some(Assignment {
            title: title.to_string(),
            note: self.note.trim().to_string(),
            parts,
            locks_solutions: *self.locks_solutions,
        })
    }
}

/// The assignment's link, or what the teacher has to do to get one.
fn sharing(form: &Form) -> Html {
    let Some(assignment) = form.to_assignment() else {
        return html! { <p class="quiet">{ "Fix the practice set to get a link." }</p> };
    };
    if assignment.parts.is_empty() {
        let hint =
            "Select at least one lesson, challenge, exercise, or practice set to get a link.";
        return html! { <p class="quiet">{ hint }</p> };
    }
    if assignment.parts.len() > MAX_ASSIGNMENT_PARTS {
        let problem = format!("An assignment can have at most {MAX_ASSIGNMENT_PARTS} parts.");
        return html! { <p class="problem">{ problem }</p> };
    }

    let on_lock = set_state(&form.locks_solutions);
    html! {
        <>
            { summary(&assignment) }
            <div>
                { checkbox("Lock the solutions".into(), assignment.locks_solutions, &on_lock) }
                <small>{ ABOUT_LOCK }</small>
            </div>
            { link(&assignment) }
        </>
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
            <div class="row">
                <button
                    type="button"
                    class="button compact"
                    aria-expanded={is_open.to_string()}
                    onclick={toggle(&is_open)}
                >
                    { "Edit an existing assignment…" }
                </button>
            </div>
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
fn parse_own_file(text: String) -> Result<Part, String> {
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
    let choice = |(index, (title, effort, part)): (usize, Offer)| {
        let is_chosen = parts.contains(&part);
        let on_change = callback(parts.clone(), move |parts, is_on: bool| {
            let others = parts.iter().filter(|other| **other != part).cloned();
            parts.set(others.chain(is_on.then(|| part.clone())).collect());
        });
        html! {
            <div key={index} class="homework-offer">
                { checkbox(title.into(), is_chosen, &on_change) }
                <small>{ effort.to_string() }</small>
            </div>
        }
    };
    group(title, html! { <div class="checkbox-grid">{ for offers.enumerate().map(choice) }</div> })
}

#[derive(Properties, PartialEq)]
struct OwnFilesProps {
    /// All of the assignment's parts, including those from the course.
    parts: Vec<Part>,
    on_parts: Callback<Vec<Part>>,
}

/// Lists the parts that came from files, and lets the teacher add another.
#[component]
fn OwnFiles(props: &OwnFilesProps) -> Html {
    let problem = use_state(|| None::<String>);

    let handles = (props.parts.clone(), props.on_parts.clone(), problem.setter());
    let on_file = callback(handles, |(parts, on_parts, problem), text: Result<String, String>| {
        match text.and_then(parse_own_file) {
            Ok(part) => {
                problem.set(None);
                on_parts.emit(parts.iter().cloned().chain([part]).collect());
            }
            Err(message) => problem.set(Some(message)),
        }
    });
    let rows: Vec<Html> =
        (0..props.parts.len()).filter_map(|index| own_file_row(props, index)).collect();

    html! {
        <div class="group">
            <h3>{ "Your own lessons and challenges" }</h3>
            if !rows.is_empty() {
                <ul role="list" class="lined-list" aria-label="Your own files">{ for rows }</ul>
            }
            <div
                class="row"
            >
                { open_file("Add your own file…", MAX_FILE_BYTES, on_file) }
            </div>
            { problem_alert(problem.as_deref()) }
        </div>
    }
}

/// Returns `None` if the part at `index` didn't come from a file.
fn own_file_row(props: &OwnFilesProps, index: usize) -> Option<Html> {
    let part = &props.parts[index];
    let Part::Own(text) = part else { return None };
    let title = CourseFile::parse(text).ok()?.heading().title.clone();

    let mut other_parts = props.parts.clone();
    other_parts.remove(index);
    let onclick = props.on_parts.reform(move |_| other_parts.clone());

    Some(html! {
        <li key={index} class="item-row">
            <div>{ &title }<small>{ part.effort().map(|effort| effort.to_string()) }</small></div>
            <button
                type="button"
                class="button compact"
                aria-label={format!("Remove {title}")}
                {onclick}
            >
                { "Remove" }
            </button>
        </li>
    })
}
