//! Grades a submission in small steps so that the app stays responsive.

use std::rc::Rc;

use kvorum_course::{BadHomework, Challenge, Grade, Grading, SubmittedWork};

use crate::submissions::graded::{ChallengeResult, Failure, GradedSubmission, TaskResult};
use crate::submissions::practice::PendingPracticeGrade;

/// One submission of any kind that is being graded, as returned by
/// [`SubmissionGrader::begin`](crate::SubmissionGrader::begin).
///
/// Unlike [`Grading`], which only replays a run against a challenge, it also covers exercises and
/// practice sets, and its result names the student.
#[derive(Debug)]
pub struct PendingGrade {
    /// Everything that's known about the submission, apart from its result.
    pub(super) graded: GradedSubmission,
    pub(super) job: Job,
}

/// The work that remains before a submission has a result.
#[derive(Debug)]
pub(super) enum Job {
    Replay(Box<PendingChallengeGrade>),
    Practice(PendingPracticeGrade),
    Done(TaskResult),
}

/// The job for a challenge. It adds two checks to a [`Grading`]: that the replay confirms the
/// student's answer, and that the run isn't a copy.
#[derive(Debug)]
pub(super) struct PendingChallengeGrade {
    pub(super) answer: SubmittedWork,
    pub(super) challenge: Rc<Challenge>,
    pub(super) grading: Grading,
    /// Another student's submission with the same run. Only the replay can show whether that's
    /// more than a coincidence.
    pub(super) same_run: Option<String>,
}

impl PendingGrade {
    /// Replays up to `events` more events, and returns the grade once it's known.
    pub fn advance(&mut self, events: u32) -> Option<GradedSubmission> {
        let result = match &mut self.job {
            Job::Replay(replay) => replay.advance(events, &mut self.graded)?,
            Job::Practice(practice) => practice.advance(events)?,
            Job::Done(result) => result.clone(),
        };

        self.job = Job::Done(result.clone());
        Some(GradedSubmission { result, ..self.graded.clone() })
    }

    pub fn finish(mut self) -> GradedSubmission {
        loop {
            if let Some(graded) = self.advance(u32::MAX) {
                return graded;
            }
        }
    }
}

impl PendingChallengeGrade {
    /// Returns the result once the run has ended, and marks `graded` if the run is a copy.
    fn advance(&mut self, events: u32, graded: &mut GradedSubmission) -> Option<TaskResult> {
        let replayed = self.grading.advance(events).transpose()?.map_err(BadHomework::Ungradable);
        let grade = match replayed.and_then(|grade| self.answer.confirm(grade)) {
            Ok(grade) => grade,
            Err(error) => return Some(TaskResult::Ungraded(error.into())),
        };

        if self.same_run.is_some() && self.grading.has_distinctive_timing() {
            graded.same_as = self.same_run.take();
        }
        Some(TaskResult::Challenge(self.result(&grade)))
    }

    fn result(&self, grade: &Grade) -> ChallengeResult {
        if let Some(solution) = grade.solved {
            let seconds = Some(solution.time.as_millis() as f64 / 1_000.0);
            return ChallengeResult { actions: solution.actions, seconds, failure: None };
        }

        let missed_goals = self.challenge.missed_goals(grade);
        let failure = if missed_goals.is_empty() {
            Failure::new("the run exceeds the challenge's limits")
        } else {
            Failure::new(format!("not reached: {}", missed_goals.join("; ")))
        };
        ChallengeResult { actions: grade.actions, seconds: None, failure: Some(failure) }
    }
}
