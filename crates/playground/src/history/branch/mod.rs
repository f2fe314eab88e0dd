//! Records one branch of a run so that the user can return to any moment in it.
//!
//! A *playback* holds the complete state at a single moment. A *branch history* holds the recorded
//! actions, along with copies of the playback, called keyframes, that are taken at regular
//! intervals. To reach a given moment, the playground clones an earlier keyframe and replays from
//! there. This reproduces the original state exactly, because a run is determined by its
//! configuration and its actions.
//!
//! Performing an action in the past starts a new branch, unless the same action was already
//! recorded at that point.

mod destination;
mod divergence;
mod keyframes;

use kvorum_determinism::sorted::SortedSet;
use kvorum_determinism::time::Time;
use kvorum_script::recording::replay::{self, Move};
use kvorum_script::recording::{Instant, LIMITS, Limits, Recording, RunPosition, TimedAction};
use kvorum_sim::cluster::{Action, ActionError, ClusterConfig, RequestId, RequestTrace};

use super::playback::Playback;
use crate::history::Beginning;
use crate::history::event_index::EventIndex;
use crate::history::limits::Limit;
use keyframes::{INITIAL_KEYFRAME_INTERVAL, Keyframe};

pub use destination::Destination;

/// A branch's recorded actions, along with the keyframes and index built by running them.
#[derive(Clone, Debug)]
pub struct BranchHistory {
    pub recording: Recording,
    pub(crate) beginning: Beginning,
    pub(crate) limits: Limits,
    /// An upper bound on the size of the actions when they're saved as text.
    pub(crate) bytes: usize,
    /// The indexes of actions that are undone together with the previous action. This isn't saved
    /// with the recording.
    joined_actions: SortedSet<usize>,
    /// For each action that was copied from a run with a different program, the number of events
    /// that preceded it in that run.
    original_event_counts: Vec<u64>,
    /// In chronological order. The first one is always the start of the branch.
    keyframes: Vec<Keyframe>,
    /// The number of events between keyframes.
    pub(crate) keyframe_interval: u64,
    /// The furthest instant that a playback has reached.
    played_end: Instant,
    /// The furthest instant that had been reached when the branch was saved or folded.
    stored_end: Instant,
    /// The first event that's known to diverge from the recording, if any.
    pub differs_from: Option<u64>,
    /// Covers the events from the start of the branch up to `indexed_until`.
    pub(crate) event_index: EventIndex,
    indexed_until: RunPosition,
    /// The value of the playground's jump counter when this branch was last shown.
    pub(crate) last_shown: u64,
}

impl BranchHistory {
    /// Creates an empty branch, along with a playback at its start.
    pub(crate) fn new(cluster_config: ClusterConfig, beginning: Beginning) -> (Self, Playback) {
        let recording = Recording { cluster_config, actions: Vec::new() };
        Self::of(recording, beginning, Instant::default())
    }

    /// Creates a branch from a saved recording that had run up to `stored_end`, along with a
    /// playback at its start. Nothing is replayed yet.
    pub fn of(
        mut recording: Recording,
        beginning: Beginning,
        stored_end: Instant,
    ) -> (Self, Playback) {
        let playback = Playback::new(recording.cluster_config, &beginning);
        // Building a second playback instead of cloning keeps the code for cloning out of the app's
        // first download.
        let first_keyframe = Keyframe::new(Playback::new(recording.cluster_config, &beginning));

        // The cluster may have adjusted the configuration, because it needs at least one node.
        recording.cluster_config = playback.run.cluster().cluster_config();

        let history = Self {
            limits: LIMITS,
            bytes: text_bytes(&recording.actions),
            recording,
            beginning,
            joined_actions: SortedSet::new(),
            original_event_counts: Vec::new(),
            keyframes: vec![first_keyframe],
            keyframe_interval: INITIAL_KEYFRAME_INTERVAL,
            played_end: playback.instant(),
            stored_end,
            differs_from: None,
            event_index: EventIndex::new(playback.run.cluster()),
            indexed_until: playback.position(),
            last_shown: 0,
        };
        (history, playback)
    }

    /// The furthest instant that this branch is known to reach.
    pub(crate) fn end(&self) -> Instant {
        let last_action = self.recording.actions.last();
        let last_action_instant = last_action.map_or(Instant::default(), |action| action.when);
        self.played_end.max(self.stored_end).max(last_action_instant)
    }

    /// Records that the branch reaches `end`, even though no playback has gotten there.
    pub(crate) fn extend_to(&mut self, end: Instant) {
        self.stored_end = self.stored_end.max(end);
    }

    /// The first recorded action that `playback` hasn't performed yet.
    fn next_action(&self, playback: &Playback) -> Option<&TimedAction> {
        self.recording.actions.get(playback.done)
    }

