//! Where a seek on a branch can go, and how a playback gets there.

use kvorum_determinism::time::Time;
use kvorum_script::recording::{Instant, RunPosition};
use kvorum_sim::cluster::RequestTrace;

use super::BranchHistory;
use crate::history::playback::Playback;
use crate::view::Landmark;

/// A target of a seek on a branch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Destination {
    /// This time, after everything that happens at it; the end of the branch if that comes first.
    Time(Time),
    /// After exactly this number of events, with all actions recorded before the next event.
    Events(u64),
    /// After exactly this number of events, at this time, with all actions recorded until then.
    Instant(Instant),
    /// After exactly this number of events, at this time, with exactly this number of recorded
    /// actions done.
    Position(RunPosition),
    /// Just before this action of the recording.
    Act(usize),
    /// The first such landmark after an instant, or the time `until` if there is none by then.
    Landmark { landmark: Landmark, after: Instant, until: Time },
}

impl BranchHistory {
    /// Whether a destination lies ahead of an instant with `done` actions done.
    pub(super) fn comes_before(&self, from: Instant, done: usize, to: Destination) -> bool {
        match to {
            Destination::Time(at) => from.at <= at,
            Destination::Events(events) => from.events <= events,
            Destination::Instant(instant) => from <= instant,
            Destination::Position(wanted) => from <= wanted.instant && done <= wanted.done,
            Destination::Act(act) => {
                let when = self.recording.actions.get(act).map(|timed| timed.when);
                done <= act && when.is_none_or(|when| from <= when)
            }
            Destination::Landmark { after, .. } => from <= after,
        }
    }

    /// Plays `playback` towards a destination, by at most `work`. Returns whether it has arrived.
    pub(crate) fn approach(&mut self, playback: &mut Playback, to: Destination, work: u32) -> bool {
        let max = playback.work + u64::from(work);
        while playback.work < max {
            if self.go_on_to(playback, to).is_none() {
                self.arrive(playback, to);
                return true;
            }
        }
        false
    }

    /// Handles the next action or event on the way to a destination. Returns the manual requests
    /// that ended, or `None` if nothing is left.
    pub fn go_on_to(
        &mut self,
        playback: &mut Playback,
        to: Destination,
    ) -> Option<Vec<RequestTrace>> {
        let events = playback.instant().events;
        // The instant may never occur in a diverged branch; its time still bounds the seek.
        let acts_by = |history: &Self, until: Instant| {
            let next = history.next_action(playback);
            next.is_some_and(|next| next.when.events == events && next.when <= until)
        };
        let until = match to {
            Destination::Time(at) => at.min(self.end().at),
            Destination::Events(wanted) => {
                let last = Instant { events: wanted, at: Time::END };
                if events >= wanted && !acts_by(self, last) {
                    return None;
                }
                Time::END
            }
            Destination::Instant(wanted) => {
                if events >= wanted.events && !acts_by(self, wanted) {
                    return None;
                }
                wanted.at
            }
            Destination::Position(RunPosition { instant, done }) => {
                if events >= instant.events && (playback.done >= done || !acts_by(self, instant)) {
                    return None;
                }
                instant.at
            }
            Destination::Act(act) => {
                let when =
                    self.recording.actions.get(act).map_or(playback.instant(), |act| act.when);
                if events >= when.events && (playback.done >= act || !acts_by(self, when)) {
                    return None;
                }
                Time::END
            }
            Destination::Landmark { landmark, after, until } => {
                if self.event_index.has_landmark_after(landmark, after) {
                    return None;
                }
                until
            }
        };
        self.go_on(playback, until)
    }

    /// Moves the clock to the destination's time, after the last event before it.
    pub fn arrive(&mut self, playback: &mut Playback, to: Destination) {
        let at = match to {
            Destination::Time(at) => at.min(self.end().at),
            Destination::Events(_) => return,
            Destination::Instant(instant) | Destination::Position(RunPosition { instant, .. }) => {
                instant.at
            }
            Destination::Act(act) => match self.recording.actions.get(act) {
                Some(timed) => timed.when.at,
                None => return,
            },
            Destination::Landmark { until, .. } if self.missing_landmark(to).is_some() => until,
            Destination::Landmark { .. } => return,
        };
        // A requested instant that never occurred may be later than the next event.
        if at > playback.instant().at {
            self.rest(playback, at);
        }
    }

    /// The landmark that was searched for and not found.
    pub(crate) fn missing_landmark(&self, to: Destination) -> Option<Landmark> {
        match to {
            Destination::Landmark { landmark, after, .. }
                if !self.event_index.has_landmark_after(landmark, after) =>
            {
                Some(landmark)
            }
            _ => None,
        }
    }
}
