//! Plays a lesson on a playground, step by step.
//!
//! A step performs its actions, lets time pass at the user's speed until its conditions are met,
//! and pauses. A question stops time until it is answered; then its lines are played, and the
//! engine decides which answer came true. The user may act in between, go back a step, or leave at
//! any time.
//!
//! To find the right answer, the player replays the step (`playthrough.rs`) and notes which choice
//! came true, and through which event. It detects the user's own actions by the number of actions
//! in the run, and then continues the lesson in a branch without them (`Input::Fork`).

use std::collections::BTreeMap;
use std::ops::Range;

use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::view::JobProgress;
use kvorum_playground::{Input, Playground, RunId, Spot};
use kvorum_script::Command;
use kvorum_sim::cluster::ClusterConfig;

use crate::catalog::is_story;
use crate::course_file::lesson::{Heading, Lesson, LessonStep};
use crate::course_file::timed_wait;
use crate::lesson::caption::{Caption, Outcome, Prediction, Question, StepProblem};
use crate::lesson::full_speed::{at_full_speed, ignore_violation};
use crate::playthrough::Playthrough;

/// How long a sentence is shown when the lesson advances automatically: a base, and an addition for
/// each character.
const BASE_READING_TIME: RealTime = RealTime::from_millis(1_500);
const READING_TIME_PER_CHAR: RealTime = RealTime::from_millis(45);

/// A lesson that is being played.
#[derive(Debug)]
pub struct Player {
    lesson: Lesson,
    /// The run that it plays on.
    run: RunId,
    /// For each step that was begun, the position to return to: where the step before it ended or
    /// was given up. The last one belongs to the current step.
    spots: Vec<Spot>,
    /// The number of inputs of the current step that were applied.
    done: usize,
    /// Where the current step ended.
    end: Option<Spot>,
    trouble: Option<StepProblem>,
    goes_on_by_itself: bool,
    /// How long the step has been paused.
    paused_for: RealTime,
    /// The branch and its number of actions after the lesson's last input; a change means that the
    /// user has acted. `None` while the playground is still seeking to the position that the lesson
    /// asked for.
    left_at: Option<(usize, usize)>,
    /// Whether to fork a branch without the user's actions before the next input.
    forks: bool,
    /// The user's answers, keyed by step index.
    predictions: BTreeMap<usize, Prediction>,
    /// The number of broken properties when the step last continued.
    broken: usize,
}

impl Player {
    /// Begins a lesson with a new run, and with its first step.
    pub fn begin(lesson: Lesson, playground: &mut Playground) -> Self {
        let ClusterConfig { nodes, seed } = lesson.cluster_config;
        // Neither input can be refused.
        let _ = playground.apply(Input::Restart { nodes, seed });
        let _ = playground.apply(Input::Pause);
        let mut player = Self {
            lesson,
            run: playground.run_id(),
            spots: Vec::new(),
            done: 0,
            end: None,
            trouble: None,
            goes_on_by_itself: false,
            paused_for: RealTime::ZERO,
            left_at: None,
            forks: false,
            predictions: BTreeMap::new(),
            broken: 0,
        };
        player.begin_step(playground);
        player.skip_setup(playground);
        player
    }

    /// Whether the playground still shows the lesson's run.
    pub fn is_on(&self, playground: &Playground) -> bool {
        self.run == playground.run_id()
    }

    /// The caption of the current step.
    pub fn caption(&self, playground: &Playground) -> Caption {
        let step = self.step();
        let is_waiting = playground.waits_since().is_some();
        let is_over = self.spots.len() == self.lesson.steps.len() && !is_waiting && !self.asks();
        let question = step.choices.as_ref().map(|choices| Question {
            choices: choices.iter().map(|choice| choice.label.clone()).collect(),
            because: step.because.clone(),
            prediction: self.predictions.get(&(self.spots.len() - 1)).cloned(),
        });
        Caption {
            id: self.lesson.heading.id.clone(),
            title: self.lesson.heading.title.clone(),
            sentence: step.sentence.clone(),
            number: self.spots.len(),
            of: self.lesson.steps.len(),
            is_waiting,
            trouble: self.trouble.clone(),
            goes_on_by_itself: self.goes_on_by_itself,
            question,
            notes: step.notes.clone(),
            next: self.lesson.steps.get(self.spots.len()).map(|next| next.sentence.clone()),
            after: if is_over { self.lesson.heading.after.clone() } else { Vec::new() },
        }
    }

    pub fn lesson(&self) -> &Lesson {
        &self.lesson
    }

