//! Grading: a pure function of a challenge, a recording and an end.
//!
//! The grader replays the recording and checks the goals after every event, so an answer can't
//! claim a result that its run does not reach. The page follows the visitor's live run with the
//! same grader.

use std::fmt;
use std::mem::take;
use std::rc::Rc;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::Duration;
use kvorum_playground::{Bookmark, Playground};
use kvorum_raft::Behavior;
use kvorum_script::recording::{Recording, RunPosition};
use kvorum_sim::cluster::Action;

use crate::challenge::timing_fingerprint::Timing;
use crate::course_file::CourseError;
use crate::course_file::challenge::{Challenge, GoalTiming, Start};
use crate::playthrough::Playthrough;

/// The maximum number of events of a graded run: a few seconds of work.
const MAX_EVENTS: u64 = 5_000_000;

/// Follows a run and tracks its progress toward the goals.
#[derive(Clone, Debug)]
pub struct Grader {
    challenge: Rc<Challenge>,
    start: RunPosition,
    /// The run as it was at the start of the challenge.
    at_start: Rc<Playthrough>,
    run: Playthrough,
    /// For each goal, whether its claim has held at some instant since the start.
    has_been: Vec<bool>,
    /// The first position at which all goals were met.
    solved: Option<SolutionPoint>,
    timing: Timing,
}

/// A run's progress toward the goals.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grade {
    /// For each goal, whether it is met now. A `never` goal counts as met until it is broken.
    pub goals: Vec<bool>,
    /// The number of actions since the start.
    pub actions: usize,
    /// The cluster time since the start.
    pub time: Duration,
    /// Where it was solved, if it was.
    pub solved: Option<SolutionPoint>,
}

/// The point at which a run solved the challenge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SolutionPoint {
    pub position: RunPosition,
    /// The number of actions since the start.
    pub actions: usize,
    /// The cluster time since the start.
    pub time: Duration,
    /// The cluster's digest there.
    pub digest: Digest,
}

/// Why a run can't be graded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GradingError {
    /// The challenge can't be begun.
    Unplayable(CourseError),
    /// The run does not begin where the challenge begins.
    OtherStart,
    /// The run does not reach its end: it was changed, or made by a version that played
    /// differently.
    Diverged,
    /// An action is not allowed in the challenge.
    NotPermitted(String),
    /// The run is too long.
    TooLong,
}

impl fmt::Display for GradingError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unplayable(why) => why.fmt(f),
            Self::OtherStart => write!(f, "the run does not start where the challenge starts"),
            Self::Diverged => {
                write!(f, "the run was modified or comes from an incompatible version of Kvorum")
            }
            Self::NotPermitted(line) => write!(f, "`{line}` is not allowed in this challenge"),
            Self::TooLong => write!(f, "the run is too long to grade"),
        }
    }
}

impl std::error::Error for GradingError {}

impl Grader {
    /// A grader at the start of a challenge.
    pub fn new(challenge: Rc<Challenge>, start: &Start) -> Self {
        Self::at(challenge, start.replay())
    }

    /// A grader for a run that was already played up to the start.
    pub(crate) fn at(challenge: Rc<Challenge>, run: Playthrough) -> Self {
        let has_been = vec![false; challenge.goals.len()];
        let at_start = Rc::new(run.clone());
        let start = run.position();
        let timing = Timing::new(start.instant.at);
        let mut grader = Self { challenge, start, at_start, run, has_been, solved: None, timing };
        grader.check_goals();
        grader
    }

