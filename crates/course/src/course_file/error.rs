//! The errors in the text of a lesson or a challenge.

use std::fmt;

use kvorum_script::Mistake;

use crate::course_file::{MAX_FILE_BYTES, MAX_STEPS, MAX_TOTAL_WAIT};

// The message of `CourseError::Lacks` adds an example when one of these two parts is missing.
pub(super) const ID_PART: &str = "`#id`";
pub(super) const CHAPTER_PART: &str = "`#chapter`";

/// Why a script can't be used as a lesson, a challenge, or a counterexample.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CourseError {
    /// A line has a syntax error.
    Mistake(Mistake),
    /// A line isn't allowed where it is. Holds the line number, counted from 1, and the reason.
    Misplaced(usize, &'static str),
    /// The named part is missing.
    Lacks(&'static str),
    /// The file has too many bytes or steps, or its waits add up to too much time.
    TooLong,
    /// The file has more than one of the errors above. They're in the order of their lines.
    Several(Vec<CourseError>),
    /// The setup script failed.
    SetUp(String),
    /// The challenge's own solution failed to run.
    Solution(String),
}

impl CourseError {
    pub(super) const IS_CHALLENGE: Self = Self::Lacks("steps: it is a challenge");

    /// Returns the first of several errors, or else this one.
    pub(crate) fn into_first(self) -> Self {
        match self {
            Self::Several(mut errors) => errors.remove(0),
            error => error,
        }
    }

    /// The line that the error is about, unless it's about the whole file.
    pub(crate) fn line(&self) -> Option<usize> {
        match self {
            Self::Mistake(Mistake { line, .. }) | Self::Misplaced(line, _) => Some(*line),
            _ => None,
        }
    }
}

impl fmt::Display for CourseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mistake(mistake) => mistake.fmt(f),
            Self::Misplaced(line, reason) => write!(f, "line {line}, column 1: {reason}"),
            Self::Lacks(what @ (ID_PART | CHAPTER_PART)) => write!(
                f,
                "it has no {what}: below the title and the summary, write lines such as \
                 `#id my-lesson` and `#chapter mine`"
            ),
            Self::Lacks(what) => write!(f, "it has no {what}"),
            Self::TooLong => write!(
                f,
                "it is too long: the limits are {MAX_STEPS} steps, {} KiB, and {} minutes of \
                 waiting in total",
                MAX_FILE_BYTES / 1_024,
                MAX_TOTAL_WAIT.as_micros() / 60_000_000
            ),
            Self::Several(errors) => {
                let lines: Vec<String> = errors.iter().map(ToString::to_string).collect();
                f.write_str(&lines.join("\n"))
            }
            Self::Solution(why) => write!(f, "its solution can't be run: {why}"),
            Self::SetUp(why) => write!(f, "its setup can't be run: {why}"),
        }
    }
}

impl std::error::Error for CourseError {}

/// Collects the errors that the parser's passes find in one file.
#[derive(Default)]
pub(super) struct Errors(Vec<CourseError>);

impl Errors {
    pub(super) fn add(&mut self, error: CourseError) {
        self.0.push(error);
    }

    pub(super) fn add_misplaced(&mut self, line: usize, reason: &'static str) {
        self.add(CourseError::Misplaced(line, reason));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the errors about the whole file, followed by the first error in each line. Any
    /// later one is only about the stand-in for that line.
    pub(super) fn into_sorted(mut self) -> Vec<CourseError> {
        self.0.sort_by_key(CourseError::line);
        self.0.dedup_by(|later, first| later.line().is_some() && later.line() == first.line());
        self.0
    }

    pub(super) fn into_result(self) -> Result<(), CourseError> {
        let mut errors = self.into_sorted();
        match errors.len() {
            0 => Ok(()),
            1 => Err(errors.remove(0)),
            _ => Err(CourseError::Several(errors)),
        }
    }
}