    pub fn heading(&self) -> &Heading {
        &self.lesson.heading
    }

    /// Whether the current step asks something that was not answered yet.
    pub fn asks(&self) -> bool {
        self.step().choices.is_some() && !self.predictions.contains_key(&(self.spots.len() - 1))
    }

    /// Answers the current question with the index of a choice, or with `None` to just watch, and
    /// continues the step. Does nothing if there is no open question or no such choice.
    pub fn answer(&mut self, chosen: Option<usize>, playground: &mut Playground) {
        if !self.asks() || !self.check_can_continue(playground) {
            return;
        }
        let choices = self.step().choices.as_ref().map_or(0, Vec::len);
        if chosen.is_none_or(|chosen| chosen < choices) {
            let prediction = Prediction { chosen, outcome: None };
            self.predictions.insert(self.spots.len() - 1, prediction);
            if let Some(asked) = self.spots.last().copied() {
                return_from_past(asked, playground);
            }
            self.go_on(playground);
        }
    }

    /// Whether the next input can be applied.
    fn check_can_continue(&mut self, playground: &Playground) -> bool {
        !is_seeking_or_opening(playground)
            && self.is_on(playground)
            && !self.detect_disturbance(playground)
    }

    /// Why the current step does not continue, if it does not.
    pub fn trouble(&self) -> Option<&StepProblem> {
        self.trouble.as_ref()
    }

    /// Continues after real time has passed, and cluster time with it: applies the inputs whose
    /// conditions are met.
    pub fn advance(&mut self, playground: &mut Playground, real: RealTime) {
        if !self.is_on(playground) || self.detect_disturbance(playground) {
            return;
        }
        if self.asks() && playground.is_playing() && !is_seeking_or_opening(playground) {
            // Time stays paused until there is an answer. This input can't be refused.
            let _ = playground.apply(Input::Pause);
        }
        self.go_on(playground);
        self.skip_setup(playground);
        let waits = playground.waits_since();
        if playground.waits_too_long() {
            self.trouble = playground.what_is_missing().map(StepProblem::Late);
        }
        self.detect_violation(playground);
        if matches!(self.trouble, Some(StepProblem::Broken(_))) && self.is_story() {
            // The story itself tells of the violation.
            self.next(playground);
        }
        let is_free = waits.is_none() && self.trouble.is_none() && !self.asks();
        if is_free && self.goes_on_by_itself {
            self.paused_for += real;
            let letters = u32::try_from(self.step().sentence.chars().count()).unwrap_or(u32::MAX);
            if self.paused_for > BASE_READING_TIME + READING_TIME_PER_CHAR * letters {
                self.next(playground);
            }
        }
    }

    /// Finishes a wait at once; without a wait, begins the next step. A step in trouble is given
    /// up.
    pub fn next(&mut self, playground: &mut Playground) {
        if !self.check_can_continue(playground) || self.asks() {
            return;
        }
        if matches!(self.trouble, Some(StepProblem::Broken(_))) {
            self.trouble = None;
            // This input can't be refused.
            let _ = playground.apply(Input::Play);
            return;
        }
        if self.trouble.is_some() {
            // This input can't be refused.
            let _ = playground.apply(Input::GiveUp);
        } else if playground.waits_since().is_some() {
            self.hurry(playground);
            return;
        }
        if self.spots.len() < self.lesson.steps.len() {
            self.begin_step(playground);
        }
    }

    /// Plays all steps before this one at once, and begins it. Steps are counted from 1; a greater
    /// number than there are means the last. It stops at a step that can't be done. Questions on
    /// the way are not asked.
    pub fn skip_to(&mut self, step: usize, playground: &mut Playground) {
        while self.spots.len() < step.min(self.lesson.steps.len()) && self.trouble.is_none() {
            self.answer(None, playground);
            if playground.waits_since().is_some() {
                self.hurry(playground);
            }
            if playground.waits_since().is_some() {
                return;
            }
            self.begin_step(playground);
        }
    }

    /// Begins an earlier or a later step, counted from 1, and asks its question afresh.
    pub(crate) fn jump_to(&mut self, step: usize, playground: &mut Playground) {
        let is_disturbed = self.detect_disturbance(playground);
        if step > self.spots.len() {
            return self.skip_to(step, playground);
        }
        self.spots.truncate(step.max(1));
        if self.return_to_start_of_step(playground) {
            self.forks |= is_disturbed;
            self.begin_step(playground);
        }
    }

