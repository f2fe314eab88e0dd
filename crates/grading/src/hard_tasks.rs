//! Finds the tasks that were hardest for a class.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use kvorum_determinism::text::counts::counted;

use crate::student::{Mark, Student};
use crate::submissions::graded::GradedSubmission;

/// A task that was hard for the class.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HardTask {
    /// The task's index in [`Gradebook::tasks`](crate::Gradebook::tasks).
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

/// Lists the tasks that someone didn't pass without help, starting with the most failed one.
pub(super) fn hard_tasks(
    task_count: usize,
    students: &[Student],
    graded: &[GradedSubmission],
    is_assigned: bool,
) -> Vec<HardTask> {
    let mut hard_tasks: Vec<HardTask> = (0..task_count)
        .filter_map(|task| as_hard_task(task, students, graded, is_assigned))
        .collect();
    hard_tasks.sort_by_key(|task| Reverse((task.failed, task.missing, task.helped)));
    hard_tasks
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
