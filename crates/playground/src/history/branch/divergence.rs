//! Handles a branch whose replay diverges from its recording. This can happen if the recording was
//! made before simulation versions were introduced.
//!
//! So that no action is lost, each one is performed at its recorded time, regardless of how many
//! events have run. The recorded event counts are then rewritten to match, after which the branch
//! replays like any other.

use kvorum_script::recording::Instant;

use super::BranchHistory;
use crate::history::playback::Playback;

/// How much longer an action's text can get when its event count is rewritten.
const MAX_ACTION_GROWTH_BYTES: usize = 8;

impl BranchHistory {
    /// Records that the replay diverges from the recording at this event, unless it's already known
    /// to diverge earlier.
    pub(crate) fn mark_diverged(&mut self, event: u64) {
        if let Some(known_event) = self.differs_from {
            self.differs_from = Some(known_event.min(event));
            return;
        }

        // From now on, event counts may be rewritten, which can make the saved actions longer.
        self.bytes += MAX_ACTION_GROWTH_BYTES * self.recording.actions.len();
        self.differs_from = Some(event);
    }

    /// Returns whether a replay reached the recorded instant. If it didn't, also marks the branch
    /// as diverged, starting with the first event that only one of the two includes.
    pub(crate) fn check_instant(&mut self, actual: Instant, recorded: Instant) -> bool {
        if actual == recorded {
            return true;
        }
        self.mark_diverged(actual.events.min(recorded.events) + 1);
        false
    }

    /// Rewrites an action's recorded event count to match the replay, and marks the branch as
    /// diverged.
    pub(super) fn move_action(&mut self, index: usize, actual_events: u64) {
        let actions = &mut self.recording.actions;
        let recorded_events = actions[index].when.events;
        actions[index].when.events = actual_events;

        // The event counts have to stay in ascending order.
        for later_action in &mut actions[index + 1..] {
            if later_action.when.events >= actual_events {
                break;
            }
            later_action.when.events = actual_events;
        }

        self.mark_diverged(actual_events.min(recorded_events) + 1);
    }

    /// Discards a diverged branch's saved end once `playback` has reached that time, because the
    /// saved event count no longer means anything.
    pub(crate) fn discard_stale_end(&mut self, playback: &Playback) {
        let has_diverged = self.differs_from.is_some();
        if has_diverged && playback.instant().at >= self.stored_end.at {
            self.stored_end = Instant::default();
        }
    }
}
