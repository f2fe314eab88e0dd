//! A row for each student, with the email address or id by which a school's gradebook knows the student.

use serde_json::{Value, json};

use crate::homework::Assignment;
use crate::spreadsheet::{as_csv, cell};
use crate::submissions::identity::Identity;
use crate::submissions::report::GradeRow;
use crate::submissions::roster::roster;
use crate::teacher::overview::{Mark, Overview, Student, Task};

/// An [`Overview`], and who its students are.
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

/// The columns `email` and `id` come last, and only if a student has either. Before them is `same_as`, if there is a copy.
pub(super) fn students_as_csv(
    overview: &Overview,
    identities: &[Identity],
    copies: &[Vec<String>],
    delimiter: Option<char>,
) -> String {
    let has_ids = identities.iter().any(Identity::is_unique);
    let has_copies = copies.iter().any(|marks| !marks.is_empty());
    let own = ["name", "passed", "minutes", "hints"].into_iter();
    let head = own.chain(overview.tasks.iter().map(|task| &*task.title));
    let head = head.chain(has_copies.then_some("same_as"));
    let head = head.chain(["email", "id"].into_iter().filter(|_| has_ids)).map(str::to_string);
    let line = |(place, student): (usize, &Student)| {
        let Student { name, best, passed, minutes, hints, .. } = student;
        let marks = best.iter().map(|best| cell(best.map(|(_, mark)| mark.words())));
        let own = [name.clone(), passed.to_string(), cell(*minutes), hints.to_string()];
        let ids =
            identities.get(place).filter(|_| has_ids).map(|it| [it.email.clone(), it.id.clone()]);
        let copies = copies.get(place).filter(|_| has_copies).map(|marks| marks.join("; "));
        own.into_iter().chain(marks).chain(copies).chain(ids.into_iter().flatten()).collect()
    };
    let lines = overview.students.iter().enumerate().map(line);
    as_csv([head.collect()].into_iter().chain(lines), delimiter)
}
