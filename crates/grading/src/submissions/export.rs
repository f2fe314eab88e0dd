//! Exports grades as CSV or JSON, with one row for each submission.
//!
//! Both formats start with the fields of `ExportRow`. Teachers' scripts depend on their order, so
//! new columns go at the end.

use std::collections::BTreeMap;

use kvorum_playground::formats::csv_table::{CsvStyle, CsvTable, optional_cell};
use serde::Serialize;
use serde_json::{Map, Value, json};

use crate::submissions::graded::{GradedSubmission, TaskResult};
use crate::submissions::identity::Identity;
use crate::submissions::roster::roster;
use crate::submissions::score::PointValues;

/// The fields that every export has for a submission, under their documented names.
#[derive(Serialize)]
struct ExportRow<'a> {
    from: &'a str,
    name: &'a str,
    /// The task's ID, even if the task is an exercise or a practice set.
    challenge: &'a str,
    passed: bool,
    why: String,
    actions: Option<usize>,
    par: Option<usize>,
    hints: Option<usize>,
    seconds: Option<f64>,
    same_as: &'a str,
    watched: bool,
    minutes: Option<u32>,

    // For an exercise: its number, the trials passed, the lines changed, and why it failed.
    #[serde(rename = "stage", skip_serializing_if = "Option::is_none")]
    exercise: Option<usize>,
    #[serde(rename = "storms", skip_serializing_if = "Option::is_none")]
    trials: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    lines: Option<usize>,
    #[serde(skip_serializing_if = "str::is_empty")]
    mistake: &'a str,
}

impl<'a> ExportRow<'a> {
    fn new(graded: &'a GradedSubmission) -> Self {
        let (seconds, exercise) = match &graded.result {
            TaskResult::Challenge(challenge) => (challenge.seconds, None),
            TaskResult::Exercise(exercise) => (None, Some(exercise)),
            TaskResult::Practice(_) | TaskResult::Ungraded(_) => (None, None),
        };
        let mistake = graded.failure().and_then(|failure| failure.mistake.as_deref());

        Self {
            from: &graded.source,
            name: &graded.name,
            challenge: &graded.task,
            passed: graded.passed(),
            why: graded.reason(),
            actions: graded.actions(),
            par: graded.par,
            hints: graded.hints,
            seconds,
            same_as: graded.same_as.as_deref().unwrap_or_default(),
            watched: graded.watched,
            minutes: graded.minutes,
            exercise: exercise.map(|exercise| exercise.number),
            trials: exercise.map(|exercise| exercise.trials_passed),
            lines: exercise.map(|exercise| exercise.lines_changed),
            mistake: mistake.unwrap_or_default(),
        }
    }
}

/// A row in the table of submissions.
#[derive(Clone, Debug)]
pub struct ListedSubmission<'a> {
    /// The submission's index among all the graded submissions.
    pub index: usize,
    pub graded: &'a GradedSubmission,
    pub student: Identity,
    /// The submission's own cells or, if it has none, the student's cells in a class list.
    pub cells: &'a [String],
    pub is_late: bool,
}

/// Returns the rows to show, in their original order. `columns` are the headers for their cells.
///
/// A class list has no links, so its row for a student is merged into that student's submissions
/// instead of being reported as "nothing was handed in".
pub fn listed_submissions<'a>(
    graded: &'a [GradedSubmission],
    columns: &[String],
) -> Vec<ListedSubmission<'a>> {
    let mut listed = BTreeMap::new();
    for student in roster(graded, columns) {
        let is_class_list_row = |row: &GradedSubmission| {
            row.is_blank()
                && student
                    .submissions_in(graded)
                    .any(|other| !other.is_blank() && source_file(other) != source_file(row))
        };
        let class_list_row = student.submissions_in(graded).find(|row| is_class_list_row(row));

        for &index in &student.submissions {
            let submission = &graded[index];
            if is_class_list_row(submission) {
                continue;
            }

            let table_row = match class_list_row {
                Some(row) if submission.cells.is_empty() => row,
                _ => submission,
            };
            let answer = ListedSubmission {
                index,
                graded: submission,
                student: student.identity.clone(),
                cells: &table_row.cells,
                is_late: submission.is_late() || table_row.is_late(),
            };
            listed.insert(index, answer);
        }
    }
    listed.into_values().collect()
}

/// Returns a submission's source without the line number.
fn source_file(submission: &GradedSubmission) -> &str {
    submission.source.rsplit_once(':').map_or(&submission.source, |(file, _line)| file)
}

