//! Grades a run against a challenge's goals.
//!
//! The grade depends only on the challenge, the recording, and the position where the run ends. The
//! recording is replayed and the goals are checked after every event, so a submission can't claim a
//! result that its run doesn't reach. The app uses the same [`Grader`] for a live run.

use std::mem::take;
use std::rc::Rc;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::text::counts::grouped;
use kvorum_determinism::time::Duration;
use kvorum_playground::{Bookmark, Playground};
use kvorum_raft::SimulationVersion;
use kvorum_script::recording::{Recording, RunPosition};
use kvorum_sim::cluster::Action;

use crate::challenge::timing_fingerprint::TimingFingerprint;
use crate::course_file::CourseError;
use crate::course_file::challenge::{Challenge, GoalTiming, Start};
use crate::playthrough::RecordingReplay;

/// The most events that a graded run may have. Replaying them takes a few seconds.
const MAX_EVENTS: u64 = 5_000_000;

/// Tracks a run's progress toward a challenge's goals, even if the run is still growing or the
/// student rewinds it.
///
/// It trusts the run that it's given. To grade a submitted run, use [`Grading`], which first checks
/// how the run starts and which actions it contains.
#[derive(Clone, Debug)]
pub struct Grader {
    challenge: Rc<Challenge>,
    /// Where the setup ends and the student takes over.
    start: RunPosition,
    /// A copy of the replay at `start`, so that starting over doesn't repeat the setup.
    replay_at_start: Rc<RecordingReplay>,
    replay: RecordingReplay,
    /// For each goal, whether its claim has held since the start. Unused for `now` goals.
    has_held: Vec<bool>,
    /// The first point at which all goals were met within the challenge's limits.
    solved: Option<SolutionPoint>,
    timing: TimingFingerprint,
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
    /// Where the run first solved the challenge, if it has.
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
    /// The cluster's digest at this position.
    pub digest: Digest,
}

/// Why a run can't be graded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GradingError {
    /// The challenge's setup fails.
    #[error("{0}")]
    Unplayable(CourseError),
    /// The run doesn't start with the challenge's setup.
    #[error("the run does not start where the challenge starts")]
    OtherStart,
    /// The replay misses the run's end, because the run was modified or is from another version.
    #[error("the run was modified or comes from an incompatible version of Kvorum")]
    Diverged,
    /// The run contains this action, which the challenge doesn't allow.
    #[error("`{0}` is not allowed in this challenge")]
    NotPermitted(String),
    #[error("the run is too long to grade: the limit is {} events", grouped(MAX_EVENTS))]
    TooLong,
}

impl Grader {
    /// Creates a grader by replaying the challenge's setup up to `start`.
    pub fn new(challenge: Rc<Challenge>, start: &Start) -> Self {
        Self::from_replay(challenge, start.replay())
    }

    /// Creates a grader from a replay that has already reached the challenge's starting point.
    pub(crate) fn from_replay(challenge: Rc<Challenge>, replay: RecordingReplay) -> Self {
        let has_held = vec![false; challenge.goals.len()];
        let replay_at_start = Rc::new(replay.clone());
        let start = replay.position();
        let timing = TimingFingerprint::new(start.instant.at);

        let mut grader =
            Self { challenge, start, replay_at_start, replay, has_held, solved: None, timing };
        grader.check_goals();
        grader
    }

    /// Grades up to `max_events` more events of `recording` on the way to `to`. Returns `true` once
    /// the replay can go no further. If the student has gone back or switched branches, grading
    /// starts over.
    pub fn follow(&mut self, recording: &Recording, to: RunPosition, max_events: u32) -> bool {
        let current = self.replay.position();
        let is_target_ahead = current.instant <= to.instant && current.done <= to.done;
        if !is_target_ahead || !self.replay.can_continue_with(recording) {
            self.restart();
        }
        self.replay.continue_with(recording);

        for _ in 0..max_events {
            let before = self.replay.position();
            if !self.replay.step_toward(to) {
                return true;
            }
            self.record_timing(recording, before);
            self.check_goals();
        }
        false
    }

    /// Goes back to the challenge's starting point, and forgets all progress toward the goals.
    fn restart(&mut self) {
        self.replay = RecordingReplay::clone(&self.replay_at_start);
        self.has_held.fill(false);
        self.solved = None;
        self.timing = TimingFingerprint::new(self.start.instant.at);
        self.check_goals();
    }

