//! The teacher's decisions, which the browser keeps for the next time that they grade.
//!
//! Students' names and work are never stored. An accepted submission is recognized by its
//! fingerprint when the teacher adds the same files again.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_course::{GradedSubmission, Points, Task};
use serde::{Deserialize, Serialize};

use crate::ui::stored_value::StorageSpec;

pub(super) const DECISIONS: StorageSpec<Decisions> = StorageSpec {
    storage_key: "kvorum-grading",
    to_text: Decisions::to_text,
    parse: Decisions::parse,
    read_failure: "Your saved point values and accepted submissions couldn't be read and have been \
        set aside. Check them before you export the grades.",
    save_failure: "Browser storage is full or unavailable. You'll lose your point values and \
        accepted submissions when you close this page.",
};

/// The [`assignment_key`] of a gradebook without an assignment, which uses each task's latest
/// points.
const NO_ASSIGNMENT: &str = "";

/// The text in the points fields that the teacher has edited, by task ID.
pub(super) type PointTexts = BTreeMap<String, String>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Decisions {
    /// The points for each assignment, by its [`assignment_key`].
    points: BTreeMap<String, PointTexts>,
    /// The fingerprints of the flagged submissions that should count.
    accepted: BTreeSet<String>,
    pub(super) decimal_comma: bool,
}

/// Identifies an assignment by its tasks, so that it keeps its points if the teacher changes the
/// title or the deadline.
pub(super) fn assignment_key(tasks: &[Task]) -> String {
    let ids: BTreeSet<&str> = tasks.iter().map(|task| task.id.as_str()).collect();
    Vec::from_iter(ids).join(" ")
}

impl Decisions {
    pub(super) fn points(&self, assignment_key: &str) -> PointTexts {
        self.points.get(assignment_key).cloned().unwrap_or_default()
    }

    /// Remembers the typed points for an assignment. A field that doesn't hold a valid number keeps
    /// its last saved value.
    pub(super) fn save_points(&mut self, assignment_key: &str, typed: &PointTexts) {
        for (task_id, text) in typed {
            if text.parse::<Points>().is_err() {
                continue;
            }

            // Next time, the teacher may add the submissions without the assignment.
            for key in [assignment_key, NO_ASSIGNMENT] {
                let saved = self.points.entry(key.to_string()).or_default();
                saved.insert(task_id.clone(), text.clone());
            }
        }
    }

    pub(super) fn set_accepted(&mut self, fingerprint: &str, is_accepted: bool) {
        if is_accepted {
            self.accepted.insert(fingerprint.to_string());
        } else {
            self.accepted.remove(fingerprint);
        }
    }

    /// Returns a copy of the grades in which the accepted submissions count. The originals stay
    /// flagged, so that the teacher can undo an acceptance.
    pub(super) fn with_acceptances(&self, graded: &[GradedSubmission]) -> Vec<GradedSubmission> {
        let mut graded = graded.to_vec();
        for submission in &mut graded {
            if submission.can_be_accepted() && self.accepted.contains(&submission.fingerprint()) {
                submission.accept();
            }
        }
        graded
    }

    fn to_text(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok()
    }
}

#[cfg(test)]
mod tests {
    use kvorum_course::{AssignedSet, PracticeSubmission, SubmissionGrader, Submissions};
    use kvorum_practice::Kind;

    use super::*;

    fn reload(decisions: &Decisions) -> Decisions {
        Decisions::parse(&decisions.to_text()).unwrap()
    }

    fn typed(text: &str) -> PointTexts {
        PointTexts::from([("quiet-election".to_string(), text.to_string())])
    }

    /// Grades a practice set in the name of "Sparky", which is flagged in anyone else's file.
    fn flagged(file: &str, attempt: u32) -> GradedSubmission {
        let set = AssignedSet::new(Kind::Vote.into(), 1, "Week 3").unwrap();
        let work = PracticeSubmission::for_attempt(set, "Sparky", attempt, Vec::new());
        let mut class = Submissions::default();
        class.add(file, format!("#{}", work.to_answer().to_fragment()).as_bytes());

        let graded = SubmissionGrader::default().begin(&class.answers[0]).finish();
        assert!(graded.can_be_accepted(), "{graded:?}");
        graded
    }

    #[test]
    fn each_assignment_keeps_its_last_valid_points() {
        let mut decisions = Decisions::default();
        decisions.save_points("week 3", &typed("40"));
        decisions.save_points("week 3", &typed("many"));
        decisions.save_points("week 4", &typed("2,5"));

        let reloaded = reload(&decisions);

        assert_eq!(reloaded.points("week 3"), typed("40"));
        assert_eq!(reloaded.points("week 4"), typed("2,5"));
        assert_eq!(reloaded.points("week 5"), PointTexts::new());
    }

    #[test]
    fn without_an_assignment_a_task_has_its_latest_points() {
        let mut decisions = Decisions::default();
        decisions.save_points("week 3", &typed("40"));
        decisions.save_points("week 4", &typed("2,5"));

        assert_eq!(reload(&decisions).points(&assignment_key(&[])), typed("2,5"));
    }

    #[test]
    fn an_acceptance_applies_only_to_the_same_work_from_the_same_student() {
        let mut decisions = Decisions::default();
        decisions.set_accepted(&flagged("monday/liben_12_902_a.txt", 1).fingerprint(), true);

        // The same work in another folder, another attempt, and another student's file.
        let graded = reload(&decisions).with_acceptances(&[
            flagged("friday/liben_12_902_a.txt", 1),
            flagged("friday/liben_12_903_a.txt", 2),
            flagged("friday/liben_13_904_a.txt", 1),
        ]);

        let accepted: Vec<_> = graded.iter().map(GradedSubmission::is_accepted).collect();
        assert_eq!(accepted, [true, false, false]);
    }

    #[test]
    fn no_name_is_stored() {
        let mut decisions = Decisions::default();

        decisions.set_accepted(&flagged("liben_12_902_a.txt", 1).fingerprint(), true);

        let text = decisions.to_text();
        assert!(!text.contains("liben") && !text.contains("Sparky"), "{text}");
    }
}
