//! Runs a lesson's setup, and skips the waits of its steps, as fast as possible.

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};
use kvorum_script::Command;
use kvorum_sim::cluster::ClusterConfig;

use crate::course_file::lesson::{Lesson, LessonStep};
use crate::course_file::steps::wait_duration;

/// How many times a wait is resumed before giving up. Each violated property pauses it once.
pub(super) const MAX_PAUSES: usize = 20;

/// Why one of a lesson's commands failed.
pub(super) enum InputFailure {
    /// The playground rejected it, for this reason.
    Rejected(String),
    /// Its wait didn't end. Holds a description of what's still missing, if there is one.
    Late(Option<String>),
}

impl InputFailure {
    /// Explains the failure in a sentence whose subject is `command`.
    pub(super) fn describe(&self, command: &str) -> String {
        match self {
            Self::Rejected(reason) => format!("{command} can't be run: {reason}"),
            Self::Late(Some(missing)) => format!("{command} waits too long: {missing}"),
            Self::Late(None) => format!("{command} waits too long"),
        }
    }
}

/// Replaces the playground's run with the lesson's cluster, and pauses.
pub(super) fn start_cluster(lesson: &Lesson, playground: &mut Playground) {
    // Only a mirror rejects these inputs, and it must keep the run that it's mirroring.
    let ClusterConfig { nodes, seed } = lesson.cluster_config;
    let has_restarted = playground.apply(Input::Restart { nodes, seed }).is_ok();
    if has_restarted && playground.simulation_version() != lesson.simulation_version {
        playground.start_new_cluster(lesson.cluster_config, Some(lesson.simulation_version));
    }
    let _ = playground.apply(Input::Pause);
}

/// Starts the lesson's cluster and runs its setup. Fails with the reason if a command does.
pub(super) fn set_up(lesson: &Lesson, playground: &mut Playground) -> Result<(), String> {
    start_cluster(lesson, playground);
    for input in &lesson.setup {
        run_input(input, playground).map_err(|failure| failure.describe("a setup command"))?;
    }
    Ok(())
}

/// Applies an input, runs its wait to the end, even past a violation, and pauses.
pub(super) fn run_input(input: &Input, playground: &mut Playground) -> Result<(), InputFailure> {
    playground.apply(input.clone()).map_err(|error| InputFailure::Rejected(error.to_string()))?;
    for _ in 0..MAX_PAUSES {
        if is_waiting(playground) {
            fast_forward(playground, |_| {});
        }
    }

    // Neither input can be rejected.
    let _ = playground.apply(Input::Pause);
    if is_waiting(playground) {
        let missing = playground.what_is_missing();
        let _ = playground.apply(Input::GiveUp);
        return Err(InputFailure::Late(missing));
    }
    Ok(())
}

/// Runs at full speed until the lesson's wait ends or gets stuck, and then restores the user's
/// speed. `after_batch` is called after each batch of events, and may start another wait.
pub(super) fn fast_forward(
    playground: &mut Playground,
    mut after_batch: impl FnMut(&mut Playground),
) {
    let user_speed = playground.speed();
    // Neither input can be rejected.
    let _ = playground.apply(Input::Speed(Speed::UNBOUNDED));
    let _ = playground.apply(Input::Play);

    while is_waiting(playground) && !playground.waits_too_long() {
        let before = playground.instant();
        let _ = playground.apply(Input::Advance(RealTime::from_micros(1)));
        after_batch(playground);

        // A program's slow step can use up a whole batch, so that the run doesn't move at all.
        let is_stuck = playground.instant() == before || !playground.is_playing();
        if is_stuck {
            break;
        }
    }

    let _ = playground.apply(Input::Speed(user_speed));
}

/// Whether the lesson is waiting for a condition, a response, or some time to pass.
pub(super) fn is_waiting(playground: &Playground) -> bool {
    playground.waits_since().is_some()
}

/// Resumes a story's wait in case a violation has paused it, because the story describes the
/// violation itself. Other lessons stay paused.
pub(super) fn resume_if_story(playground: &mut Playground, is_story: bool) {
    if is_story && is_waiting(playground) {
        // This input can't be rejected.
        let _ = playground.apply(Input::Play);
    }
}

/// Whether a step begins with a `wait TIME` followed by an action. The player skips that time, so
/// that the action happens as soon as the user clicks.
pub(super) fn begins_with_idle_time(step: &LessonStep) -> bool {
    let [first, Input::Follow(second), ..] = &step.inputs[..] else { return false };
    wait_duration(first).is_some()
        && matches!(second, Command::Act { .. } | Command::Together(_) | Command::Unresolved(_))
}
