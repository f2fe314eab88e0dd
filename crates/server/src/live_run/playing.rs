//! The hub's own cluster, in either mode.

use kvorum_determinism::time::RealTime;
use kvorum_playground::director::seed_with_one_candidate;
use kvorum_playground::{Chain, Input, Playground, Problem, SavedRun, Speed};

use super::modules::FollowedLab;
use super::{NODES, SEED};

/// How long the hub plays in real time after a request, so that the followers learn of its commit,
/// and an election can end.
pub(super) const AWAKE_AFTER_REQUEST: RealTime = RealTime::from_secs(1);

const REAL_SPEED: Speed = Speed::new(1_000);

pub(super) fn new_cluster(lab: Option<&FollowedLab>) -> Playground {
    let mut playground = lab.map_or_else(
        || Playground::new(NODES, seed_with_one_candidate(NODES, SEED)),
        FollowedLab::new_cluster,
    );
    // Setting the speed can't fail.
    let _ = playground.apply(Input::Speed(REAL_SPEED));
    playground
}

/// A broken property pauses the run, so that a viewer can look at it. The hub just plays on.
pub(super) fn play_on(playground: &mut Playground) {
    if !playground.is_playing() {
        // Playing is never refused.
        let _ = playground.apply(Input::Play);
    }
}

/// Opens a run at its end, to be played in real time. After an error, the playground doesn't
/// contain the run's data and must not serve it.
pub(super) fn open(playground: &mut Playground, run: SavedRun) -> Result<(), Problem> {
    playground.open_at_once(run)?;
    if playground.is_past() {
        playground.apply_and_finish(Input::SeekEnd)?;
    }
    playground.apply(Input::Speed(REAL_SPEED))
}
