//! The turning point of a broken property: the last instant from which the property does not break,
//! with all rules of Raft switched back on and the same actions repeated at the same times.
//!
//! A trial forks the branch at an instant, resets all rules to their defaults, repeats the later
//! actions except rule switches, and plays until a second after the original violation. Trials go
//! backward from the violation in doubling steps, and then bisect between the latest instant that
//! avoids it and the earliest that does not. The result is one event: restoring the rules before it
//! avoids the violation, and restoring them after it does not. The search ignores any other turning
//! points.
//!
//! Everything is played in pieces while real time advances.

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
use crate::projection::rules::resets;
use crate::view::{Spot, TurningPoint};

/// The time after the original break up to which a trial is played.
const TRIAL_MARGIN: Duration = Duration::from_secs(1);

/// A bisection in progress.
#[derive(Debug)]
pub(crate) struct Bisection {
    property: Property,
    branch: usize,
    /// The number of actions of the branch when the bisection began.
    actions: usize,
    /// The end of each trial, in cluster time.
    until: Time,
    /// The earliest number of events from which a trial broke the property.
    breaks: u64,
    /// The latest position from which a trial did not break it.
    holds: Option<Spot>,
    /// The size of the last step backwards, in events.
    stride: u64,
    trials: u64,
    phase: TrialPhase,
}

#[derive(Debug)]
enum TrialPhase {
    /// Playing up to the instant from which the trial starts.
    SettingOut { events: u64, playback: Box<Playback> },
    /// Playing from there on; `left` are the actions still to be repeated.
    Trying { from: Spot, run: Box<Run>, left: VecDeque<TimedAction> },
}

impl Bisection {
    /// Starts the search for the turning point of a broken property. If there is nothing to search
    /// for, fails with a [`TurningPoint`] that has no position and gives the reason.
    pub(crate) fn new(
        run: &ShownRun,
        cause_cache: &CauseCache,
        name: &'static str,
    ) -> Result<Self, TurningPoint> {
        let Some((property, until, breaks)) = break_to_avoid(run, cause_cache, name) else {
            return Err(new_turning_point(name, None, format!("{name} holds at this point.")));
        };
        if !has_rules_off(run, breaks.done) {
            let text = "No rule was changed in this run, so restoring the rules couldn't have \
                prevented the violation.";
            return Err(new_turning_point(name, None, text.to_string()));
        }
        let breaks = breaks.instant.events;
        Ok(Self {
            property,
            branch: run.current,
            actions: run.history().recording.actions.len(),
            until: until + TRIAL_MARGIN,
            breaks,
            holds: None,
            stride: 1,
            trials: 0,
            phase: TrialPhase::new(run, run.current, breaks.saturating_sub(1)),
        })
    }

