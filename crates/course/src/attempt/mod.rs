//! A visitor's attempt at a challenge, on a playground. `preparation.rs` plays its set-up
//! incrementally.

pub(super) mod preparation;

use std::rc::Rc;

use kvorum_playground::{Input, Playground, RunId};
use kvorum_script::recording::{Recording, RunPosition};

use crate::attempt::preparation::Preparation;
use crate::challenge::grading::{Grade, Grader, SolutionPoint};
use crate::course_file::CourseError;
use crate::course_file::challenge::{Challenge, Start};
use crate::homework::Answer;
use crate::lesson::player::is_seeking_or_opening;

/// The maximum number of events graded in one call. The goals of an untrusted file can make each
/// event slow.
const EVENTS_PER_BATCH: u32 = 100;

/// A challenge in progress.
#[derive(Debug)]
pub struct Attempt {
    challenge: Rc<Challenge>,
    /// The run that the attempt belongs to.
    run: RunId,
    start: Start,
    grader: Grader,
    /// The number of hints that were taken.
    hints: usize,
    /// Whether the solution is shown in this run.
    was_shown: bool,
    /// Whether the solution was ever shown. Stays set when the visitor starts over.
    has_watched: bool,
    /// The first time this run solved the challenge, and the recording up to there.
    solution: Option<(SolutionPoint, Recording)>,
}

/// The result of grading the next piece of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GradingStatus {
    /// More events remain to be graded.
    Further,
    /// The challenge has just been solved.
    Solved,
    /// The grader has caught up with the run.
    AtAll,
}

/// The page's view of a challenge.
#[derive(Clone, Debug, PartialEq)]
pub struct ChallengeView {
    pub challenge: Rc<Challenge>,
    pub grade: Grade,
    /// The number of hints that were taken.
    pub hints: usize,
    pub solved: Option<SolutionPoint>,
    /// Whether the solution is shown.
    pub was_shown: bool,
    /// Whether the solution was ever shown, even before the visitor started over.
    pub has_watched: bool,
}

impl Attempt {
    /// Replaces the playground's run with the challenge, paused at its start.
    ///
    /// On failure, the playground keeps its run.
    pub fn begin(
        challenge: Rc<Challenge>,
        playground: &mut Playground,
    ) -> Result<Self, CourseError> {
        Preparation::begin(challenge)?.finish(playground)
    }

    fn new(challenge: Rc<Challenge>, run: RunId, start: Start, grader: Grader) -> Self {
        Self {
            challenge,
            run,
            start,
            grader,
            hints: 0,
            was_shown: false,
            has_watched: false,
            solution: None,
        }
    }

    /// Whether the playground still shows this attempt's run.
    pub fn is_on(&self, playground: &Playground) -> bool {
        self.run == playground.run_id()
    }

    /// Grades the run up to its current position. Returns whether the challenge has just been
    /// solved.
    pub fn look(&mut self, playground: &Playground) -> bool {
        loop {
            match self.look_on(playground) {
                GradingStatus::Further => {}
                GradingStatus::Solved => return true,
                GradingStatus::AtAll => return false,
            }
        }
    }

    /// Grades the next batch of events.
    pub fn look_on(&mut self, playground: &Playground) -> GradingStatus {
        if is_seeking_or_opening(playground) || !self.is_on(playground) {
            return GradingStatus::AtAll;
        }
        let here = playground.spot().position;
        let has_arrived = self.grader.follow(playground.recording(), here, EVENTS_PER_BATCH);
        let status = if has_arrived { GradingStatus::AtAll } else { GradingStatus::Further };
        if self.solution.is_some() || self.was_shown {
            return status;
        }
        let Some(solved) = self.grader.grade().solved else { return status };
        let mut recording = playground.recording().clone();
        recording.actions.truncate(solved.position.done);
        self.solution = Some((solved, recording));
        GradingStatus::Solved
    }

    /// The position up to which the run has been graded.
    pub fn graded(&self) -> RunPosition {
        self.grader.position()
    }

    pub fn view(&mut self) -> ChallengeView {
        ChallengeView {
            challenge: Rc::clone(&self.challenge),
            grade: self.grader.grade(),
            hints: self.hints,
            solved: self.solution.as_ref().map(|(solved, _)| *solved),
            was_shown: self.was_shown,
            has_watched: self.has_watched,
        }
    }

    pub fn challenge(&self) -> &Rc<Challenge> {
        &self.challenge
    }

    /// The answer to hand in, once it is solved.
    pub fn answer(&self) -> Option<Answer> {
        let (solved, recording) = self.solution.as_ref()?;
        Some(self.completed(Answer::new(&self.challenge, recording, *solved, self.hints)))
    }

    /// The run so far as an answer, if the visitor has done something and not solved the challenge.
    pub fn unsolved_answer(&self, playground: &Playground) -> Option<Answer> {
        let end = playground.spot().position;
        let is_own =
            self.is_on(playground) && !self.was_shown && end.done > self.start.position.done;
        if !is_own || self.solution.is_some() {
            return None;
        }
        let mut recording = playground.recording().clone();
        recording.actions.truncate(end.done);
        Some(self.completed(Answer::unsolved(&self.challenge, &recording, end, self.hints)))
    }

    /// Adds the facts about an answer that only the attempt knows.
    fn completed(&self, mut answer: Answer) -> Answer {
        answer.run.behavior = self.start.behavior.named();
        Answer { watched: self.has_watched, ..answer }
    }

    /// Remembers that the solution was shown at an earlier attempt.
    pub fn has_watched_before(&mut self) {
        self.has_watched = true;
    }

    /// Takes the next hint, if there is one.
    pub fn take_hint(&mut self) {
        self.hints = (self.hints + 1).min(self.challenge.hints.len());
    }

    /// Returns to the start for another try. The previous try is kept as a branch.
    pub fn begin_again(&mut self, playground: &mut Playground) {
        self.return_to_start(playground);
        (self.was_shown, self.solution) = (false, None);
    }

    fn return_to_start(&self, playground: &mut Playground) {
        let spot =
            kvorum_playground::Spot { run: self.run, branch: 0, position: self.start.position };
        // Can't fail: the first branch of a run exists as long as the run.
        let _ = playground.apply(Input::GiveUp);
        let _ = playground.apply(Input::Return(spot));
        let _ = playground.apply(Input::Fork);
    }

    /// Plays the solution from the start, at the speed that is set. It is not counted as the
    /// visitor's.
    pub fn show_solution(&mut self, playground: &mut Playground) -> Result<(), String> {
        self.return_to_start(playground);
        (self.was_shown, self.has_watched) = (true, true);
        let script = self.challenge.solution.text().to_string();
        playground.apply(Input::Console(script)).map_err(|problem| problem.to_string())
    }
}
