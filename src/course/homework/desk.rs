//! The teacher's overview: the tasks that a class got wrong most often, and a row for each student.

use kvorum_course::{
    Assignment, CsvStyle, Gradebook, GradedSubmission, HardTask, Mark, Overview, PointValues,
    Student, StudentRecord, Task,
};
use kvorum_sim::counts::counted;
use yew::{Callback, Html, html};

use crate::browser::download::download;
use crate::course::homework::class_grades::Props;
use crate::widgets::text::marked_text::text_with_marks;

/// The number of tasks that are suggested for the next class.
const MAX_HURDLES: usize = 3;

/// `rows` are the grades of all answers.
pub(super) fn desk(
    props: &Props,
    rows: &[GradedSubmission],
    assignment: Option<&Assignment>,
) -> Html {
    let gradebook =
        Gradebook::new(rows, &props.collected.columns, assignment, &PointValues::default());
    let Overview { tasks, students, hurdles } = &gradebook.overview;
    let save = {
        let (gradebook, delimiter) = (gradebook.clone(), props.collected.delimiter);
        Callback::from(move |_| {
            download(
                "kvorum-students.csv",
                gradebook.to_csv(CsvStyle { delimiter, decimal_comma: false }),
            )
        })
    };
    let heads = ["Student", "Passed", "Minutes", "Hints"].into_iter();
    let heads = heads.chain(tasks.iter().map(|task| &*task.title));
    let hurdle_rows = hurdles
        .iter()
        .take(MAX_HURDLES)
        .map(|entry| hurdle(props, rows, &gradebook.overview, entry));
    let heads = heads.map(|head| html! { <th scope="col">{ head }</th> });
    let student_rows = gradebook.students().map(|entry| student(props, rows, &gradebook, entry));
    html! {
        <>
            if !hurdles.is_empty() {
                <h3 id="desk-hurdles">{ "Where students struggled" }</h3>
                <ol role="list" class="desk-hurdles" aria-labelledby="desk-hurdles">
                    { for hurdle_rows }
                </ol>
            }
            <h3>{ counted(students.len() as u64, "student", "students") }</h3>
            for warning in gradebook.warnings() { <p><strong>{ warning }</strong></p> }
            <div class="desk-students" tabindex="0" role="group" aria-label="Students">
                <table>
                    <thead><tr>{ for heads }</tr></thead>
                    <tbody>{ for student_rows }</tbody>
                </table>
            </div>
            <div class="row">
                <button type="button" class="button" onclick={save}>
                    { "Save gradebook as CSV" }
                </button>
                <p class="quiet">{ "Click a result to open its run. Minutes and hints are reported \
                    by each student's browser." }</p>
            </div>
        </>
    }
}

fn hurdle(
    props: &Props,
    rows: &[GradedSubmission],
    overview: &Overview,
    hurdle: &HardTask,
) -> Html {
    let title = &overview.tasks[hurdle.task].title;
    let words = if hurdle.mistake.is_some() { "Show this mistake" } else { "Show a solution" };
    let onclick = hurdle.example.and_then(|place| props.watch(place, &rows[place]));
    let students = |count| counted(count, "student", "students");
    html! {
        <li key={hurdle.task}>
            <b>{ title }</b>
            <p>{ hurdle.words(overview.students.len()) }</p>
            if let Some(((_, count), place)) = hurdle.mistake.as_ref().zip(hurdle.example) {
                <p>
                    { format!("Most common mistake ({}): ", students(*count as u64)) }
                    { text_with_marks(&rows[place].reason()) }
                    { "." }
                </p>
            }
            if let Some(onclick) = onclick {
                <button
                    type="button"
                    class="button"
                    aria-label={format!("{words}: {title}")}
                    {onclick}
                >
                    { words }
                </button>
            }
        </li>
    }
}

fn student(
    props: &Props,
    rows: &[GradedSubmission],
    gradebook: &Gradebook,
    (student, record): (&Student, &StudentRecord),
) -> Html {
    let (tasks, unreadable) = (&gradebook.overview.tasks, &record.unreadable);
    let flagged = &record.flagged;
    let points = gradebook.shows_points.then(|| format!("Points: {}", record.points));
    let Student { name, best, passed, minutes, hints, others } = student;
    let contact = record.identity.contact();
    let others = others.saturating_sub(unreadable.len());
    let result = |(task, best)| task_cell(props, rows, name, task, best);
    let answers = |count: usize| counted(count as u64, "submission", "submissions");
    html! {
        <tr key={format!("{name} {contact}")}>
            <th scope="row">
                { name }
                if !contact.is_empty() && contact != *name {
                    <small translate="no">{ &contact }</small>
                }
                if !unreadable.is_empty() {
                    <small title={unreadable.join("\n")}>
                        { format!("{} can't be read", answers(unreadable.len())) }
                    </small>
                }
                if !flagged.is_empty() {
                    <small title={flagged.join("\n")}>
                        { format!("{} flagged", answers(flagged.len())) }
                    </small>
                }
                if others > 0 {
                    <small>{ format!("{} not counted", answers(others)) }</small>
                }
            </th>
            <td data-label="Passed">
                { format!("{passed} of {}", tasks.len()) }
                if let Some(points) = points { <small>{ points }</small> }
            </td>
            <td data-label="Minutes">{ minutes.map(|minutes| minutes.to_string()) }</td>
            <td data-label="Hints">{ hints }</td>
            { for tasks.iter().zip(best.iter().copied()).map(result) }
        </tr>
    }
}

fn task_cell(
    props: &Props,
    rows: &[GradedSubmission],
    name: &str,
    task: &Task,
    best: Option<(usize, Mark)>,
) -> Html {
    let Some((place, mark)) = best else {
        return html! {
            <td data-label={task.title.clone()}>
                <span aria-hidden="true">{ "–" }</span>
                <span class="hidden">{ "nothing handed in" }</span>
            </td>
        };
    };
    let GradedSubmission { minutes, hints, .. } = &rows[place];
    let (sign, words) = match mark {
        Mark::Passed | Mark::WithHints => ("✓", "passed"),
        Mark::AfterSolution => ("✓", "viewed solution"),
        Mark::NotPassed | Mark::NotGraded => ("✕", mark.words()),
    };
    let words = rows[place].score().map_or(words.to_string(), |score| score.to_string());
    let hints =
        hints.filter(|count| *count > 0).map(|count| counted(count as u64, "hint", "hints"));
    let cost: Vec<_> =
        minutes.map(|minutes| format!("{minutes} min")).into_iter().chain(hints).collect();
    let onclick = props.watch(place, &rows[place]);
    // A practice set has no run to open, so its result isn't a button.
    let tag = if onclick.is_some() { "button" } else { "span" };
    html! {
        <td data-label={task.title.clone()}>
            <@{tag}
                type={onclick.is_some().then_some("button")}
                class="desk-mark"
                data-passed={mark.has_passed().then_some("true")}
                title={rows[place].reason()}
                {onclick}
            >
                <span class="hidden">{ format!("{name}, {}: ", task.title) }</span>
                <span aria-hidden="true">{ sign }{ " " }</span>
                { words }
                <small>{ cost.join(", ") }</small>
            </@>
        </td>
    }
}
