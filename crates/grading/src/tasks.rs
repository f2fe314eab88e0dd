//! Lists the tasks that a gradebook has a column for.

use std::collections::BTreeSet;

use kvorum_course::{
    AssignedSet, Assignment, CHALLENGES, CourseFile, EXERCISES, Entry, Exercise, Part, Slug,
};

use crate::submissions::graded::GradedSubmission;

/// A challenge, exercise, or practice set that students hand in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    pub id: String,
    pub title: String,
}

impl Task {
    /// The name of the task's CSV column and of its Gradescope test.
    pub(super) fn exported_title(&self) -> String {
        let exercise = EXERCISES.iter().find(|exercise| exercise.id == self.id);
        exercise.map_or_else(|| self.title.clone(), Exercise::stable_heading)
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
    if let Some(exercise) = part.exercise() {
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
pub(super) fn submitted_tasks(graded: &[GradedSubmission]) -> Vec<Task> {
    let sorted_ids: BTreeSet<(usize, &str)> = graded
        .iter()
        .map(|submission| submission.task.as_str())
        .filter(|id| !id.is_empty())
        .map(|id| (position_in_course(id).unwrap_or(usize::MAX), id))
        .collect();

    sorted_ids
        .into_iter()
        .map(|(_, id)| Task { id: id.to_string(), title: task_title(id) })
        .collect()
}

fn position_in_course(task_id: &str) -> Option<usize> {
    let challenge_ids = CHALLENGES.iter().map(|challenge| challenge.id);
    let exercise_ids = EXERCISES.iter().map(|exercise| exercise.id);
    challenge_ids.chain(exercise_ids).position(|id| id == task_id)
}
