//! Skips the waits of a lesson's step by running the cluster as fast as possible.

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};
use kvorum_script::Command;

use crate::course_file::lesson::LessonStep;
use crate::course_file::wait_duration;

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