    /// Adds the step that was just replayed, which started at `before`, to the timing fingerprint.
    fn record_timing(&mut self, recording: &Recording, before: RunPosition) {
        let after = self.replay.position();
        for timed in recording.actions.get(before.done..after.done).unwrap_or_default() {
            self.timing.record_action(timed.when.at);
        }
        if after.instant.events > before.instant.events {
            self.timing.record_event(after.instant.at);
        }
    }

    /// The position up to which the run has been graded.
    pub fn position(&self) -> RunPosition {
        self.replay.position()
    }

    /// Updates the goals at the current position, and records that position if it's the first to
    /// solve the challenge. This must be called after every event.
    fn check_goals(&mut self) {
        if self.solved.is_some() {
            return;
        }

        // Keep going after an unmet goal, because `once` and `never` goals must see every instant.
        let mut are_all_met = true;
        for (goal, has_held) in self.challenge.goals.iter().zip(&mut self.has_held) {
            match goal.when {
                GoalTiming::Now => {
                    are_all_met = are_all_met && self.replay.check(&goal.claim).is_ok();
                }
                GoalTiming::Once | GoalTiming::Never => {
                    *has_held = *has_held || self.replay.check(&goal.claim).is_ok();
                    let must_have_held = goal.when == GoalTiming::Once;
                    are_all_met = are_all_met && *has_held == must_have_held;
                }
            }
        }

        let position = self.replay.position();
        let (actions, time) = self.actions_and_time_until(position);
        let is_within_limits = self.challenge.limit.is_none_or(|max| actions <= max)
            && self.challenge.within.is_none_or(|max| time <= max);
        if are_all_met && is_within_limits {
            self.solved =
                Some(SolutionPoint { position, actions, time, digest: self.replay.digest() });
        }
    }

    /// Returns how many actions and how much cluster time the student has used by `position`.
    fn actions_and_time_until(&self, position: RunPosition) -> (usize, Duration) {
        let actions = position.done.saturating_sub(self.start.done);
        (actions, position.instant.at.since(self.start.instant.at))
    }

    /// Returns the current progress. Once the challenge is solved, its goals stay met.
    pub fn grade(&mut self) -> Grade {
        let mut goals = Vec::new();
        for (goal, has_held) in self.challenge.goals.iter().zip(&self.has_held) {
            goals.push(match goal.when {
                GoalTiming::Now => self.solved.is_some() || self.replay.check(&goal.claim).is_ok(),
                GoalTiming::Once => *has_held,
                GoalTiming::Never => !has_held,
            });
        }
        let (actions, time) = self.actions_and_time_until(self.replay.position());
        Grade { goals, actions, time, solved: self.solved }
    }
}

/// Grades one finished run of a challenge, a batch of events at a time.
///
/// Unlike the [`Grader`] that it wraps, it rejects a run that skips the setup or uses a forbidden
/// action. It knows nothing about students or assignments, which are left to the `grading` crate.
#[derive(Clone, Debug)]
pub struct Grading {
    grader: Grader,
    recording: Recording,
    end: RunPosition,
    /// The digest that the submission claims the cluster had when the challenge was solved.
    claimed_digest: Option<Digest>,
    /// The simulation versions to try if the digest doesn't match, starting from the end.
    untried_versions: Vec<SimulationVersion>,
    /// The result with the first simulation version, which stands if no other version matches.
    first_result: Option<Result<Grade, GradingError>>,
}

impl Grading {
    /// Prepares to grade `recording` up to `end` with the newest simulation version.
    ///
    /// Fails if the run doesn't start with the challenge's setup, contains a forbidden action, or
    /// is too long.
    pub fn begin(
        challenge: &Rc<Challenge>,
        recording: &Recording,
        end: RunPosition,
    ) -> Result<Self, GradingError> {
        Self::with_simulation_version(challenge, recording, end, SimulationVersion::NEWEST)
    }

    /// Like [`Grading::begin`], but uses the simulation version that a submitted run names. If the
    /// run doesn't name one, each version is tried until the digest matches.
    pub(crate) fn for_submitted_run(
        challenge: &Rc<Challenge>,
        run: &Bookmark,
    ) -> Result<Self, GradingError> {
        let done = run.done.unwrap_or(run.recording.actions.len());
        let end = RunPosition { instant: run.shown, done };
        let untried_versions = SimulationVersion::candidates(run.simulation_version);
        let grading =
            Self::with_first_matching_version(challenge, &run.recording, end, untried_versions)?;
        Ok(Self { claimed_digest: run.digest, ..grading })
    }

