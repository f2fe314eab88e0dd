//! Finds the *turning point* of a violation: the last moment at which restoring all of Raft's rules
//! would have prevented it, given the same actions at the same times.
//!
//! Each *trial* forks the branch at some moment, restores the rules, repeats the later actions
//! (except rule switches), and runs until a second after the original violation. The trials step
//! backward from the violation, doubling the distance each time, until one of them avoids it. A
//! binary search then narrows the range down to a single event: restoring the rules before that
//! event prevents the violation, and restoring them after it doesn't. A run can have several such
//! events, but the search finds only one.
//!
//! Like every job, the search runs in slices to keep the app responsive.

use std::collections::VecDeque;

use kvorum_determinism::time::{Duration, Time};
use kvorum_script::recording::replay::{Move, next_move};
use kvorum_script::recording::{Instant, RunPosition, TimedAction};
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::Action;

use crate::history::branch::Destination;
use crate::history::playback::Playback;
use crate::history::run::ShownRun;
use crate::jobs::causality::CauseCache;
use crate::jobs::{WORK_PER_PIECE, percent};
use crate::projection::rules::reset_actions;
use crate::view::{Spot, TurningPoint};

/// How long a trial keeps running after the time of the original violation.
const TRIAL_MARGIN: Duration = Duration::from_secs(1);

/// A search for the turning point of a violation.
#[derive(Debug)]
pub(crate) struct Bisection {
    property: Property,
    branch: usize,
    /// The number of actions in the branch when the search started. Trials ignore later ones.
    action_count: usize,
    /// The cluster time at which each trial ends.
    trial_end: Time,
    /// The lowest event count at which restoring the rules is known to be too late.
    earliest_failure: u64,
    /// The latest position at which restoring the rules is known to prevent the violation.
    latest_success: Option<Spot>,
    /// The size of the last step backward, in events.
    stride: u64,
    trials_done: u64,
    phase: TrialPhase,
}

#[derive(Debug)]
enum TrialPhase {
    /// Replaying the branch up to the event count where the trial starts.
    Seeking { start_events: u64, playback: Box<Playback> },
    /// Running a fork of the branch in which the rules were restored at `start`.
    Running { start: Spot, fork: Box<Run>, pending_actions: VecDeque<TimedAction> },
}

/// The result of restoring the rules at `start`.
struct TrialResult {
    start: Spot,
    is_violated: bool,
}

/// The violation that a bisection tries to prevent.
struct TargetViolation {
    property: Property,
    at: Time,
    /// A position in the branch at or after the violation.
    seen_at: RunPosition,
}

impl Bisection {
    /// Starts searching for the turning point of a violation of the named property. If there's
    /// nothing to search for, the error is a [`TurningPoint`] without a position that explains why.
    pub(crate) fn new(
        run: &ShownRun,
        cause_cache: &CauseCache,
        property_name: &'static str,
    ) -> Result<Self, TurningPoint> {
        let Some(violation) = find_violation(run, cause_cache, property_name) else {
            let text = format!("{property_name} holds at this point.");
            return Err(new_turning_point(property_name, None, text));
        };

        if !has_changed_rules(run, violation.seen_at.done) {
            let text = "No rule was changed in this run, so restoring the rules couldn't have \
                prevented the violation.";
            return Err(new_turning_point(property_name, None, text.to_string()));
        }

        let earliest_failure = violation.seen_at.instant.events;
        Ok(Self {
            property: violation.property,
            branch: run.current,
            action_count: run.history().recording.actions.len(),
            trial_end: violation.at + TRIAL_MARGIN,
            earliest_failure,
            latest_success: None,
            stride: 1,
            trials_done: 0,
            phase: TrialPhase::new(run, run.current, earliest_failure.saturating_sub(1)),
        })
    }

    /// Runs one slice of the search. Returns the turning point once the last trial is over.
    pub(crate) fn advance(&mut self, run: &mut ShownRun) -> Option<TurningPoint> {
        let result = self.advance_trial(run)?;
        self.record_trial(result);

        if let Some(start_events) = self.choose_next_start() {
            self.phase = TrialPhase::new(run, self.branch, start_events);
            return None;
        }
        Some(self.conclusion())
    }

