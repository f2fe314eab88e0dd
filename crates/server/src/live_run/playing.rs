//! The time of the hub's own cluster. A class watches it in real time. If nobody watches, the hub
//! plays until the answers are there, as fast as it can.

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Chain, Input, Playground, SavedRun, Speed};

use super::{LiveRun, Player};
use crate::class::Class;

/// How long the hub plays in real time after its start, or after the host left. Then it pauses: a
/// run that nobody watches would only take longer to open.
pub(super) const AWAKE_WITHOUT_HOST: RealTime = RealTime::from_secs(10);

/// The same after a request, so that the followers learn of its commit, and an election can end.
pub(super) const AWAKE_AFTER_REQUEST: RealTime = RealTime::from_secs(1);

pub(super) const REAL_SPEED: Speed = Speed::new(1_000);

impl LiveRun {
    fn is_watched(&self) -> bool {
        self.watching_class().is_some_and(Class::has_people)
    }

    /// Answers the open requests at once, unless somebody watches them travel.
    pub(super) fn hurry(&mut self) {
        if !self.is_watched() && !self.has_open_question() {
            self.finish_requests();
        }
    }

    /// Plays the hub's own cluster until all its requests have ended.
    pub(super) fn finish_requests(&mut self) {
        // The last missing write releases the requests behind it, which need a second round.
        for _ in 0..2 {
            let Player::Hub(playground) = &mut self.player else { return };
            // Only a script can fail, and the hub runs none.
            let _ = playground.finish_outside_requests();
            self.collect_answers();
        }
    }

    /// Lets real time pass in the hub's own cluster.
    pub(super) fn advance(&mut self, real: RealTime) {
        let is_awake = !self.awake_for.is_zero() || self.is_watched();
        if !is_awake || self.has_open_question() || self.paused.is_some() {
            return;
        }
        self.awake_for = self.awake_for.saturating_sub(real);
        // A hidden page gets its history back, unless a request has changed the run.
        if self.left_at.is_none() || self.is_watched() {
            self.make_room();
        }
        let Player::Hub(playground) = &mut self.player else { return };
        play_on(playground);
        // At the limits of a program's run time stops, and requests are answered with that reason.
        let _ = playground.apply(Input::Advance(real));
        self.collect_answers();
    }

    /// Drops the history of the hub's own cluster if its run has grown.
    pub(super) fn make_room(&mut self) {
        let Player::Hub(playground) = &mut self.player else { return };
        play_on(playground);
        if playground.is_outgrown() && playground.drop_history() {
            self.left_at = None;
            self.paused = None;
        }
    }
}

/// A broken property pauses the run, so that a viewer can look at it. The hub just plays on.
fn play_on(playground: &mut Playground) {
    if !playground.is_playing() {
        // Playing is never refused.
        let _ = playground.apply(Input::Play);
    }
}

/// Opens a run at its end, to be played in real time. If it is refused, the shown run stays.
pub(super) fn open(playground: &mut Playground, run: SavedRun) {
    let _ = playground.open_at_once(run);
    if playground.is_past() {
        let _ = playground.apply_and_finish(Input::SeekEnd);
    }
    let _ = playground.apply(Input::Speed(REAL_SPEED));
}
