//! Fills the grades into the teacher's sheet from Canvas or Moodle, and asks about what's unclear.

use std::rc::Rc;

use kvorum_course::MAX_SUBMISSION_BYTES;
use kvorum_determinism::text::counts::counted;
use kvorum_grading::{
    FillOptions, FilledSheet, GradeSheet, Gradebook, Scaling, ScalingQuestion, SheetError,
};
use kvorum_render::format::sentences::sentence;
use kvorum_script::text::decode;
use wasm_bindgen_futures::spawn_local;
use web_sys::File;
use yew::{Html, html};

use super::choices::OpenedSheet;
use super::{Class, warning_box};
use crate::browser::download::download;
use crate::browser::files::{UNREADABLE, read_bytes};
use crate::features::course::homework::form::{file_name, select_field};
use crate::ui::widgets::choices::checkbox;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::fields::file_button;
use crate::ui::widgets::text::marked_text::problem_alert;

/// The button that opens a course platform's grade sheet, replacing any earlier sheet and the choices for
/// it.
pub(super) fn open_button(class: &Class) -> Html {
    let on_sheet = class.on_choice(|choices, sheet| {
        choices.sheet = Some(sheet);
        choices.column = None;
        choices.fill_options = FillOptions::default();
    });

    file_button("Open a Canvas or Moodle sheet…", Some(".csv,.tsv,.txt"), false, move |files| {
        let Some(file) = files.into_iter().next() else { return };
        let on_sheet = on_sheet.clone();
        spawn_local(async move { on_sheet.emit(read_sheet(file).await) });
    })
}

/// Reads and parses a grade sheet. The error is a message for the teacher.
async fn read_sheet(file: File) -> Result<Rc<OpenedSheet>, String> {
    if file.size() > MAX_SUBMISSION_BYTES as f64 {
        let max_mib = MAX_SUBMISSION_BYTES >> 20;
        return Err(format!(
            "This file is too large to be a grade sheet. The limit is {max_mib} MiB."
        ));
    }

    let file_name = file.name();
    let bytes = read_bytes(file).await.ok_or(UNREADABLE)?;
    let text = decode(&bytes).map_err(|invalid| sentence(&invalid.for_spreadsheet()))?;
    let sheet = GradeSheet::parse(&text).map_err(|error| error.to_string())?;
    Ok(Rc::new(OpenedSheet { file_name, sheet }))
}

/// Fills the grades into the opened sheet, if there is one, and lets the teacher pick the column.
pub(super) fn panel(class: &Class, gradebook: &Gradebook, assignment_title: &str) -> Html {
    let OpenedSheet { file_name, sheet } = match &class.choices.sheet {
        Some(Ok(opened)) => &**opened,
        Some(Err(message)) => return problem_alert(Some(message)),
        None => return Html::default(),
    };
    if !gradebook.has_assignment {
        return problem_alert(Some(&SheetError::NoAssignment.to_string()));
    }

    let column = class.choices.column.as_deref().or_else(|| sheet.default_column(assignment_title));
    let question = column.and_then(|column| sheet.scaling_question(gradebook, column));

    // An earlier answer no longer applies once its question has gone away.
    let mut options = class.choices.fill_options;
    if question.is_none() {
        options.scaling = None;
    }

    let result = match column.map(|column| sheet.fill(gradebook, column, options)) {
        Some(Ok(filled)) => filled_sheet_view(class, filled, file_name),
        // The question is already on the screen.
        Some(Err(SheetError::UnclearScaling(_))) => Html::default(),
        Some(Err(error)) => problem_alert(Some(&error.to_string())),
        None => html! { <p>{ "Kvorum can't tell which column belongs to this assignment." }</p> },
    };

    html! {
        <div class="panel stack" role="group" aria-label="Your sheet">
            <b>{ format!("{file_name} ({})", sheet.platform()) }</b>
            <div class="field-grid">{ column_select(class, sheet, column) }</div>
            if let Some(question) = question { { scaling_select(class, question) } }
            { result }
        </div>
    }
}

