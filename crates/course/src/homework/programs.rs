//! Lets an exercise be assigned and submitted as homework.
//!
//! The run in such a submission has a single action, which loads the student's program. The grader
//! extracts that program and runs the exercise's trials on it.

use kvorum_determinism::digest::Digest;
use kvorum_playground::{Bookmark, Program};
use kvorum_script::recording::{Instant, Recording, TimedAction};
use kvorum_sim::cluster::ClusterConfig;

use crate::exercises::{Exercise, ExerciseProgram};
use crate::homework::{Answer, Part};

impl Part {
    /// The exercise, if this part is one. An exercise has no [`file`](Part::file).
    pub fn stage(&self) -> Option<&'static Exercise> {
        match self {
            Self::Known(id) => Exercise::of(id),
            Self::Own(_) => None,
        }
    }
}

impl Answer {
    /// Creates the submission of a program for an exercise, whether or not the program passes.
    pub fn for_stage(program: &ExerciseProgram) -> Self {
        let action = Program { nodes: Vec::new(), source: program.source.clone() }.into_action();
        let cluster_config = ClusterConfig { nodes: program.stage.nodes(), seed: 0 };
        let actions = vec![TimedAction { when: Instant::default(), action }];

        // The run only carries the program. It names no simulation version, so that a teacher with
        // an earlier release can read it too.
        let run = Bookmark::new(Recording { cluster_config, actions }, Instant::default());
        let run = Bookmark { behavior: None, ..run };

        Self {
            name: String::new(),
            challenge: program.stage.slug(),
            digest: Digest(0),
            hints: 0,
            watched: false,
            minutes: None,
            run,
            own: None,
        }
    }

    /// The exercise that this submission is for, if any.
    pub fn stage(&self) -> Option<&'static Exercise> {
        // A teacher's own challenge may reuse the ID of an exercise.
        if self.own.is_some() {
            return None;
        }
        Exercise::of(&self.challenge)
    }

    /// Extracts the submitted program. Returns `None` if this isn't a submission for an exercise,
    /// or if its run loads no program.
    pub fn trial(&self) -> Option<ExerciseProgram> {
        Some(ExerciseProgram {
            stage: self.stage()?,
            source: Program::of(&self.run.recording)?.source,
        })
    }
}
