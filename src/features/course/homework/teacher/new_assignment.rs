//! The dialog in which a teacher puts together an assignment and shares it as a link or a file.

use kvorum_course::{
    AssignedSet, Assignment, CHALLENGES, CourseFile, EXERCISES, Effort, Entry, Exercise, LESSONS,
    MAX_ASSIGNMENT_PARTS, Part, Slug, Walkthrough,
};
use kvorum_determinism::text::counts::counted;
use kvorum_render::format::sentences::sentence;
use yew::{
    Callback, Html, Properties, UseStateHandle, component, html, use_memo, use_state, use_state_eq,
};

use crate::features::course::homework::form::{
    MAX_FILE_BYTES, dialog_section, file_name, text_field,
};
use crate::features::course::homework::lesson_check::{LessonCheck, use_lesson_check};
use crate::features::course::homework::teacher::assignment_picker::AssignmentPicker;
use crate::features::course::homework::teacher::practice_offer::{
    PracticeSetForm, existing_sets_section, new_set_section,
};
use crate::features::course::walkthrough::stored;
use crate::features::shared::link::{Audience, Link};
use crate::ui::widgets::choices::checkbox;
use crate::ui::widgets::dialog::{Dialog, PersistentDialogProps, close_callback};
use crate::ui::widgets::events::{callback, set_state, toggle};
use crate::ui::widgets::fields::text_file_button;
use crate::ui::widgets::text::marked_text::problem_alert;

const LOCK_HELP: &str = "Students can see a solution only after they've solved the task, but they \
    can still use hints. A student could get around the lock by using another browser.";

/// Shows the form for an assignment next to its link, which updates with every change.
#[component]
pub(crate) fn NewAssignmentDialog(props: &PersistentDialogProps) -> Html {
    let form = Form {
        title: use_state_eq(String::new),
        note: use_state_eq(String::new),
        parts: use_state(Vec::new),
        practice: use_state_eq(PracticeSetForm::default),
        locks_solutions: use_state_eq(|| true),
    };
    let walkthroughs = use_memo(props.opening, |opening| {
        let saved =
            if opening.is_some() { stored::saved_walkthroughs(&props.session) } else { Vec::new() };
        saved.into_iter().filter_map(PartOption::for_walkthrough).collect::<Vec<PartOption>>()
    });
    let own_texts = form.parts.iter().filter_map(|part| match part {
        Part::Own(text) => Some(text.clone()),
        Part::Known(_) => None,
    });
    let check = use_lesson_check(&props.session, own_texts.collect());

    html! {
        <Dialog
            class="dialog wide homework"
            id="give-title"
            title="Make an assignment"
            opening={props.opening}
            on_close={close_callback(&props.session)}
        >
            <div class="assignment-form">
                <div>{ title_section(&form) }{ part_sections(&form, &walkthroughs) }</div>
                <div class="panel group assignment-sharing">
                    <h3>{ "Share with your students" }</h3>
                    { share_panel(&form, &check) }
                </div>
            </div>
        </Dialog>
    }
}

fn title_section(form: &Form) -> Html {
    let Form { title, note, .. } = form;
    html! {
        <div class="group">
            <div class="field-grid">
                { text_field("Assignment title", title, "Week 3: elections", set_state(title)) }
                { text_field("Note", note, "Due Friday. Email me your links.", set_state(note)) }
            </div>
            <EditExisting on_load={callback(form.clone(), Form::load)} />
        </div>
    }
}

