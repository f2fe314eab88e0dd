//! Creates, restores, and runs the server's own simulated cluster. Both modes share this code.
//!
//! The cluster is headless, because a tab replays the actions to get its own views and captions.

pub(crate) mod modules;
pub(crate) mod restore;

use kvorum_determinism::time::RealTime;
use kvorum_playground::director::seed_with_one_candidate;
use kvorum_playground::{Input, Playground, Problem, SavedRun, Speed};

use self::modules::FollowedLab;

/// The size and seed of a new cluster.
pub(crate) const DEFAULT_NODE_COUNT: u32 = 5;
pub(crate) const DEFAULT_SEED: u64 = 1;

/// How long the cluster keeps running in real time after a request. This gives the followers time
/// to learn about the commit, and lets an election finish.
pub(crate) const AWAKE_AFTER_REQUEST: RealTime = RealTime::from_secs(1);

/// The speed at which simulated time keeps pace with real time.
const REAL_TIME_SPEED: Speed = Speed::new(1_000);

/// Creates a cluster that runs in real time, using the Go lab if there is one.
pub(crate) fn new_cluster(lab: Option<&FollowedLab>) -> Playground {
    let mut playground = match lab {
        Some(lab) => lab.new_cluster(),
        None => Playground::new(
            DEFAULT_NODE_COUNT,
            seed_with_one_candidate(DEFAULT_NODE_COUNT, DEFAULT_SEED),
        ),
    };
    playground.run_headless();
    // Setting the speed can't fail.
    let _ = playground.apply(Input::Speed(REAL_TIME_SPEED));
    playground
}

/// Resumes the cluster if it's paused. A playground pauses itself when a property is violated so
/// that the user can take a look, but the server has to keep serving requests.
pub(crate) fn resume_if_paused(playground: &mut Playground) {
    if !playground.is_playing() {
        // Resuming can't fail.
        let _ = playground.apply(Input::Play);
    }
}

/// Loads a saved run, skips to its end, and sets it to continue in real time. If this fails, the
/// playground doesn't contain the run's data, so it must not be used to serve requests.
pub(crate) fn open_at_end(playground: &mut Playground, run: SavedRun) -> Result<(), Problem> {
    playground.apply_and_finish(Input::open(run))?;
    if playground.is_past() {
        playground.apply_and_finish(Input::SeekEnd)?;
    }
    playground.run_headless();
    playground.apply(Input::Speed(REAL_TIME_SPEED))
}
