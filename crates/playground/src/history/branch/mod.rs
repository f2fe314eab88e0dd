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
use keyframes::{KEYFRAME_DISTANCE, Keyframe};

pub use destination::Destination;

/// A branch: its recorded actions, and how far it has been played.
#[derive(Clone, Debug)]
pub struct BranchHistory {
    pub recording: Recording,
    pub(crate) beginning: Beginning,
    /// The limits on its length and its number of actions.
    pub(crate) limits: Limits,
    /// An upper bound of the length of its actions' text, in bytes.
    pub(crate) bytes: usize,
    /// The indexes of actions that are undone together with the previous action. A recording's text
    /// does not store this.
    joined: SortedSet<usize>,
    /// The original event count of each action that was copied from a run with another program.
    origins: Vec<u64>,
    /// In the order of their instants; the first is the beginning.
    keyframes: Vec<Keyframe>,
    distance: u64,
    /// How far it has been played.
    end: Instant,
    /// How far it had been played when it was stored.
    stored_end: Instant,
    /// The first event that is known to diverge from the recording, if any.
    pub differs_from: Option<u64>,
    /// The index of the branch's events, from the beginning up to `indexed`.
    pub(crate) event_index: EventIndex,
    indexed: RunPosition,
    /// When it was shown last: the value of the playground's jump counter.
    pub(crate) last_shown: u64,
}

impl BranchHistory {
    /// An empty branch, and its beginning.
    pub(crate) fn new(cluster_config: ClusterConfig, beginning: Beginning) -> (Self, Playback) {
        let recording = Recording { cluster_config, actions: Vec::new() };
        Self::of(recording, beginning, Instant::default())
    }

    /// The branch of a stored recording that was played up to `stored_end`, and its beginning.
    /// Nothing of it has been played here yet.
    pub fn of(
        mut recording: Recording,
        beginning: Beginning,
        stored_end: Instant,
    ) -> (Self, Playback) {
        let playback = Playback::new(recording.cluster_config, &beginning);
        // Build a second playback instead of cloning, so that the clone code can load after the
        // page's first picture.
        let keyframes = vec![Keyframe::new(Playback::new(recording.cluster_config, &beginning))];
        // A cluster has at least one node, whatever was requested.
        recording.cluster_config = playback.run.cluster().cluster_config();
        let history = Self {
            limits: LIMITS,
            bytes: text_bytes(&recording.actions),
            recording,
            beginning,
            joined: SortedSet::new(),
            origins: Vec::new(),
            keyframes,
            distance: KEYFRAME_DISTANCE,
            end: playback.instant(),
            stored_end,
            differs_from: None,
            event_index: EventIndex::new(playback.run.cluster()),
            indexed: playback.position(),
            last_shown: 0,
        };
        (history, playback)
    }

    /// The last instant that was played or recorded.
    pub(crate) fn end(&self) -> Instant {
        let last = self.recording.actions.last().map_or(Instant::default(), |last| last.when);
        self.end.max(self.stored_end).max(last)
    }

    /// The next recorded action after `playback`.
    fn next_action(&self, playback: &Playback) -> Option<&TimedAction> {
        self.recording.actions.get(playback.done)
    }

    /// Performs an action in `playback`, which becomes the end of the branch, and records it. If
    /// the cluster refuses it, nothing changes.
    pub(crate) fn act(
        &mut self,
        playback: &mut Playback,
        action: &Action,
    ) -> Result<(Option<RequestId>, Vec<RequestTrace>), ActionError> {
        let before = playback.position();
        let request = playback.act(action)?;
        let timed = TimedAction { when: before.instant, action: action.clone() };
        self.bytes += timed.bytes();
        self.recording.actions.push(timed);
        playback.done = self.recording.actions.len();
        self.end = before.instant;
        Ok((request, self.collect_facts(playback, before)))
    }