    /// Performs a new action and appends it to the recording, making `playback` the end of the
    /// branch. Nothing is recorded if the cluster rejects the action.
    ///
    /// Returns the ID of the request that the action started, if any, and the manual requests that
    /// finished as a result.
    pub(crate) fn act(
        &mut self,
        playback: &mut Playback,
        action: &Action,
    ) -> Result<(Option<RequestId>, Vec<RequestTrace>), ActionError> {
        let before = playback.position();
        let request_id = playback.act(action)?;

        let timed_action = TimedAction { when: before.instant, action: action.clone() };
        self.bytes += timed_action.bytes();
        self.recording.actions.push(timed_action);
        playback.done = self.recording.actions.len();
        self.played_end = before.instant;

        let finished_requests = self.collect_facts(playback, before);
        Ok((request_id, finished_requests))
    }

    /// Like [`Self::act`], but for an action that's already recorded as the next one at this exact
    /// instant, so that no new branch is needed. For any other action, returns `None`.
    pub(crate) fn repeat_recorded_action(
        &mut self,
        playback: &mut Playback,
        action: &Action,
    ) -> Option<(Option<RequestId>, Vec<RequestTrace>)> {
        let recorded = self.next_action(playback)?;
        if recorded.when != playback.instant() || recorded.action != *action {
            return None;
        }

        let before = playback.position();
        // The cluster accepted this action when it was recorded, so it will accept it again.
        let request_id = playback.act(action).ok()?;
        playback.done += 1;

        let finished_requests = self.collect_facts(playback, before);
        Some((request_id, finished_requests))
    }

    /// Logs the facts from the action or event that just moved `playback` on from `before`. Returns
    /// the manual requests that finished.
    fn collect_facts(&mut self, playback: &mut Playback, before: RunPosition) -> Vec<RequestTrace> {
        // Indexing the facts again during a replay would duplicate the marks on the timeline.
        let is_replay = before < self.indexed_until;
        let event_index = if is_replay { None } else { Some(&mut self.event_index) };

        let finished_requests = playback.collect_facts(event_index);
        self.indexed_until = self.indexed_until.max(playback.position());
        finished_requests
    }

    /// Advances `playback` by one recorded action or one event, whichever comes first. Returns the
    /// manual requests that finished, or `None` if nothing is due by `until` or the branch has
    /// reached a limit.
    pub(crate) fn handle_next_event(
        &mut self,
        playback: &mut Playback,
        until: Time,
    ) -> Option<Vec<RequestTrace>> {
        let before = playback.position();
        let next_action_at = self.next_action(playback).map(|action| action.when);
        let deadline = until.min(self.limits.time);

        match replay::next_move(&mut playback.run, next_action_at, deadline)? {
            Move::Action => {
                let TimedAction { when, action } = self.next_action(playback)?.clone();
                let has_diverged = when.events != before.instant.events;
                if has_diverged {
                    self.move_action(playback.done, before.instant.events);
                }

                // The cluster can reject a recorded action only on a diverged branch. The action
                // then has no effect, but it stays in the recording.
                playback.done += 1;
                let _ = playback.act(&action);
            }
            Move::Event if before.instant.events >= self.limits.events => return None,
            Move::Event => {
                playback.step();
                self.shrink_last_keyframe(playback);
            }
        }

        let finished_requests = self.collect_facts(playback, before);
        self.record_progress(playback);
        Some(finished_requests)
    }

    /// Moves the playback's clock forward to `until` without running anything. The clock stops
    /// early at the next event, the next recorded action, or the branch's time limit.
    pub(crate) fn advance_clock(&mut self, playback: &mut Playback, until: Time) {
        let next_action_at = self.next_action(playback).map_or(Time::END, |action| action.when.at);
        let deadline = until.min(next_action_at).min(self.limits.time);
        replay::rest(&mut playback.run, deadline);

        self.played_end = self.played_end.max(playback.instant());
        self.discard_stale_end(playback);
    }

    /// The index of the action that an undo would go back to. This is the last action performed in
    /// `playback`, or the first of its group if several actions are undone together.
    pub(crate) fn last_undo_step(&self, playback: &Playback) -> Option<usize> {
        (0..playback.done).rfind(|index| !self.joined_actions.contains(index))
    }

    /// The number of actions in the undo step that begins with the action at index `first`.
    pub(crate) fn undo_step_len(&self, first: usize) -> usize {
        let later_actions = first + 1..self.recording.actions.len();
        1 + later_actions.take_while(|index| self.joined_actions.contains(index)).count()
    }

    /// Groups the last action performed in `playback` with the one before it, so that a single undo
    /// reverts both.
    pub(crate) fn join_last(&mut self, playback: &Playback) {
        let last_index = playback.done.checked_sub(1);
        self.joined_actions.extend(last_index);
    }

