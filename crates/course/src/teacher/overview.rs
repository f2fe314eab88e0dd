//! The graded answers of a class at a glance: a row for each student, and the tasks that most got
//! wrong.
//!
//! Answers are referred to by their index in the rows that the overview was made from.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use kvorum_sim::counts::counted;

use crate::catalog::{CHALLENGES, Entry};
use crate::exercises::{EXERCISES, Exercise};
use crate::file::CourseFile;
use crate::homework::practice::AssignedSet;
use crate::homework::{Assignment, Part};
use crate::lesson::Slug;
use crate::spreadsheet::{as_csv, cell};
use crate::submissions::identity::Identity;
use crate::submissions::roster::{RosterEntry, roster};
use crate::submissions::row::GradeRow;
use crate::submissions::score::{Points, Score};

/// Limits the table's width: an answer can name any task, and each task becomes a column.
const MAX_TASKS: usize = 60;

/// A class, by student and by task.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Overview {
    /// In the order of the assignment, or else of the course.
    pub tasks: Vec<Task>,
    /// In the order of their names.
    pub students: Vec<Student>,
    /// The tasks that some student did not solve without help, the most often failed first.
    pub hurdles: Vec<HardTask>,
}

/// A challenge or exercise that students hand in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    pub id: String,
    pub title: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Student {
    /// The name, or else the file.
    pub name: String,
    /// For each task the student's best answer, if there is one.
    pub best: Vec<Option<(usize, Mark)>>,
    pub passed: usize,
    /// The total over the best answers; `None` if none of them reports minutes.
    pub minutes: Option<u64>,
    pub hints: usize,
    /// The number of answers that belong to none of the tasks, such as damaged links.
    pub others: usize,
}

/// How well a task was done, the best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mark {
    Passed,
    WithHints,
    AfterSolution,
    NotPassed,
    /// The answer can't be replayed, so it shows nothing about the student.
    NotGraded,
}

/// A task that was hard for the class.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HardTask {
    /// The index into the tasks.
    pub task: usize,
    /// The numbers of students who did not pass, handed nothing in, and passed with a hint or the
    /// solution.
    pub failed: usize,
    pub missing: usize,
    pub helped: usize,
    /// The most frequent reason for failing, and how many students share it.
    pub mistake: Option<(String, usize)>,
    /// The answer to show: the shortest with that mistake, or else the shortest that passed.
    pub example: Option<usize>,
}

impl Mark {
    fn of(row: &GradeRow) -> Self {
        if row.passed {
            if row.watched {
                Self::AfterSolution
            } else if row.hints.is_some_and(|hints| hints > 0) {
                Self::WithHints
            } else {
                Self::Passed
            }
        } else if row.is_graded() {
            Self::NotPassed
        } else {
            Self::NotGraded
        }
    }

    pub fn has_passed(self) -> bool {
        self < Self::NotPassed
    }

    pub fn words(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::WithHints => "passed with hints",
            Self::AfterSolution => "passed after the solution",
            Self::NotPassed => "not passed",
            Self::NotGraded => "not graded",
        }
    }
}

impl Task {
    /// The name of the task's CSV column and of its Gradescope test.
    pub(super) fn exported_title(&self) -> String {
        let exercise = EXERCISES.iter().find(|exercise| exercise.id == self.id);
        exercise.map_or_else(|| self.title.clone(), Exercise::stable_heading)
    }
}

impl HardTask {
    /// `Of 30 students: 9 did not pass, 2 handed nothing in.`
    pub fn words(&self, students: usize) -> String {
        let counts = [
            (self.failed, "did not pass"),
            (self.missing, "handed nothing in"),
            (self.helped, "needed a hint or the solution"),
        ];
        let counts = counts.iter().filter(|(count, _)| *count > 0);
        let counts: Vec<String> = counts.map(|(count, what)| format!("{count} {what}")).collect();
        format!("Of {}: {}.", counted(students as u64, "student", "students"), counts.join(", "))
    }
}

