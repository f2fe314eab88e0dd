//! Continues the run of a data folder after a start.
//!
//! A start replays the run, and a page that was left open can have added hours of heartbeats. These
//! are left out.

use std::fmt;

use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::{Archive, Input, Playground, Problem, SavedRun};
use kvorum_script::recording::Instant;

use crate::live_run::modules::can_play;
use crate::live_run::playing::open;
use crate::live_run::{NODES, SEED};

/// How much of a run is kept after its last action. Every client has its answer or has given up
/// long before.
const MAX_IDLE_END: Duration = Duration::from_secs(60);

/// A shorter end is replayed, so that its digest is compared. Only runs from before history was
/// dropped have a longer one.
const MAX_IDLE_EVENTS: u64 = 500_000;

/// The reason why a stored run can't be continued.
#[derive(Debug)]
pub enum ReplayError {
    /// This process doesn't have the program that the nodes run.
    MissingProgram,
    Rejected(Problem),
}

impl fmt::Display for ReplayError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::MissingProgram => f.write_str(
                "the cluster needs a Go module that isn't on this machine; add it with \
                 `kvorum nodes MODULE.wasm` and restart the server, or click Start over in \
                 the app",
            ),
            Self::Rejected(problem) => write!(f, "the cluster can't be reopened: {problem}"),
        }
    }
}

impl std::error::Error for ReplayError {}

/// The cluster with which a start would continue this run.
pub fn replay(mut run: SavedRun) -> Result<Playground, ReplayError> {
    if !can_play(&run.archive) {
        return Err(ReplayError::MissingProgram);
    }
    let end = cut_idle_end(&mut run.archive);
    let mut playground = Playground::new(NODES, SEED);
    open(&mut playground, run).map_err(ReplayError::Rejected)?;
    play_to(&mut playground, end.unwrap_or_default());
    Ok(playground)
}

/// The same events happen again, so the last requests end as they were acknowledged.
fn play_to(playground: &mut Playground, end: Time) {
    while playground.now() < end {
        let before = playground.instant();
        let inputs = [Input::Play, Input::Advance(RealTime::from_millis(100))];
        let result = inputs.into_iter().try_for_each(|input| playground.apply(input));
        // No time passes while everything is held.
        if result.is_err() || playground.instant() == before {
            return;
        }
    }
}

/// Ends the shown branch at its last action, if it idles for long after that. Returns the time up
/// to which it must be played.
fn cut_idle_end(run: &mut Archive) -> Option<Time> {
    let branch = run.branches.get_mut(run.current)?;
    let last = branch.recording.actions.last().map_or(Instant::default(), |last| last.when);
    if branch.played.events.saturating_sub(last.events) <= MAX_IDLE_EVENTS {
        return None;
    }
    let end = Some(last.at + MAX_IDLE_END).filter(|end| *end < branch.played.at)?;
    branch.played = last;
    branch.shown = last;
    branch.done = None;
    branch.digest = None;
    run.playing = true;
    Some(end)
}
