//! Decides whether two students could have produced the same run independently.
//!
//! Anyone can reach the same instant by acting while paused at the start, by stepping, or by
//! waiting for a condition or a round amount of time. But an action taken while the cluster is
//! running lands on an arbitrary microsecond. This module counts those hand-timed actions, since
//! two runs that share several of them are unlikely to be a coincidence.

use std::collections::BTreeSet;

use kvorum_determinism::time::Time;

/// A wait that starts at an action counts as round if it's a multiple of this.
const ROUND_AFTER_ACTION_MICROS: u64 = 1_000;

/// A wait that starts at an event counts as round if it's a multiple of this. The unit is larger
/// because a wait could have started at any of many events.
const ROUND_AFTER_EVENT_MICROS: u64 = 10_000;

/// A single hand-timed action isn't enough. It has only a few thousand likely instants, so two
/// students in a large class could pick the same one by chance.
const MIN_HAND_TIMED_ACTIONS: usize = 2;

/// Counts the hand-timed actions in a run as it's replayed.
#[derive(Clone, Debug)]
pub(super) struct TimingFingerprint {
    /// The time of the last action, or of the start if there hasn't been one.
    last_action_at: Time,
    /// The times of the events since the last action, modulo `ROUND_AFTER_EVENT_MICROS`. An action
    /// with the same remainder came a round amount of time after one of them.
    event_offsets: BTreeSet<u64>,
    hand_timed_actions: usize,
}

impl TimingFingerprint {
    pub(super) fn new(start: Time) -> Self {
        Self { last_action_at: start, event_offsets: BTreeSet::new(), hand_timed_actions: 0 }
    }

    pub(super) fn record_event(&mut self, at: Time) {
        self.event_offsets.insert(at.as_micros() % ROUND_AFTER_EVENT_MICROS);
    }

    /// Counts an action as hand-timed, unless it came a round amount of time after either the
    /// previous action or an event since then.
    pub(super) fn record_action(&mut self, at: Time) {
        let micros_since_action = at.since(self.last_action_at).as_micros();
        let is_round_after_action = micros_since_action.is_multiple_of(ROUND_AFTER_ACTION_MICROS);
        let is_round_after_event =
            self.event_offsets.contains(&(at.as_micros() % ROUND_AFTER_EVENT_MICROS));
        if !is_round_after_action && !is_round_after_event {
            self.hand_timed_actions += 1;
        }

        self.last_action_at = at;
        self.event_offsets.clear();
    }

    /// Whether the run has so many hand-timed actions that another student couldn't have matched it
    /// by skill or chance.
    pub(super) fn is_distinctive(&self) -> bool {
        self.hand_timed_actions >= MIN_HAND_TIMED_ACTIONS
    }
}
