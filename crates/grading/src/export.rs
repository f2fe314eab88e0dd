//! Exports grades as CSV or JSON, with one row for each student.
//!
//! Teachers' scripts depend on the order of the columns, so new ones go at the end.

use kvorum_playground::formats::csv_table::{CsvStyle, CsvTable, optional_cell};
use serde_json::{Map, Value, json};

use crate::gradebook::Gradebook;
use crate::student::Student;
use crate::submissions::score::ExactPoints;

impl Gradebook {
    /// Writes the gradebook as CSV, leaving out the optional columns that no student needs.
    pub fn to_csv(&self, style: CsvStyle) -> String {
        let mut table = CsvTable::new(&self.students);
        table.add_column("name", |student| student.identity.name.clone());
        table.add_column("passed", |student| optional_cell(self.passed_count(student)));
        table.add_column("minutes", |student| optional_cell(student.minutes));
        table.add_column("hints", |student| student.hints.to_string());

        for (index, task) in self.tasks.iter().enumerate() {
            table.add_column(&task.exported_title(), |student| task_cell(student, index));
        }
        if self.shows_points {
            table.add_column("points", |student| style.format_number(student.points));
        }

        table.add_notes_column("same_as", |student| &student.copy_notes);
        table.add_notes_column("unreadable", |student| &student.unreadable);
        table.add_notes_column("flagged", |student| &student.flagged);

        if self.students.iter().any(|student| student.identity.is_unique()) {
            table.add_column("email", |student| student.identity.email.clone());
            table.add_column("id", |student| student.identity.id.clone());
        }
        table.add_flag_column("late", |student| student.is_late);
        table.add_notes_column("remarks", |student| &student.remarks);

        table.finish(style.delimiter)
    }

    pub fn to_json(&self) -> Value {
        self.students.iter().map(|student| self.student_as_json(student)).collect()
    }

    /// Describes one student's results, leaving out the optional keys that don't apply.
    fn student_as_json(&self, student: &Student) -> Value {
        let mut marks = Map::new();
        for (task, best) in self.tasks.iter().zip(&student.best) {
            marks.insert(task.id.clone(), json!(best.map(|(_, mark)| mark.words())));
        }

        let mut object = json!({
            "name": student.identity.name,
            "email": student.identity.email,
            "id": student.identity.id,
            "passed": self.passed_count(student),
            "minutes": student.minutes,
            "hints": student.hints,
            "tasks": marks,
            "same_as": student.copy_notes,
        });

        if !student.unreadable.is_empty() {
            object["unreadable"] = json!(student.unreadable);
        }
        if self.shows_points {
            object["practice"] = self.scores_as_json(student);
            object["points"] = student.points.to_json();
        }
        if !student.flagged.is_empty() {
            object["flagged"] = json!(student.flagged);
        }
        if student.is_late {
            object["late"] = json!(true);
        }
        if !student.remarks.is_empty() {
            object["remarks"] = json!(student.remarks);
        }
        object
    }

    /// Maps the ID of each practice set to the student's best score and the points that it earned.
    fn scores_as_json(&self, student: &Student) -> Value {
        let mut scores = json!({});
        for (task, score) in self.tasks.iter().zip(&student.scores) {
            let Some(score) = score else { continue };
            let points = ExactPoints::earned_by(*score, self.point_values.of(&task.id));
            scores[&task.id] = json!({
                "correct": score.correct,
                "problems": score.problems,
                "points": points.rounded().to_json(),
            });
        }
        scores
    }
}

/// Shows the score for a practice set, the mark for any other task, or nothing if it's missing.
fn task_cell(student: &Student, task_index: usize) -> String {
    match student.scores[task_index] {
        Some(score) => score.to_string(),
        None => optional_cell(student.best[task_index].map(|(_, mark)| mark.words())),
    }
}
