//! *Build it*: eight exercises ("stages" in URLs and file formats) in which a student writes Raft.
//! `docs/learn/build-it.md` describes them.
//!
//! An [`Exercise`] has a program with gaps (`versions.rs` derives it and its solution from one
//! source), and a scenario of faults that targets those gaps (`scenarios.rs`, played by
//! `runner.rs`). An [`ExerciseProgram`] runs a student's program through short trials of that
//! scenario and gives a [`Verdict`]. `similarity.rs` compares programs.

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
pub(super) use similarity::CodeFingerprint;
pub use table::EXERCISES;
pub use verdict::{
    ExerciseFailure, ExerciseProgram, KILL_TIMEOUT, TIME_LIMIT, TRIALS_PER_EXERCISE, Verdict,
};

/// An exercise on the way from a single-node store to Raft.
#[derive(Debug)]
pub struct Exercise {
    /// From 1.
    pub number: usize,
    pub id: &'static str,
    pub title: &'static str,
    /// A sentence that says what the starter code lacks.
    pub missing: &'static str,
    /// A description of the faults in its trials.
    pub storms: &'static str,
    /// From weak to strong.
    pub hints: [&'static str; 3],
    pub remember: &'static str,
    /// An estimate, for somebody who knows JavaScript and has taken the relevant lessons.
    pub minutes: usize,
    /// `easy`, `medium` or `hard`.
    pub difficulty: &'static str,
    /// If the exercise ends with a trial that no solution survives ([`ExerciseProgram::epilogue`]),
    /// its explanation.
    pub epilogue: Option<&'static str>,
    /// All versions of its program.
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
    /// The exercise with this id or number.
    pub fn named(name: &str) -> Option<&'static Self> {
        EXERCISES.iter().find(|exercise| exercise.id == name || name.parse() == Ok(exercise.number))
    }

    /// The exercise with this id, as used in progress, assignments and answers.
    pub fn of(id: &Slug) -> Option<&'static Self> {
        EXERCISES.iter().find(|exercise| exercise.id == id.as_str())
    }

    /// # Panics
    ///
    /// Never: a test reads every id.
    pub fn slug(&self) -> Slug {
        Slug::new(self.id).expect("the id of a stage")
    }

    /// `Exercise 3: Elect a leader`.
    pub fn heading(&self) -> String {
        format!("Exercise {}: {}", self.number, self.title)
    }

    /// `Stage 3: Elect a leader`. This form must not change, because it's part of the hashed
    /// programs and it names the exercise in exported grades.
    pub(crate) fn stable_heading(&self) -> String {
        format!("Stage {}: {}", self.number, self.title)
    }

    pub fn next(&self) -> Option<&'static Self> {
        EXERCISES.get(self.number)
    }

    /// The size of the cluster on which a student tries the program by hand.
    pub fn nodes(&self) -> u32 {
        self.scenario.sizes[0]
    }

    /// The starter code: the program with its gaps, and without the code of later exercises.
    pub fn start(&self) -> String {
        self.program(false)
    }

    pub fn solution(&self) -> String {
        self.program(true)
    }

    fn program(&self, is_solved: bool) -> String {
        let text = versions::version(self.source, (self.number, is_solved));
        format!("// {}. Fill in the gaps marked TODO.\n//\n{text}", self.stable_heading())
    }

    /// Whether a program is the page's example `raft.js`, which passes the later exercises, too.
    pub(super) fn is_example(&self, program: &str) -> bool {
        CodeFingerprint::of(program)
            == CodeFingerprint::of(&versions::version(self.source, (EXERCISES.len() + 1, false)))
            && self.number > 2
    }

    /// How many lines of the program with gaps were added, replaced or removed, apart from comments
    /// and spacing. The count starts from the edition of the gaps that is closest to the program.
    pub fn lines_changed(&self, program: &str) -> usize {
        let (start, first) = (self.start(), versions::first_edition(self.source, self.number));
        similarity::lines_changed(&start, program).min(similarity::lines_changed(&first, program))
    }
}
