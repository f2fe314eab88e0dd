//! Remembers the points that the teacher set in each gradebook.
//!
//! Only typing in a gradebook changes its points. One that's new to this browser starts with a copy
//! of the points from the most closely related gradebook, so that the teacher can add the assignment
//! later, edit it, or leave it out without having to type them again.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use kvorum_course::Assignment;
use kvorum_grading::{Points, Submissions, assigned_tasks};
use serde::{Deserialize, Serialize};

/// The text in the points fields that the teacher has edited, by task ID.
pub(super) type PointTexts = BTreeMap<String, String>;

/// Tells gradebooks apart without using anything about the students.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct GradebookKey {
    /// The assignment's title, or `None` if the teacher hasn't added the assignment.
    title: Option<String>,
    task_ids: BTreeSet<String>,
}

impl GradebookKey {
    pub(super) fn new(assignment: Option<&Assignment>, collected: &Submissions) -> Self {
        let task_ids = match assignment {
            Some(assignment) => {
                assigned_tasks(assignment).into_iter().map(|task| task.id).collect()
            }
            None => {
                let answers = collected.answers.iter().filter_map(|it| it.answer.as_ref().ok());
                answers.map(|answer| answer.challenge.to_string()).collect()
            }
        };
        Self { title: assignment.map(|assignment| assignment.title.clone()), task_ids }
    }

    pub(super) fn has_assignment(&self) -> bool {
        self.title.is_some()
    }

    /// Whether this is still the gradebook that had the `earlier` key. If that had no assignment,
    /// adding one or adding submissions changes the key.
    pub(super) fn continues(&self, earlier: &Self) -> bool {
        self == earlier || !earlier.has_assignment()
    }

    /// Whether this gradebook may start with the points of `other`. Two different assignments that
    /// merely share a task have nothing to do with each other.
    fn is_related_to(&self, other: &Self) -> bool {
        if self.task_ids.is_disjoint(&other.task_ids) {
            return false;
        }
        if !self.has_assignment() {
            return true;
        }
        if other.has_assignment() {
            self.task_ids == other.task_ids || self.has_same_title(other)
        } else {
            other.task_ids.is_subset(&self.task_ids)
        }
    }

    fn has_same_title(&self, other: &Self) -> bool {
        self.title == other.title && self.title.as_ref().is_some_and(|title| !title.is_empty())
    }
}

/// Each gradebook's points, ending with the ones that were saved most recently.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct SavedPoints(Vec<(GradebookKey, PointTexts)>);

impl SavedPoints {
    /// Converts the points of version 0.8.0, which are keyed by an assignment's task IDs, separated
    /// by spaces. The empty key has each task's latest points.
    pub(super) fn migrate(&mut self, old_points: BTreeMap<String, PointTexts>) {
        for (task_ids, points) in old_points {
            let key = if task_ids.is_empty() {
                GradebookKey { title: None, task_ids: points.keys().cloned().collect() }
            } else {
                let task_ids = task_ids.split(' ').map(str::to_string).collect();
                GradebookKey { title: Some(String::new()), task_ids }
            };
            self.0.push((key, points));
        }
    }

    /// Returns the gradebook's own points, or else those of the closest related one.
    pub(super) fn get(&self, key: &GradebookKey) -> PointTexts {
        let closeness = |other: &GradebookKey| {
            let shared_tasks = key.task_ids.intersection(&other.task_ids).count();
            let other_tasks = other.task_ids.len() - shared_tasks;

            // An assignment with another title is more likely to be from another week than one
            // whose title we don't know.
            let has_other_title = other.title.as_ref().is_some_and(|title| !title.is_empty());
            let is_same = key == other;
            (
                is_same,
                key.has_same_title(other),
                shared_tasks,
                Reverse(other_tasks),
                !has_other_title,
            )
        };

        // Of several equal items, `max_by_key` returns the last, which is the most recent.
        let related = self.0.iter().filter(|(other, _)| key.is_related_to(other));
        let closest = related.max_by_key(|(other, _)| closeness(other));

        let mut points = closest.map(|(_, points)| points.clone()).unwrap_or_default();
        points.retain(|task_id, _| key.task_ids.contains(task_id));
        points
    }

