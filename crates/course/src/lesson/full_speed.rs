//! Skips the waits of a lesson's step by running the cluster as fast as possible.

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};

/// Plays until nothing is awaited, or the wait is stuck. After each piece, `go_on` may begin
/// another wait.
pub(crate) fn at_full_speed(playground: &mut Playground, mut go_on: impl FnMut(&mut Playground)) {
    let speed = playground.speed();
    // Neither input can be refused.
    let _ = playground.apply(Input::Speed(Speed::UNBOUNDED));
    let _ = playground.apply(Input::Play);
    while playground.waits_since().is_some() && !playground.waits_too_long() {
        // A program's slow step can use up a whole batch, so that no cluster time passes.
        let before = playground.instant();
        let _ = playground.apply(Input::Advance(RealTime::from_micros(1)));
        go_on(playground);
        if playground.waits_since().is_some()
            && (playground.instant() == before || !playground.is_playing())
        {
            break;
        }
    }
    let _ = playground.apply(Input::Speed(speed));
}

/// Lets a story play on if a violation has paused its wait.
pub(crate) fn ignore_violation(playground: &mut Playground, is_story: bool) {
    if is_story && playground.waits_since().is_some() {
        // This input can't be refused.
        let _ = playground.apply(Input::Play);
    }
}