    /// Performs an action again in `playback`, if it is the next one of the recording at this very
    /// instant.
    pub(crate) fn act_again(
        &mut self,
        playback: &mut Playback,
        action: &Action,
    ) -> Option<(Option<RequestId>, Vec<RequestTrace>)> {
        let next = self.next_action(playback)?;
        if next.when != playback.instant() || next.action != *action {
            return None;
        }
        let before = playback.position();
        // The cluster accepted this action when it was recorded, so it accepts it again.
        let request = playback.act(action).ok()?;
        playback.done += 1;
        Some((request, self.collect_facts(playback, before)))
    }

    /// Collects the facts in `playback` since `before`, and indexes them if the branch has not been
    /// played this far. Returns the manual requests that ended.
    fn collect_facts(&mut self, playback: &mut Playback, before: RunPosition) -> Vec<RequestTrace> {
        let is_new = before >= self.indexed;
        let finished = playback.collect_facts(Some(&mut self.event_index).filter(|_| is_new));
        self.indexed = self.indexed.max(playback.position());
        finished
    }

    /// Handles the next recorded action or event up to `until`. Returns the manual requests that
    /// ended, or `None` if nothing is due by then.
    pub(crate) fn go_on(
        &mut self,
        playback: &mut Playback,
        until: Time,
    ) -> Option<Vec<RequestTrace>> {
        let before = playback.position();
        let when = self.next_action(playback).map(|next| next.when);
        match replay::next_move(&mut playback.run, when, until.min(self.limits.time))? {
            Move::Action => {
                let TimedAction { when, action } = self.next_action(playback)?.clone();
                if when.events != before.instant.events {
                    self.move_action(playback.done, before.instant.events);
                }
                playback.done += 1;
                // Only a diverged branch can refuse a recorded action. The action then does
                // nothing, and stays in the recording.
                let _request = playback.act(&action);
            }
            Move::Event if before.instant.events >= self.limits.events => return None,
            Move::Event => {
                playback.step();
                self.drop_recent_past(playback);
            }
        }
        let finished = self.collect_facts(playback, before);
        self.played(playback);
        Some(finished)
    }

    /// Lets time pass in `playback` without events: up to the next event or action at most.
    pub(crate) fn rest(&mut self, playback: &mut Playback, until: Time) {
        let action = self.next_action(playback).map_or(Time::END, |next| next.when.at);
        replay::rest(&mut playback.run, until.min(action).min(self.limits.time));
        self.end = self.end.max(playback.instant());
        self.settle_end(playback);
    }

    /// The last action done in `playback`; of actions that were done together, the first.
    pub(crate) fn last_act(&self, playback: &Playback) -> Option<usize> {
        (0..playback.done).rfind(|act| !self.joined.contains(act))
    }

    /// The number of actions in the undo step that begins with the action at index `first`.
    pub(crate) fn undo_step_len(&self, first: usize) -> usize {
        let later_actions = first + 1..self.recording.actions.len();
        1 + later_actions.take_while(|index| self.joined.contains(index)).count()
    }

    /// Marks the last action of `playback` as done together with the one before.
    pub(crate) fn join_last(&mut self, playback: &Playback) {
        self.joined.extend(playback.done.checked_sub(1));
    }

    /// A new branch that starts at `playback`.
    pub(crate) fn fork(&self, playback: &Playback) -> Self {
        let (end, indexed) = (playback.instant(), playback.position());
        let actions = self.recording.actions.iter().take(playback.done).cloned().collect();
        let joined = self.joined.iter().copied().take_while(|act| *act < playback.done);
        let is_before = |keyframe: &&Keyframe| {
            keyframe.whole_from <= end && keyframe.playback.done <= playback.done
        };
        Self {
            recording: Recording { cluster_config: self.recording.cluster_config, actions },
            beginning: self.beginning.clone(),
            joined: joined.collect(),
            origins: self.origins.iter().take(playback.done).copied().collect(),
            keyframes: self.keyframes.iter().filter(is_before).cloned().collect(),
            distance: self.distance,
            end,
            stored_end: end,
            differs_from: self.differs_from.filter(|event| *event <= end.events),
            event_index: self.event_index.until(indexed),
            indexed,
            last_shown: self.last_shown,
            limits: self.limits,
            bytes: self.bytes_until(playback.done),
        }
    }

