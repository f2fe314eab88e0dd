//! A node's clock. It stands still within a step, so an added print does not change the run. All
//! numbers are nanoseconds.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Time;

const SECOND: u64 = 1_000_000_000;

/// The calendar begins within a day after this time in 2026. It differs for each start, since
/// programs seed their chance from it.
const EPOCH: u64 = 1_767_225_600 * SECOND;
const DAY: u64 = 86_400 * SECOND;

/// After so many readings in one step, each further one moves the clock: the program may be waiting
/// for it.
const MAX_STILL_READINGS: u32 = 10_000;
const CREEP: u64 = 1_000;

/// How far one hurried step may move the clock. It is the lab's limit for an election.
const MAX_HURRY: u64 = 5 * SECOND;

#[derive(Clone)]
pub(crate) struct Clock {
    calendar_offset: u64,
    /// The simulated time of this step.
    now: u64,
    /// How far this clock is ahead of the simulation's.
    lead: u64,
    readings: u32,
    /// How much more the clock may be moved in this step.
    hurry: u64,
    /// The simulated time at which the first goroutine wakes up.
    wake: Option<u64>,
}

impl Clock {
    pub(super) fn new(rng: &mut Rng) -> Self {
        let calendar_offset = EPOCH + rng.range(0..=DAY);
        // Go's runtime does not start at time 0.
        Self { calendar_offset, now: 0, lead: SECOND, readings: 0, hurry: 0, wake: None }
    }

    /// In a hurried step, the node's time passes until it sends something. That is how it is made
    /// to time out.
    pub(super) fn begin(&mut self, now: Time, is_hurried: bool) {
        (self.now, self.readings) = (now.as_micros().saturating_mul(1_000), 0);
        self.hurry = if is_hurried { MAX_HURRY } else { 0 };
    }

    pub(super) fn read(&mut self, is_calendar: bool) -> u64 {
        self.readings = self.readings.saturating_add(1);
        self.skip(if self.readings > MAX_STILL_READINGS { CREEP } else { 0 });
        let offset = if is_calendar { self.calendar_offset } else { 0 };
        self.now.saturating_add(self.lead).saturating_add(offset)
    }

    pub(super) fn skip(&mut self, span: u64) {
        self.lead = self.lead.saturating_add(span);
    }

    /// Skips this span if the step is hurried. Returns whether it has.
    pub(super) fn hurry(&mut self, span: u64) -> bool {
        let Some(rest) = self.hurry.checked_sub(span) else { return false };
        (self.hurry, self.readings) = (rest, 0);
        self.skip(span);
        true
    }

    /// All goroutines are blocked, for this span or until the next input.
    pub(super) fn sleep(&mut self, span: Option<u64>) {
        (self.hurry, self.wake) = (0, span.map(|span| self.now.saturating_add(span)));
    }

    pub(crate) fn wake(&self) -> Option<Time> {
        self.wake.map(|at| Time::from_micros(at.div_ceil(1_000)))
    }
}
