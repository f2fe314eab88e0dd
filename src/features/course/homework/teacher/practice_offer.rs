//! The part of the assignment form in which a teacher adds a practice set.

use kvorum_course::{AssignedSet, PASSING_PERCENT, Part, PracticeWorksheet};
#[cfg(feature = "extras")]
use kvorum_export::lesson::sheet::Reader;
#[cfg(feature = "extras")]
use kvorum_export::lesson::sheet::practice::practice_sheet;
use kvorum_practice::{DEFAULT_COUNT, Kind, Kinds, MAX_HOMEWORK_COUNT};
use yew::{Html, Properties, UseStateHandle, component, html, use_state_eq};

use crate::browser::download::download;
use crate::browser::{focus, random};
use crate::features::course::homework::form::{dialog_section, file_name};
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::choices::checkbox;
use crate::ui::widgets::events::{callback, field_value};
use crate::ui::widgets::text::marked_text::problem_alert;

/// What the teacher has entered. The kinds and the count survive while the set is switched off.
#[derive(Clone, PartialEq)]
pub(crate) struct PracticeSetForm {
    is_included: bool,
    kinds: Vec<Kind>,
    /// The number of problems as it was typed, which may be invalid.
    count: String,
    /// The random text that selects the problems. It changes only when the teacher asks for a new
    /// set, because the students' answers to one set don't count toward another.
    seed_text: String,
    /// Why the last attempt to save a worksheet failed.
    worksheet_error: Option<String>,
}

impl Default for PracticeSetForm {
    fn default() -> Self {
        Self {
            is_included: false,
            kinds: Kind::ALL.to_vec(),
            count: DEFAULT_COUNT.to_string(),
            seed_text: random::id(),
            worksheet_error: None,
        }
    }
}

impl PracticeSetForm {
    /// The set to assign, if the teacher wants one. The error tells the teacher what to fix.
    pub(crate) fn to_set(&self) -> Result<Option<AssignedSet>, String> {
        if !self.is_included {
            return Ok(None);
        }

        let kinds = Kinds::new(self.kinds.iter().copied())
            .ok_or("Select at least one kind of practice problem.")?;

        if let Ok(count) = self.count.trim().parse()
            && let Ok(set) = AssignedSet::new(kinds, count, &self.seed_text)
        {
            return Ok(Some(set));
        }
        Err(format!("Enter a number of practice problems between 1 and {MAX_HOMEWORK_COUNT}."))
    }
}

/// Shows the sets that came with an assignment that is being edited, if there are any.
pub(crate) fn existing_sets_section(parts: &UseStateHandle<Vec<Part>>) -> Option<Html> {
    let sets: Vec<AssignedSet> = parts.iter().filter_map(AssignedSet::from_part).collect();
    if sets.is_empty() {
        return None;
    }

    let on_remove = callback(parts.clone(), |parts, _| {
        let other_parts = parts.iter().filter(|part| AssignedSet::from_part(part).is_none());
        parts.set(other_parts.cloned().collect());

        // The button disappears, so move the focus to the checkbox that replaces it.
        focus::set_when_rendered("#add-practice-set input");
    });

    let contents = html! {
        <>
            <div class="item-row">
                <div>{ for sets.iter().map(|set| html! { <p>{ set.title() }</p> }) }</div>
                { plain_button("button compact", "Remove this set", on_remove) }
            </div>
            <small>
                { "This set stays the same, so the submissions that students have already made \
                   still count. To assign new problems, remove it and add another." }
            </small>
        </>
    };
    Some(dialog_section("Practice", contents))
}

/// The checkbox that adds a practice set, followed by the set's settings while it's checked.
pub(crate) fn new_set_section(
    form: &UseStateHandle<PracticeSetForm>,
    assignment_title: &str,
) -> Html {
    let on_included = callback(form.clone(), |form, is_included| {
        form.set(PracticeSetForm { is_included, ..PracticeSetForm::clone(form) });
    });

    let contents = html! {
        <>
            <div id="add-practice-set">
                { checkbox("Add a practice set".into(), form.is_included, &on_included) }
            </div>
            if form.is_included { { set_settings(form, assignment_title) } }
        </>
    };
    dialog_section("Practice", contents)
}