    /// Follows a run toward a position, for at most `work` events. Starts over if the user has gone
    /// back or switched branches. Returns whether it has arrived.
    pub fn follow(&mut self, recording: &Recording, to: RunPosition, work: u32) -> bool {
        let here = self.run.position();
        let is_ahead = here.instant <= to.instant && here.done <= to.done;
        if !is_ahead || !self.run.can_go_on_with(recording) {
            self.run = Playthrough::clone(&self.at_start);
            self.has_been.fill(false);
            self.solved = None;
            self.timing = Timing::new(self.start.instant.at);
            self.check_goals();
        }
        self.run.go_on_with(recording);
        for _ in 0..work {
            let before = self.run.position();
            if !self.run.step_to(to) {
                return true;
            }
            let after = self.run.position();
            for timed in recording.actions.get(before.done..after.done).unwrap_or_default() {
                self.timing.record_action(timed.when.at);
            }
            if after.instant.events > before.instant.events {
                self.timing.record_event(after.instant.at);
            }
            self.check_goals();
        }
        false
    }

    /// The position up to which the run has been graded.
    pub fn position(&self) -> RunPosition {
        self.run.position()
    }

    /// Checks the goals; called after every event.
    fn check_goals(&mut self) {
        if self.solved.is_some() {
            return;
        }
        let mut is_solved = true;
        for (goal, has_been) in self.challenge.goals.iter().zip(&mut self.has_been) {
            is_solved &= match goal.when {
                GoalTiming::Now => !is_solved || self.run.check(&goal.claim).is_ok(),
                GoalTiming::Once | GoalTiming::Never => {
                    *has_been = *has_been || self.run.check(&goal.claim).is_ok();
                    *has_been == (goal.when == GoalTiming::Once)
                }
            };
        }
        let position = self.run.position();
        let (actions, time) = self.spent(position);
        let is_within = self.challenge.limit.is_none_or(|max| actions <= max)
            && self.challenge.within.is_none_or(|max| time <= max);
        if is_solved && is_within {
            self.solved =
                Some(SolutionPoint { position, actions, time, digest: self.run.digest() });
        }
    }

    /// The number of actions and the cluster time from the start to a position.
    fn spent(&self, position: RunPosition) -> (usize, Duration) {
        let done = position.done.saturating_sub(self.start.done);
        (done, position.instant.at.since(self.start.instant.at))
    }

    pub fn grade(&mut self) -> Grade {
        let mut goals = Vec::new();
        for (goal, has_been) in self.challenge.goals.iter().zip(&self.has_been) {
            goals.push(match goal.when {
                GoalTiming::Now => self.solved.is_some() || self.run.check(&goal.claim).is_ok(),
                GoalTiming::Once => *has_been,
                GoalTiming::Never => !has_been,
            });
        }
        let (actions, time) = self.spent(self.run.position());
        Grade { goals, actions, time, solved: self.solved }
    }
}

/// The incremental grading of a whole run.
#[derive(Clone, Debug)]
pub struct Grading {
    grader: Grader,
    recording: Recording,
    end: RunPosition,
    /// The digest at the point of solution, as the answer claims it.
    digest: Option<Digest>,
    /// The behaviors to try if the digest does not match, the next one last.
    untried: Vec<Behavior>,
    /// The result under the first behavior, returned if no other one matches either.
    first: Option<Result<Grade, GradingError>>,
}

impl Grading {
    /// Runs the checks that need no replay.
    ///
    /// Fails if the run does not begin like the challenge, contains a forbidden action, or is too
    /// long.
    pub fn begin(
        challenge: &Rc<Challenge>,
        recording: &Recording,
        end: RunPosition,
    ) -> Result<Self, GradingError> {
        Self::with_behavior(challenge, recording, end, Behavior::NEWEST)
    }

    /// Like [`Grading::begin`], for a submitted run and the behavior that it names. If it names
    /// none, all behaviors are tried until the digest matches.
    pub(crate) fn of(challenge: &Rc<Challenge>, run: &Bookmark) -> Result<Self, GradingError> {
        let done = run.done.unwrap_or(run.recording.actions.len());
        let end = RunPosition { instant: run.shown, done };
        let untried = Behavior::candidates(run.behavior);
        let grading = Self::first_of(challenge, &run.recording, end, untried)?;
        Ok(Self { digest: run.digest, ..grading })
    }