    /// Estimates the search's progress as a percentage.
    pub(crate) fn percent(&self) -> u64 {
        // For n events, stepping backward and bisecting each take up to about log2(n) trials.
        let log2_events = u64::from(u64::BITS - self.earliest_failure.leading_zeros());
        let max_trials = 2 * log2_events + 1;
        percent(self.trials_done, max_trials)
    }

    /// Runs one slice of the current trial. Returns its result once it's over.
    fn advance_trial(&mut self, run: &mut ShownRun) -> Option<TrialResult> {
        match &mut self.phase {
            TrialPhase::Seeking { start_events, playback } => {
                let history = &mut run.branches[self.branch].history;
                let destination = Destination::Events(*start_events);
                let has_arrived = history.approach(playback, destination, WORK_PER_PIECE);
                if !has_arrived {
                    return None;
                }

                // Fork the run here. Skip later rule switches, which would undo the restored rules.
                let position = playback.position();
                let later_actions = &history.recording.actions[position.done..self.action_count];
                let pending_actions =
                    later_actions.iter().filter(|timed| !is_rule_switch(timed)).cloned().collect();
                self.phase = TrialPhase::Running {
                    start: Spot { run: run.id, branch: self.branch, position },
                    fork: Box::new(with_rules_restored(playback.run.clone())),
                    pending_actions,
                };
                None
            }
            TrialPhase::Running { start, fork, pending_actions } => {
                let is_violated =
                    run_trial_slice(fork, pending_actions, self.property, self.trial_end)?;
                Some(TrialResult { start: *start, is_violated })
            }
        }
    }

    /// Uses a trial's result to narrow the range that contains the turning point.
    fn record_trial(&mut self, TrialResult { start, is_violated }: TrialResult) {
        self.trials_done += 1;
        if is_violated {
            self.earliest_failure = start.position.instant.events;
        } else {
            self.latest_success = Some(start);
        }
    }

    /// Chooses the event count at which the next trial restores the rules. Returns `None` if the
    /// search is over.
    fn choose_next_start(&mut self) -> Option<u64> {
        // Once we have both bounds, bisect until they're adjacent.
        if let Some(success) = self.latest_success {
            let success_events = success.position.instant.events;
            let has_gap = success_events + 1 < self.earliest_failure;
            return has_gap.then(|| success_events.midpoint(self.earliest_failure));
        }

        // If restoring the rules at the very start didn't help, there's nowhere left to look.
        if self.earliest_failure == 0 {
            return None;
        }

        // Every trial has failed so far, so step back twice as far as last time.
        self.stride *= 2;
        Some(self.earliest_failure.saturating_sub(self.stride))
    }

    /// Describes the outcome of a finished search for the user.
    fn conclusion(&self) -> TurningPoint {
        let property = self.property;
        let name = property.name();

        let text = match self.latest_success {
            Some(_) => format!(
                "This was the last chance to avoid the violation. If you restore all of Raft's \
                 rules here and repeat the later actions, {property} still holds a second after it \
                 originally failed. One event later, it's too late."
            ),
            None => format!(
                "The rules alone can't prevent this violation. Even if they're all on from the \
                 start, the same actions violate {name}."
            ),
        };
        new_turning_point(name, self.latest_success, text)
    }
}

impl TrialPhase {
    /// Starts a trial that restores the rules after the first `start_events` events of `branch`.
    fn new(run: &ShownRun, branch: usize, start_events: u64) -> Self {
        let history = &run.branches[branch].history;
        let playback = history.start_seek(Destination::Events(start_events), None);
        Self::Seeking { start_events, playback: Box::new(playback) }
    }
}