    /// Plays the rest of the lesson at once.
    pub(crate) fn skip_to_end(&mut self, playground: &mut Playground) {
        self.skip_to(usize::MAX, playground);
        self.answer(None, playground);
        if playground.waits_since().is_some() && self.trouble.is_none() {
            self.hurry(playground);
        }
    }

    /// Goes back to just before the current step, as if it had not begun. The first step begins
    /// again.
    pub fn back(&mut self, playground: &mut Playground) {
        if !self.return_to_start_of_step(playground) {
            return;
        }
        if self.spots.is_empty() {
            self.begin_step(playground);
        } else {
            self.done = self.step().inputs.len();
            (self.trouble, self.paused_for) = (None, RealTime::ZERO);
        }
    }

    /// Restarts the current step. The user's changes are kept in a branch of their own.
    pub fn resume(&mut self, playground: &mut Playground) {
        if self.return_to_start_of_step(playground) {
            (self.forks, self.trouble) = (true, None);
            self.begin_step(playground);
        }
    }

    /// Drops the current step, and returns to where the one before it ended. Returns whether that
    /// was possible.
    fn return_to_start_of_step(&mut self, playground: &mut Playground) -> bool {
        let is_opening = matches!(playground.progress(), Some(JobProgress::Opening(_)));
        if is_opening || !self.is_on(playground) {
            return false;
        }
        let Some(spot) = self.spots.pop() else { return false };
        // The branch of that position still exists. The user's actions come after that position.
        let _ = playground.apply(Input::Return(spot));
        (self.left_at, self.end) = (None, Some(spot));
        true
    }

    /// Whether the user has acted since the lesson's last input. If so, the lesson waits until it
    /// is resumed or left.
    fn detect_disturbance(&mut self, playground: &Playground) -> bool {
        if !is_seeking_or_opening(playground) {
            let acts = branch_and_action_count(playground);
            if *self.left_at.get_or_insert(acts) != acts {
                self.trouble = Some(StepProblem::Disturbed);
            }
        }
        self.trouble == Some(StepProblem::Disturbed)
    }

    /// Detects that a broken property has paused the run during a wait. The user then decides when
    /// to continue.
    fn detect_violation(&mut self, playground: &Playground) {
        let has_paused = playground.waits_since().is_some() && !playground.is_playing();
        if !has_paused {
            if matches!(self.trouble, Some(StepProblem::Broken(_))) {
                self.trouble = None;
            }
            return;
        }
        let broken = broken(playground);
        if std::mem::replace(&mut self.broken, broken.len()) < broken.len() {
            let last = broken.into_iter().max();
            self.trouble = last.map(|(_, how)| StepProblem::Broken(how));
        }
    }

    /// Sets whether it advances automatically once a sentence was shown for a while.
    pub fn go_on_by_itself(&mut self, wanted: bool) {
        (self.goes_on_by_itself, self.paused_for) = (wanted, RealTime::ZERO);
    }

    /// The current step.
    fn step(&self) -> &LessonStep {
        &self.lesson.steps[self.spots.len() - 1]
    }

    fn begin_step(&mut self, playground: &mut Playground) {
        // A question is asked again.
        self.predictions.remove(&self.spots.len());
        // Pause, so that this step restarts the viewer's waiting time. This input can't be refused.
        let _ = playground.apply(Input::Pause);
        let spot = self.end.take().unwrap_or_else(|| playground.spot());
        return_from_past(spot, playground);
        self.spots.push(spot);
        (self.done, self.trouble, self.paused_for) = (0, None, RealTime::ZERO);
        self.broken = broken(playground).len();
        self.go_on(playground);
    }

    /// Forks a branch without the user's actions, if `forks` is set, and moves the saved positions
    /// to it.
    fn leave_disturbed_branch(&mut self, playground: &mut Playground) {
        if !self.forks || is_seeking_or_opening(playground) {
            return;
        }
        let disturbed = playground.branch();
        self.forks = false;
        match playground.apply(Input::Fork) {
            Ok(()) => {
                let of_it = self.spots.iter_mut().filter(|spot| spot.branch == disturbed);
                for spot in of_it {
                    spot.branch = playground.branch();
                }
            }
            Err(problem) => {
                self.done = self.step().inputs.len();
                self.trouble = Some(StepProblem::Refused(problem.to_string()));
            }
        }
    }

