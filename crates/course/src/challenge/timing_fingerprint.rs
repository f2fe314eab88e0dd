//! Counts the actions of a run whose instants two students would hardly share.
//!
//! Everybody can reach the same instant by acting at the paused start, by stepping, or by waiting
//! for a condition or a round time. Only an action in a playing cluster falls on an arbitrary
//! microsecond.

use std::collections::BTreeSet;

use kvorum_determinism::time::Time;

/// A wait after an action is round if it has whole milliseconds.
const ROUND_AFTER_ACTION_MICROS: u64 = 1_000;

/// A wait may begin at any event, and there are many, so it must be rounder.
const ROUND_AFTER_EVENT_MICROS: u64 = 10_000;

/// One arbitrary instant is among a few thousand, so two students of a large class share it by
/// chance.
const MIN_HAND_TIMED_ACTIONS: usize = 2;

#[derive(Clone, Debug)]
pub(super) struct Timing {
    /// The time of the last action, or else of the start.
    last_action: Time,
    /// The times of the events since then, modulo `ROUND_AFTER_EVENT_MICROS`.
    events: BTreeSet<u64>,
    hand_timed: usize,
}

impl Timing {
    pub(super) fn new(start: Time) -> Self {
        Self { last_action: start, events: BTreeSet::new(), hand_timed: 0 }
    }

    pub(super) fn record_event(&mut self, at: Time) {
        self.events.insert(at.as_micros() % ROUND_AFTER_EVENT_MICROS);
    }

    pub(super) fn record_action(&mut self, at: Time) {
        let is_round =
            at.since(self.last_action).as_micros().is_multiple_of(ROUND_AFTER_ACTION_MICROS)
                || self.events.contains(&(at.as_micros() % ROUND_AFTER_EVENT_MICROS));
        *self = Self { hand_timed: self.hand_timed + usize::from(!is_round), ..Self::new(at) };
    }

    /// Whether neither skill nor chance explains a second run with these instants.
    pub(super) fn is_distinctive(&self) -> bool {
        self.hand_timed >= MIN_HAND_TIMED_ACTIONS
    }
}
