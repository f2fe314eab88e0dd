//! The targets that a seek can have, and how a playback replays its way to them.

use kvorum_determinism::time::Time;
use kvorum_script::recording::{Instant, RunPosition};
use kvorum_sim::cluster::RequestTrace;

use super::BranchHistory;
use crate::history::playback::Playback;
use crate::view::Landmark;

/// The target of a seek on a branch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Destination {
    /// After everything that happens at this time, or the end of the branch if that comes first.
    Time(Time),
    /// After exactly this many events, and after all actions recorded before the next event.
    Events(u64),
    /// At exactly this event count and time, after all actions recorded up to then.
    Instant(Instant),
    /// At exactly this event count and time, after exactly this many recorded actions.
    Position(RunPosition),
    /// Just before the recorded action with this index.
    Act(usize),
    /// The first matching landmark after an instant, or the time `until` if none occurs by then.
    Landmark { landmark: Landmark, after: Instant, until: Time },
}

impl BranchHistory {
    /// Whether a playback that's at `from`, and has performed `action_count` actions, can get to
    /// the destination without going backward.
    pub(super) fn can_reach(
        &self,
        from: Instant,
        action_count: usize,
        destination: Destination,
    ) -> bool {
        match destination {
            Destination::Time(at) => from.at <= at,
            Destination::Events(events) => from.events <= events,
            Destination::Instant(instant) => from <= instant,
            Destination::Position(target) => from <= target.instant && action_count <= target.done,
            Destination::Act(index) => {
                let action = self.recording.actions.get(index);
                action_count <= index && action.is_none_or(|action| from <= action.when)
            }
            Destination::Landmark { after, .. } => from <= after,
        }
    }

    /// Replays toward a destination until `playback` gets there or uses up `work_budget`, which is
    /// measured in events. Returns whether it got there.
    pub(crate) fn approach(
        &mut self,
        playback: &mut Playback,
        destination: Destination,
        work_budget: u32,
    ) -> bool {
        let work_limit = playback.work + u64::from(work_budget);
        while playback.work < work_limit {
            if self.step_toward(playback, destination).is_none() {
                self.arrive(playback, destination);
                return true;
            }
        }
        false
    }

    /// Advances `playback` by one action or event toward a destination. Returns the manual requests
    /// that finished, or `None` if there's nothing left to run before the destination.
    pub fn step_toward(
        &mut self,
        playback: &mut Playback,
        destination: Destination,
    ) -> Option<Vec<RequestTrace>> {
        if self.has_reached(playback, destination) {
            return None;
        }

        // On a diverged branch, the target instant may never occur, so its time also ends the seek.
        let deadline = match destination {
            Destination::Time(at) => at.min(self.end().at),
            Destination::Instant(instant) => instant.at,
            Destination::Position(position) => position.instant.at,
            Destination::Landmark { until, .. } => until,
            Destination::Events(_) | Destination::Act(_) => Time::END,
        };
        self.handle_next_event(playback, deadline)
    }

    /// Whether `playback` has run all of the events and actions that the destination asks for. This
    /// ignores the clock, which the caller has to check separately.
    fn has_reached(&self, playback: &Playback, destination: Destination) -> bool {
        match destination {
            Destination::Time(_) => false,
            Destination::Events(events) => {
                self.has_reached_instant(playback, Instant { events, at: Time::END })
            }
            Destination::Instant(instant) => self.has_reached_instant(playback, instant),
            Destination::Position(position) => self.has_reached_position(playback, position),
            Destination::Act(index) => {
                let action = self.recording.actions.get(index);
                let instant = action.map_or(playback.instant(), |action| action.when);
                self.has_reached_position(playback, RunPosition { instant, done: index })
            }
            Destination::Landmark { landmark, after, .. } => {
                self.event_index.has_landmark_after(landmark, after)
            }
        }
    }

    /// Whether `playback` has run all of the events and recorded actions up to `target`.
    fn has_reached_instant(&self, playback: &Playback, target: Instant) -> bool {
        playback.instant().events >= target.events && !self.has_action_due(playback, target)
    }

    /// Whether `playback` has run all of the events up to `target`, and has either performed the
    /// requested number of actions or run out of actions that are due.
    fn has_reached_position(&self, playback: &Playback, target: RunPosition) -> bool {
        if playback.instant().events < target.instant.events {
            return false;
        }
        playback.done >= target.done || !self.has_action_due(playback, target.instant)
    }

    /// Whether the next recorded action is due by `deadline`, with no events to run before it.
    fn has_action_due(&self, playback: &Playback, deadline: Instant) -> bool {
        let Some(action) = self.next_action(playback) else { return false };
        action.when.events == playback.instant().events && action.when <= deadline
    }

    /// Finishes a seek by moving the clock from the last event forward to the destination's time.
    pub fn arrive(&mut self, playback: &mut Playback, destination: Destination) {
        let Some(arrival_time) = self.arrival_time(destination) else { return };

        // If the target instant never occurred, an event may come first, and the clock stops there.
        if arrival_time > playback.instant().at {
            self.advance_clock(playback, arrival_time);
        }
    }

    /// The time that the clock should show after a seek, or `None` if it should stay at the last
    /// event or action that was run.
    fn arrival_time(&self, destination: Destination) -> Option<Time> {
        match destination {
            Destination::Time(at) => Some(at.min(self.end().at)),
            Destination::Events(_) => None,
            Destination::Instant(instant) => Some(instant.at),
            Destination::Position(position) => Some(position.instant.at),
            Destination::Act(index) => Some(self.recording.actions.get(index)?.when.at),
            Destination::Landmark { landmark, after, until } => {
                let was_found = self.event_index.has_landmark_after(landmark, after);
                if was_found { None } else { Some(until) }
            }
        }
    }

    /// If the destination is a landmark that the seek didn't find, returns that landmark.
    pub(crate) fn missing_landmark(&self, destination: Destination) -> Option<Landmark> {
        let Destination::Landmark { landmark, after, .. } = destination else { return None };
        let was_found = self.event_index.has_landmark_after(landmark, after);
        if was_found { None } else { Some(landmark) }
    }
}
