//! A row for each student, with the email address or id by which a school's gradebook knows the student.

use serde_json::{Value, json};

use crate::homework::Assignment;
use crate::submissions::identity::Identity;
use crate::submissions::roster::roster;
use crate::submissions::row::GradeRow;
use crate::teacher::overview::{Mark, Overview, Student, Task, students_as_csv};

/// An [`Overview`] with the identities of its students.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Gradebook {
    pub overview: Overview,
    /// One for each student of the overview, in the same order.
    pub identities: Vec<Identity>,
    /// For each student, the marks of copies: `quiet-election: the same run as ada.txt`.
    pub copies: Vec<Vec<String>>,
}

impl Gradebook {
    /// `columns` are the headers of the rows' cells. The tasks are the assignment's, or else all that were handed in.
    pub fn of(rows: &[GradeRow], columns: &[String], assignment: Option<&Assignment>) -> Self {
        let roster = roster(rows, columns);
        let overview = Overview::of_roster(&roster, rows, assignment);
        let mark = |place: &usize| {
            let row = &rows[*place];
            Some(format!("{}: {}", row.challenge, row.likeness()?))
        };
        let copies = roster.iter().map(|(_, own)| own.iter().filter_map(mark).collect()).collect();
        let identities = roster.into_iter().map(|(identity, _)| identity).collect();
        Self { overview, identities, copies }
    }

    pub fn students(&self) -> impl Iterator<Item = (&Student, &Identity)> {
        self.overview.students.iter().zip(&self.identities)
    }

    /// A line for each student, for a spreadsheet that separates cells with this delimiter.
    pub fn to_csv(&self, delimiter: Option<char>) -> String {
        students_as_csv(&self.overview, &self.identities, &self.copies, delimiter)
    }

    /// An object for each student. `tasks` has the result of each task, or `null` if nothing was handed in.
    pub fn to_json(&self) -> Value {
        let student = |((student, identity), copies): ((&Student, &Identity), &Vec<String>)| {
            let Identity { name, email, id } = identity;
            let Student { best, passed, minutes, hints, .. } = student;
            let result = |(task, best): (&Task, &Option<(usize, Mark)>)| {
                (task.id.clone(), json!(best.map(|(_, mark)| mark.words())))
            };
            let tasks = Value::Object(self.overview.tasks.iter().zip(best).map(result).collect());
            json!({
                "name": name, "email": email, "id": id,
                "passed": passed, "minutes": minutes, "hints": hints, "tasks": tasks,
                "same_as": copies,
            })
        };
        self.students().zip(&self.copies).map(student).collect()
    }
}
