//! The points that tasks are worth, and the share of them that a practice score earns.

use std::collections::BTreeMap;
use std::fmt;
use std::iter::Sum;
use std::str::FromStr;

use kvorum_course::Score;
use serde_json::{Value, json};

/// Points before they're rounded. A grade is added up and scaled in this form, and rounded once.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ExactPoints(u128);

impl ExactPoints {
    /// The number of units in a hundredth. It's the least common multiple of 1 to 50, so that one
    /// problem's share of any assigned set is a whole number of units.
    const UNITS: u128 = 3_099_044_504_245_996_706_400;

    /// Returns the partial credit for a score.
    pub(crate) fn earned_by(score: Score, full_credit: Points) -> Self {
        let per_problem = Self::from(full_credit).0 / u128::from(score.problems);
        Self(per_problem * u128::from(score.correct))
    }

    pub(crate) fn rounded(self) -> Points {
        Self::round(self.0, Self::UNITS)
    }

    /// Converts points out of `total`, which mustn't be zero, to points out of `maximum`.
    pub(crate) fn scaled(self, total: Points, maximum: Points) -> Points {
        Self::round(self.0.saturating_mul(maximum.0.into()), Self::from(total).0)
    }

    fn round(dividend: u128, divisor: u128) -> Points {
        let hundredths = dividend.saturating_add(divisor / 2) / divisor;
        Points(hundredths.try_into().unwrap_or(u64::MAX))
    }
}

impl From<Points> for ExactPoints {
    fn from(points: Points) -> Self {
        Self(u128::from(points.0) * Self::UNITS)
    }
}

impl Sum for ExactPoints {
    fn sum<I: Iterator<Item = Self>>(points: I) -> Self {
        Self(points.map(|points| points.0).sum())
    }
}

/// A number of points as it's typed or shown, stored in hundredths.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Points(u64);

impl Points {
    pub const ZERO: Self = Self(0);
    pub const ONE: Self = Self(100);
    const MAX: Self = Self(100_000 * Self::ONE.0);

    /// Converts the points to a JSON number, which is an integer if they're whole.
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

impl FromStr for Points {
    type Err = InvalidPoints;

    /// Accepts a decimal point or a decimal comma.
    fn from_str(text: &str) -> Result<Self, InvalidPoints> {
        let text = text.trim();
        let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, ""));
        let has_digits = text.contains(|letter: char| letter.is_ascii_digit());
        if !has_digits || fraction.len() > 2 {
            return Err(InvalidPoints);
        }

        // Pad the fraction to two digits, so that "1.5" is parsed as 150 hundredths.
        match format!("0{whole}{fraction:0<2}").parse().map(Self) {
            Ok(points) if points <= Self::MAX => Ok(points),
            _ => Err(InvalidPoints),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Enter a number from 0 to {} with at most two decimal places.", Points::MAX)]
pub struct InvalidPoints;

/// The points that each task is worth. A task is worth one point unless the teacher changes that.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PointValues(BTreeMap<String, Points>);

impl PointValues {
    pub fn set(&mut self, task_id: &str, points: Points) {
        self.0.insert(task_id.to_string(), points);
    }

    pub fn of(&self, task_id: &str) -> Points {
        self.0.get(task_id).copied().unwrap_or(Points::ONE)
    }

    pub(crate) fn is_customized(&self) -> bool {
        !self.0.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use kvorum_practice::MAX_HOMEWORK_COUNT;

    use super::{ExactPoints, Points, Score};

    #[test]
    fn the_shares_of_a_set_of_any_size_add_up_exactly() {
        for problems in 1..=MAX_HOMEWORK_COUNT {
            let share = ExactPoints::earned_by(Score { correct: 1, problems }, Points(1));

            assert_eq!((0..problems).map(|_| share).sum::<ExactPoints>(), Points(1).into());
        }
    }
}