    /// A new branch that starts at `playback` and continues with `recording`, which has the same
    /// actions up to there.
    pub(crate) fn fork_with(&self, playback: &Playback, recording: Recording) -> Self {
        Self { bytes: text_bytes(&recording.actions), recording, ..self.fork(playback) }
    }

    /// Prepares a rerun with another program: returns an empty branch, its beginning, and the
    /// actions to repeat.
    ///
    /// The actions have their original instants, so the original program reproduces the original
    /// run, even if an action lies between two events of the same microsecond.
    pub(crate) fn for_rerun(&self) -> (Self, Playback, Vec<TimedAction>) {
        let (empty, playback) = Self::new(self.recording.cluster_config, self.beginning.clone());
        let mut actions = self.recording.actions.clone();
        for (action, events) in actions.iter_mut().zip(&self.origins) {
            action.when.events = *events;
        }
        let origins = actions.iter().map(|timed| timed.when.events).collect();
        (Self { joined: self.joined.clone(), origins, ..empty }, playback, actions)
    }

    /// Adds actions that come after all others. They are done when a playback reaches them.
    pub(crate) fn add(&mut self, actions: Vec<TimedAction>) {
        self.bytes += text_bytes(&actions);
        self.recording.actions.extend(actions);
    }

    /// Keeps only the actions and how far the branch was played: it has to be played again to be
    /// shown. No job may be using the branch.
    pub(crate) fn fold(&mut self) {
        let (end, last_shown, limits) = (self.end(), self.last_shown, self.limits);
        let actions = std::mem::take(&mut self.recording.actions);
        let recording = Recording { cluster_config: self.recording.cluster_config, actions };
        let (folded, _) = Self::of(recording, self.beginning.clone(), end);
        let (joined, differs_from) = (std::mem::take(&mut self.joined), self.differs_from);
        let origins = std::mem::take(&mut self.origins);
        *self = Self { joined, origins, differs_from, last_shown, limits, ..folded };
    }

    /// Whether only the actions are kept.
    pub(crate) fn is_folded(&self) -> bool {
        self.indexed == RunPosition::default()
    }

    /// The limit that keeps time from passing after `playback`, if any.
    pub(crate) fn limit_reached(&self, playback: &Playback) -> Option<Limit> {
        let Instant { events, at } = playback.instant();
        if at >= self.limits.time {
            return Some(Limit::Time);
        }
        (events >= self.limits.events).then_some(Limit::Events)
    }

    /// The length in bytes of its first `done` actions.
    pub(crate) fn bytes_until(&self, done: usize) -> usize {
        self.recording.actions.iter().take(done).map(TimedAction::bytes).sum()
    }

    /// The number of actions performed in `playback`, if more are recorded at the same instant.
    pub(crate) fn done_of_the_instant(&self, playback: &Playback) -> Option<usize> {
        let next = self.next_action(playback)?;
        (next.when <= playback.instant()).then_some(playback.done)
    }

    /// Whether recorded actions remain after `playback`.
    pub(crate) fn acts_after(&self, playback: &Playback) -> bool {
        playback.done < self.recording.actions.len()
    }

    /// The next recorded action after `playback`, if it comes before the next event.
    pub(crate) fn act_next(&self, playback: &mut Playback) -> Option<&TimedAction> {
        self.next_action(playback)
            .filter(|next| replay::is_action_next(&mut playback.run, next.when))
    }

    /// Whether the branch goes on after `playback`.
    pub(crate) fn goes_on_after(&self, playback: &Playback) -> bool {
        self.acts_after(playback) || playback.instant() < self.end()
    }
}

/// An upper bound of the length of these actions' text, in bytes.
fn text_bytes(actions: &[TimedAction]) -> usize {
    actions.iter().map(TimedAction::bytes).sum()
}

#[cfg(test)]
impl BranchHistory {
    /// Sets the number of events between future keyframes.
    pub(crate) fn set_distance(&mut self, events: u64) {
        self.distance = events;
    }
}

#[cfg(test)]
mod tests;
