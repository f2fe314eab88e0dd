//! The saved answers to an assigned set, which a student or a teacher can look through.

use kvorum_practice::{Error, ProblemSet, Response};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Reviewer {
    Student,
    Teacher { student_name: String },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Review {
    pub(crate) reviewer: Reviewer,
    /// Whether each problem was answered correctly, or `None` if it wasn't answered.
    pub(crate) results: Vec<Option<bool>>,
    /// The student's variant of the assigned set.
    pub(super) variant: ProblemSet,
    responses: Vec<Option<Response>>,
}

impl Review {
    /// Grades the saved `responses`, so that `reviewer` can look through them.
    pub(crate) fn new(
        variant: ProblemSet,
        responses: Vec<Option<Response>>,
        reviewer: Reviewer,
    ) -> Result<Self, Error> {
        let results = variant.grade(&responses)?.results;
        Ok(Self { reviewer, results, variant, responses })
    }

    /// The position of the first answered problem at or after `start`, with its response. The
    /// others are skipped because their feedback would give away answers that still count.
    pub(crate) fn next_answered(&self, start: usize) -> Option<(usize, &Response)> {
        let position = (start..self.results.len()).find(|&index| self.results[index].is_some())?;
        Some((position, self.responses.get(position)?.as_ref()?))
    }
}
