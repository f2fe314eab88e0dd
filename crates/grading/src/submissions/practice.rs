//! Grades a practice set by generating the student's problems again and checking each response.

use std::cmp::Reverse;

use kvorum_course::{BadHomework, PracticeSubmission, Score};
use kvorum_practice::{
    Error, Kind, MAX_HOMEWORK_COUNT, Misconception, Outcome, Problem, ProblemId, Response,
};

use crate::submissions::graded::{Failure, TaskResult, Ungraded};

/// Generating a problem takes about as long as replaying this many events of a challenge.
const EVENTS_PER_PROBLEM: u32 = 100;

#[derive(Clone, Debug, PartialEq)]
pub struct PracticeResult {
    pub score: Score,
    /// One answer for each problem, in the order in which they were asked.
    pub answers: Vec<CheckedAnswer>,
    pub failure: Option<Failure>,
    /// The seed of the student's variant, which is different for each attempt.
    pub(crate) seed: u64,
    pub(crate) typed_name: String,
    pub(crate) authorship: Authorship,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckedAnswer {
    pub problem: ProblemId,
    /// The student's first response, or `None` if they didn't complete one.
    pub response: Option<Response>,
    pub is_correct: bool,
    pub misconception: Option<Misconception>,
}

/// Whether a set was answered by the student who handed it in, judging by the name in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Authorship {
    Plausible,
    /// The names can't be compared. The set counts, but the teacher is told about it.
    DifferentScript,
    /// The student handed it in under their own name, but started it under one that no classmate
    /// seems to have. The set counts, but the teacher is told about it.
    Renamed,
    /// The set earns no points unless the teacher accepts it.
    Flagged(Flag),
    Accepted,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flag {
    Unnamed,
    /// The problems weren't generated for the name in the submission.
    OtherVariant,
    /// The course lists the student under an unrelated name.
    OtherName,
}

impl Flag {
    /// Explains the flag to the teacher, with the score that accepting the submission would give.
    pub(super) fn describe(self, typed_name: &str, score: Option<Score>) -> String {
        let score = score.map(|score| format!(" ({score})")).unwrap_or_default();
        match self {
            Self::Unnamed => format!("this practice submission{score} doesn't include a name"),
            Self::OtherVariant => format!(
                "these answers{score} are for a different variant than the one for this \
                 student's name"
            ),
            Self::OtherName => {
                format!("these answers{score} are for the variant of someone named “{typed_name}”")
            }
        }
    }
}

impl From<Error> for Ungraded {
    fn from(error: Error) -> Self {
        match error {
            Error::UnknownVersion(version) => Self::Flagged(format!(
                "this practice set needs version {version} of the problem generator; try grading \
                 it with a newer release of Kvorum"
            )),
            Error::InvalidCount | Error::TooManyForHomework => Self::Flagged(format!(
                "a practice set must have between 1 and {MAX_HOMEWORK_COUNT} problems"
            )),
            Error::GenerationFailed => Self::Flagged(
                "one of these problems couldn't be generated because of a bug in Kvorum".into(),
            ),
            _ => BadHomework::Damaged.into(),
        }
    }
}

/// The job that a `PendingGrade` runs for a practice set. Unlike a challenge's `Grading`, it has no
/// run to replay, so it checks the student's responses a few problems at a time.
#[derive(Debug)]
pub(super) struct PendingPracticeGrade {
    submission: PracticeSubmission,
    authorship: Authorship,
    problems: Vec<ProblemId>,
    checked: Vec<CheckedAnswer>,
}

impl PendingPracticeGrade {
    pub(super) fn new(submission: PracticeSubmission, authorship: Authorship) -> Self {
        let problems = submission.variant().problem_ids();
        Self { submission, authorship, problems, checked: Vec::new() }
    }

    /// Does about as much work as replaying this many events, and returns the result if it's done.
    pub(super) fn advance(&mut self, events: u32) -> Option<TaskResult> {
        let max_problems = events.div_ceil(EVENTS_PER_PROBLEM) as usize;
        for index in (self.checked.len()..self.problems.len()).take(max_problems) {
            let response = self.submission.responses.get(index).and_then(Option::as_ref);
            match check_response(self.problems[index], response) {
                Ok(answer) => self.checked.push(answer),
                Err(error) => return Some(TaskResult::Ungraded(self.explain(error))),
            }
        }

        if self.checked.len() < self.problems.len() {
            return None;
        }
        Some(TaskResult::Practice(self.result()))
    }

    /// Explains why the set can't be scored after checking a problem failed with `error`.
    fn explain(&self, error: Error) -> Ungraded {
        match self.authorship {
            // If someone edited the seed, that's why the responses don't fit the problems.
            Authorship::Flagged(flag @ Flag::OtherVariant) => {
                Ungraded::Flagged(flag.describe(&self.submission.name, None))
            }
            _ => error.into(),
        }
    }

    fn result(&self) -> PracticeResult {
        let correct = self.checked.iter().filter(|answer| answer.is_correct).count();
        let score = Score { correct: correct as u32, problems: self.problems.len() as u32 };

        PracticeResult {
            score,
            answers: self.checked.clone(),
            failure: if score.has_passed() { None } else { Some(self.failure()) },
            seed: self.submission.seed,
            typed_name: self.submission.name.clone(),
            authorship: self.authorship,
        }
    }

    /// Explains why the set didn't pass. The gradebook groups students by this reason, so it
    /// doesn't contain the score.
    fn failure(&self) -> Failure {
        if self.checked.iter().any(|answer| answer.response.is_none()) {
            return Failure::new("the set wasn't finished");
        }

        let wrong_count = |kind: Kind| {
            let wrong = self.checked.iter().filter(|answer| !answer.is_correct);
            wrong.filter(|answer| answer.problem.kind == kind).count()
        };
        let hardest = Kind::ALL.into_iter().min_by_key(|kind| Reverse(wrong_count(*kind)));
        let is_mixed = self.submission.variant().kinds().single_kind().is_none();

        match hardest {
            Some(kind) if is_mixed && wrong_count(kind) > 1 => {
                Failure::new(format!("too many wrong answers, especially in “{}”", kind.title()))
            }
            _ => Failure::new("too many wrong answers"),
        }
    }
}

/// Generates a problem again and checks the response. A missing or incomplete one counts as wrong.
fn check_response(problem: ProblemId, response: Option<&Response>) -> Result<CheckedAnswer, Error> {
    if let Some(response) = response
        && let Outcome::Checked(feedback) = Problem::generate(problem)?.check(response)?
    {
        return Ok(CheckedAnswer {
            problem,
            response: Some(response.clone()),
            is_correct: feedback.is_correct,
            misconception: feedback.misconception,
        });
    }

    Ok(CheckedAnswer { problem, response: None, is_correct: false, misconception: None })
}
