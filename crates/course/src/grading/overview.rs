//! Summarizes a class's graded submissions by student, and finds the hardest tasks.
//!
//! An overview refers to each submission by its index in the list that it was built from.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::text::counts::counted;

use crate::catalog::{CHALLENGES, Entry};
use crate::course_file::CourseFile;
use crate::course_file::lesson::Slug;
use crate::exercises::{EXERCISES, Exercise};
use crate::grading::export::overview_as_csv;
use crate::grading::submissions::compat::{GradeRow, graded_from_rows};
use crate::grading::submissions::graded::GradedSubmission;
use crate::grading::submissions::roster::{RosterEntry, roster};
use crate::homework::practice::AssignedSet;
use crate::homework::{Assignment, Part};

/// Limits the table's width, because a submission can name any task and each task becomes a column.
const MAX_TASKS: usize = 60;

/// Each student's best result for each task, taken from submissions that are already graded.
///
/// A [`Gradebook`](crate::grading::gradebook::Gradebook) adds identities, points, and notes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Overview {
    /// The tasks in the assignment's order, or in the course's order if there's no assignment.
    pub tasks: Vec<Task>,
    /// The students, sorted by name.
    pub students: Vec<Student>,
    /// The tasks that someone didn't pass without help, starting with the most failed one.
    pub hurdles: Vec<HardTask>,
}

/// A challenge, exercise, or practice set that students hand in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    pub id: String,
    pub title: String,
}

/// One student's row in an [`Overview`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Student {
    /// The student's name or, if that's unknown, where their submission was found.
    pub name: String,
    /// For each task, the index and mark of the student's best submission, if there is one.
    pub best: Vec<Option<(usize, Mark)>>,
    pub passed: usize,
    /// The total time spent on the best submissions, or `None` if none of them reports a time.
    pub minutes: Option<u64>,
    pub hints: usize,
    /// The number of submissions that belong to none of the tasks, such as damaged links.
    pub others: usize,
}

/// How well a student did on a task. Better marks sort first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mark {
    Passed,
    WithHints,
    AfterSolution,
    NotPassed,
    /// The submission is unreadable, rejected, flagged, or missing, so it has no result.
    NotGraded,
}

/// A task that was hard for the class.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HardTask {
    /// The task's index in [`Overview::tasks`].
    pub task: usize,
    /// The number of students who didn't pass.
    pub failed: usize,
    /// The number of students who handed nothing in.
    pub missing: usize,
    /// The number of students who passed with a hint or after watching the solution.
    pub helped: usize,
    /// The most common reason for failing, and how many students share it.
    pub mistake: Option<(String, usize)>,
    /// The index of a submission to show the class. It's the shortest one with that mistake or, if
    /// nobody failed, the shortest one that passed.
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

    /// The label that's shown to the teacher and written to exported grades.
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
    /// Summarizes the counts for a class of this size, as in "Of 30 students: 9 didn't pass, 2
    /// handed nothing in."
    pub fn words(&self, students: usize) -> String {
        let counts = [
            (self.failed, "didn't pass"),
            (self.missing, "handed nothing in"),
            (self.helped, "needed a hint or the solution"),
        ];
        let phrases: Vec<String> = counts
            .iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, outcome)| format!("{count} {outcome}"))
            .collect();

        format!("Of {}: {}.", counted(students as u64, "student", "students"), phrases.join(", "))
    }
}

impl Overview {
    /// Summarizes `rows` for the assignment's tasks or, without an assignment, for every task that
    /// was handed in. This ignores the rows' cells, because they can't be interpreted without the
    /// headers that a [`Gradebook`](crate::grading::gradebook::Gradebook) is given.
    pub fn of(rows: &[GradeRow], assignment: Option<&Assignment>) -> Self {
        let graded = graded_from_rows(rows);
        Self::of_roster(&roster(&graded, &[]), &graded, assignment)
    }

    /// Like [`Self::of`], for submissions that `roster` has already grouped by student.
    pub(super) fn of_roster(
        roster: &[RosterEntry],
        graded: &[GradedSubmission],
        assignment: Option<&Assignment>,
    ) -> Self {
        let tasks = assignment.map_or_else(|| submitted_tasks(graded), assigned_tasks);
        let students: Vec<Student> =
            roster.iter().map(|entry| summarize_student(entry, graded, &tasks)).collect();

        let is_assigned = assignment.is_some();
        let mut hard_tasks: Vec<HardTask> = (0..tasks.len())
            .filter_map(|task| as_hard_task(task, &students, graded, is_assigned))
            .collect();
        hard_tasks.sort_by_key(|task| Reverse((task.failed, task.missing, task.helped)));

        Self { tasks, students, hurdles: hard_tasks }
    }

    /// Writes the overview as CSV, with one row for each student.
    pub fn to_csv(&self, delimiter: Option<char>) -> String {
        overview_as_csv(self, delimiter)
    }
}

