//! The table with a row for each student and a column for each task.

use kvorum_determinism::text::counts::counted;
use kvorum_grading::{Gradebook, GradedSubmission, Mark, Student, Task};
use yew::{Html, classes, html};

use super::{Class, warning_box};

pub(super) fn section(class: &Class, gradebook: &Gradebook) -> Html {
    let task_titles = gradebook.tasks.iter().map(|task| task.title.as_str());
    let headings = ["Student", "Passed", "Minutes", "Hints"].into_iter().chain(task_titles);
    let heading_cells = headings.map(|heading| html! { <th scope="col">{ heading }</th> });
    let rows = gradebook.students.iter().map(|student| row(class, gradebook, student));

    html! {
        <div class="group">
            <h3>{ counted(gradebook.students.len() as u64, "student", "students") }</h3>
            if !gradebook.has_assignment {
                <p class="quiet">
                    { "For totals and points, add your assignment below. It says which tasks were \
                       due." }
                </p>
            }
            { for gradebook.warnings().into_iter().map(warning_box) }
            <div
                class="gradebook-table desk-students"
                tabindex="0"
                role="group"
                aria-label="Students"
            >
                <table class="table">
                    <thead><tr>{ for heading_cells }</tr></thead>
                    <tbody>{ for rows }</tbody>
                </table>
            </div>
            <small>
                { "Click a result to see the student's work. Minutes and hints are reported by \
                   each student's browser." }
            </small>
        </div>
    }
}

/// One student's totals, followed by their best result for each task.
fn row(class: &Class, gradebook: &Gradebook, student: &Student) -> Html {
    let tasks = &gradebook.tasks;
    let results = tasks.iter().zip(&student.best).map(|(task, best)| {
        let result = match *best {
            Some((index, mark)) => task_result(class, &student.identity.name, task, index, mark),
            None => missing_result(),
        };
        html! { <td data-label={task.title.clone()}>{ result }</td> }
    });

    html! {
        <tr>
            { name_cell(student) }
            <td data-label="Passed">
                if let Some(passed) = gradebook.passed_count(student) {
                    { format!("{passed} of {}", tasks.len()) }
                }
                if gradebook.shows_points {
                    <small>
                        { format!("Points: {} of {}", student.points, gradebook.max_points) }
                    </small>
                }
            </td>
            <td data-label="Minutes">{ student.minutes.map(|minutes| minutes.to_string()) }</td>
            <td data-label="Hints">{ student.hints }</td>
            { for results }
        </tr>
    }
}

/// The student's name, followed by anything that the teacher should know about their submissions.
fn name_cell(student: &Student) -> Html {
    let Student { identity, unreadable, flagged, remarks, .. } = student;
    let contact = identity.contact();
    // `others` includes the unreadable submissions, which get their own line.
    let uncounted = student.others.saturating_sub(unreadable.len());
    let submissions = |count: usize| counted(count as u64, "submission", "submissions");

    html! {
        <th scope="row">
            { &student.identity.name }
            if student.is_late { { " " }<span class="tag">{ "Late" }</span> }
            if !contact.is_empty() && contact != student.identity.name {
                <small translate="no">{ &contact }</small>
            }
            if !unreadable.is_empty() {
                <small title={unreadable.join("\n")}>
                    { format!("{} can't be read", submissions(unreadable.len())) }
                </small>
            }
            if !flagged.is_empty() {
                <small>{ format!("{} flagged", submissions(flagged.len())) }</small>
            }
            if uncounted > 0 {
                <small>{ format!("{} not counted", submissions(uncounted)) }</small>
            }
            { for remarks.iter().map(|remark| html! { <small>{ remark }</small> }) }
        </th>
    }
}

fn missing_result() -> Html {
    html! {
        <>
            <span aria-hidden="true">{ "–" }</span>
            <span class="hidden">{ "nothing handed in" }</span>
        </>
    }
}

/// The result of the submission at `index`. It's a button if there's work that it can open.
fn task_result(class: &Class, student_name: &str, task: &Task, index: usize, mark: Mark) -> Html {
    let graded = &class.graded[index];
    let label = match (graded.score(), mark) {
        (Some(score), _) => score.to_string(),
        (None, Mark::Passed | Mark::WithHints) => "passed".to_string(),
        (None, Mark::AfterSolution) => "viewed solution".to_string(),
        (None, Mark::NotPassed | Mark::NotGraded) => mark.words().to_string(),
    };

    let onclick = class.on_open(index);
    let is_button = onclick.is_some();
    let tag = if is_button { "button" } else { "span" };

    html! {
        <@{tag}
            type={is_button.then_some("button")}
            class={classes!("desk-mark", is_button.then_some("menu-item"))}
            data-passed={mark.has_passed().then_some("true")}
            title={graded.reason()}
            {onclick}
        >
            <span class="hidden">{ format!("{student_name}, {}: ", task.title) }</span>
            <span aria-hidden="true">{ if mark.has_passed() { "✓ " } else { "✕ " } }</span>
            { label }
            <small>{ reported_effort(graded) }</small>
        </@>
    }
}

/// The time and the hints that the student's browser reported, such as `4 min, 1 hint`.
fn reported_effort(graded: &GradedSubmission) -> String {
    let mut parts = Vec::new();
    if let Some(minutes) = graded.minutes {
        parts.push(format!("{minutes} min"));
    }
    if let Some(hints @ 1..) = graded.hints {
        parts.push(counted(hints as u64, "hint", "hints"));
    }
    parts.join(", ")
}
