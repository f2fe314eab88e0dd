//! Exports grades as CSV or JSON, with one row for each student.
//!
//! Teachers' scripts depend on the order of the columns, so new ones go at the end.

use serde_json::{Map, Value, json};

use crate::csv_table::{CsvStyle, CsvTable, optional_cell};
use crate::grading::gradebook::{Gradebook, StudentRecord};
use crate::grading::overview::{Overview, Student, Task};

type Row<'a> = (&'a Student, &'a StudentRecord);

impl Gradebook {
    /// Writes the gradebook as CSV, leaving out the optional columns that no student needs.
    pub fn to_csv(&self, style: CsvStyle) -> String {
        let rows: Vec<Row<'_>> = self.students().collect();
        let mut table = results_table(&rows, &self.overview.tasks);
        if self.shows_points {
            table.add_column("points", |(_, record)| style.format_number(record.points));
        }

        table.add_notes_column("same_as", |(_, record)| &record.copy_notes);
        table.add_notes_column("unreadable", |(_, record)| &record.unreadable);
        table.add_notes_column("flagged", |(_, record)| &record.flagged);

        if self.records.iter().any(|record| record.identity.is_unique()) {
            table.add_column("email", |(_, record)| record.identity.email.clone());
            table.add_column("id", |(_, record)| record.identity.id.clone());
        }
        table.add_flag_column("late", |(_, record)| record.is_late);
        table.add_notes_column("remarks", |(_, record)| &record.remarks);

        table.finish(style.delimiter)
    }

    pub fn to_json(&self) -> Value {
        self.students().map(|(student, record)| self.student_as_json(student, record)).collect()
    }

    /// Describes one student's results, leaving out the optional keys that don't apply.
    fn student_as_json(&self, student: &Student, record: &StudentRecord) -> Value {
        let mut marks = Map::new();
        for (task, best) in self.overview.tasks.iter().zip(&student.best) {
            marks.insert(task.id.clone(), json!(best.map(|(_, mark)| mark.words())));
        }

        let mut object = json!({
            "name": record.identity.name,
            "email": record.identity.email,
            "id": record.identity.id,
            "passed": student.passed,
            "minutes": student.minutes,
            "hints": student.hints,
            "tasks": marks,
            "same_as": record.copy_notes,
        });

        if !record.unreadable.is_empty() {
            object["unreadable"] = json!(record.unreadable);
        }
        if self.shows_points {
            object["practice"] = self.scores_as_json(record);
            object["points"] = record.points.to_json();
        }
        if !record.flagged.is_empty() {
            object["flagged"] = json!(record.flagged);
        }
        if record.is_late {
            object["late"] = json!(true);
        }
        if !record.remarks.is_empty() {
            object["remarks"] = json!(record.remarks);
        }
        object
    }

    /// Maps the ID of each practice set to the student's best score and the points that it earned.
    fn scores_as_json(&self, record: &StudentRecord) -> Value {
        let mut scores = json!({});
        for (task, score) in self.overview.tasks.iter().zip(&record.scores) {
            let Some(score) = score else { continue };
            scores[&task.id] = json!({
                "correct": score.correct,
                "problems": score.problems,
                "points": score.share_of(self.point_values.of(&task.id)).to_json(),
            });
        }
        scores
    }
}

/// Writes only the columns that an overview can fill, so practice sets show marks, not scores.
pub(super) fn overview_as_csv(overview: &Overview, delimiter: Option<char>) -> String {
    let empty_record = StudentRecord::default();
    let rows: Vec<_> = overview.students.iter().map(|student| (student, &empty_record)).collect();
    results_table(&rows, &overview.tasks).finish(delimiter)
}

/// Starts a table with each student's name and totals, followed by a column for each task.
fn results_table<'a>(rows: &'a [Row<'a>], tasks: &[Task]) -> CsvTable<'a, Row<'a>> {
    let mut table = CsvTable::new(rows);
    table.add_column("name", |(student, _)| student.name.clone());
    table.add_column("passed", |(student, _)| student.passed.to_string());
    table.add_column("minutes", |(student, _)| optional_cell(student.minutes));
    table.add_column("hints", |(student, _)| student.hints.to_string());

    for (index, task) in tasks.iter().enumerate() {
        table.add_column(&task.exported_title(), |(student, record)| {
            task_cell(student, record, index)
        });
    }
    table
}

/// Shows the score for a practice set, the mark for any other task, or nothing if it's missing.
fn task_cell(student: &Student, record: &StudentRecord, task_index: usize) -> String {
    if let Some(Some(score)) = record.scores.get(task_index) {
        return score.to_string();
    }

    match student.best.get(task_index) {
        Some(Some((_, mark))) => mark.words().to_string(),
        _ => String::new(),
    }
}