/// Lists the parts of an assignment that students hand in, which excludes its lessons.
pub fn assigned_tasks(assignment: &Assignment) -> Vec<Task> {
    let mut seen_ids = BTreeSet::new();
    let tasks = assignment.parts.iter().filter_map(task_for_part);
    tasks.filter(|task| seen_ids.insert(task.id.clone())).collect()
}

/// Returns `None` for a part with nothing to hand in, such as a lesson.
fn task_for_part(part: &Part) -> Option<Task> {
    if let Some(exercise) = part.stage() {
        return Some(Task { id: exercise.id.to_string(), title: exercise.heading() });
    }
    if let Ok(CourseFile::Challenge(challenge)) = part.file() {
        let title = challenge.heading.title.clone();
        return Some(Task { id: challenge.id().to_string(), title });
    }

    let set = AssignedSet::from_part(part)?;
    Some(Task { id: set.id().to_string(), title: set.title() })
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

/// Lists the tasks that anyone handed in. The course's challenges and exercises come first, in
/// their usual order, followed by any other tasks in the order of their IDs.
fn submitted_tasks(graded: &[GradedSubmission]) -> Vec<Task> {
    let sorted_ids: BTreeSet<(usize, &str)> = graded
        .iter()
        .map(|submission| submission.task.as_str())
        .filter(|id| !id.is_empty())
        .map(|id| (position_in_course(id).unwrap_or(usize::MAX), id))
        .collect();

    sorted_ids
        .into_iter()
        .take(MAX_TASKS)
        .map(|(_, id)| Task { id: id.to_string(), title: task_title(id) })
        .collect()
}

fn position_in_course(task_id: &str) -> Option<usize> {
    let challenge_ids = CHALLENGES.iter().map(|challenge| challenge.id);
    let exercise_ids = EXERCISES.iter().map(|exercise| exercise.id);
    challenge_ids.chain(exercise_ids).position(|id| id == task_id)
}

/// Builds a student's row. Only their best submission for each task counts toward the totals.
fn summarize_student(entry: &RosterEntry, graded: &[GradedSubmission], tasks: &[Task]) -> Student {
    let best: Vec<_> = tasks.iter().map(|task| best_submission(entry, graded, task)).collect();
    let best_work = || best.iter().flatten().map(|(index, _)| &graded[*index]);

    let passed = best_work().filter(|submission| submission.passed()).count();

    // The student's browser reports these numbers, so they could be large enough to overflow.
    let minutes = best_work()
        .filter_map(|submission| submission.minutes)
        .map(u64::from)
        .reduce(u64::saturating_add);
    let hints =
        best_work().filter_map(|submission| submission.hints).fold(0, usize::saturating_add);

    let matches_no_task = |submission: &&GradedSubmission| {
        !submission.is_blank() && tasks.iter().all(|task| task.id != submission.task)
    };
    let others = entry.submissions_in(graded).filter(matches_no_task).count();

    Student { name: entry.identity.name.clone(), best, passed, minutes, hints, others }
}

/// Returns the index and mark of the submission that counts for `task`. This prefers the better
/// mark, then the higher score, and then the later submission.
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

/// Describes the class's trouble with the task at index `task`, or returns `None` if nobody failed
/// it, skipped it, or needed help.
fn as_hard_task(
    task: usize,
    students: &[Student],
    graded: &[GradedSubmission],
    is_assigned: bool,
) -> Option<HardTask> {
    let best: Vec<(usize, Mark)> =
        students.iter().filter_map(|student| student.best[task]).collect();
    let submissions_marked = |marks: &[Mark]| -> Vec<usize> {
        best.iter().filter(|(_, mark)| marks.contains(mark)).map(|(index, _)| *index).collect()
    };
    let failed = submissions_marked(&[Mark::NotPassed]);
    let helped = submissions_marked(&[Mark::WithHints, Mark::AfterSolution]).len();

    // Without an assignment, a task that less than half the class handed in probably wasn't due.
    let was_due = is_assigned || best.len() * 2 >= students.len();
    let missing = if was_due { students.len() - best.len() } else { 0 };
    if failed.len() + missing + helped == 0 {
        return None;
    }

    let (mistake, examples) = match most_common_mistake(&failed, graded) {
        Some((mistake, examples)) => (Some((mistake.to_string(), examples.len())), examples),
        None => (None, submissions_marked(&[Mark::Passed, Mark::WithHints, Mark::AfterSolution])),
    };
    let example =
        examples.into_iter().min_by_key(|index| run_length(&graded[*index]).unwrap_or(usize::MAX));
    Some(HardTask { task, failed: failed.len(), missing, helped, mistake, example })
}

/// Returns the most common mistake among the `failed` submissions, along with the indexes of the
/// ones that made it.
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

/// Counts the actions in a challenge's run, or in the trial that a program failed.
fn run_length(submission: &GradedSubmission) -> Option<usize> {
    submission.actions().or_else(|| Some(submission.failed_trial()?.recording.actions.len()))
}
