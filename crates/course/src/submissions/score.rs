//! The score of a practice set, and the points that a submission earns.

use std::fmt;
use std::iter::Sum;

use serde_json::{Value, json};

use crate::homework::practice::AssignedSet;
use crate::submissions::row::GradeRow;

/// The percentage of a set's problems that must be correct for the set to count as passed. Only the
/// first response to each problem counts, so requiring all of them would be too harsh.
pub const PASSING_PERCENT: u32 = 75;

/// How many problems of a practice set were answered correctly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Score {
    pub correct: u32,
    pub problems: u32,
}

impl Score {
    /// The score, if the row is a practice set that was graded.
    pub fn of(row: &GradeRow) -> Option<Self> {
        let correct = u32::try_from(row.storms.filter(|_| row.stage.is_none())?).ok()?;
        let problems = AssignedSet::parse(&row.challenge)?.ok()?.problems().count();
        Some(Self { correct, problems })
    }

    /// Stores the score in a row. [`GradeRow`] is a released type and can't gain a field, so the
    /// number of correct answers goes where an exercise counts its passed tests.
    pub(super) fn write_to(self, row: &mut GradeRow) {
        (row.storms, row.passed) = (Some(self.correct.into()), self.has_passed());
    }

    pub fn has_passed(self) -> bool {
        u64::from(self.correct) * 100 >= u64::from(self.problems * PASSING_PERCENT)
    }

    pub fn points(self) -> Points {
        Points(
            (u64::from(self.correct) * 100 + u64::from(self.problems / 2))
                / u64::from(self.problems),
        )
    }

    pub(crate) fn to_json(self) -> Value {
        let points = self.points().to_json();
        json!({ "correct": self.correct, "problems": self.problems, "points": points })
    }
}

impl fmt::Display for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {} correct", self.correct, self.problems)
    }
}

/// A number of points, stored in hundredths so that a total equals the sum of its printed parts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Points(u64);

impl Points {
    /// Each task is worth one point, and only a practice set can earn part of it.
    pub fn of(row: &GradeRow) -> Self {
        Score::of(row).map_or(Self(100 * u64::from(row.passed)), Score::points)
    }

    /// Whole points are written as integers.
    pub(crate) fn to_json(self) -> Value {
        if self.0.is_multiple_of(100) { json!(self.0 / 100) } else { json!(self.0 as f64 / 100.0) }
    }
}

impl Sum for Points {
    fn sum<I: Iterator<Item = Self>>(points: I) -> Self {
        Self(points.map(|points| points.0).sum())
    }
}

impl fmt::Display for Points {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.0 / 100, self.0 % 100) {
            (whole, 0) => write!(f, "{whole}"),
            (whole, part) if part % 10 == 0 => write!(f, "{whole}.{}", part / 10),
            (whole, part) => write!(f, "{whole}.{part:02}"),
        }
    }
}