/// The controls for a new set's kinds and number of problems, and for saving it as a worksheet.
fn set_settings(form: &UseStateHandle<PracticeSetForm>, assignment_title: &str) -> Html {
    let (set, error) = match form.to_set() {
        Ok(set) => (set, form.worksheet_error.clone()),
        Err(message) => (None, Some(message)),
    };

    let on_count = callback(form.clone(), |form, count| {
        form.set(PracticeSetForm { count, ..PracticeSetForm::clone(form) });
    });
    let save_buttons = cfg_select! {
        feature = "extras" => worksheet_buttons(form, set, assignment_title),
        _ => crate::features::shared::unbuilt::button("Save worksheet"),
    };

    html! {
        <>
            <div class="checkbox-grid" role="group" aria-label="Kinds of problem">
                { for Kind::ALL.into_iter().map(|kind| kind_checkbox(form, kind)) }
            </div>
            <div class="row field-row">
                <label class="field">
                    <span>{ "Number of problems" }</span>
                    <input
                        type="text"
                        inputmode="numeric"
                        autocomplete="off"
                        value={form.count.clone()}
                        oninput={on_count.reform(field_value)}
                    />
                </label>
                { save_buttons }
            </div>
            { problem_alert(error.as_deref()) }
            <small>
                { format!("Students get new problems in each attempt, and their best attempt \
                    counts. Every correct answer earns partial credit, and \
                    {PASSING_PERCENT}% counts as passing. Practice sets suit homework rather than \
                    exams because the student's browser knows the answers.") }
            </small>
            <NewSetButton form={form.clone()} />
        </>
    }
}

#[cfg(feature = "extras")]
fn worksheet_buttons(
    form: &UseStateHandle<PracticeSetForm>,
    set: Option<AssignedSet>,
    assignment_title: &str,
) -> Html {
    let disabled = set.is_none();
    let title = assignment_title.to_string();
    let on_save = callback(form.clone(), move |form, reader: Reader| {
        let Some(set) = &set else { return };
        let prefix = if reader == Reader::Teacher { "practice-with-key" } else { "practice" };
        let file = file_name(prefix, &title, "html");
        let result = PracticeWorksheet::of(&set.problems())
            .map(|sheet| download(&file, practice_sheet(&sheet, reader)));
        let worksheet_error = result.err().map(|error| error.to_string());
        form.set(PracticeSetForm { worksheet_error, ..PracticeSetForm::clone(form) });
    });
    let save_button = |label: &'static str, reader: Reader| {
        let onclick = on_save.reform(move |_| reader);
        html! { <button type="button" class="button" {disabled} {onclick}>{ label }</button> }
    };

    html! {
        <>
            { save_button("Save worksheet", Reader::Student) }
            { save_button("Save with answer key", Reader::Teacher) }
        </>
    }
}

#[derive(Properties, PartialEq)]
struct NewSetProps {
    form: UseStateHandle<PracticeSetForm>,
}

/// Replaces the set, for a teacher who then makes the next week's assignment in the same form.
#[component]
fn NewSetButton(NewSetProps { form }: &NewSetProps) -> Html {
    let is_replaced = use_state_eq(|| false);
    let onclick = callback((form.clone(), is_replaced.setter()), |(form, is_replaced), _| {
        form.set(PracticeSetForm { seed_text: random::id(), ..PracticeSetForm::clone(form) });
        is_replaced.set(true);
    });
    let status = if *is_replaced { "The assignment has a new set, so share it again." } else { "" };

    html! {
        <>
            <small>
                { "The set stays the same if you change the title or the other parts. For another \
                   week's homework, start a new set, so that earlier answers don't count toward it." }
            </small>
            <div class="row">
                { plain_button("button compact", "Start a new set", onclick) }
                <small role="status">{ status }</small>
            </div>
        </>
    }
}

fn kind_checkbox(form: &UseStateHandle<PracticeSetForm>, kind: Kind) -> Html {
    let on_change = callback(form.clone(), move |form, is_checked: bool| {
        let mut kinds: Vec<Kind> =
            form.kinds.iter().copied().filter(|other| *other != kind).collect();
        if is_checked {
            kinds.push(kind);
        }
        form.set(PracticeSetForm { kinds, ..PracticeSetForm::clone(form) });
    });
    checkbox(kind.title().into(), form.kinds.contains(&kind), &on_change)
}
