//! Executes a script one command at a time, as lessons do. Playback pauses at exactly the event that ends a request or
//! a wait, so the script gives the same run at every speed and without a page.
//!
//! Also returns to an earlier position, so that a step can be repeated.

use kvorum_determinism::time::{Duration, Time};
use kvorum_script::{Claim, Command, Condition, PendingWait, Step, UnmetExpectation, Wait};
use kvorum_sim::cluster::RequestTrace;

use crate::history::branch::Destination;
use crate::jobs::seek::Arrival;
use crate::view::Spot;
use crate::{Playground, Problem};

/// The cluster time after which a wait without its own limit counts as overdue.
const DEFAULT_WAIT_TIMEOUT: Duration = Duration::from_secs(5);

impl Playground {
    /// Executes a script command. For a request or a wait, plays until it ends. An `expect` waits instead of failing,
    /// since the user may have changed the cluster and can still make it true.
    #[inline(never)]
    pub(crate) fn follow(&mut self, command: Command) -> Result<(), Problem> {
        match Step::of(command, self.run().cluster()).map_err(Problem::Nobody)? {
            Some(Step::Act { action, background: true }) => drop(self.act(&action)?),
            Some(Step::Act { action, background: false }) => {
                let request = self.act(&action)?;
                self.shown.awaited = request.map(|id| PendingWait::for_answer(id, self.now()));
                self.playing |= request.is_some();
            }
            Some(Step::ActAll(actions)) => self.act_all(&actions)?,
            Some(Step::Wait(wait @ Wait::Until { .. })) => self.wait_for(wait),
            Some(Step::Check(expect)) => self.wait_for(Wait::until(Condition::Met(expect))),
            Some(Step::Why(question)) => self.ask_why(question, false),
            // Lesson steps never contain other commands.
            _ => {}
        }
        Ok(())
    }

    fn wait_for(&mut self, wait: Wait) {
        (self.shown.awaited, self.playing) = (Some(PendingWait::new(wait, self.now())), true);
        self.poll_wait(&[]);
    }

    /// Pauses if the awaited condition is met; called after every event, with the requests that it
    /// ended.
    pub(crate) fn poll_wait(&mut self, finished: &[RequestTrace]) {
        let Some(awaited) = &self.shown.awaited else { return };
        let last = self.console.last_answer();
        if awaited.has_come(&mut self.shown.run.playback.run, finished, last) {
            (self.shown.awaited, self.playing) = (None, false);
        }
    }

    /// When the current wait began.
    pub fn waits_since(&self) -> Option<Time> {
        self.shown.awaited.as_ref().map(|awaited| awaited.since)
    }

    /// Whether the current wait is overdue, so that its condition may never be met.
    pub fn waits_too_long(&self) -> bool {
        let now = self.run().cluster().now();
        let is_late = |awaited: &PendingWait| {
            now > awaited.since + awaited.at_most.unwrap_or(DEFAULT_WAIT_TIMEOUT)
        };
        self.shown.awaited.as_ref().is_some_and(is_late)
    }

    /// Describes the unmet condition of the current wait.
    pub fn what_is_missing(&mut self) -> Option<String> {
        let last = self.console.last_answer();
        self.shown.awaited.as_ref()?.what_is_missing(&mut self.shown.run.playback.run, last)
    }

    /// Checks a claim at the current instant. The error describes the actual state.
    pub fn check(&mut self, claim: &Claim) -> Result<(), UnmetExpectation> {
        claim.check(&mut self.shown.run.playback.run, self.console.last_answer())
    }

    /// The position that is shown, to return to.
    pub fn spot(&self) -> Spot {
        self.shown.run.spot()
    }

    /// Returns to a position, and pauses there. Fails with [`Problem::NoBranch`] if the position belongs to another
    /// run.
    pub(crate) fn return_to(&mut self, spot: Spot) -> Result<(), Problem> {
        if spot.run != self.shown.run.id || spot.branch >= self.shown.run.branches.len() {
            return Err(Problem::NoBranch);
        }
        (self.shown.awaited, self.playing) = (None, false);
        self.start_seek(spot.branch, Destination::Position(spot.position), Arrival::Show)
    }
}
