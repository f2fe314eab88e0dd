//! Takes a user through a lesson in a playground, one step at a time.
//!
//! A step performs its actions, lets time pass at the user's speed until its conditions are met,
//! and pauses. A question stops time until it's answered. Its commands then run, and `outcome.rs`
//! works out which choice came true.
//!
//! The user may also act on the cluster, which could make the later captions wrong. The player
//! notices this from the number of actions in the run, and stops. When the user resumes the lesson,
//! it continues in a new branch that doesn't contain those actions.

use std::collections::BTreeMap;

use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::view::{Check, JobProgress};
use kvorum_playground::{Input, Playground, RunId, Spot};

use crate::catalog::is_story;
use crate::course_file::lesson::{Heading, Lesson, LessonStep};
use crate::lesson::caption::{Caption, Prediction, Question, StepProblem};
use crate::lesson::full_speed::{
    begins_with_idle_time, fast_forward, is_waiting, resume_if_story, set_up,
};
use crate::lesson::outcome::find_outcome;

/// Autoplay shows each caption for this long, plus `READING_TIME_PER_CHAR` for each character.
const BASE_READING_TIME: RealTime = RealTime::from_millis(1_500);
const READING_TIME_PER_CHAR: RealTime = RealTime::from_millis(45);

/// Runs a lesson interactively, at the user's pace, in a playground that the caller owns.
///
/// To run a whole lesson without a user, use a `LessonTranscript`, which drives a `Player`. Scripts
/// that have no steps are run by `ChallengeScriptRunner` (challenges) or `ThumbnailRunner`
/// (thumbnails).
#[derive(Debug)]
pub struct Player {
    lesson: Lesson,
    run: RunId,
    /// Where each step so far began. The last item belongs to the current step, so the length is
    /// that step's number.
    step_starts: Vec<Spot>,
    /// How many of the current step's inputs have been applied.
    applied_inputs: usize,
    /// Where the current step ended, once it has.
    step_end: Option<Spot>,
    problem: Option<StepProblem>,
    autoplay: bool,
    /// How long autoplay has shown the finished step.
    paused_for: RealTime,
    /// The branch and its action count after the lesson's last input. Any change means that the
    /// user has acted. It's `None` during a seek, and until the first check after it.
    expected_actions: Option<(usize, usize)>,
    /// Whether to start a branch without the user's actions before the next input.
    needs_fork: bool,
    /// The user's answers, keyed by step index.
    predictions: BTreeMap<usize, Prediction>,
    /// How many properties were violated at the last check.
    known_violations: usize,
}

impl Player {
    /// Starts a new run in the playground, runs the lesson's setup, and begins its first step.
    pub fn begin(lesson: Lesson, playground: &mut Playground) -> Self {
        let setup_result = set_up(&lesson, playground);
        Self::after_setup(lesson, setup_result, playground)
    }

    /// Begins the first step. If the setup has failed, that step reports why instead of running.
    pub(super) fn after_setup(
        lesson: Lesson,
        setup_result: Result<(), String>,
        playground: &mut Playground,
    ) -> Self {
        let mut player = Self {
            lesson,
            run: playground.run_id(),
            step_starts: Vec::new(),
            applied_inputs: 0,
            step_end: None,
            problem: None,
            autoplay: false,
            paused_for: RealTime::ZERO,
            expected_actions: None,
            needs_fork: false,
            predictions: BTreeMap::new(),
            known_violations: 0,
        };
        if let Err(reason) = setup_result {
            player.step_starts.push(playground.spot());
            player.fail_step(reason);
        } else {
            player.begin_step(playground);
            player.skip_story_setup(playground);
        }
        player
    }

    /// Whether the playground still shows the lesson's run.
    pub fn is_on(&self, playground: &Playground) -> bool {
        self.run == playground.run_id()
    }

    pub fn caption(&self, playground: &Playground) -> Caption {
        let step = self.step();
        let is_waiting = is_waiting(playground);
        let is_over = self.step_number() == self.lesson.steps.len() && !is_waiting && !self.asks();
        let prediction = self.predictions.get(&self.step_index());
        let wrong_choice = prediction.and_then(Prediction::wrong_choice);
        let question = step.choices.as_ref().map(|choices| Question {
            feedback: wrong_choice.and_then(|index| choices.get(index)?.feedback.clone()),
            choices: choices.iter().map(|choice| choice.label.clone()).collect(),
            because: step.because.clone(),
            prediction: prediction.cloned(),
        });

        Caption {
            id: self.lesson.heading.id.clone(),
            title: self.lesson.heading.title.clone(),
            sentence: step.sentence.clone(),
            number: self.step_number(),
            of: self.lesson.steps.len(),
            is_waiting,
            trouble: self.problem.clone(),
            is_autoplaying: self.autoplay,
            question,
            notes: step.notes.clone(),
            next: self.lesson.steps.get(self.step_number()).map(|next| next.sentence.clone()),
            after: if is_over { self.lesson.heading.after.clone() } else { Vec::new() },
        }
    }