    /// Creates a branch that shares this one's history up to `playback` and ends there.
    pub(crate) fn fork(&self, playback: &Playback) -> Self {
        let end = playback.instant();
        let action_count = playback.done;

        let actions = self.recording.actions.iter().take(action_count).cloned().collect();
        let joined_actions =
            self.joined_actions.iter().copied().take_while(|index| *index < action_count).collect();
        let original_event_counts =
            self.original_event_counts.iter().take(action_count).copied().collect();

        // A keyframe is usable only if a replay rebuilds its recent history before the fork, since
        // the new branch may be too quiet to do so afterward.
        let is_usable = |keyframe: &&Keyframe| {
            keyframe.complete_from <= end && keyframe.playback.done <= action_count
        };

        Self {
            recording: Recording { cluster_config: self.recording.cluster_config, actions },
            beginning: self.beginning.clone(),
            limits: self.limits,
            bytes: self.prefix_bytes(action_count),
            joined_actions,
            original_event_counts,
            keyframes: self.keyframes.iter().filter(is_usable).cloned().collect(),
            keyframe_interval: self.keyframe_interval,
            played_end: end,
            stored_end: end,
            differs_from: self.differs_from.filter(|event| *event <= end.events),
            event_index: self.event_index.until(playback.position()),
            indexed_until: playback.position(),
            last_shown: self.last_shown,
        }
    }

    /// Creates a branch that shares this one's history up to `playback` and then follows
    /// `recording`. Both recordings must have the same actions up to that point.
    pub(crate) fn fork_with(&self, playback: &Playback, recording: Recording) -> Self {
        Self { bytes: text_bytes(&recording.actions), recording, ..self.fork(playback) }
    }

    /// Prepares to rerun this branch with a different program. Returns an empty branch, a playback
    /// at its start, and the actions to repeat.
    pub(crate) fn for_rerun(&self) -> (Self, Playback, Vec<TimedAction>) {
        // If this branch is itself a rerun, its actions may have moved. Restoring their event
        // counts lets the original program reproduce the original run, even if an action falls
        // between two events in the same microsecond.
        let mut actions = self.recording.actions.clone();
        for (action, event_count) in actions.iter_mut().zip(&self.original_event_counts) {
            action.when.events = *event_count;
        }

        let (mut rerun, playback) =
            Self::new(self.recording.cluster_config, self.beginning.clone());
        rerun.joined_actions = self.joined_actions.clone();
        rerun.original_event_counts = actions.iter().map(|action| action.when.events).collect();
        (rerun, playback, actions)
    }

    /// Appends actions to the recording. They're performed when a playback reaches them, so they
    /// must come after all existing actions.
    pub(crate) fn add(&mut self, actions: Vec<TimedAction>) {
        self.bytes += text_bytes(&actions);
        self.recording.actions.extend(actions);
    }

    /// Saves memory by dropping the keyframes and the event index, which a replay rebuilds the next
    /// time the branch is shown. Don't call this while a job is using the branch.
    pub(crate) fn fold(&mut self) {
        let end = self.end();
        let actions = std::mem::take(&mut self.recording.actions);
        let recording = Recording { cluster_config: self.recording.cluster_config, actions };
        let (unplayed, _) = Self::of(recording, self.beginning.clone(), end);

        *self = Self {
            joined_actions: std::mem::take(&mut self.joined_actions),
            original_event_counts: std::mem::take(&mut self.original_event_counts),
            differs_from: self.differs_from,
            last_shown: self.last_shown,
            limits: self.limits,
            ..unplayed
        };
    }

    /// Whether the branch holds only its actions, because it was folded or hasn't been replayed
    /// yet.
    pub(crate) fn is_folded(&self) -> bool {
        self.indexed_until == RunPosition::default()
    }

    /// The limit that prevents `playback` from running any further, if it has reached one.
    pub(crate) fn limit_reached(&self, playback: &Playback) -> Option<Limit> {
        let now = playback.instant();
        if now.at >= self.limits.time {
            Some(Limit::Time)
        } else if now.events >= self.limits.events {
            Some(Limit::Events)
        } else {
            None
        }
    }

    /// An upper bound on the size of the first `action_count` actions when they're saved as text.
    pub(crate) fn prefix_bytes(&self, action_count: usize) -> usize {
        self.recording.actions.iter().take(action_count).map(TimedAction::bytes).sum()
    }

    /// Returns the number of actions that `playback` has performed, but only if more are due at the
    /// same instant. Otherwise, the instant alone identifies the playback's position.
    pub(crate) fn action_count_if_ambiguous(&self, playback: &Playback) -> Option<usize> {
        let is_next_action_due = self.next_action(playback)?.when <= playback.instant();
        is_next_action_due.then_some(playback.done)
    }

    /// Whether there are recorded actions that `playback` hasn't performed yet.
    pub(crate) fn has_actions_after(&self, playback: &Playback) -> bool {
        playback.done < self.recording.actions.len()
    }

    /// Returns the next recorded action if it's due before the cluster's next event.
    pub(crate) fn action_before_next_event(&self, playback: &mut Playback) -> Option<&TimedAction> {
        let action = self.next_action(playback)?;
        replay::is_action_next(&mut playback.run, action.when).then_some(action)
    }

    /// Whether the branch continues beyond `playback`, meaning that the playback is in the past.
    pub(crate) fn continues_after(&self, playback: &Playback) -> bool {
        self.has_actions_after(playback) || playback.instant() < self.end()
    }
}

/// An upper bound on the size of these actions when they're saved as text.
fn text_bytes(actions: &[TimedAction]) -> usize {
    actions.iter().map(TimedAction::bytes).sum()
}

#[cfg(test)]
mod tests;
