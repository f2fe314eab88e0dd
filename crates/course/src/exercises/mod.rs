//! The eight exercises of *Build it*, in which a student writes Raft. URLs and file formats call
//! them "stages," and `docs/learn/build-it.md` describes them.
//!
//! An [`Exercise`] consists of a program with gaps and a scenario of faults that targets those
//! gaps. `table.rs` lists the exercises, `versions.rs` derives their starter code and solutions,
//! and `scenarios.rs` defines their scenarios, which `runner.rs` runs.
//!
//! An [`ExerciseProgram`] puts a student's program through many short trials of the scenario and
//! returns a [`Verdict`]. If it fails, `clues/` guesses why. `similarity.rs` compares programs.
//!
//! # Changing an exercise
//!
//! All of the starter code and solutions are generated from the three programs in
//! `content/programs/stages/`, using the `//#` markers that `versions.rs` explains. Version `9`
//! must be identical to `content/programs/raft.js`. Kvorum works out which lines a student changed
//! by comparing their program with the starter code that they began with, so if you move code from
//! one exercise to another, keep its original range in the marker.
//!
//! Changing a scenario can change the verdict on existing submissions, so always add new faults
//! after the existing ones. Then run `cargo xtask mutations stages` to check the grading.
//!
//! # Adding an exercise
//!
//! 1. Add the starter code and solution to a program in `content/programs/stages/`.
//! 2. Describe the exercise in `EXERCISES` in `table.rs`.
//! 3. In `scenarios.rs`, choose the faults that its tests will inject.
//! 4. Add a script to `EXERCISE_SCRIPTS` in this crate's `thumbnails.rs`. Kvorum runs this script
//!    to create the exercise's thumbnail.

mod clues;
mod runner;
mod scenarios;
mod similarity;
mod table;
mod verdict;
mod versions;

use crate::course_file::lesson::Slug;
use crate::exercises::scenarios::ExerciseScenario;

pub use crate::exercises::clues::Clue;
pub use similarity::CodeFingerprint;
pub use table::EXERCISES;
pub use verdict::{
    ExerciseFailure, ExerciseProgram, KILL_TIMEOUT, TIME_LIMIT, TRIALS_PER_EXERCISE, Verdict,
};

/// The exercises before this one build a single-node store and a primary with a backup.
const FIRST_RAFT_EXERCISE: usize = 3;

/// An exercise on the way from a single-node store to Raft.
#[derive(Debug)]
pub struct Exercise {
    /// The exercise's position in the course, starting at 1.
    pub number: usize,
    pub id: &'static str,
    pub title: &'static str,
    /// A sentence that says what the starter code lacks.
    pub missing: &'static str,
    /// A description of the faults in its trials.
    pub scenario_description: &'static str,
    /// The hints, from the gentlest to the most revealing.
    pub hints: [&'static str; 3],
    /// The main point that the student should take away.
    pub remember: &'static str,
    /// The estimated time for someone who knows JavaScript and has taken the relevant lessons.
    pub minutes: usize,
    /// `easy`, `medium`, or `hard`.
    pub difficulty: &'static str,
    /// The explanation of a final trial that no solution survives, if the exercise has one. See
    /// [`ExerciseProgram::epilogue`].
    pub epilogue: Option<&'static str>,
    /// The marked-up source that contains every version of the program.
    source: &'static str,
    scenario: ExerciseScenario,
}

impl PartialEq for Exercise {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

impl Eq for Exercise {}

impl Exercise {
    /// Looks up an exercise by its ID or number.
    pub fn named(name: &str) -> Option<&'static Self> {
        EXERCISES.iter().find(|exercise| exercise.id == name || name.parse() == Ok(exercise.number))
    }

    /// Looks up an exercise by the ID that's used in progress, assignments, and submissions.
    pub fn of(id: &Slug) -> Option<&'static Self> {
        EXERCISES.iter().find(|exercise| exercise.id == id.as_str())
    }

    /// The exercise's ID as a [`Slug`].
    ///
    /// # Panics
    ///
    /// Panics if the ID is invalid, which a test rules out for every exercise.
    pub fn slug(&self) -> Slug {
        Slug::new(self.id).expect("the id of a stage")
    }

    /// The heading that students see, such as `Exercise 3: Elect a leader`.
    pub fn heading(&self) -> String {
        format!("Exercise {}: {}", self.number, self.title)
    }

    /// A heading such as `Stage 3: Elect a leader`. This form must not change, because it's part of
    /// the hashed programs and it names the exercise in exported grades.
    pub fn stable_heading(&self) -> String {
        format!("Stage {}: {}", self.number, self.title)
    }

    /// The exercise after this one, or `None` for the last one.
    pub fn next(&self) -> Option<&'static Self> {
        // Numbers start at 1, so this exercise's number is the next one's index.
        EXERCISES.get(self.number)
    }

    /// The size of the cluster on which a student tries the program by hand.
    pub fn nodes(&self) -> u32 {
        self.scenario.cluster_sizes[0]
    }

    /// The starter code, which has this exercise's gaps and none of the later exercises' code.
    pub fn start(&self) -> String {
        self.program(false)
    }

    /// The starter code with its gaps filled in.
    pub fn solution(&self) -> String {
        self.program(true)
    }

    /// Extracts the starter code or the solution, and puts the heading above it.
    fn program(&self, is_solved: bool) -> String {
        let text = versions::version(self.source, (self.number, is_solved));
        format!("// {}. Fill in the gaps marked TODO.\n//\n{text}", self.stable_heading())
    }

    /// Whether a program is a copy of the app's example `raft.js`, which would pass any of the
    /// exercises about Raft.
    pub fn is_example_program(&self, program: &str) -> bool {
        if self.number < FIRST_RAFT_EXERCISE {
            return false;
        }

        // The example is the version that follows the last exercise.
        let example = versions::version(self.source, (EXERCISES.len() + 1, false));
        CodeFingerprint::of(program) == CodeFingerprint::of(&example)
    }

    /// Counts the lines of the starter code that were added, replaced, or removed, ignoring
    /// comments and spacing. The student may have begun with the first edition of that code, so
    /// this compares the program with whichever edition is closer.
    pub fn lines_changed(&self, program: &str) -> usize {
        let first_edition = versions::first_edition(self.source, self.number);
        let from_current = similarity::lines_changed(&self.start(), program);
        let from_first = similarity::lines_changed(&first_edition, program);
        from_current.min(from_first)
    }
}