    pub fn lesson(&self) -> &Lesson {
        &self.lesson
    }

    pub fn heading(&self) -> &Heading {
        &self.lesson.heading
    }

    /// Whether the current step is a question that hasn't been answered yet.
    pub fn asks(&self) -> bool {
        self.step().choices.is_some() && !self.predictions.contains_key(&self.step_index())
    }

    /// Answers the current question with the index of a choice, or with `None` to just watch, and
    /// continues the step. Does nothing if there is no open question or no such choice.
    pub fn answer(&mut self, chosen: Option<usize>, playground: &mut Playground) {
        if !self.asks() || !self.check_can_continue(playground) {
            return;
        }
        let choice_count = self.step().choices.as_ref().map_or(0, Vec::len);
        if chosen.is_some_and(|index| index >= choice_count) {
            return;
        }

        self.predictions.insert(self.step_index(), Prediction { chosen, outcome: None });
        if let Some(step_start) = self.step_starts.last().copied() {
            return_from_past(step_start, playground);
        }
        self.apply_due_inputs(playground);
    }

    /// Returns whether the next input can be applied, and records any disturbance by the user.
    fn check_can_continue(&mut self, playground: &Playground) -> bool {
        !is_seeking_or_opening(playground)
            && self.is_on(playground)
            && !self.detect_disturbance(playground)
    }

    /// Returns the problem that keeps the current step from continuing, if there is one.
    pub fn trouble(&self) -> Option<&StepProblem> {
        self.problem.as_ref()
    }

    /// Continues the lesson after the playground has advanced by `elapsed` real time. This applies
    /// the inputs that are now due, detects problems, and drives autoplay.
    pub fn advance(&mut self, playground: &mut Playground, elapsed: RealTime) {
        if !self.is_on(playground) || self.detect_disturbance(playground) {
            return;
        }
        if self.asks() && playground.is_playing() && !is_seeking_or_opening(playground) {
            // Time stays paused until there is an answer. This input can't be rejected.
            let _ = playground.apply(Input::Pause);
        }

        self.apply_due_inputs(playground);
        self.skip_story_setup(playground);
        let was_waiting = is_waiting(playground);

        if playground.waits_too_long() {
            self.problem = playground.what_is_missing().map(StepProblem::Late);
        }
        self.detect_violation(playground);
        if matches!(self.problem, Some(StepProblem::Broken(_))) && self.is_story() {
            // A story describes the violation itself, so there's no need to stop for it.
            self.next(playground);
        }

        let is_step_finished = !was_waiting && self.problem.is_none() && !self.asks();
        if is_step_finished && self.autoplay {
            self.paused_for += elapsed;
            if self.paused_for > reading_time(&self.step().sentence) {
                self.next(playground);
            }
        }
    }

    /// Moves the lesson forward. This resumes the step after a violation, finishes its wait at full
    /// speed, or begins the next step. A step with any other problem is abandoned.
    pub fn next(&mut self, playground: &mut Playground) {
        if !self.check_can_continue(playground) || self.asks() {
            return;
        }

        if matches!(self.problem, Some(StepProblem::Broken(_))) {
            self.problem = None;
            // This input can't be rejected.
            let _ = playground.apply(Input::Play);
            return;
        }
        if self.problem.is_some() {
            // This input can't be rejected.
            let _ = playground.apply(Input::GiveUp);
        } else if is_waiting(playground) {
            self.fast_forward_step(playground);
            return;
        }

        if self.step_number() < self.lesson.steps.len() {
            self.begin_step(playground);
        }
    }

    /// Runs the steps before `step` at full speed, without asking their questions, and then begins
    /// it. Steps count from 1, and a number past the end means the last step. This stops early at a
    /// step that can't be completed.
    pub fn skip_to(&mut self, step: usize, playground: &mut Playground) {
        while self.step_number() < step.min(self.lesson.steps.len()) && self.problem.is_none() {
            self.answer(None, playground);
            if is_waiting(playground) {
                self.fast_forward_step(playground);
            }
            if is_waiting(playground) {
                // The wait is stuck, even at full speed.
                return;
            }
            self.begin_step(playground);
        }
    }

    /// Begins an earlier or later step, counted from 1. If it's a question, it's asked again.
    pub(crate) fn jump_to(&mut self, step: usize, playground: &mut Playground) {
        let is_disturbed = self.detect_disturbance(playground);
        if step > self.step_number() {
            return self.skip_to(step, playground);
        }

        self.step_starts.truncate(step.max(1));
        if self.return_to_start_of_step(playground) {
            if is_disturbed {
                self.needs_fork = true;
            }
            self.begin_step(playground);
        }
    }

