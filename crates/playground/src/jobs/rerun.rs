//! Plays the branch that is shown again with another program: the same actions at the same times,
//! up to the same instant.
//!
//! An action that the cluster refuses under the new program does nothing, but stays in the
//! recording. So typing a mistake and correcting it loses no actions.

use std::collections::VecDeque;

use kvorum_determinism::time::Time;
use kvorum_script::recording::replay::is_action_next;
use kvorum_script::recording::{Instant, TimedAction};

use crate::history::Program;
use crate::history::branch::{BranchHistory, Destination};
use crate::history::playback::Playback;
use crate::jobs::{WORK_PER_PIECE, percent};

/// A rerun in progress.
#[derive(Debug)]
pub(crate) struct Rerun {
    pub(crate) history: BranchHistory,
    pub(crate) playback: Playback,
    /// The actions that are still to be done.
    actions: VecDeque<TimedAction>,
    end: Time,
    shown: Time,
    /// Whether the end was reached, and the rerun is seeking back to `shown`.
    returns: bool,
}

impl Rerun {
    /// `old` is a branch that begins with a program.
    pub(crate) fn new(old: &BranchHistory, shown: Time, program: Program) -> Self {
        let (history, playback, mut actions) = old.for_rerun();
        actions[0].action = program.into_action();
        let (actions, end) = (actions.into(), old.end().at);
        Self { history, playback, actions, end, shown, returns: false }
    }

    /// Plays the next piece. Returns whether it has arrived.
    pub(crate) fn go_on(&mut self) -> bool {
        let shown = Destination::Time(self.shown);
        if self.returns {
            return self.history.approach(&mut self.playback, shown, WORK_PER_PIECE);
        }
        let max = self.playback.work + u64::from(WORK_PER_PIECE);
        while self.playback.work < max {
            self.record_if_due();
            if self.history.go_on(&mut self.playback, self.end).is_none() {
                self.history.rest(&mut self.playback, self.end);
                self.playback = self.history.start_seek(shown, Some(&self.playback));
                self.returns = true;
                break;
            }
        }
        false
    }

    /// Records the next action if it comes before the next event.
    fn record_if_due(&mut self) {
        let events = self.playback.instant().events;
        let is_due = |timed: &mut TimedAction| is_action_next(&mut self.playback.run, timed.when);
        if let Some(TimedAction { when, action }) = self.actions.pop_front_if(is_due) {
            self.history.add(vec![TimedAction { when: Instant { events, ..when }, action }]);
        }
    }

    /// The progress, in percent.
    pub(crate) fn percent(&self) -> u64 {
        percent(self.history.end().at.as_micros(), self.end.as_micros())
    }
}