impl Overview {
    /// The tasks are the assignment's challenges and exercises, or without an assignment all that
    /// were handed in. The rows' cells are not read: that needs their headers, which a
    /// [`Gradebook`](crate::Gradebook) gets.
    pub fn of(rows: &[GradeRow], assignment: Option<&Assignment>) -> Self {
        Self::of_roster(&roster(rows, &[]), rows, assignment)
    }

    pub(super) fn of_roster(
        roster: &[RosterEntry],
        rows: &[GradeRow],
        assignment: Option<&Assignment>,
    ) -> Self {
        let tasks = assignment.map_or_else(|| handed_in(rows), assigned);
        let students: Vec<Student> = roster.iter().map(|own| student(own, rows, &tasks)).collect();
        let hard_task = |task| hard_task(task, &students, rows, assignment.is_some());
        let mut hurdles: Vec<HardTask> = (0..tasks.len()).filter_map(hard_task).collect();
        hurdles.sort_by_key(|hurdle| Reverse((hurdle.failed, hurdle.missing, hurdle.helped)));
        Self { tasks, students, hurdles }
    }

    /// A line for each student, for a spreadsheet that separates cells with this delimiter.
    pub fn to_csv(&self, delimiter: Option<char>) -> String {
        students_as_csv(self, &[], &[], &[], delimiter)
    }
}

/// The columns `email` and `id` come last, and only if a student has either. Before them are the
/// `notes`: each is a header with a list for each student, and becomes a column if a list is not
/// empty. A task's cell shows the student's entry in `scores` if there is one.
pub(super) fn students_as_csv(
    overview: &Overview,
    identities: &[Identity],
    scores: &[Vec<Option<Score>>],
    notes: &[(&str, &[Vec<String>])],
    delimiter: Option<char>,
) -> String {
    let has_ids = identities.iter().any(Identity::is_unique);
    let notes = || notes.iter().filter(|(_, lists)| lists.iter().any(|list| !list.is_empty()));
    let own = ["name", "passed", "minutes", "hints"].into_iter();
    let titles: Vec<String> = overview.tasks.iter().map(Task::exported_title).collect();
    let head = own.chain(titles.iter().map(String::as_str));
    let head = head.chain(notes().map(|(head, _)| *head));
    let head = head.chain(["email", "id"].into_iter().filter(|_| has_ids)).map(str::to_string);
    let line = |(place, student): (usize, &Student)| {
        let Student { name, best, passed, minutes, hints, .. } = student;
        let marks = best.iter().enumerate().map(|(task, best)| {
            match scores.get(place).and_then(|scores| scores[task]) {
                Some(score) => score.to_string(),
                None => cell(best.map(|(_, mark)| mark.words())),
            }
        });
        let own = [name.clone(), passed.to_string(), cell(*minutes), hints.to_string()];
        let ids = identities
            .get(place)
            .filter(|_| has_ids)
            .map(|identity| [identity.email.clone(), identity.id.clone()]);
        let notes = notes().map(|(_, lists)| lists[place].join("; "));
        own.into_iter().chain(marks).chain(notes).chain(ids.into_iter().flatten()).collect()
    };
    let lines = overview.students.iter().enumerate().map(line);
    as_csv([head.collect()].into_iter().chain(lines), delimiter)
}

fn assigned(assignment: &Assignment) -> Vec<Task> {
    let task = |part: &Part| match (part.stage(), part.file()) {
        (Some(exercise), _) => {
            Some(Task { id: exercise.id.to_string(), title: exercise.heading() })
        }
        (_, Ok(CourseFile::Challenge(challenge))) => {
            Some(Task { id: challenge.id().to_string(), title: challenge.heading.title.clone() })
        }
        _ => AssignedSet::of(part).map(|set| Task { id: set.id().to_string(), title: set.title() }),
    };
    let mut seen = BTreeSet::new();
    assignment.parts.iter().filter_map(task).filter(|task| seen.insert(task.id.clone())).collect()
}