    /// Runs the rest of the lesson at full speed, including its last step.
    pub(crate) fn skip_to_end(&mut self, playground: &mut Playground) {
        self.skip_to(usize::MAX, playground);
        self.answer(None, playground);
        if is_waiting(playground) && self.problem.is_none() {
            self.fast_forward_step(playground);
        }
    }

    /// Returns to the end of the previous step. In the first step, this restarts the step instead.
    pub fn back(&mut self, playground: &mut Playground) {
        if !self.return_to_start_of_step(playground) {
            return;
        }
        if self.step_starts.is_empty() {
            self.begin_step(playground);
        } else {
            self.applied_inputs = self.step().inputs.len();
            self.problem = None;
            self.paused_for = RealTime::ZERO;
        }
    }

    /// Restarts the current step. The user's changes are kept in a branch of their own.
    pub fn resume(&mut self, playground: &mut Playground) {
        if self.return_to_start_of_step(playground) {
            self.needs_fork = true;
            self.problem = None;
            self.begin_step(playground);
        }
    }

    /// Rewinds to where the current step began, and makes the previous step the current one.
    /// Returns false, without changing anything, if the playground has moved on to another run.
    fn return_to_start_of_step(&mut self, playground: &mut Playground) -> bool {
        let is_opening = matches!(playground.progress(), Some(JobProgress::Opening(_)));
        if is_opening || !self.is_on(playground) {
            return false;
        }
        let Some(step_start) = self.step_starts.pop() else { return false };

        // This can't fail, because the branch still exists and the user only acted later in it.
        let _ = playground.apply(Input::Return(step_start));
        self.accept_actions(playground);
        self.step_end = Some(step_start);
        true
    }

    /// Treats the run's actions so far as the lesson's own. If this were left to the next check,
    /// that would include whatever the user has done in between.
    fn accept_actions(&mut self, playground: &Playground) {
        let is_settled = !is_seeking_or_opening(playground);
        self.expected_actions = is_settled.then(|| action_stamp(playground));
    }

    /// Returns whether the user has acted since the lesson's last input, and records that as the
    /// step's problem. The lesson then waits until the user resumes or leaves it.
    fn detect_disturbance(&mut self, playground: &Playground) -> bool {
        if !is_seeking_or_opening(playground) {
            let actual = action_stamp(playground);
            let expected = *self.expected_actions.get_or_insert(actual);
            if actual != expected {
                self.problem = Some(StepProblem::Disturbed);
            }
        }
        self.problem == Some(StepProblem::Disturbed)
    }

    /// Records a problem if a newly violated property has paused the run during a wait, so that
    /// the user can decide when to continue. Clears that problem once the run continues.
    fn detect_violation(&mut self, playground: &Playground) {
        let is_paused_in_wait = is_waiting(playground) && !playground.is_playing();
        if !is_paused_in_wait {
            if matches!(self.problem, Some(StepProblem::Broken(_))) {
                self.problem = None;
            }
            return;
        }

        let violations = violations(playground);
        let has_new_violation = violations.len() > self.known_violations;
        self.known_violations = violations.len();
        if has_new_violation {
            let latest = violations.into_iter().max();
            self.problem = latest.map(|(_, description)| StepProblem::Broken(description));
        }
    }

    /// Turns autoplay on or off. It begins the next step once there's been time to read a caption.
    pub fn go_on_by_itself(&mut self, enabled: bool) {
        self.autoplay = enabled;
        self.paused_for = RealTime::ZERO;
    }

    /// The number of the current step, counted from 1.
    fn step_number(&self) -> usize {
        self.step_starts.len()
    }

    fn step_index(&self) -> usize {
        self.step_number() - 1
    }

    fn step(&self) -> &LessonStep {
        &self.lesson.steps[self.step_index()]
    }

    /// Begins the step after the current one, from where the current one ended.
    fn begin_step(&mut self, playground: &mut Playground) {
        // If the user has answered this step's question before, ask it again.
        let new_index = self.step_starts.len();
        self.predictions.remove(&new_index);

        // Pause, so that this step restarts the viewer's waiting time. This can't be rejected.
        let _ = playground.apply(Input::Pause);
        let start = self.step_end.take().unwrap_or_else(|| playground.spot());
        return_from_past(start, playground);

        self.step_starts.push(start);
        self.applied_inputs = 0;
        self.problem = None;
        self.paused_for = RealTime::ZERO;
        self.known_violations = violations(playground).len();
        self.apply_due_inputs(playground);
    }

