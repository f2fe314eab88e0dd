//! A branch that plays differently than when it was recorded, as one from before the behaviors had numbers may.
//!
//! Its actions are done at their times, with however many events between them, so none is lost. Their instants become those
//! of the run as it plays now. From then on the branch can be played again like any other.

use kvorum_script::recording::Instant;

use super::BranchHistory;
use crate::history::playback::Playback;

/// By how much the text of an action can grow when its number of events changes, in bytes.
const LONGER_NUMBER: usize = 8;

impl BranchHistory {
    /// Notes that this event is not the one that was recorded.
    #[inline(never)]
    pub(crate) fn note_difference(&mut self, event: u64) {
        if self.differs_from.is_none() {
            self.bytes += LONGER_NUMBER * self.recording.actions.len();
        }
        let known = self.differs_from.unwrap_or(event);
        self.differs_from = Some(known.min(event));
    }

    /// Compares an instant with the one that was recorded, and notes where they differ. Returns whether they are the same.
    pub(crate) fn compare(&mut self, here: Instant, recorded: Instant) -> bool {
        if here != recorded {
            self.note_difference(here.events.min(recorded.events) + 1);
        }
        here == recorded
    }

    /// Moves an action to after this number of events. Those that follow come no earlier.
    #[inline(never)]
    pub(super) fn move_action(&mut self, act: usize, events: u64) {
        let recorded = std::mem::replace(&mut self.recording.actions[act].when.events, events);
        let later =
            self.recording.actions[act + 1..].iter_mut().map(|timed| &mut timed.when.events);
        later.take_while(|after| **after < events).for_each(|after| *after = events);
        self.note_difference(events.min(recorded) + 1);
    }

    /// Forgets how far a branch was played that plays differently, once it was played as long as that.
    pub(crate) fn settle_end(&mut self, playback: &Playback) {
        if self.differs_from.is_some() && self.kept_end.at <= playback.instant().at {
            self.kept_end = Instant::default();
        }
    }
}
