//! Lets an exercise be assigned and submitted as homework.
//!
//! The run in the link of such a submission has a single action, which loads the student's program.
//! The grader runs the exercise's trials on that program.

use kvorum_playground::{Bookmark, Program};
use kvorum_script::recording::{Instant, Recording, TimedAction};
use kvorum_sim::cluster::ClusterConfig;

use crate::exercises::{Exercise, ExerciseProgram};
use crate::homework::{Part, SubmittedWork, Work};

impl Part {
    /// The exercise, if this part is one. An exercise has no [`file`](Part::file).
    pub fn exercise(&self) -> Option<&'static Exercise> {
        match self {
            Self::Known(id) => Exercise::of(id),
            Self::Own(_) => None,
        }
    }
}

impl SubmittedWork {
    /// Creates the submission of a program for an exercise, whether or not the program passes.
    pub fn for_exercise(program: &ExerciseProgram) -> Self {
        Self {
            name: String::new(),
            challenge: program.exercise.slug(),
            hints: 0,
            watched: false,
            minutes: None,
            work: Work::Program(Some(program.source.clone())),
        }
    }

    /// The exercise that this submission is for, if any.
    pub fn exercise(&self) -> Option<&'static Exercise> {
        let Work::Program(_) = self.work else { return None };
        Exercise::of(&self.challenge)
    }

    /// The submitted program. Returns `None` if this isn't a submission for an exercise, or if its
    /// program is missing.
    pub fn trial(&self) -> Option<ExerciseProgram> {
        let Work::Program(Some(source)) = &self.work else { return None };
        Some(ExerciseProgram { exercise: self.exercise()?, source: source.clone() })
    }
}

/// The run in the link for a task other than a challenge. It's empty unless it carries a program.
pub(super) fn carrier_run(program: Option<&ExerciseProgram>) -> Bookmark {
    let nodes = program.map_or(1, |program| program.exercise.nodes());
    let load = program.map(|program| TimedAction {
        when: Instant::default(),
        action: Program { nodes: Vec::new(), source: program.source.clone() }.into_action(),
    });
    let cluster_config = ClusterConfig { nodes, seed: 0 };
    let recording = Recording { cluster_config, actions: load.into_iter().collect() };
    Bookmark::new(recording, Instant::default())
}
