//! Estimates of the duration and difficulty of lessons, challenges and exercises.

use std::fmt;

use crate::catalog::{Entry, reading_minutes};
use crate::course_file::CourseFile;
use crate::exercises::Exercise;
use crate::homework::practice::AssignedSet;
use crate::homework::{Assignment, Part};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Effort {
    pub minutes: usize,
    /// `easy`, `medium` or `hard`; `None` for a teacher's own lesson and for a practice set.
    pub difficulty: Option<&'static str>,
}

/// `easy, 4 min`.
impl fmt::Display for Effort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(difficulty) = self.difficulty {
            write!(f, "{difficulty}, ")?;
        }
        write!(f, "{} min", self.minutes)
    }
}

impl Entry {
    pub fn effort(&self) -> Effort {
        Effort { minutes: self.minutes(), difficulty: self.difficulty() }
    }
}

impl Exercise {
    pub fn effort(&self) -> Effort {
        Effort { minutes: self.minutes, difficulty: Some(self.difficulty) }
    }
}

impl Part {
    /// `None` for a part that can't be read.
    pub fn effort(&self) -> Option<Effort> {
        if let Some(set) = AssignedSet::of(self) {
            return Some(Effort { minutes: set.minutes(), difficulty: None });
        }
        let text = match self {
            Self::Known(id) => {
                let entry = Entry::named(id.as_str()).map(Entry::effort);
                return entry.or_else(|| self.stage().map(Exercise::effort));
            }
            Self::Own(text) => text,
        };
        Some(match CourseFile::parse(text).ok()? {
            CourseFile::Lesson(_) => Effort { minutes: reading_minutes(text), difficulty: None },
            // Each action of the solution has to be found.
            CourseFile::Challenge(challenge) => Effort {
                minutes: 2 + challenge.par,
                difficulty: Some(match challenge.par {
                    ..=3 => "easy",
                    4..=7 => "medium",
                    _ => "hard",
                }),
            },
        })
    }
}

impl Assignment {
    /// The estimated total time of all parts.
    pub fn minutes(&self) -> usize {
        self.parts.iter().filter_map(Part::effort).map(|effort| effort.minutes).sum()
    }
}