/// Looks for a known violation of the named property in the current branch.
fn find_violation(
    run: &ShownRun,
    cause_cache: &CauseCache,
    property_name: &str,
) -> Option<TargetViolation> {
    let property = Property::named(property_name)?;
    if let Some((at, _)) = run.playback.run.violation_of(property) {
        return Some(TargetViolation { property, at: *at, seen_at: run.playback.position() });
    }

    // The property holds at the moment on screen, but a *Why?* question may have already found a
    // violation later in the branch.
    let position = cause_cache.violation_position(run.current, property_name)?;
    Some(TargetViolation { property, at: position.instant.at, seen_at: position })
}

/// Whether any of the run's first `action_count` actions switches a rule away from its default.
fn has_changed_rules(run: &ShownRun, action_count: usize) -> bool {
    let actions = &run.history().recording.actions[..action_count];
    actions.iter().any(|timed| match timed.action {
        Action::Rule { rule, on } => on != rule.on_by_default(),
        _ => false,
    })
}

/// Builds the result of a search. `spot` is `None` if there's no turning point, in which case
/// `text` explains why.
fn new_turning_point(property: &'static str, spot: Option<Spot>, text: String) -> TurningPoint {
    let at = spot.map(|spot| spot.position.instant.at);
    TurningPoint { property, spot, at, text }
}

fn is_rule_switch(timed: &TimedAction) -> bool {
    matches!(timed.action, Action::Rule { .. })
}

/// Resets every switched rule to its default, or to the paper's setting if the run uses the paper's
/// version of Raft.
fn with_rules_restored(mut run: Run) -> Run {
    for action in reset_actions(run.cluster()) {
        // Switching a rule never fails.
        let _ = run.apply(&action);
    }
    run
}