    /// Plays the next piece of a trial. Returns the result once it is known.
    pub(crate) fn go_on(&mut self, run: &mut ShownRun) -> Option<TurningPoint> {
        let (from, is_broken) = self.try_on(run)?;
        if let Some(events) = self.next_trial(from, is_broken) {
            self.phase = TrialPhase::new(run, self.branch, events);
            return None;
        }
        let (property, name) = (self.property, self.property.name());
        let text = match self.holds {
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
        Some(new_turning_point(name, self.holds, text))
    }

    /// Plays the next piece of a trial. Once it is over, returns where it started and whether the
    /// property broke.
    fn try_on(&mut self, run: &mut ShownRun) -> Option<(Spot, bool)> {
        match &mut self.phase {
            TrialPhase::SettingOut { events, playback } => {
                let history = &mut run.branches[self.branch].history;
                if history.approach(playback, Destination::Events(*events), WORK_PER_PIECE) {
                    let position = playback.position();
                    let from = Spot { run: run.id, branch: self.branch, position };
                    let later = &history.recording.actions[position.done..self.actions];
                    let left = later.iter().filter(|timed| !is_rule(timed)).cloned().collect();
                    let run = Box::new(with_all_rules(playback.run.clone()));
                    self.phase = TrialPhase::Trying { from, run, left };
                }
                None
            }
            TrialPhase::Trying { from, run, left } => {
                play(run, left, self.property, self.until).map(|is_broken| (*from, is_broken))
            }
        }
    }

    /// An estimate of the progress, in percent.
    pub(crate) fn percent(&self) -> u64 {
        let max = 2 * u64::from(u64::BITS - self.breaks.leading_zeros()) + 1;
        percent(self.trials, max)
    }

    /// Narrows the search range with the result of a trial. Returns the number of events at which
    /// the next trial starts, or `None` if the search is over.
    fn next_trial(&mut self, from: Spot, is_broken: bool) -> Option<u64> {
        self.trials += 1;
        if is_broken {
            self.breaks = from.position.instant.events;
        } else {
            self.holds = Some(from);
        }
        match self.holds.map(|spot| spot.position.instant.events) {
            Some(holds) => (holds + 1 < self.breaks).then(|| holds.midpoint(self.breaks)),
            None if self.breaks == 0 => None,
            None => {
                self.stride *= 2;
                Some(self.breaks.saturating_sub(self.stride))
            }
        }
    }
}

impl TrialPhase {
    /// A trial from an instant, at its beginning.
    fn new(run: &ShownRun, branch: usize, events: u64) -> Self {
        let playback = run.branches[branch].history.start_seek(Destination::Events(events), None);
        Self::SettingOut { events, playback: Box::new(playback) }
    }
}

/// The property, the time of its violation, and a position at or after it. They come from the
/// current instant, or from an earlier explanation.
fn break_to_avoid(
    run: &ShownRun,
    cause_cache: &CauseCache,
    name: &str,
) -> Option<(Property, Time, RunPosition)> {
    let property = Property::named(name)?;
    let shown = run.playback.position();
    let later = || {
        let position = cause_cache.break_of(run.current, name)?;
        Some((property, position.instant.at, position))
    };
    let broken = run.playback.run.violation_of(property);
    broken.map(|(at, _)| (property, *at, shown)).or_else(later)
}

/// Whether the first `done` actions of the run switch some rule away from its default.
fn has_rules_off(run: &ShownRun, done: usize) -> bool {
    run.history().recording.actions[..done].iter().any(|timed| match timed.action {
        Action::Rule { rule, on } => on != rule.on_by_default(),
        _ => false,
    })
}

fn new_turning_point(property: &'static str, spot: Option<Spot>, text: String) -> TurningPoint {
    let at = spot.map(|spot| spot.position.instant.at);
    TurningPoint { property, spot, at, text }
}

/// Whether the action switches a rule.
fn is_rule(timed: &TimedAction) -> bool {
    matches!(timed.action, Action::Rule { .. })
}

/// The same run, with all rules at their defaults from now on.
fn with_all_rules(mut run: Run) -> Run {
    for action in resets(run.cluster()) {
        // A rule can always be switched.
        let _ = run.apply(&action);
    }
    run
}

/// Plays the next piece of a trial. Once it is over, returns whether the property broke.
fn play(
    run: &mut Run,
    left: &mut VecDeque<TimedAction>,
    property: Property,
    until: Time,
) -> Option<bool> {
    for _ in 0..WORK_PER_PIECE {
        if run.violation_of(property).is_some() {
            return Some(true);
        }
        // The trial has other events than the original run, so only the time of an action counts.
        let action = left.front().map(|timed| Instant { events: 0, at: timed.when.at });
        match next_move(run, action, until) {
            // An action of the original run may be refused in this one.
            Some(Move::Action) => {
                if let Some(timed) = left.pop_front() {
                    let _ = run.apply(&timed.action);
                }
            }
            Some(Move::Event) => {
                run.step();
            }
            None => return Some(false),
        }
        run.cluster_mut().take_facts();
        run.cluster_mut().take_finished();
    }
    None
}

#[cfg(test)]
mod tests {
    use kvorum_script::Question;

    use super::*;
    use crate::tests::driver::{act, go, pass, play_script, playing, seek};
    use crate::{Input, Playground};

