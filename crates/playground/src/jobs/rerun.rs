//! Replays the current branch with a different program, repeating the same actions at the same
//! times and returning to the same moment.
//!
//! If the cluster rejects an action under the new program, the action has no effect but stays in
//! the recording. That way, the user doesn't lose any actions by making a typo and then fixing it.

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
    /// The original branch's actions that haven't been copied to the new one yet.
    pending_actions: VecDeque<TimedAction>,
    /// The time at which the original branch ends.
    end: Time,
    /// The time that the user was viewing, which the rerun returns to after reaching `end`.
    shown_at: Time,
    is_seeking_back: bool,
}

impl Rerun {
    /// Starts a rerun of `original` with a different program. The branch's first action must be the
    /// one that loads its program.
    pub(crate) fn new(original: &BranchHistory, shown_at: Time, program: Program) -> Self {
        let (history, playback, mut actions) = original.for_rerun();
        actions[0].action = program.into_action();

        Self {
            history,
            playback,
            pending_actions: actions.into(),
            end: original.end().at,
            shown_at,
            is_seeking_back: false,
        }
    }

    /// Runs one slice of the rerun, which replays the whole branch and then seeks back to the time
    /// that the user was viewing. Returns true once it gets there.
    pub(crate) fn advance(&mut self) -> bool {
        let destination = Destination::Time(self.shown_at);
        if self.is_seeking_back {
            return self.history.approach(&mut self.playback, destination, WORK_PER_PIECE);
        }

        let work_limit = self.playback.work + u64::from(WORK_PER_PIECE);
        while self.playback.work < work_limit {
            self.record_next_action_if_due();

            let reached_end =
                self.history.handle_next_event(&mut self.playback, self.end).is_none();
            if reached_end {
                // No more events are due, but the clock may still be short of the end.
                self.history.advance_clock(&mut self.playback, self.end);
                self.playback = self.history.start_seek(destination, Some(&self.playback));
                self.is_seeking_back = true;
                break;
            }
        }
        false
    }

    /// Copies the next pending action to the new branch if it's due before the next event.
    fn record_next_action_if_due(&mut self) {
        let is_due = |timed: &mut TimedAction| is_action_next(&mut self.playback.run, timed.when);
        let Some(TimedAction { when, action }) = self.pending_actions.pop_front_if(is_due) else {
            return;
        };

        // The new program produces different events, so only the action's time carries over.
        let when = Instant { events: self.playback.instant().events, at: when.at };
        self.history.add(vec![TimedAction { when, action }]);
    }

    /// Returns how much of the original branch has been replayed, as a percentage.
    pub(crate) fn percent(&self) -> u64 {
        percent(self.history.end().at.as_micros(), self.end.as_micros())
    }
}