/// Runs a trial for one slice of work, applying `pending_actions` at their recorded times.
///
/// Returns `Some(true)` as soon as `property` is violated, `Some(false)` if it still holds at
/// `trial_end`, and `None` if the trial needs another slice.
fn run_trial_slice(
    run: &mut Run,
    pending_actions: &mut VecDeque<TimedAction>,
    property: Property,
    trial_end: Time,
) -> Option<bool> {
    for _ in 0..WORK_PER_PIECE {
        if run.violation_of(property).is_some() {
            return Some(true);
        }

        // The trial's events differ from the original run's, so schedule actions by time alone.
        let next_action_at =
            pending_actions.front().map(|timed| Instant { events: 0, at: timed.when.at });
        match next_move(run, next_action_at, trial_end) {
            Some(Move::Action) => {
                if let Some(timed) = pending_actions.pop_front() {
                    // The trial may reject an action that the original run accepted.
                    let _ = run.apply(&timed.action);
                }
            }
            Some(Move::Event) => {
                run.step();
            }
            None => return Some(false),
        }

        // Nothing reads the trial's output, so discard it before it piles up.
        run.cluster_mut().take_facts();
        run.cluster_mut().take_finished();
    }
    None
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use kvorum_script::Question;

    use super::*;
    use crate::tests::driver::{
        apply_and_wait, playground_after_script, real_time_playground, run_command, run_for_millis,
        seek,
    };
    use crate::{Input, Playground};

    /// A cluster in which a node that lacks a committed entry is elected leader.
    fn run_that_violates_leader_completeness() -> Playground {
        let mut playground = real_time_playground(3, 5);
        run_for_millis(&mut playground, 600);
        run_command(&mut playground, "rule election-restriction off");

        // A follower misses a write.
        let leader = playground.view().summary.leader.unwrap();
        let behind = leader.0 % 3 + 1;
        run_command(&mut playground, &format!("kill n{behind}"));
        run_command(&mut playground, "set color blue");
        run_for_millis(&mut playground, 400);

        // It returns after the leader has died, and wins an election.
        run_command(&mut playground, &format!("kill {leader}"));
        run_command(&mut playground, &format!("restart n{behind}"));
        run_for_millis(&mut playground, 300);
        run_command(&mut playground, &format!("timeout n{behind}"));
        run_for_millis(&mut playground, 1_000);
        playground
    }

    /// Whether leader completeness is still violated if the rules are restored after `events`
    /// events.
    fn is_violated_after_restoring_rules(playground: &Playground, events: u64) -> bool {
        let history = &playground.context.run.branches[0].history;
        let mut history = history.clone();
        let mut playback = history.start_seek(Destination::Events(events), None);
        while !history.approach(&mut playback, Destination::Events(events), WORK_PER_PIECE) {}

        let later = &history.recording.actions[playback.done..];
        let mut pending = later.iter().filter(|timed| !is_rule_switch(timed)).cloned().collect();
        let property = Property::LeaderCompleteness;
        let until = playground.run().violation_of(property).unwrap().0 + TRIAL_MARGIN;

        let mut run = with_rules_restored(playback.run);
        loop {
            if let Some(is_broken) = run_trial_slice(&mut run, &mut pending, property, until) {
                return is_broken;
            }
        }
    }

    #[test]
    fn bisecting_finds_the_last_event_at_which_restoring_the_rules_helps() {
        let property = "leader-completeness";
        let mut playground = run_that_violates_leader_completeness();
        let end = playground.instant();

        // Find the answer by brute force, and check that there's only one.
        let is_too_late = |events| is_violated_after_restoring_rules(&playground, events);
        let first_too_late = (0..end.events).find(|events| is_too_late(*events)).unwrap();
        assert!((first_too_late..end.events).all(is_too_late), "there are several turning points");
        let last_chance = first_too_late - 1;

        // The bisection finds the same event, and pauses there.
        apply_and_wait(&mut playground, Input::Bisect(property)).unwrap();
        let found = playground.turning_point().unwrap();
        assert_eq!(found.spot.map(|spot| spot.position.instant.events), Some(last_chance));
        expect!["This was the last chance to avoid the violation. If you restore all of Raft's rules here and repeat the later actions, leader-completeness still holds a second after it originally failed. One event later, it's too late."].assert_eq(&found.text);
        assert_eq!(playground.instant().events, last_chance);
        assert!(playground.run().violation().is_none() && !playground.is_playing());

        // Once the violation has been explained, the explanation is available at the start too...
        apply_and_wait(&mut playground, Input::Seek(end.at)).unwrap();
        apply_and_wait(&mut playground, Input::Why(Question::Broken(property))).unwrap();
        let at_the_end = playground.explanation().unwrap();
        seek(&mut playground, 0);
        apply_and_wait(&mut playground, Input::Why(Question::Broken(property))).unwrap();
        assert_eq!(playground.explanation().unwrap().answer, at_the_end.answer);
        assert_eq!(playground.instant().events, 0, "asking doesn't seek");

        // ...and so is the turning point.
        apply_and_wait(&mut playground, Input::Bisect(property)).unwrap();
        let found = playground.turning_point().unwrap();
        expect!["This was the last chance to avoid the violation. If you restore all of Raft's rules here and repeat the later actions, leader-completeness still holds a second after it originally failed. One event later, it's too late."].assert_eq(&found.text);
    }

    /// Bisects `property`, asserts that the playground stays where it was, and returns the message.
    fn bisect_without_seeking(playground: &mut Playground, property: &'static str) -> String {
        let before = playground.instant();
        apply_and_wait(playground, Input::Bisect(property)).unwrap();
        assert_eq!(playground.instant(), before);
        playground.turning_point().unwrap().text.clone()
    }

    #[test]
    fn a_property_that_holds_has_no_turning_point() {
        let mut playground = real_time_playground(3, 5);
        run_for_millis(&mut playground, 600);

        let message = bisect_without_seeking(&mut playground, "one-vote");
        assert_eq!(message, "one-vote holds at this point.");
    }

    #[test]
    fn a_violation_with_all_rules_on_has_no_turning_point() {
        // A fast clock breaks a lease even though no rule is off.
        let script = include_str!("../../../../tests/data/scripts/lease-fast-clock.kvorum");
        let mut playground = playground_after_script(script);

        let message = bisect_without_seeking(&mut playground, "lease-safety");
        expect!["No rule was changed in this run, so restoring the rules couldn't have prevented the violation."].assert_eq(&message);
    }
}
