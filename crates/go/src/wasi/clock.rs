//! The clock that a Go program sees. All times and durations here are in nanoseconds.
//!
//! The clock normally stands still during a step, so adding a print statement doesn't change a run.
//! One exception is a *hurried* step, which is how a node is forced to time out. In such a step,
//! the node's sleeps are skipped until it sends something, so its clock gets ahead of the others.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Time;

const MICROSECOND: u64 = 1_000;
const SECOND: u64 = 1_000_000_000;
const DAY: u64 = 86_400 * SECOND;

/// January 1, 2026. Each time a node starts, its wall clock gets a different time on that day,
/// because programs use it to seed their random numbers.
const EPOCH: u64 = 1_767_225_600 * SECOND;

/// A program that reads the clock more often than this in one step may be waiting for it to change,
/// so each further reading advances it by a microsecond.
const MAX_FROZEN_READINGS: u32 = 10_000;

/// How far a hurried step may advance the clock. This is the lab's time limit for an election.
const MAX_HURRY: u64 = 5 * SECOND;

#[derive(Clone)]
pub(crate) struct Clock {
    /// The difference between the wall clock and the monotonic clock.
    wall_clock_offset: u64,
    /// The simulated time of the current step.
    now: u64,
    /// How far the monotonic clock is ahead of simulated time.
    lead: u64,
    /// How often the program has read the clock since the step began or a sleep was skipped.
    readings: u32,
    /// How much more sleep may be skipped in this step.
    hurry_budget: u64,
    /// The simulated time at which the next goroutine wakes up.
    wake_up: Option<u64>,
}

impl Clock {
    pub(super) fn new(rng: &mut Rng) -> Self {
        Self {
            wall_clock_offset: EPOCH + rng.range(0..=DAY),
            now: 0,
            // Go's runtime won't start if the time is 0.
            lead: SECOND,
            readings: 0,
            hurry_budget: 0,
            wake_up: None,
        }
    }

    pub(super) fn begin_step(&mut self, now: Time, is_hurried: bool) {
        self.now = now.as_micros().saturating_mul(MICROSECOND);
        self.readings = 0;
        self.hurry_budget = if is_hurried { MAX_HURRY } else { 0 };
    }

    /// Reads the wall clock or the monotonic clock on behalf of the program.
    pub(super) fn read(&mut self, is_wall_clock: bool) -> u64 {
        // A program that's polling the clock would never finish if it stayed frozen.
        self.readings = self.readings.saturating_add(1);
        if self.readings > MAX_FROZEN_READINGS {
            self.advance(MICROSECOND);
        }

        let offset = if is_wall_clock { self.wall_clock_offset } else { 0 };
        self.now.saturating_add(self.lead).saturating_add(offset)
    }

    /// Moves this node's clock forward without any simulated time passing.
    pub(super) fn advance(&mut self, duration: u64) {
        self.lead = self.lead.saturating_add(duration);
    }

    /// Skips a sleep if the step's hurry budget covers it, and returns whether it did.
    pub(super) fn try_skip_sleep(&mut self, duration: u64) -> bool {
        let Some(remaining) = self.hurry_budget.checked_sub(duration) else { return false };
        self.hurry_budget = remaining;
        self.readings = 0;
        self.advance(duration);
        true
    }

    /// Notes that all goroutines are blocked until `timeout` passes or the next input arrives.
    pub(super) fn sleep(&mut self, timeout: Option<u64>) {
        self.hurry_budget = 0;
        self.wake_up = timeout.map(|timeout| self.now.saturating_add(timeout));
    }

    /// Returns the simulated time when the next goroutine wakes up, rounded up to a microsecond.
    pub(crate) fn next_wake_up(&self) -> Option<Time> {
        self.wake_up.map(|nanos| Time::from_micros(nanos.div_ceil(MICROSECOND)))
    }
}
