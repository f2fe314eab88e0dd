//! Sets each task's points, and saves the grades as a new table or in the teacher's own sheet.

use std::rc::Rc;

use kvorum_grading::{Gradebook, Task};
use yew::{Html, html};

use super::{Class, sheet};
use crate::browser::download::download;
use crate::ui::widgets::choices::checkbox;
use crate::ui::widgets::events::{callback, field_value};
use crate::ui::widgets::text::marked_text::problem_alert;

/// The fields for each task's points, and the ways to export the grades. Nothing can be saved while
/// a field is invalid.
pub(super) fn section(class: &Class, gradebook: &Rc<Gradebook>, assignment_title: &str) -> Html {
    let tasks = &gradebook.tasks;
    let points_error = tasks
        .iter()
        .find_map(|task| Some(format!("{}: {}", task.title, class.points.error(&task.id)?)));

    let style = class.choices.csv_style(&class.collected);
    let on_decimal_comma = class.on_decision(|decisions, is_on| decisions.decimal_comma = *is_on);
    let on_save = callback(Rc::clone(gradebook), move |gradebook, _| {
        download("kvorum-students.csv", gradebook.to_csv(style));
    });
    let decimal_comma_checkbox =
        checkbox("Use decimal commas".into(), style.decimal_comma, &on_decimal_comma);

    html! {
        <>
            <div class="group" role="group" aria-labelledby="points-title">
                <h3 id="points-title">{ "Points for each task" }</h3>
                <div class="field-grid">
                    { for tasks.iter().map(|task| points_field(class, task)) }
                </div>
                { problem_alert(points_error.as_deref()) }
            </div>
            <div class="group desk-export">
                <h3>{ "Export the grades" }</h3>
                <div class="row">
                    <button
                        type="button"
                        class="button"
                        disabled={points_error.is_some()}
                        onclick={on_save}
                    >
                        { "Save gradebook as CSV" }
                    </button>
                    { sheet::open_button(class) }
                    { decimal_comma_checkbox }
                </div>
                if points_error.is_none() { { sheet::panel(class, gradebook, assignment_title) } }
            </div>
        </>
    }
}

fn points_field(class: &Class, task: &Task) -> Html {
    let task_id = task.id.clone();
    let key = class.key.clone();
    let on_input = class.on_choice(move |choices, text| choices.type_points(&key, &task_id, text));

    html! {
        <label class="field">
            <span>{ &task.title }</span>
            <input
                type="text"
                inputmode="decimal"
                autocomplete="off"
                aria-invalid={class.points.error(&task.id).is_some().then_some("true")}
                value={class.points.text(&task.id)}
                oninput={on_input.reform(field_value)}
            />
        </label>
    }
}
