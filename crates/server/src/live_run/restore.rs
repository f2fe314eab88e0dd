//! Continues the run of a data folder after a start.
//!
//! A start replays the run, and a page that was left open can have added hours of heartbeats. These are left out.

use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::{Archive, Input};
use kvorum_script::recording::Instant;

use super::modules::can_play;
use super::{LiveRun, Player};
use crate::broadcast::Broadcast;

/// How much of a run is kept after its last action. Every client has its answer or has given up long before.
const MAX_IDLE_END: Duration = Duration::from_secs(60);

impl LiveRun {
    pub(super) fn restore(&mut self, mut run: Archive) {
        self.broadcast.send_modify(Broadcast::confirm_run);
        let end = can_play(&run).then(|| cut_idle_end(&mut run)).flatten();
        self.continue_from(run);
        // The same events happen again, so the last requests end as they were acknowledged.
        if let (Some(end), Player::Hub(playground)) = (end, &mut self.player) {
            while playground.now() < end
                && playground.apply(Input::Play).is_ok()
                && playground.apply(Input::Advance(RealTime::from_millis(100))).is_ok()
            {
            }
        }
    }
}

/// Ends the shown branch at its last action, if it idles for long after that. Returns the time up to which it must be played.
fn cut_idle_end(run: &mut Archive) -> Option<Time> {
    let branch = run.branches.get_mut(run.current)?;
    let last = branch.recording.actions.last().map_or(Instant::default(), |last| last.when);
    let end = Some(last.at + MAX_IDLE_END).filter(|end| *end < branch.played.at)?;
    branch.played = last;
    branch.shown = last;
    branch.done = None;
    branch.digest = None;
    run.playing = true;
    Some(end)
}