/// Writes the grades as CSV. The `columns` of the teacher's own tables come first.
///
/// Pass the `values` only if the submissions were graded against the teacher's assignment.
pub fn submissions_as_csv(
    graded: &[GradedSubmission],
    columns: &[String],
    values: Option<&PointValues>,
    style: CsvStyle,
) -> String {
    let rows: Vec<_> = graded.iter().map(ExportRow::new).collect();
    let listed = listed_submissions(graded, columns);
    let mut table = CsvTable::new(&listed);
    for (index, header) in columns.iter().enumerate() {
        table.add_column(header, |answer| optional_cell(answer.cells.get(index)));
    }
    add_row_fields(&mut table, &rows, style);

    if has_scores(graded) {
        table.add_column("correct", |answer| {
            optional_cell(answer.graded.score().map(|score| score.correct))
        });
        table.add_column("problems", |answer| {
            optional_cell(answer.graded.score().map(|score| score.problems))
        });
    }
    if let Some(values) = values.filter(|values| shows_points(graded, values)) {
        table.add_column("points", |answer| style.format_number(answer.graded.points(values)));
    }

    if listed.iter().any(|answer| answer.student.is_unique()) {
        table.add_column("email", |answer| answer.student.email.clone());
        table.add_column("id", |answer| answer.student.id.clone());
    }
    table.add_flag_column("late", |answer| answer.is_late);
    table.add_flag_column("accepted", |answer| answer.graded.is_accepted());

    table.finish(style.delimiter)
}

/// Adds the fields of [`ExportRow`] as columns. The exercise fields appear only if they're used.
fn add_row_fields(
    table: &mut CsvTable<'_, ListedSubmission<'_>>,
    rows: &[ExportRow<'_>],
    style: CsvStyle,
) {
    let mut add = |header: &str, field: &dyn Fn(&ExportRow<'_>) -> String| {
        table.add_column(header, |answer| field(&rows[answer.index]));
    };

    add("from", &|row| row.from.to_string());
    add("name", &|row| row.name.to_string());
    add("challenge", &|row| row.challenge.to_string());
    add("passed", &|row| row.passed.to_string());
    add("why", &|row| row.why.clone());
    add("actions", &|row| optional_cell(row.actions));
    add("par", &|row| optional_cell(row.par));
    add("hints", &|row| optional_cell(row.hints));
    add("seconds", &|row| style.format_number(optional_cell(row.seconds)));
    add("same_as", &|row| row.same_as.to_string());
    add("watched", &|row| row.watched.to_string());
    add("minutes", &|row| optional_cell(row.minutes));

    if rows.iter().any(|row| row.exercise.is_some()) {
        add("stage", &|row| optional_cell(row.exercise));
        add("storms", &|row| optional_cell(row.trials));
        add("lines", &|row| optional_cell(row.lines));
    }
}

/// Like [`submissions_as_csv`], but as a JSON array that leaves out the keys that don't apply.
pub fn submissions_as_json(
    graded: &[GradedSubmission],
    columns: &[String],
    values: Option<&PointValues>,
) -> Value {
    let values = values.filter(|values| shows_points(graded, values));

    let mut objects = Vec::new();
    for answer in listed_submissions(graded, columns) {
        let mut object = result_as_json(answer.graded);
        if let Some(values) = values {
            object["points"] = answer.graded.points(values).to_json();
        }
        add_student_details(&mut object, &answer, columns);
        objects.push(object);
    }
    Value::Array(objects)
}

fn result_as_json(graded: &GradedSubmission) -> Value {
    let mut object = json!(ExportRow::new(graded));
    if let Some(score) = graded.score() {
        object["correct"] = json!(score.correct);
        object["problems"] = json!(score.problems);
    }
    if graded.is_flagged() {
        object["flagged"] = json!(true);
    }
    if graded.is_accepted() {
        object["accepted"] = json!(true);
    }
    object
}

fn add_student_details(object: &mut Value, answer: &ListedSubmission<'_>, columns: &[String]) {
    let cells: Map<_, _> = columns
        .iter()
        .zip(answer.cells)
        .filter(|(_, cell)| !cell.is_empty())
        .map(|(header, cell)| (header.clone(), json!(cell)))
        .collect();
    if !cells.is_empty() {
        object["columns"] = Value::Object(cells);
    }

    for (key, text) in [("email", &answer.student.email), ("id", &answer.student.id)] {
        if !text.is_empty() {
            object[key] = json!(text);
        }
    }
    if answer.is_late {
        object["late"] = json!(true);
    }
}

fn has_scores(graded: &[GradedSubmission]) -> bool {
    graded.iter().any(|submission| submission.score().is_some())
}

/// Without partial credit or custom values, the points would only repeat the `passed` column.
fn shows_points(graded: &[GradedSubmission], values: &PointValues) -> bool {
    has_scores(graded) || values.is_customized()
}