    /// Tries the behaviors from last to first, and takes the first one under which the run begins
    /// like the challenge.
    fn first_of(
        challenge: &Rc<Challenge>,
        recording: &Recording,
        end: RunPosition,
        mut untried: Vec<Behavior>,
    ) -> Result<Self, GradingError> {
        let mut why = None;
        while let Some(behavior) = untried.pop() {
            match Self::with_behavior(challenge, recording, end, behavior) {
                Ok(grading) => return Ok(Self { untried, ..grading }),
                Err(other) => why = why.or(Some(other)),
            }
        }
        Err(why.unwrap_or(GradingError::Diverged))
    }

    fn with_behavior(
        challenge: &Rc<Challenge>,
        recording: &Recording,
        end: RunPosition,
        behavior: Behavior,
    ) -> Result<Self, GradingError> {
        let mut playground = Playground::with_behavior(1, 1, behavior);
        let start = challenge.play_set_up(&mut playground).map_err(GradingError::Unplayable)?;
        if !start.is_start_of(recording) || end < start.position {
            return Err(GradingError::OtherStart);
        }
        let own = &recording.actions[start.recording.actions.len()..];
        if own.first().is_some_and(|first| first.when < start.position.instant) {
            return Err(GradingError::OtherStart);
        }
        // Programs are never allowed: their steps can take arbitrarily long, and this replay blocks
        // the grader.
        let is_allowed = |action: &Action| {
            !matches!(action, Action::Program { .. })
                && challenge.permission.as_ref().is_none_or(|permission| permission.allows(action))
        };
        if let Some(timed) = own.iter().find(|timed| !is_allowed(&timed.action)) {
            return Err(GradingError::NotPermitted(timed.action.label()));
        }
        if end.instant.events > MAX_EVENTS {
            return Err(GradingError::TooLong);
        }
        let (grader, recording) = (Grader::new(Rc::clone(challenge), &start), recording.clone());
        Ok(Self { grader, recording, end, digest: None, untried: Vec::new(), first: None })
    }

    /// Grades at most `work` more events. Returns the grade once it is known.
    ///
    /// Fails if the replay does not reach the run's end.
    pub fn go_on(&mut self, work: u32) -> Result<Option<Grade>, GradingError> {
        if !self.grader.follow(&self.recording, self.end, work) {
            return Ok(None);
        }
        let is_there = self.grader.run.position() == self.end;
        let graded = if is_there { Ok(self.grader.grade()) } else { Err(GradingError::Diverged) };
        let solved = graded.as_ref().ok().and_then(|grade| grade.solved);
        if self.digest.is_none() || self.digest == solved.map(|solved| solved.digest) {
            return graded.map(Some);
        }
        let (first, untried) = (self.first.take().unwrap_or(graded), take(&mut self.untried));
        let next = Self::first_of(&self.grader.challenge, &self.recording, self.end, untried);
        let Ok(next) = next else { return first.map(Some) };
        *self = Self { digest: self.digest, first: Some(first), ..next };
        Ok(None)
    }

    /// Whether the run so far is timed as no other student's would be.
    pub(crate) fn is_distinctive(&self) -> bool {
        self.grader.timing.is_distinctive()
    }

    /// Grades the rest of the run.
    pub fn finish(mut self) -> Result<Grade, GradingError> {
        loop {
            if let Some(grade) = self.go_on(u32::MAX)? {
                return Ok(grade);
            }
        }
    }
}

/// Grades a whole run.
pub fn grade(
    challenge: &Rc<Challenge>,
    recording: &Recording,
    end: RunPosition,
) -> Result<Grade, GradingError> {
    Grading::begin(challenge, recording, end)?.finish()
}

impl Challenge {
    /// The texts of the goals that a run does not meet.
    pub(crate) fn missed_goals(&self, grade: &Grade) -> Vec<String> {
        let goals = self.goals.iter().zip(&grade.goals);
        goals.filter(|(_, is_met)| !**is_met).map(|(goal, _)| goal.told.clone()).collect()
    }
}