    /// Applies the next inputs of the step, up to one that has to be waited for.
    fn go_on(&mut self, playground: &mut Playground) {
        if self.asks() {
            return;
        }
        self.leave_disturbed_branch(playground);
        while playground.waits_since().is_none() && !is_seeking_or_opening(playground) {
            if matches!(self.trouble, Some(StepProblem::Late(_))) {
                // The condition was met after all.
                self.trouble = None;
            }
            let Some(input) = self.step().inputs.get(self.done).cloned() else {
                if self.trouble.is_none() && self.end.is_none() {
                    self.end = Some(playground.spot());
                    self.decide(playground);
                }
                return;
            };
            self.done += 1;
            let result = playground.apply(input);
            self.left_at = None;
            if let Err(problem) = result {
                self.done = self.step().inputs.len();
                self.trouble = Some(StepProblem::Refused(problem.to_string()));
            }
            if self.done == 1 && begins_with_idle_time(self.step()) {
                let is_story = self.is_story();
                at_full_speed(playground, |playground| ignore_violation(playground, is_story));
            }
            if self.done == self.step().inputs.len() && playground.waits_since().is_none() {
                // This input can't be refused.
                let _ = playground.apply(Input::Pause);
            }
        }
    }

    /// Replays the step event by event, to find which choice came true and which event made it
    /// true.
    fn decide(&mut self, playground: &Playground) {
        let Some(choices) = &self.step().choices else { return };
        let (Some(asked), Some(end)) = (self.spots.last(), self.end) else { return };
        let mut run =
            Playthrough::at(playground.recording(), playground.behavior(), asked.position);
        let first = run.next_sentence();
        // For each choice that currently holds, the sentences of the event that made it true.
        let mut made_true: Vec<Option<Range<u64>>> = vec![None; choices.len()];
        let mut next_sentence = first;
        let mut look = |run: &mut Playthrough| {
            let new = next_sentence..run.next_sentence();
            next_sentence = new.end;
            for (choice, since) in choices.iter().zip(&mut made_true) {
                let is_true = run.check(&choice.claim).is_ok();
                *since = is_true.then(|| since.take().unwrap_or(new.clone()));
            }
        };
        look(&mut run);
        while run.step_to(end.position) {
            look(&mut run);
        }
        look(&mut run);
        let right = made_true.iter().position(Option::is_some);
        let events = run.sentences(first);
        let decisive = right.and_then(|right| made_true[right].clone()).unwrap_or(first..first);
        let mut of_it = events.iter().filter(|event| decisive.contains(&event.id));
        let headline = of_it.clone().find(|event| event.headline);
        let because = headline.or_else(|| of_it.next());
        let outcome = Outcome { right, because: because.cloned(), events };
        if let Some(prediction) = self.predictions.get_mut(&(self.spots.len() - 1)) {
            prediction.outcome = Some(outcome);
        }
    }

    /// Plays the rest of the step at the highest speed.
    fn hurry(&mut self, playground: &mut Playground) {
        at_full_speed(playground, |playground| {
            self.go_on(playground);
            ignore_violation(playground, self.is_story());
        });
    }

    fn is_story(&self) -> bool {
        is_story(&self.lesson.heading.id)
    }

    /// The first step of a story only sets the cluster up.
    fn skip_setup(&mut self, playground: &mut Playground) {
        let is_playing_first = self.spots.len() == 1 && playground.waits_since().is_some();
        if is_playing_first && self.trouble.is_none() && self.is_story() {
            self.hurry(playground);
        }
    }
}

/// Whether a step begins with a `wait TIME` before an action. That time is not shown, so that a
/// click leads to the action at once.
fn begins_with_idle_time(step: &LessonStep) -> bool {
    let [first, Input::Follow(second), ..] = &step.inputs[..] else { return false };
    timed_wait(first).is_some()
        && matches!(second, Command::Act { .. } | Command::Together(_) | Command::Unresolved(_))
}

/// The time and description of each broken property.
fn broken(playground: &Playground) -> Vec<(Time, String)> {
    playground.verdicts().into_iter().filter_map(|verdict| verdict.broken).collect()
}

/// The branch that is shown, and how many actions it has.
fn branch_and_action_count(playground: &Playground) -> (usize, usize) {
    (playground.branch(), playground.recording().actions.len())
}

/// Returns to `to` if the user has rewound to an earlier instant of the same branch.
fn return_from_past(to: Spot, playground: &mut Playground) {
    let here = playground.spot();
    if here.branch == to.branch && here.position.instant < to.position.instant {
        // The branch of that position still exists.
        let _ = playground.apply(Input::Return(to));
    }
}

/// Whether a seek or the opening of another run is in progress; then no input can be applied.
pub(crate) fn is_seeking_or_opening(playground: &Playground) -> bool {
    matches!(playground.progress(), Some(JobProgress::Seeking(_) | JobProgress::Opening(_)))
}