    /// Gives the gradebook its own copy of its points, with the `typed` ones applied. A field that
    /// doesn't hold a valid number keeps its last saved value.
    pub(super) fn save(&mut self, key: &GradebookKey, typed: &PointTexts) {
        let mut points = self.get(key);
        for (task_id, text) in typed {
            if key.task_ids.contains(task_id) && text.parse::<Points>().is_ok() {
                points.insert(task_id.clone(), text.clone());
            }
        }

        // Without an assignment, the key changes with each new task, so copies would pile up.
        if !points.is_empty() && (key.has_assignment() || !typed.is_empty()) {
            self.0.retain(|(other, _)| other != key);
            self.0.push((key.clone(), points));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(title: Option<&str>, task_ids: &str) -> GradebookKey {
        let task_ids = task_ids.split(' ').map(str::to_string).collect();
        GradebookKey { title: title.map(str::to_string), task_ids }
    }

    /// Parses a list such as `a=40 b=60`.
    fn points(list: &str) -> PointTexts {
        let pairs = list.split(' ').filter_map(|item| item.split_once('='));
        pairs.map(|(task_id, text)| (task_id.to_string(), text.to_string())).collect()
    }

    #[test]
    fn an_invalid_number_does_not_replace_the_saved_one() {
        let week_3 = key(Some("Week 3"), "a b");
        let mut saved = SavedPoints::default();

        saved.save(&week_3, &points("a=40"));
        saved.save(&week_3, &points("a=many b=2,5"));

        assert_eq!(saved.get(&week_3), points("a=40 b=2,5"));
    }

    #[test]
    fn points_that_were_set_without_the_assignment_apply_once_it_is_added() {
        let mut saved = SavedPoints::default();

        saved.save(&key(None, "a b"), &points("a=40 b=60"));

        // Nobody handed in the assignment's third task.
        assert_eq!(saved.get(&key(Some("Week 3"), "a b c")), points("a=40 b=60"));
    }

    #[test]
    fn two_weeks_that_share_tasks_keep_their_own_points() {
        for (week_3, week_4) in [
            (key(Some("Week 3"), "a b"), key(Some("Week 4"), "a c")),
            (key(Some("Week 3"), "a b"), key(Some("Week 4"), "a b")),
            (key(Some("Week 3"), "a b"), key(None, "a b")),
            (key(None, "a b"), key(None, "a c")),
        ] {
            let mut saved = SavedPoints::default();

            saved.save(&week_3, &points("a=40"));
            saved.save(&week_4, &points("a=5"));

            assert_eq!([saved.get(&week_3), saved.get(&week_4)], [points("a=40"), points("a=5")]);
        }
    }

    #[test]
    fn an_assignment_keeps_the_points_that_it_started_with() {
        let week_3 = key(Some("Week 3"), "a b");
        let mut saved = SavedPoints::default();
        saved.save(&key(None, "a b"), &points("a=40"));

        saved.save(&week_3, &points(""));
        saved.save(&key(None, "a b"), &points("a=5"));

        assert_eq!(saved.get(&week_3), points("a=40"));
    }

    #[test]
    fn an_edited_assignment_keeps_its_points_but_another_one_does_not_get_them() {
        let mut saved = SavedPoints::default();

        saved.save(&key(Some("Week 3"), "a b"), &points("a=40 b=60"));

        assert_eq!(saved.get(&key(Some("Week three"), "a b")), points("a=40 b=60"));
        assert_eq!(saved.get(&key(Some("Week 3"), "a c")), points("a=40"));
        assert_eq!(saved.get(&key(None, "b")), points("b=60"));
        assert_eq!(saved.get(&key(Some("Week 4"), "a c")), points(""));
    }

    #[test]
    fn each_assignment_from_version_0_8_0_keeps_its_own_points() {
        let old_points = [("", "a=5 b=60 c=7"), ("a b", "a=40 b=60"), ("a c", "a=5 c=7")];
        let mut saved = SavedPoints::default();

        saved.migrate(old_points.map(|(ids, list)| (ids.to_string(), points(list))).into());

        assert_eq!(saved.get(&key(Some("Week 3"), "a b")), points("a=40 b=60"));
        assert_eq!(saved.get(&key(Some("Week 4"), "a c")), points("a=5 c=7"));
        assert_eq!(saved.get(&key(None, "a b c")), points("a=5 b=60 c=7"));
        assert_eq!(saved.get(&key(Some("Week 5"), "a d")), points(""));
    }
}