/// A section for each kind of part that the teacher can add to the assignment.
fn part_sections(form: &Form, walkthroughs: &[PartOption]) -> Html {
    let Form { title, parts, practice, .. } = form;
    let lessons = LESSONS.iter().filter_map(PartOption::for_entry);
    let challenges = CHALLENGES.iter().filter_map(PartOption::for_entry);
    let exercises = EXERCISES.iter().map(PartOption::for_exercise);
    let practice_section =
        existing_sets_section(parts).unwrap_or_else(|| new_set_section(practice, title.trim()));

    html! {
        <>
            if !walkthroughs.is_empty() {
                { checklist("Your lessons (without private notes)", walkthroughs.iter().cloned(), parts) }
            }
            { checklist("Lessons", lessons, parts) }
            { checklist("Challenges", challenges, parts) }
            { checklist("Build it", exercises, parts) }
            { practice_section }
            <OwnFiles
                parts={parts.to_vec()}
                on_change={set_state(parts)}
            />
        </>
    }
}

/// The assignment that the teacher is editing.
#[derive(Clone)]
struct Form {
    title: UseStateHandle<String>,
    note: UseStateHandle<String>,
    parts: UseStateHandle<Vec<Part>>,
    /// A new practice set, which comes after the other parts.
    practice: UseStateHandle<PracticeSetForm>,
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
        self.practice.set(PracticeSetForm::default());
    }

    /// Builds the assignment, or returns `None` while the practice set has an invalid field.
    fn to_assignment(&self) -> Option<Assignment> {
        let title = self.title.trim();
        let set = self.practice.to_set().ok()?;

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
fn share_panel(form: &Form, check: &LessonCheck) -> Html {
    match check {
        LessonCheck::Passed => {}
        LessonCheck::NeedsEngine(reason) => return html! { <p class="quiet">{ *reason }</p> },
        // The assignment's copy has no notes, so its line numbers wouldn't match the teacher's file.
        LessonCheck::Failed { title, .. } => {
            let problem = format!("“{title}” has mistakes. Open it to see them, or leave it out.");
            return html! { <p class="problem" role="alert">{ problem }</p> };
        }
    }

    let Some(assignment) = form.to_assignment() else {
        return html! { <p class="quiet">{ "Fix the practice set to get a link." }</p> };
    };
    if assignment.parts.is_empty() {
        let hint =
            "Select at least one lesson, challenge, exercise, or practice set to get a link.";
        return html! { <p class="quiet">{ hint }</p> };
    }
    if assignment.parts.len() > MAX_ASSIGNMENT_PARTS {
        let error = format!("An assignment can have at most {MAX_ASSIGNMENT_PARTS} parts.");
        return html! { <p class="problem">{ error }</p> };
    }

    let on_lock = set_state(&form.locks_solutions);
    html! {
        <>
            { size_summary(&assignment) }
            <div>
                { checkbox("Lock the solutions".into(), assignment.locks_solutions, &on_lock) }
                <small>{ LOCK_HELP }</small>
            </div>
            { assignment_link(&assignment) }
        </>
    }
}

#[derive(Properties, PartialEq)]
struct EditExistingProps {
    on_load: Callback<Assignment>,
}

/// Loads an assignment that was already given out into the form.
#[component]
fn EditExisting(EditExistingProps { on_load }: &EditExistingProps) -> Html {
    let is_open = use_state_eq(|| false);
    let link = use_state_eq(String::new);

    let set_link = link.setter();
    let on_link = callback(on_load.clone(), move |on_load, link: String| {
        if let Ok(assignment) = Assignment::parse(&link) {
            on_load.emit(assignment);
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

fn assignment_link(assignment: &Assignment) -> Html {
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

fn size_summary(assignment: &Assignment) -> Html {
    let parts = counted(assignment.parts.len() as u64, "part", "parts");
    let minutes = counted(assignment.minutes() as u64, "minute", "minutes");
    html! { <p role="status">{ format!("{parts} selected (about {minutes})") }</p> }
}

/// A part that the teacher can add to the assignment by checking a box.
#[derive(Clone)]
struct PartOption {
    title: String,
    effort: Effort,
    part: Part,
}

impl PartOption {
    fn for_entry(entry: &Entry) -> Option<Self> {
        let part = Part::Known(Slug::new(entry.id)?);
        Some(Self { title: entry.title().to_string(), effort: entry.effort(), part })
    }

    fn for_exercise(exercise: &Exercise) -> Self {
        let part = Part::Known(exercise.slug());
        Self { title: exercise.heading(), effort: exercise.effort(), part }
    }

    /// The option for one of the teacher's walkthroughs, whose private notes are left out.
    fn for_walkthrough(walkthrough: Walkthrough) -> Option<Self> {
        let part = Part::Own(walkthrough.clone().without_notes().to_string());
        Some(Self { title: walkthrough.title, effort: part.effort()?, part })
    }
}

fn checklist(
    title: &'static str,
    options: impl Iterator<Item = PartOption>,
    parts: &UseStateHandle<Vec<Part>>,
) -> Html {
    let checkboxes = options.enumerate().map(|(index, option)| part_checkbox(index, option, parts));
    dialog_section(title, html! { <div class="checkbox-grid">{ for checkboxes }</div> })
}

/// A checkbox that appends its part to the assignment's `parts`, or removes it.
fn part_checkbox(index: usize, option: PartOption, parts: &UseStateHandle<Vec<Part>>) -> Html {
    let PartOption { title, effort, part } = option;
    let is_included = parts.contains(&part);

    let on_change = callback(parts.clone(), move |parts, is_checked: bool| {
        let mut new_parts: Vec<Part> =
            parts.iter().filter(|other| **other != part).cloned().collect();
        if is_checked {
            new_parts.push(part.clone());
        }
        parts.set(new_parts);
    });

    html! {
        <div key={index} class="homework-offer">
            { checkbox(title.into(), is_included, &on_change) }
            <small>{ effort.to_string() }</small>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct OwnFilesProps {
    /// All of the assignment's parts, including those from the course.
    parts: Vec<Part>,
    on_change: Callback<Vec<Part>>,
}

/// Lists the parts that came from files, and lets the teacher add another.
#[component]
fn OwnFiles(props: &OwnFilesProps) -> Html {
    let error = use_state(|| None::<String>);

    let on_file = callback(
        (props.parts.clone(), props.on_change.clone(), error.setter()),
        |(parts, on_change, error), contents| match part_in_file(contents) {
            Ok(part) => {
                error.set(None);
                on_change.emit(with_part(parts, part));
            }
            Err(message) => error.set(Some(message)),
        },
    );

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
                { text_file_button("Add your own file…", MAX_FILE_BYTES, on_file) }
            </div>
            { problem_alert(error.as_deref()) }
        </div>
    }
}

/// Appends `part` unless it's already there, because students would see the same task twice.
fn with_part(parts: &[Part], part: Part) -> Vec<Part> {
    let mut parts = parts.to_vec();
    if !parts.contains(&part) {
        parts.push(part);
    }
    parts
}

/// Parses a file that the teacher opened, or passes on the error from reading it.
fn part_in_file(contents: Result<String, String>) -> Result<Part, String> {
    let text = contents?;
    if let Err(error) = CourseFile::parse(&text) {
        let reason = sentence(&error.to_string());
        return Err(format!("This file isn't a valid lesson or challenge. {reason}"));
    }
    Ok(Part::Own(text).without_notes())
}

/// Renders the part at `index` with a button that removes it, or returns `None` if the part didn't
/// come from a file.
fn own_file_row(props: &OwnFilesProps, index: usize) -> Option<Html> {
    let part = &props.parts[index];
    let Part::Own(text) = part else { return None };
    let title = CourseFile::parse(text).ok()?.heading().title.clone();

    let mut other_parts = props.parts.clone();
    other_parts.remove(index);
    let onclick = props.on_change.reform(move |_| other_parts.clone());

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adding_the_same_file_twice_adds_one_part() {
        let file = Part::Own("# Stale read".to_string());

        let once = with_part(&[], file.clone());
        let twice = with_part(&once, file.clone());

        assert_eq!(twice, [file]);
    }
}
