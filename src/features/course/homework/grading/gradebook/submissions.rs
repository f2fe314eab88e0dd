//! The table with a row for each submission.

use kvorum_course::TRIALS_PER_EXERCISE;
use kvorum_determinism::text::counts::counted;
use kvorum_grading::{
    GradedSubmission, SkipReason, Submissions, TaskResult, listed_submissions, submissions_as_csv,
};
use kvorum_render::format::sentences::sentence;
use yew::{Html, html};

use super::{Class, item_button, warning_box};
use crate::browser::download::download;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::text::marked_text::formatted_text;

/// The *All submissions* table, which fills up during grading, and the button that saves it.
pub(super) fn section(class: &Class) -> Html {
    let listings = listed_submissions(&class.graded, &class.collected.columns);

    let has_valid_points =
        class.graded.iter().all(|graded| class.points.error(&graded.task).is_none());
    let can_save = class.is_fully_graded() && has_valid_points;
    let on_save = callback(class.clone(), |class, _| download_csv(class));

    html! {
        <div class="group">
            <div class="panel-head">
                <h3>{ "All submissions" }</h3>
                <button type="button" class="button compact" onclick={on_save} disabled={!can_save}>
                    { "Save as CSV" }
                </button>
            </div>
            <div class="gradebook-table class-grades" tabindex="0" role="group" aria-label="Grades">
                <table class="table">
                    <thead>
                        <tr>
                            for heading in ["From", "Task", "Result", "Actions", "Hints"] {
                                <th scope="col">{ heading }</th>
                            }
                            <th><span class="hidden">{ "Open" }</span></th>
                        </tr>
                    </thead>
                    <tbody>{ for listings.iter().map(|listing| row(class, listing.index)) }</tbody>
                </table>
            </div>
            for note in file_notes(&class.collected) { <p class="quiet">{ note }</p> }
        </div>
    }
}

fn download_csv(Class { graded, collected, key, points, choices, .. }: &Class) {
    let style = choices.csv_style(collected);
    let values = key.has_assignment().then(|| points.values());
    let csv = submissions_as_csv(graded, &collected.columns, values.as_ref(), style);
    download("kvorum-grades.csv", csv);
}

/// Warns about the skipped files that may have had work in them, such as a damaged archive.
pub(super) fn skipped_file_warnings(class: &Class) -> Html {
    /// The notes below the table list all of them.
    const MAX_WARNINGS: usize = 3;

    // An empty gradebook has no table, so this is the only place for the reasons.
    let is_empty = class.collected.answers.is_empty();
    let newest_first = class.collected.skipped.iter().rev();
    newest_first
        // An assignment is offered to the teacher instead.
        .filter(|(_, reason)| *reason != SkipReason::Assignment)
        .filter(|(_, reason)| is_empty || !reason.is_routine())
        .take(MAX_WARNINGS)
        .map(|(file, reason)| warning_box(format!("{file} was skipped: {reason}.")))
        .collect()
}

/// A note for each file that was skipped or may have been misread.
fn file_notes(Submissions { skipped, warnings, .. }: &Submissions) -> impl Iterator<Item = String> {
    let skipped = skipped.iter().map(|(file, reason)| format!("{file} was skipped: {reason}"));
    let warnings = warnings.iter().map(|(file, warning)| format!("{file}: {warning}"));
    skipped.chain(warnings)
}

/// The row for the submission at `index`, which ends with a button that opens the student's work.
fn row(class: &Class, index: usize) -> Html {
    let graded = &class.graded[index];
    let name = if graded.name.is_empty() { &graded.source } else { &graded.name };
    let open_label = if graded.practice().is_some() { "Review" } else { "Watch" };
    let open_button = item_button(open_label, format!("{open_label} {name}"), class.on_open(index));

    html! {
        <tr key={index} data-passed={graded.passed().then_some("true")}>
            <th scope="row">{ name }<small>{ &graded.source }</small></th>
            <td>{ class.task_title(&graded.task) }</td>
            <td>
                { formatted_text(&verdict(graded)) }
                for detail in details(graded) { <small>{ detail }</small> }
            </td>
            <td>{ graded.actions().map(|actions| actions.to_string()) }</td>
            <td>{ graded.hints.map(|hints| hints.to_string()) }</td>
            <td>{ open_button }</td>
        </tr>
    }
}

fn verdict(graded: &GradedSubmission) -> String {
    if graded.passed() && graded.watched {
        "Passed after viewing the solution".to_string()
    } else if graded.passed() {
        "Passed".to_string()
    } else if graded.is_graded() {
        format!("Not passed: {}", graded.reason())
    } else {
        format!("Not graded: {}", graded.reason())
    }
}

/// The lines of small print below a submission's verdict.
fn details(graded: &GradedSubmission) -> Vec<String> {
    let mut details = Vec::new();
    if let TaskResult::Exercise(result) = &graded.result {
        let passed = result.trials_passed;
        let lines = counted(result.lines_changed as u64, "line", "lines");
        details.push(format!("{passed} of {TRIALS_PER_EXERCISE} tests, {lines} changed"));
    }
    if let Some(score) = graded.score() {
        details.push(score.to_string());
    }
    if let Some(likeness) = graded.likeness() {
        details.push(sentence(&likeness));
    }
    if graded.is_late() {
        details.push("Late".to_string());
    }
    details
}
