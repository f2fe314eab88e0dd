//! Advances time in the server's own cluster.
//!
//! While a class is watching, the cluster runs in real time. Otherwise, the server fast-forwards
//! through each request so that the client gets its response as soon as possible.

use kvorum_determinism::time::RealTime;
use kvorum_playground::Input;

use super::{Runner, TemporaryRun};
use crate::class::Class;
use crate::simulation::resume_if_paused;

/// How long the cluster keeps running in real time after the server starts or the host leaves.
/// After that it pauses, because extending a run that nobody is watching only makes it slower to
/// open.
pub(super) const AWAKE_WITHOUT_HOST: RealTime = RealTime::from_secs(10);

/// Enough for the missing writes and the requests behind them, even if both have to be resent.
const MAX_REQUEST_ROUNDS: usize = 4;

impl TemporaryRun {
    /// Whether any participants are connected to the class.
    fn is_watched(&self) -> bool {
        self.class().is_some_and(Class::has_connected_participants)
    }

    /// Fast-forwards through the pending requests, unless a class is watching them or the cluster
    /// is paused for a question.
    pub(super) fn finish_requests_if_unwatched(&mut self) {
        if !self.is_watched() && !self.has_open_question() {
            self.finish_requests();
        }
    }

    /// Runs the server's own cluster until all of its requests have finished. Does nothing while a
    /// tab is running the cluster.
    pub(super) fn finish_requests(&mut self) {
        // Collecting the responses can start more requests: those that were queued behind missing
        // writes, and writes whose sessions had expired.
        for _ in 0..MAX_REQUEST_ROUNDS {
            let Runner::Server(playground) = &mut self.runner else { return };
            // This can only fail while a script is running, and the server never runs one.
            let _ = playground.finish_outside_requests();
            self.collect_responses();
        }
    }

    /// Advances the server's own cluster by `elapsed`, unless it's idle or paused.
    pub(super) fn advance(&mut self, elapsed: RealTime) {
        let is_idle = self.awake_for.is_zero() && !self.is_watched();
        let is_paused = self.has_open_question() || self.paused_run.is_some();
        if is_idle || is_paused {
            return;
        }
        self.awake_for = self.awake_for.saturating_sub(elapsed);

        // The last host's tab may only be hidden, and it expects to get its history back. Keep that
        // history unless the run has changed since then, or a class is keeping it running.
        if self.host_position.is_none() || self.is_watched() {
            self.trim_history();
        }

        let Runner::Server(playground) = &mut self.runner else { return };
        resume_if_paused(playground);
        // This fails if a run of the user's program has hit its limits. Time then stops, and
        // clients get the reason in their responses.
        let _ = playground.apply(Input::Advance(elapsed));
        self.collect_responses();
    }

    /// Drops the history of the server's own cluster if its run has grown too long.
    pub(super) fn trim_history(&mut self) {
        let Runner::Server(playground) = &mut self.runner else { return };
        // A run doesn't count as outgrown while it's paused, so resume it first.
        resume_if_paused(playground);

        if playground.is_outgrown() && playground.drop_history() {
            // The point where the last host left off is no longer part of the run.
            self.host_position = None;
            self.paused_run = None;
        }
    }
}
