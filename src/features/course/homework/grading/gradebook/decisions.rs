//! The teacher's decisions, which the browser keeps for the next time that they grade.
//!
//! Students' names and work are never stored. An accepted submission is recognized by its
//! fingerprint when the teacher adds the same files again.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_grading::GradedSubmission;
use serde::{Deserialize, Serialize};

use super::saved_points::{PointTexts, SavedPoints};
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

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Decisions {
    #[serde(default, rename = "gradebooks")]
    pub(super) points: SavedPoints,
    /// The points as version 0.8.0 stored them. Parsing moves them to `points`.
    #[serde(default, rename = "points", skip_serializing)]
    old_points: BTreeMap<String, PointTexts>,
    /// The fingerprints of the flagged submissions that should count.
    accepted: BTreeSet<String>,
    pub(super) decimal_comma: bool,
}

impl Decisions {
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
        let mut decisions: Self = serde_json::from_str(text).ok()?;
        decisions.points.migrate(std::mem::take(&mut decisions.old_points));
        Some(decisions)
    }
}

#[cfg(test)]
mod tests {
    use kvorum_course::{AssignedSet, Assignment, Part, PracticeSubmission, Slug};
    use kvorum_grading::{SubmissionGrader, Submissions};
    use kvorum_practice::Kind;

    use super::super::saved_points::GradebookKey;
    use super::*;

    fn reload(decisions: &Decisions) -> Decisions {
        Decisions::parse(&decisions.to_text()).unwrap()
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
    fn the_decisions_of_version_0_8_0_survive_being_read_and_saved() {
        let stored = r#"{"points":{"":{"build-store":"10","quiet-election":"2.5"},
            "build-store quiet-election":{"build-store":"10","quiet-election":"2.5"}},
            "accepted":["0123456789abcdef"],"decimal_comma":true}"#;
        let parts = ["quiet-election", "build-store"].map(|id| Part::Known(Slug::new(id).unwrap()));
        let assignment = Assignment { parts: parts.into(), ..Assignment::default() };

        let decisions = reload(&Decisions::parse(stored).unwrap());

        let key = GradebookKey::new(Some(&assignment), &Submissions::default());
        assert_eq!(Vec::from_iter(decisions.points.get(&key).into_values()), ["10", "2.5"]);
        assert!(decisions.accepted.contains("0123456789abcdef") && decisions.decimal_comma);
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
