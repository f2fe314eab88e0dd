//! Rebuilds the cluster from a stored run by replaying it.
//!
//! If a tab was left open, the run may end with hours of nothing but heartbeats. Replaying those
//! would slow down startup, so most of them are skipped. The run's final digest can't be verified
//! in that case, so only the event count at each action is checked.

use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::{Archive, Input, Playground, Problem, SavedRun};
use kvorum_script::recording::Instant;

use crate::simulation::modules::can_replay;
use crate::simulation::{DEFAULT_NODE_COUNT, DEFAULT_SEED, open_at_end};

/// How much simulated time to replay after the last action when the rest is skipped. By then, every
/// client has long since received its response or timed out.
const IDLE_TIME_TO_KEEP: Duration = Duration::from_secs(60);

/// Up to this many events after the last action are replayed in full, so that the run's final
/// digest can be verified. Only runs from versions that never dropped their history have more.
const MAX_IDLE_EVENTS: u64 = 500_000;

/// How far to advance the simulation at a time while replaying the idle time that's kept.
const REPLAY_STEP: RealTime = RealTime::from_millis(100);

/// The reason why a stored run can't be replayed.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// This process doesn't have the program that the nodes run.
    #[error(
        "the cluster needs a Go module that isn't on this machine; add it with \
         `kvorum nodes MODULE.wasm` and restart the server, or click Start over in the app"
    )]
    MissingProgram,
    #[error("the cluster can't be reopened: {0}")]
    Rejected(Problem),
}

/// Replays a stored run and returns the cluster that a server would continue with after a restart.
pub fn replay(mut run: SavedRun) -> Result<Playground, ReplayError> {
    if !can_replay(&run.archive) {
        return Err(ReplayError::MissingProgram);
    }

    let idle_end = trim_idle_events(&mut run.archive);
    let mut playground = Playground::new(DEFAULT_NODE_COUNT, DEFAULT_SEED);
    open_at_end(&mut playground, run).map_err(ReplayError::Rejected)?;

    // A trimmed run stops at its last action, when requests may still be pending. The simulation is
    // deterministic, so running it further gives them the outcomes that their clients saw.
    if let Some(end) = idle_end {
        advance_to(&mut playground, end);
    }
    Ok(playground)
}

/// Runs the simulation until its clock reaches `end` or it can't make any more progress.
fn advance_to(playground: &mut Playground, end: Time) {
    while playground.now() < end {
        let before = playground.instant();

        // A violated safety property pauses the run, so resume it before every step.
        for input in [Input::Play, Input::Advance(REPLAY_STEP)] {
            if playground.apply(input).is_err() {
                return;
            }
        }

        // Time stands still if the user is holding back all timers and messages.
        if playground.instant() == before {
            return;
        }
    }
}

/// If a run was idle for a very long time after its last action, cuts it off at that action and
/// returns the time up to which the caller should then run it. Otherwise, returns `None`.
fn trim_idle_events(archive: &mut Archive) -> Option<Time> {
    let branch = archive.branches.get_mut(archive.current)?;
    let last_action =
        branch.recording.actions.last().map_or(Instant::default(), |action| action.when);

    let idle_events = branch.played.events.saturating_sub(last_action.events);
    if idle_events <= MAX_IDLE_EVENTS {
        return None;
    }

    let end = last_action.at + IDLE_TIME_TO_KEEP;
    if end >= branch.played.at {
        return None;
    }

    branch.played = last_action;
    branch.shown = last_action;
    archive.playing = true;

    // These describe the original end of the run, which the replay will no longer reach.
    branch.done = None;
    branch.digest = None;
    Some(end)
}
