//! Grades a practice set by generating the student's problems again and checking each response.

use std::cmp::Reverse;

use kvorum_practice::{Error, Kind, MAX_HOMEWORK_COUNT, Outcome, Problem, ProblemId, Response};

use crate::homework::BadHomework;
use crate::homework::practice::PracticeSubmission;
use crate::submissions::identity::names_fit;
use crate::submissions::row::GradeRow;
use crate::submissions::score::Score;

/// Generating a problem takes about as long as replaying this many events of a challenge.
const EVENTS_PER_PROBLEM: u32 = 100;

/// Why a practice submission earns no points.
#[derive(Debug)]
pub(super) enum Rejection {
    Invalid(Error),
    NotAssigned,
    Unnamed,
    /// The seed doesn't belong to the name in the submission.
    OtherVariant,
}

impl Rejection {
    pub(super) fn write_to(&self, row: &mut GradeRow) {
        row.flag(match self {
            Self::Invalid(Error::UnknownVersion(version)) => format!(
                "this practice set needs version {version} of the problem generator; try grading \
                 it with a newer release of Kvorum"
            ),
            Self::Invalid(Error::InvalidCount | Error::TooManyForHomework) => {
                format!("a practice set must have between 1 and {MAX_HOMEWORK_COUNT} problems")
            }
            Self::Invalid(Error::GenerationFailed) => {
                "one of these problems couldn't be generated because of a bug in Kvorum".to_string()
            }
            Self::Invalid(_) => {
                row.why = BadHomework::Damaged.to_string();
                return;
            }
            Self::NotAssigned => "this isn't the practice set that was assigned".to_string(),
            Self::Unnamed => "this practice submission doesn't include a name".to_string(),
            Self::OtherVariant => {
                "these answers are for a different variant than the one for this student's name"
                    .to_string()
            }
        });
    }
}

/// A practice submission that is being graded a few problems at a time.
#[derive(Debug)]
pub(super) struct PracticeGrading {
    unchecked: Vec<(ProblemId, Response)>,
    score: Score,
    /// The kind of each problem that was answered incorrectly.
    missed: Vec<Kind>,
    has_one_kind: bool,
    /// The name in the submission, if the course's records list it under an unrelated name.
    other_name: Option<String>,
}

impl PracticeGrading {
    /// `listed` is the student's name according to a platform or a table, and may be empty.
    pub(super) fn new(submission: PracticeSubmission, listed: &str) -> Result<Self, Rejection> {
        if submission.name.trim().is_empty() {
            return Err(Rejection::Unnamed);
        }
        if !submission.is_variant_for(&submission.name) {
            return Err(Rejection::OtherVariant);
        }
        let variant = submission.variant();
        let PracticeSubmission { name, responses, .. } = submission;
        let problems = variant.problem_ids().into_iter().zip(responses);
        Ok(Self {
            unchecked: problems.filter_map(|(id, response)| Some((id, response?))).collect(),
            score: Score { correct: 0, problems: variant.count() },
            missed: Vec::new(),
            has_one_kind: variant.kinds().only().is_some(),
            other_name: (!names_fit(&name, listed)).then_some(name),
        })
    }

    /// Does about as much work as replaying this many events. Returns true once the row is final.
    pub(super) fn go_on(&mut self, events: u32, row: &mut GradeRow) -> bool {
        for _ in 0..events.div_ceil(EVENTS_PER_PROBLEM) {
            let Some((id, response)) = self.unchecked.pop() else { break };
            match Problem::generate(id).and_then(|problem| problem.check(&response)) {
                Ok(Outcome::Checked(feedback)) if feedback.is_correct => self.score.correct += 1,
                Ok(Outcome::Checked(_)) => self.missed.push(id.kind),
                Ok(Outcome::Incomplete(_)) => {}
                Err(error) => {
                    Rejection::Invalid(error).write_to(row);
                    return true;
                }
            }
        }
        if self.unchecked.is_empty() {
            self.write_to(row);
        }
        self.unchecked.is_empty()
    }

    fn write_to(&self, row: &mut GradeRow) {
        if let Some(name) = &self.other_name {
            // The name may be a nickname, so the teacher gets the score in order to decide.
            return row.flag(format!(
                "these answers ({}) are for the variant of someone named “{name}”",
                self.score
            ));
        }
        self.score.write_to(row);
        if !row.passed {
            row.why = self.reason_for_failing();
        }
    }

    /// The gradebook groups students by this text, so it doesn't contain the score.
    fn reason_for_failing(&self) -> String {
        let misses = |kind: &Kind| self.missed.iter().filter(|missed| *missed == kind).count();
        let hardest = Kind::ALL.into_iter().min_by_key(|kind| Reverse(misses(kind)));
        let is_unfinished =
            self.score.correct as usize + self.missed.len() < self.score.problems as usize;
        match hardest.filter(|kind| !self.has_one_kind && misses(kind) > 1) {
            _ if is_unfinished => "the set wasn't finished".to_string(),
            Some(kind) => format!("too many wrong answers, especially in “{}”", kind.title()),
            None => "too many wrong answers".to_string(),
        }
    }
}
