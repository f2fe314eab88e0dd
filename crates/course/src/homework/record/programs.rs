//! A student's programs for the exercises.

use kvorum_script::examples::EXAMPLES;
use kvorum_sim::program::Source;
use serde::{Deserialize, Serialize};

use crate::exercises::{Exercise, ExerciseProgram};
use crate::homework::SubmittedWork;
use crate::homework::record::{Record, help_count, is_default};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SavedProgram {
    /// The text in the editor, or `None` if the student hasn't changed the starter code.
    pub(super) text: Option<String>,
    /// Texts that were replaced without being edited, such as another tab's. The oldest is first.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(super) other_versions: Vec<String>,
    /// The digests of the versions that have passed the tests.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(super) passed: Vec<u64>,
}

impl SavedProgram {
    /// Puts the text of `other` in the editor, and keeps every version that either side has.
    pub(super) fn merge(&mut self, other: &Self) {
        let newest = other.text.clone().or_else(|| self.text.clone());
        let replaced = std::mem::replace(&mut self.text, newest);

        for text in other.other_versions.iter().cloned().chain(replaced) {
            if self.text.as_ref() != Some(&text) && !self.other_versions.contains(&text) {
                self.other_versions.push(text);
            }
        }
        other.passed.iter().for_each(|digest| self.add_pass(*digest));
    }

    fn add_pass(&mut self, digest: u64) {
        if !self.passed.contains(&digest) {
            self.passed.push(digest);
        }
    }
}

impl Record {
    /// The student's program for an exercise, unless they haven't changed the starter code.
    pub fn program(&self, exercise: &Exercise) -> Option<&str> {
        self.programs.get(&exercise.slug())?.text.as_deref()
    }

    /// Whether this text is one of the versions that the student has kept for any exercise. An
    /// example is everyone's, even if they pasted it into an exercise.
    pub fn has_program(&self, text: &str) -> bool {
        if EXAMPLES.iter().any(|example| example.text == text) {
            return false;
        }

        let digest = Source::new(text).digest().0;
        self.programs.values().any(|saved| {
            let mut versions = saved.text.iter().chain(&saved.other_versions);
            saved.passed.contains(&digest) || versions.any(|version| version == text)
        })
    }

    pub fn save_program(&mut self, exercise: &Exercise, text: &str) {
        self.programs.or_default(exercise.slug()).text = Some(text.to_string());
    }

    /// The versions of a program that have been set aside, oldest first.
    pub fn other_versions(&self, exercise: &Exercise) -> &[String] {
        self.programs.get(&exercise.slug()).map_or(&[], |program| &program.other_versions)
    }

    pub fn set_other_versions(&mut self, exercise: &Exercise, versions: &[String]) {
        self.programs.or_default(exercise.slug()).other_versions = versions.to_vec();
    }

    /// Whether this exact version of a program has passed its exercise's tests.
    pub fn has_passed(&self, program: &ExerciseProgram) -> bool {
        let saved = self.programs.get(&program.exercise.slug());
        saved.is_some_and(|saved| saved.passed.contains(&program.source.digest().0))
    }

    /// Makes this the program to hand in for its exercise. Once the student has passed, only
    /// another program that has passed can take its place.
    pub fn submit_program(&mut self, program: &ExerciseProgram) {
        let exercise = program.exercise.slug();
        let has_points_to_lose =
            self.progress.challenges.contains_key(&exercise) && self.has_submission(&exercise);
        if self.has_passed(program) || !has_points_to_lose {
            self.replace_submission(program);
        }
    }

    /// Records that a program has passed the tests, and makes it the one to hand in.
    pub fn pass_exercise(&mut self, program: &ExerciseProgram) {
        let submission = self.replace_submission(program);
        let lines_changed = program.exercise.lines_changed(program.source.text());
        self.progress.built(&submission.challenge, lines_changed, help_count(&submission));
        self.programs.or_default(submission.challenge).add_pass(program.source.digest().0);
    }

    fn replace_submission(&mut self, program: &ExerciseProgram) -> SubmittedWork {
        // After a pass, viewing the solution isn't recorded, but handing it in unchanged is.
        let is_passed = self.progress.challenges.contains_key(&program.exercise.slug());
        let watched = is_passed && program.source.text() == program.exercise.solution();

        let submission =
            self.with_effort(SubmittedWork { watched, ..SubmittedWork::for_exercise(program) });
        self.solutions.replace(&submission);
        submission
    }
}