    /// Tries the simulation versions from last to first, and begins grading with the first one that
    /// accepts the run. If none does, returns the first error.
    fn with_first_matching_version(
        challenge: &Rc<Challenge>,
        recording: &Recording,
        end: RunPosition,
        mut untried_versions: Vec<SimulationVersion>,
    ) -> Result<Self, GradingError> {
        let mut first_error = None;
        while let Some(simulation_version) = untried_versions.pop() {
            match Self::with_simulation_version(challenge, recording, end, simulation_version) {
                Ok(grading) => return Ok(Self { untried_versions, ..grading }),
                Err(error) => first_error = first_error.or(Some(error)),
            }
        }
        Err(first_error.unwrap_or(GradingError::Diverged))
    }

    /// Runs the challenge's setup with the given simulation version, and checks everything that
    /// doesn't require replaying the student's actions.
    fn with_simulation_version(
        challenge: &Rc<Challenge>,
        recording: &Recording,
        end: RunPosition,
        simulation_version: SimulationVersion,
    ) -> Result<Self, GradingError> {
        let mut playground = Playground::with_simulation_version(1, 1, simulation_version);
        let start = challenge.play_set_up(&mut playground).map_err(GradingError::Unplayable)?;
        if !start.is_start_of(recording) || end < start.position {
            return Err(GradingError::OtherStart);
        }

        let student_actions = &recording.actions[start.recording.actions.len()..];
        if student_actions.first().is_some_and(|first| first.when < start.position.instant) {
            return Err(GradingError::OtherStart);
        }
        if let Some(timed) =
            student_actions.iter().find(|timed| !is_allowed(challenge, &timed.action))
        {
            return Err(GradingError::NotPermitted(timed.action.label()));
        }
        if end.instant.events > MAX_EVENTS {
            return Err(GradingError::TooLong);
        }

        Ok(Self {
            grader: Grader::new(Rc::clone(challenge), &start),
            recording: recording.clone(),
            end,
            claimed_digest: None,
            untried_versions: Vec::new(),
            first_result: None,
        })
    }

    /// Grades up to `max_events` more events, and returns the grade once it's known.
    ///
    /// Fails if the replay doesn't reach the run's end.
    pub fn advance(&mut self, max_events: u32) -> Result<Option<Grade>, GradingError> {
        if !self.grader.follow(&self.recording, self.end, max_events) {
            return Ok(None);
        }

        let has_reached_end = self.grader.position() == self.end;
        let result =
            if has_reached_end { Ok(self.grader.grade()) } else { Err(GradingError::Diverged) };

        let solved = result.as_ref().ok().and_then(|grade| grade.solved);
        let replayed_digest = solved.map(|solved| solved.digest);
        if self.claimed_digest.is_none() || self.claimed_digest == replayed_digest {
            return result.map(Some);
        }

        // The digest doesn't match, so the run may have been made with another simulation version.
        let first_result = self.first_result.take().unwrap_or(result);
        let simulation_versions = take(&mut self.untried_versions);
        let challenge = &self.grader.challenge;
        let Ok(retry) = Self::with_first_matching_version(
            challenge,
            &self.recording,
            self.end,
            simulation_versions,
        ) else {
            return first_result.map(Some);
        };
        *self =
            Self { claimed_digest: self.claimed_digest, first_result: Some(first_result), ..retry };
        Ok(None)
    }

    /// Whether the actions so far have such arbitrary timing that an identical run must be a copy.
    pub fn has_distinctive_timing(&self) -> bool {
        self.grader.timing.is_distinctive()
    }

    /// Grades the rest of the run.
    pub fn finish(mut self) -> Result<Grade, GradingError> {
        loop {
            if let Some(grade) = self.advance(u32::MAX)? {
                return Ok(grade);
            }
        }
    }
}

/// Whether a submitted run may contain `action`.
fn is_allowed(challenge: &Challenge, action: &Action) -> bool {
    // A program's steps can take arbitrarily long, so replaying one could block the grader.
    if matches!(action, Action::Program { .. }) {
        return false;
    }
    challenge.permission.as_ref().is_none_or(|permission| permission.allows(action))
}

/// Grades a run up to `end` in a single call. Use [`Grading`] to spread the work over time.
pub fn grade(
    challenge: &Rc<Challenge>,
    recording: &Recording,
    end: RunPosition,
) -> Result<Grade, GradingError> {
    Grading::begin(challenge, recording, end)?.finish()
}

impl Challenge {
    /// Returns the descriptions of the goals that `grade` marks as unmet.
    pub fn missed_goals(&self, grade: &Grade) -> Vec<String> {
        let goals = self.goals.iter().zip(&grade.goals);
        goals.filter(|(_, is_met)| !**is_met).map(|(goal, _)| goal.description.clone()).collect()
    }
}