fn handed_in(rows: &[GradeRow]) -> Vec<Task> {
    let course = || {
        CHALLENGES
            .iter()
            .map(|challenge| challenge.id)
            .chain(EXERCISES.iter().map(|exercise| exercise.id))
    };
    let place = |id: &str| course().position(|known| known == id).unwrap_or(usize::MAX);
    let ids = rows.iter().map(|row| &*row.challenge).filter(|id| !id.is_empty());
    let ids: BTreeSet<(usize, &str)> = ids.map(|id| (place(id), id)).collect();
    let task = |(_, id): (usize, &str)| {
        let known = Entry::named(id).map(|entry| entry.title().to_string());
        let known = known.or_else(|| Some(AssignedSet::parse(id)?.ok()?.title()));
        let title = known.or_else(|| {
            let id = Slug::new(id)?;
            Some(Exercise::of(&id).map_or_else(|| id.as_heading(), Exercise::heading))
        });
        Task { id: id.to_string(), title: title.unwrap_or_default() }
    };
    ids.into_iter().take(MAX_TASKS).map(task).collect()
}

fn student((identity, own): &RosterEntry, rows: &[GradeRow], tasks: &[Task]) -> Student {
    let best = |task: &Task| {
        let of_task = own.iter().filter(|place| rows[**place].challenge == task.id);
        let marked = of_task.map(|place| (*place, Mark::of(&rows[*place])));
        marked.min_by_key(|(place, mark)| (*mark, Reverse((Points::of(&rows[*place]), *place))))
    };
    let best: Vec<Option<(usize, Mark)>> = tasks.iter().map(best).collect();
    let counted = || best.iter().flatten().map(|(place, _)| &rows[*place]);
    let is_other =
        |row: &&GradeRow| !row.is_blank() && tasks.iter().all(|task| task.id != row.challenge);
    Student {
        name: identity.name.clone(),
        passed: counted().filter(|row| row.passed).count(),
        minutes: counted().filter_map(|row| row.minutes).map(u64::from).reduce(|a, b| a + b),
        hints: counted().filter_map(|row| row.hints).fold(0, usize::saturating_add),
        others: own.iter().map(|place| &rows[*place]).filter(is_other).count(),
        best,
    }
}

fn hard_task(
    task: usize,
    students: &[Student],
    rows: &[GradeRow],
    is_assigned: bool,
) -> Option<HardTask> {
    let best: Vec<(usize, Mark)> =
        students.iter().filter_map(|student| student.best[task]).collect();
    let with = |marks: &[Mark]| -> Vec<usize> {
        best.iter().filter(|(_, mark)| marks.contains(mark)).map(|(place, _)| *place).collect()
    };
    let failed = with(&[Mark::NotPassed]);
    let helped = with(&[Mark::WithHints, Mark::AfterSolution]).len();
    // A task that few have handed in was probably not assigned.
    let was_due = is_assigned || best.len() * 2 >= students.len();
    let missing = if was_due { students.len() - best.len() } else { 0 };
    let mut mistakes: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for place in &failed {
        // For a program, `why` contains nodes and line numbers, which differ between students.
        let GradeRow { mistake, why, .. } = &rows[*place];
        mistakes.entry(if mistake.is_empty() { why } else { mistake }).or_default().push(*place);
    }
    // On a tie, prefer a failed trial: it teaches more than a program that can't run.
    let has_storm = |places: &[usize]| places.iter().any(|place| rows[*place].storm.is_some());
    let commonest =
        mistakes.into_iter().max_by_key(|(_, places)| (places.len(), has_storm(places)));
    let mistake = commonest.as_ref().map(|(why, places)| (why.to_string(), places.len()));
    let passed = || with(&[Mark::Passed, Mark::WithHints, Mark::AfterSolution]);
    let examples = commonest.map_or_else(passed, |(_, places)| places);
    let length = |row: &GradeRow| {
        row.actions.or(row.storm.as_ref().map(|storm| storm.recording.actions.len()))
    };
    let example =
        examples.into_iter().min_by_key(|place| length(&rows[*place]).unwrap_or(usize::MAX));
    let failed = failed.len();
    let is_hard = failed + missing + helped > 0;
    is_hard.then_some(HardTask { task, failed, missing, helped, mistake, example })
}
