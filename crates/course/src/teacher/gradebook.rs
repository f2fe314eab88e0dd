//! A row for each student, with the email address or id by which a school's gradebook knows the
//! student.

use std::collections::BTreeSet;

use kvorum_sim::counts::counted;
use serde_json::{Map, Value, json};

use crate::homework::Assignment;
use crate::homework::practice::AssignedSet;
use crate::submissions::identity::{Identity, words};
use crate::submissions::roster::{RosterEntry, roster};
use crate::submissions::row::GradeRow;
use crate::submissions::score::{Points, Score};
use crate::teacher::overview::{Mark, Overview, Student, Task, students_as_csv};

/// An [`Overview`] with the identities of its students.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Gradebook {
    pub overview: Overview,
    /// One for each student of the overview, in the same order.
    pub identities: Vec<Identity>,
    /// For each student, the marks of copies: `quiet-election: the same run as ada.txt`.
    pub copies: Vec<Vec<String>>,
    /// For each student, the answers that can't be read, each as its place and the reason.
    pub unreadable: Vec<Vec<String>>,
    /// For each student, the practice submissions that weren't credited, in the same form.
    pub flagged: Vec<Vec<String>>,
    /// For each student and task, the best score if the task is a practice set.
    pub scores: Vec<Vec<Option<Score>>>,
    /// Each student's total. Without a practice set, it would only repeat the number of passed
    /// tasks, so it's `None`.
    pub points: Option<Vec<Points>>,
    /// The names that have a row with an answer, and another without any.
    split_names: Vec<String>,
}

impl Gradebook {
    /// `columns` are the headers of the rows' cells. The tasks are the assignment's, or else all
    /// that were handed in.
    pub fn of(rows: &[GradeRow], columns: &[String], assignment: Option<&Assignment>) -> Self {
        let roster = roster(rows, columns);
        let overview = Overview::of_roster(&roster, rows, assignment);
        let mark = |place: &usize| {
            let row = &rows[*place];
            Some(format!("{}: {}", row.challenge, row.likeness()?))
        };
        let copies = roster.iter().map(|(_, own)| own.iter().filter_map(mark).collect()).collect();
        let reasons = |applies: fn(&GradeRow) -> bool| {
            let reason = |place: &usize| {
                let row = &rows[*place];
                applies(row).then(|| format!("{}: {}", row.from, row.why))
            };
            roster.iter().map(|(_, own)| own.iter().filter_map(reason).collect()).collect()
        };
        let (unreadable, flagged) =
            (reasons(GradeRow::is_unreadable), reasons(GradeRow::is_flagged));
        let score = |best: &Option<(usize, Mark)>| Score::of(&rows[best.as_ref()?.0]);
        let students = || overview.students.iter();
        let scores = students().map(|student| student.best.iter().map(score).collect()).collect();
        let is_set = |task: &Task| matches!(AssignedSet::parse(&task.id), Some(Ok(_)));
        let points = overview
            .tasks
            .iter()
            .any(is_set)
            .then(|| students().map(|student| total_points(student, rows)).collect());
        let split_names = split_names(&roster, rows);
        let identities = roster.into_iter().map(|(identity, _)| identity).collect();
        Self { overview, identities, copies, unreadable, flagged, scores, points, split_names }
    }

    /// Sentences for the teacher, so that no student gets a zero unnoticed.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::from_iter(self.unreadable_warning());
        warnings.extend(self.flagged_warning());
        if !self.split_names.is_empty() {
            warnings.push(format!(
                "These names appear both with and without a submission: {}. If two rows belong to \
                 the same student, the ID or email address differs between your files.",
                self.split_names.join("; ")
            ));
        }
        warnings
    }

    fn unreadable_warning(&self) -> Option<String> {
        let answers = self.unreadable.iter().flatten().count() as u64;
        let students = self.unreadable.iter().filter(|own| !own.is_empty()).count() as u64;
        (answers > 0).then(|| {
            let answers = counted(answers, "submission", "submissions");
            format!(
                "{answers} from {} couldn't be read and earned no points.",
                counted(students, "student", "students")
            )
        })
    }

    fn flagged_warning(&self) -> Option<String> {
        let count = self.flagged.iter().flatten().count() as u64;
        let flagged = counted(count, "practice submission was", "practice submissions were");
        (count > 0).then(|| format!("{flagged} flagged and earned no points."))
    }

    pub fn students(&self) -> impl Iterator<Item = (&Student, &Identity)> {
        self.overview.students.iter().zip(&self.identities)
    }

    /// A line for each student, for a spreadsheet that separates cells with this delimiter.
    pub fn to_csv(&self, delimiter: Option<char>) -> String {
        let points = self.points.iter().flatten().map(|points| vec![points.to_string()]);
        let points: Vec<_> = points.collect();
        let notes = [
            ("points", &*points),
            ("same_as", &*self.copies),
            ("unreadable", &*self.unreadable),
            ("flagged", &*self.flagged),
        ];
        students_as_csv(&self.overview, &self.identities, &self.scores, &notes, delimiter)
    }

    /// An object for each student. `tasks` has the result of each task, or `null` if nothing was
    /// handed in. `unreadable` is there only if it is not empty, and so is `flagged`. `points` and
    /// `practice` are there only if one of the tasks is a practice set.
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
        let with_unreadable = |(mut student, unreadable): (Value, &Vec<String>)| {
            if !unreadable.is_empty() {
                student["unreadable"] = json!(unreadable);
            }
            student
        };
        self.students()
            .zip(&self.copies)
            .map(student)
            .zip(&self.unreadable)
            .map(with_unreadable)
            .enumerate()
            .map(|(place, student)| self.with_practice(place, student))
            .collect()
    }

    fn with_practice(&self, place: usize, mut student: Value) -> Value {
        if let Some(points) = &self.points {
            let scores = self.overview.tasks.iter().zip(&self.scores[place]);
            let scores =
                scores.filter_map(|(task, score)| Some((task.id.clone(), (*score)?.to_json())));
            student["practice"] = Value::Object(scores.collect::<Map<_, _>>());
            student["points"] = points[place].to_json();
        }
        if !self.flagged[place].is_empty() {
            student["flagged"] = json!(self.flagged[place]);
        }
        student
    }
}

/// The sum of the points that a student's best submissions earn.
pub(super) fn total_points(student: &Student, rows: &[GradeRow]) -> Points {
    student.best.iter().flatten().map(|(place, _)| Points::of(&rows[*place])).sum()
}

fn split_names(roster: &[RosterEntry], rows: &[GradeRow]) -> Vec<String> {
    // `Lee, Ann` is `Ann Lee`.
    let key = |student: &Identity| BTreeSet::from_iter(words(&student.name));
    let (without, with): (Vec<_>, Vec<_>) =
        roster.iter().partition(|(_, own)| own.iter().all(|place| rows[*place].is_blank()));
    let answered: BTreeSet<_> = with.iter().map(|(student, _)| key(student)).collect();
    let split = without.iter().filter(|(student, _)| answered.contains(&key(student)));
    split.map(|(student, _)| student.name.clone()).collect()
}