fn column_select(class: &Class, sheet: &GradeSheet, selected: Option<&str>) -> Html {
    // The first option stands for no choice, so that the browser doesn't preselect a column.
    let mut options = vec![None];
    options.extend(sheet.grade_column_headers().into_iter().map(|column| Some(column.to_string())));

    let labels: Vec<&str> =
        options.iter().map(|option| option.as_deref().unwrap_or("Choose a column")).collect();
    let selected_index =
        options.iter().position(|option| option.as_deref() == selected).unwrap_or_default();

    let columns = options.clone();
    let on_select = class.on_choice(move |choices, index: usize| {
        choices.column.clone_from(&columns[index]);
        choices.fill_options = FillOptions::default();
    });
    select_field("Column for the grades", &labels, selected_index, on_select)
}

fn scaling_select(class: &Class, question: ScalingQuestion) -> Html {
    let mut options = vec![(None, "Choose how to enter them")];
    if question.allows_scaling() {
        options.push((Some(Scaling::ToMaximum), "Scale them to the maximum"));
    }
    options.push((Some(Scaling::Unscaled), "Enter them as they are"));

    let labels: Vec<&str> = options.iter().map(|(_, label)| *label).collect();
    let selected = class.choices.fill_options.scaling;
    let selected_index =
        options.iter().position(|(scaling, _)| *scaling == selected).unwrap_or_default();
    let on_select = class
        .on_choice(move |choices, index: usize| choices.fill_options.scaling = options[index].0);

    html! {
        <>
            <p role="status">{ question.to_string() }</p>
            <div class="field-grid">
                { select_field("Points in the sheet", &labels, selected_index, on_select) }
            </div>
        </>
    }
}

fn zero_select(class: &Class, question: String) -> Html {
    const ANSWERS: [Option<bool>; 3] = [None, Some(true), Some(false)];
    const LABELS: [&str; 3] = ["Choose what to do", "Enter what they earned", "Keep the zeros"];

    let selected = class.choices.fill_options.replaces_zeros;
    let selected_index = ANSWERS.iter().position(|answer| *answer == selected).unwrap_or_default();
    let on_select = class
        .on_choice(|choices, index: usize| choices.fill_options.replaces_zeros = ANSWERS[index]);

    html! {
        <>
            <p role="status">{ question }</p>
            <div class="field-grid">
                { select_field("Zeros for late work", &LABELS, selected_index, on_select) }
            </div>
        </>
    }
}

/// Reports what was entered and what was left alone, and offers to save the sheet.
fn filled_sheet_view(class: &Class, filled: FilledSheet, original_name: &str) -> Html {
    let FilledSheet { text, changed_grades, differing_grades, zero_question, summary, warnings } =
        filled;

    // A different name keeps the browser from offering to replace the original.
    let name = file_name("graded", original_name.trim_end_matches(".csv"), "csv");
    let onclick = callback(text, move |text, _| download(&name, text));

    let replaces_grades = class.choices.fill_options.replaces_grades;
    let on_replace = class.on_choice(|choices, is_on| choices.fill_options.replaces_grades = is_on);
    let grades = counted(differing_grades as u64, "existing grade", "existing grades");
    let is_undecided =
        zero_question.is_some() && class.choices.fill_options.replaces_zeros.is_none();

    html! {
        <>
            if let Some(question) = zero_question { { zero_select(class, question) } }
            if differing_grades > 0 {
                { checkbox(format!("Replace {grades}").into(), replaces_grades, &on_replace) }
            }
            // The results depend on the teacher's answer.
            if !is_undecided {
                if changed_grades > 0 {
                    <p role="status">{ summary }</p>
                } else {
                    { problem_alert(Some("No grades were entered, so there's nothing to upload.")) }
                }
                { for warnings.into_iter().map(warning_box) }
            }
            <div class="row">
                <button
                    type="button"
                    class="button primary"
                    disabled={changed_grades == 0 || is_undecided}
                    {onclick}
                >
                    { "Save filled-in sheet" }
                </button>
            </div>
        </>
    }
}
