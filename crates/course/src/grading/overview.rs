//! The graded answers of a class at a glance: a row for each student, and the tasks that most got
//! wrong.
//!
//! Answers are referred to by their index in the rows that the overview was made from.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::text::counts::counted;

use crate::catalog::{CHALLENGES, Entry};
use crate::course_file::CourseFile;
use crate::course_file::lesson::Slug;
use crate::exercises::{EXERCISES, Exercise};
use crate::grading::export::overview_as_csv;
use crate::grading::submissions::compat::{GradeRow, from_rows};
use crate::grading::submissions::graded::GradedSubmission;
use crate::grading::submissions::roster::{RosterEntry, roster};
use crate::homework::practice::AssignedSet;
use crate::homework::{Assignment, Part};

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
    fn of(submission: &GradedSubmission) -> Self {
        if !submission.is_graded() {
            Self::NotGraded
        } else if !submission.passed() {
            Self::NotPassed
        } else if submission.watched {
            Self::AfterSolution
        } else if submission.hints.is_some_and(|hints| hints > 0) {
            Self::WithHints
        } else {
            Self::Passed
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
    /// [`Gradebook`](crate::grading::gradebook::Gradebook) gets.
    pub fn of(rows: &[GradeRow], assignment: Option<&Assignment>) -> Self {
        let graded = from_rows(rows);
        Self::of_roster(&roster(&graded, &[]), &graded, assignment)
    }

    pub(super) fn of_roster(
        roster: &[RosterEntry],
        rows: &[GradedSubmission],
        assignment: Option<&Assignment>,
    ) -> Self {
        let tasks = assignment.map_or_else(|| handed_in(rows), assigned_tasks);
        let students: Vec<Student> = roster.iter().map(|own| student(own, rows, &tasks)).collect();
        let hard_task = |task| hard_task(task, &students, rows, assignment.is_some());
        let mut hurdles: Vec<HardTask> = (0..tasks.len()).filter_map(hard_task).collect();
        hurdles.sort_by_key(|hurdle| Reverse((hurdle.failed, hurdle.missing, hurdle.helped)));
        Self { tasks, students, hurdles }
    }

    /// A line for each student, for a spreadsheet that separates cells with this delimiter.
    pub fn to_csv(&self, delimiter: Option<char>) -> String {
        overview_as_csv(self, delimiter)
    }
}

/// Lists the parts of an assignment that students hand in, which excludes its lessons.
pub fn assigned_tasks(assignment: &Assignment) -> Vec<Task> {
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

/// Looks up a task's title. A teacher's own challenge gets one that's derived from its ID.
pub fn task_title(id: &str) -> String {
    if let Some(entry) = Entry::named(id) {
        return entry.title().to_string();
    }
    if let Some(Ok(set)) = AssignedSet::parse(id) {
        return set.title();
    }

    let Some(id) = Slug::new(id) else { return String::new() };
    Exercise::of(&id).map_or_else(|| id.as_heading(), Exercise::heading)
}

fn handed_in(rows: &[GradedSubmission]) -> Vec<Task> {
    let course = || {
        CHALLENGES
            .iter()
            .map(|challenge| challenge.id)
            .chain(EXERCISES.iter().map(|exercise| exercise.id))
    };
    let place = |id: &str| course().position(|known| known == id).unwrap_or(usize::MAX);
    let ids = rows.iter().map(|row| &*row.task).filter(|id| !id.is_empty());
    let ids: BTreeSet<(usize, &str)> = ids.map(|id| (place(id), id)).collect();
    let task = |(_, id): (usize, &str)| Task { id: id.to_string(), title: task_title(id) };
    ids.into_iter().take(MAX_TASKS).map(task).collect()
}

fn student(entry: &RosterEntry, graded: &[GradedSubmission], tasks: &[Task]) -> Student {
    let best: Vec<_> = tasks.iter().map(|task| best_submission(entry, graded, task)).collect();
    let counted = || best.iter().flatten().map(|(index, _)| &graded[*index]);
    let minutes = counted().filter_map(|submission| submission.minutes).map(u64::from);
    let is_other = |submission: &&GradedSubmission| {
        !submission.is_blank() && tasks.iter().all(|task| task.id != submission.task)
    };

    Student {
        name: entry.identity.name.clone(),
        passed: counted().filter(|submission| submission.passed()).count(),
        minutes: minutes.reduce(u64::saturating_add),
        hints: counted().filter_map(|submission| submission.hints).fold(0, usize::saturating_add),
        others: entry.work(graded).filter(is_other).count(),
        best,
    }
}

/// Prefers the better mark, then the higher score, and then the later submission.
fn best_submission(
    entry: &RosterEntry,
    graded: &[GradedSubmission],
    task: &Task,
) -> Option<(usize, Mark)> {
    let candidates = entry.submissions.iter().filter(|index| graded[**index].task == task.id);
    candidates.map(|&index| (index, Mark::of(&graded[index]))).min_by_key(|&(index, mark)| {
        let correct = graded[index].score().map(|score| score.correct);
        (mark, Reverse(correct), Reverse(index))
    })
}

/// Returns `None` if every student passed the task without help.
fn hard_task(
    task: usize,
    students: &[Student],
    graded: &[GradedSubmission],
    is_assigned: bool,
) -> Option<HardTask> {
    let best: Vec<(usize, Mark)> =
        students.iter().filter_map(|student| student.best[task]).collect();
    let marked = |marks: &[Mark]| -> Vec<usize> {
        best.iter().filter(|(_, mark)| marks.contains(mark)).map(|(index, _)| *index).collect()
    };
    let failed = marked(&[Mark::NotPassed]);
    let helped = marked(&[Mark::WithHints, Mark::AfterSolution]).len();

    // A task that few have handed in was probably not assigned.
    let was_due = is_assigned || best.len() * 2 >= students.len();
    let missing = if was_due { students.len() - best.len() } else { 0 };
    if failed.len() + missing + helped == 0 {
        return None;
    }

    let (mistake, examples) = match most_common_mistake(&failed, graded) {
        Some((mistake, examples)) => (Some((mistake.to_string(), examples.len())), examples),
        None => (None, marked(&[Mark::Passed, Mark::WithHints, Mark::AfterSolution])),
    };
    let example =
        examples.into_iter().min_by_key(|index| run_length(&graded[*index]).unwrap_or(usize::MAX));
    Some(HardTask { task, failed: failed.len(), missing, helped, mistake, example })
}

/// Returns the mistake along with the indexes of the submissions that made it.
fn most_common_mistake<'a>(
    failed: &[usize],
    graded: &'a [GradedSubmission],
) -> Option<(&'a str, Vec<usize>)> {
    let mut by_mistake: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for &index in failed {
        let Some(failure) = graded[index].failure() else { continue };
        let mistake = failure.mistake.as_ref().unwrap_or(&failure.reason);
        by_mistake.entry(mistake).or_default().push(index);
    }

    // In a tie, prefer a failed trial, because it teaches more than a program that can't run.
    by_mistake.into_iter().max_by_key(|(_, indexes)| {
        let has_trial = indexes.iter().any(|index| graded[*index].failed_trial().is_some());
        (indexes.len(), has_trial)
    })
}

fn run_length(submission: &GradedSubmission) -> Option<usize> {
    submission.actions().or_else(|| Some(submission.failed_trial()?.recording.actions.len()))
}
