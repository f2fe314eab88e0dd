//! Exercises as homework. The run of such an answer has one action, which loads the program; the
//! grader runs the exercise's trials on it.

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
    /// The answer that submits a program for an exercise, whether it passes or not.
    pub fn for_stage(trial: &ExerciseProgram) -> Self {
        let action = Program { nodes: Vec::new(), source: trial.source.clone() }.into_action();
        let cluster_config = ClusterConfig { nodes: trial.stage.nodes(), seed: 0 };
        let actions = vec![TimedAction { when: Instant::default(), action }];
        // The run only carries the program. Without a behavior, a teacher's earlier version can
        // read it too.
        let run = Bookmark::new(Recording { cluster_config, actions }, Instant::default());
        let run = Bookmark { behavior: None, ..run };
        Self {
            name: String::new(),
            challenge: trial.stage.slug(),
            digest: Digest(0),
            hints: 0,
            watched: false,
            minutes: None,
            run,
            own: None,
        }
    }

    /// The exercise that this answer is for, if any.
    pub fn stage(&self) -> Option<&'static Exercise> {
        Exercise::of(&self.challenge).filter(|_| self.own.is_none())
    }

    /// The answer's exercise and program.
    pub fn trial(&self) -> Option<ExerciseProgram> {
        Some(ExerciseProgram {
            stage: self.stage()?,
            source: Program::of(&self.run.recording)?.source,
        })
    }
}