    /// If a fork is pending, starts a branch without the user's actions and moves the steps'
    /// starting points to it, so that going back stays in the new branch.
    fn leave_disturbed_branch(&mut self, playground: &mut Playground) {
        if !self.needs_fork || is_seeking_or_opening(playground) {
            return;
        }
        self.needs_fork = false;

        let disturbed_branch = playground.branch();
        if let Err(error) = playground.apply(Input::Fork) {
            self.fail_step(error.to_string());
            return;
        }
        self.accept_actions(playground);
        for start in &mut self.step_starts {
            if start.branch == disturbed_branch {
                start.branch = playground.branch();
            }
        }
    }

    /// Skips the step's remaining inputs, because the playground has rejected an input.
    fn fail_step(&mut self, reason: String) {
        self.applied_inputs = self.step().inputs.len();
        self.problem = Some(StepProblem::Refused(reason));
    }

    /// Applies the step's next inputs until one starts a wait or the step ends.
    fn apply_due_inputs(&mut self, playground: &mut Playground) {
        // This can't wait for an answer, or the user's actions would still lie ahead in the run.
        self.leave_disturbed_branch(playground);
        if self.asks() {
            return;
        }

        while !is_waiting(playground) && !is_seeking_or_opening(playground) {
            if matches!(self.problem, Some(StepProblem::Late(_))) {
                // The condition was met after all.
                self.problem = None;
            }
            let Some(input) = self.step().inputs.get(self.applied_inputs).cloned() else {
                self.finish_step(playground);
                return;
            };
            self.apply_input(input, playground);
        }
    }

    /// Applies the step's next input, and pauses if that leaves nothing to do or to wait for.
    fn apply_input(&mut self, input: Input, playground: &mut Playground) {
        self.applied_inputs += 1;
        if let Err(error) = playground.apply(input) {
            self.fail_step(error.to_string());
        }
        // The lesson's own action must not be mistaken for the user's.
        self.accept_actions(playground);

        let is_first_input = self.applied_inputs == 1;
        if is_first_input && begins_with_idle_time(self.step()) {
            let is_story = self.is_story();
            fast_forward(playground, |playground| resume_if_story(playground, is_story));
        }

        let is_last_input = self.applied_inputs == self.step().inputs.len();
        if is_last_input && !is_waiting(playground) {
            // This input can't be rejected.
            let _ = playground.apply(Input::Pause);
        }
    }

    /// Records where the step ended and, for a question, which choice came true. Does nothing if
    /// the step has a problem or has already finished.
    fn finish_step(&mut self, playground: &Playground) {
        if self.problem.is_some() || self.step_end.is_some() {
            return;
        }
        let end = playground.spot();
        self.step_end = Some(end);

        let Some(choices) = &self.step().choices else { return };
        let Some(start) = self.step_starts.last() else { return };
        let outcome = find_outcome(choices, playground, start.position, end.position);
        let step_index = self.step_index();
        if let Some(prediction) = self.predictions.get_mut(&step_index) {
            prediction.outcome = Some(outcome);
        }
    }

    /// Runs the rest of the step at full speed.
    fn fast_forward_step(&mut self, playground: &mut Playground) {
        fast_forward(playground, |playground| {
            self.apply_due_inputs(playground);
            resume_if_story(playground, self.is_story());
        });
    }

    fn is_story(&self) -> bool {
        is_story(&self.lesson.heading.id)
    }

    /// Runs the first step of a story at full speed, because that step only sets up the cluster.
    fn skip_story_setup(&mut self, playground: &mut Playground) {
        let is_in_first_step = self.step_number() == 1 && is_waiting(playground);
        if is_in_first_step && self.problem.is_none() && self.is_story() {
            self.fast_forward_step(playground);
        }
    }
}

/// The current branch and its number of actions.
fn action_stamp(playground: &Playground) -> (usize, usize) {
    (playground.branch(), playground.recording().actions.len())
}

/// How long autoplay shows `caption` before it begins the next step.
fn reading_time(caption: &str) -> RealTime {
    let char_count = u32::try_from(caption.chars().count()).unwrap_or(u32::MAX);
    BASE_READING_TIME + READING_TIME_PER_CHAR * char_count
}

/// Returns the time and description of each property's violation, if it has one.
fn violations(playground: &Playground) -> Vec<(Time, String)> {
    let describe = |check: Check| {
        let (at, how) = check.violation()?;
        Some((at, format!("{}: {how}", check.property)))
    };
    playground.checks().into_iter().filter_map(describe).collect()
}

/// Returns to `target` if the user has rewound to an earlier instant of the same branch.
fn return_from_past(target: Spot, playground: &mut Playground) {
    let current = playground.spot();
    if current.branch == target.branch && current.position.instant < target.position.instant {
        // This can't fail, because the branch still exists.
        let _ = playground.apply(Input::Return(target));
    }
}

/// Whether the playground is seeking or opening another run, and so can't accept an input.
pub(crate) fn is_seeking_or_opening(playground: &Playground) -> bool {
    matches!(playground.progress(), Some(JobProgress::Seeking(_) | JobProgress::Opening(_)))
}