    /// A cluster in which a node that lacks a committed entry is elected leader.
    fn broken() -> Playground {
        let mut playground = playing(3, 5);
        pass(&mut playground, 600);
        act(&mut playground, "rule election-restriction off");
        let leader = playground.view().summary.leader.unwrap();
        let behind = leader.0 % 3 + 1;
        act(&mut playground, &format!("kill n{behind}"));
        act(&mut playground, "set color blue");
        pass(&mut playground, 400);
        act(&mut playground, &format!("kill {leader}"));
        act(&mut playground, &format!("restart n{behind}"));
        pass(&mut playground, 300);
        act(&mut playground, &format!("timeout n{behind}"));
        pass(&mut playground, 1_000);
        playground
    }

    fn played_from(playground: &Playground, events: u64) -> bool {
        let history = &playground.shown.run.branches[0].history;
        let mut history = history.clone();
        let mut playback = history.start_seek(Destination::Events(events), None);
        while !history.approach(&mut playback, Destination::Events(events), WORK_PER_PIECE) {}
        let later = &history.recording.actions[playback.done..];
        let mut left = later.iter().filter(|timed| !is_rule(timed)).cloned().collect();
        let property = Property::LeaderCompleteness;
        let until = playground.run().violation_of(property).unwrap().0 + TRIAL_MARGIN;
        let mut run = with_all_rules(playback.run);
        loop {
            if let Some(is_broken) = play(&mut run, &mut left, property, until) {
                return is_broken;
            }
        }
    }

    #[test]
    fn it_finds_the_event_after_which_the_rules_come_too_late() {
        let mut playground = broken();
        let end = playground.instant();
        let avoided = |events| !played_from(&playground, events);
        let first = (0..end.events).find(|events| !avoided(*events)).unwrap();
        assert!((first..end.events).all(|events| !avoided(events)), "it turns once");
        go(&mut playground, Input::Bisect("leader-completeness")).unwrap();
        let found = playground.turning_point().unwrap();
        assert_eq!(found.spot.map(|spot| spot.position.instant.events), Some(first - 1));
        assert!(found.text.contains("One event later, it's too late."));
        assert_eq!(playground.instant().events, first - 1, "it is shown");
        assert!(playground.run().violation().is_none() && !playground.is_playing());
        // It is also found from before the break, once an explanation was asked for.
        let text = found_again(&mut playground, end);
        assert!(text.contains("One event later, it's too late."));
    }

    /// Asks for the explanation at the end and again at the beginning, then for the turning point.
    fn found_again(playground: &mut Playground, end: kvorum_script::recording::Instant) -> String {
        let property = "leader-completeness";
        go(playground, Input::Seek(end.at)).unwrap();
        go(playground, Input::Why(Question::Broken(property))).unwrap();
        let at_the_end = playground.explanation().unwrap();
        seek(playground, 0);
        go(playground, Input::Why(Question::Broken(property))).unwrap();
        assert_eq!(playground.explanation().unwrap().answer, at_the_end.answer);
        assert_eq!(playground.instant().events, 0, "asking does not seek");
        go(playground, Input::Bisect(property)).unwrap();
        playground.turning_point().unwrap().text.clone()
    }

    #[test]
    fn without_a_rule_off_or_a_break_it_says_so() {
        let mut playground = playing(3, 5);
        pass(&mut playground, 600);
        let said = |playground: &mut Playground, property| {
            let before = playground.instant();
            go(playground, Input::Bisect(property)).unwrap();
            assert_eq!(playground.instant(), before);
            playground.turning_point().unwrap().text.clone()
        };
        assert_eq!(said(&mut playground, "one-vote"), "one-vote holds at this point.");
        // A fast clock breaks a lease with all rules on.
        let script = include_str!("../../../../tests/data/scripts/lease-fast-clock.kvorum");
        let mut playground = play_script(script);
        assert!(said(&mut playground, "lease-safety").starts_with("No rule was changed"));
    }
}
