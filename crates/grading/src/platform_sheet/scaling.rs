//! Decides how a student's points become a grade out of the column's maximum.
//!
//! If the teacher has set no points, they only care about the share of the work that's done, so we
//! scale. If their points don't add up to the maximum, they could be weights, extra credit, or a
//! mistake, so we ask.

use std::fmt;

use crate::gradebook::Gradebook;
use crate::submissions::score::{ExactPoints, Points};

/// The teacher's answer to a [`ScalingQuestion`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scaling {
    /// Full points become the column's maximum.
    ToMaximum,
    Unscaled,
}

/// Why the teacher has to choose a [`Scaling`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScalingQuestion {
    /// The column's maximum is missing or zero, so the points can't be scaled.
    NoMaximum,
    /// The tasks are worth nothing, so the points can't be scaled.
    NoPoints,
    OtherTotal {
        total: Points,
        maximum: Points,
    },
}

impl ScalingQuestion {
    /// Returns `None` if it's clear what to do.
    pub(super) fn new(gradebook: &Gradebook, maximum: Option<Points>) -> Option<Self> {
        let total = gradebook.max_points;
        let Some(maximum) = maximum.filter(|maximum| *maximum > Points::ZERO) else {
            return Some(Self::NoMaximum);
        };
        if total == Points::ZERO {
            return Some(Self::NoPoints);
        }

        if total != maximum && gradebook.point_values.is_customized() {
            return Some(Self::OtherTotal { total, maximum });
        }
        None
    }

    /// Whether [`Scaling::ToMaximum`] is a possible answer.
    pub fn allows_scaling(self) -> bool {
        matches!(self, Self::OtherTotal { .. })
    }
}

impl fmt::Display for ScalingQuestion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoMaximum => f.write_str("The sheet gives no maximum grade for this column."),
            Self::NoPoints => f.write_str("The tasks add up to 0 points."),
            Self::OtherTotal { total, maximum } => {
                write!(f, "Your points add up to {total}, but the column's maximum is {maximum}.")
            }
        }
    }
}

/// Converts points out of `total` to a grade out of `maximum`.
#[derive(Clone, Copy)]
pub(super) struct Scale {
    pub(super) total: Points,
    pub(super) maximum: Points,
}

impl Scale {
    /// Returns the scale to apply, or `None` if the points are entered as they are.
    pub(super) fn choose(
        gradebook: &Gradebook,
        maximum: Option<Points>,
        choice: Option<Scaling>,
    ) -> Result<Option<Self>, ScalingQuestion> {
        match (choice, ScalingQuestion::new(gradebook, maximum)) {
            (Some(Scaling::Unscaled), _) => return Ok(None),
            (Some(Scaling::ToMaximum), Some(question)) if question.allows_scaling() => {}
            (_, Some(question)) => return Err(question),
            (_, None) => {}
        }

        let total = gradebook.max_points;
        Ok(maximum.filter(|maximum| *maximum != total).map(|maximum| Self { total, maximum }))
    }

    pub(super) fn apply(self, points: ExactPoints) -> Points {
        points.scaled(self.total, self.maximum)
    }
}
