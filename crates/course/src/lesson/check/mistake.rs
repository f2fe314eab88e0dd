//! The mistakes that the check of a lesson reports.

use std::fmt;

use kvorum_script::explain_mistake;

use crate::course_file::CourseError;

/// One mistake in a lesson. A mistake in the file as a whole has neither a line nor a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LessonMistake {
    /// The line in the lesson's file, counted from 1.
    pub line: Option<usize>,
    /// The column of a syntax error, counted from 1.
    pub column: Option<usize>,
    /// The step, counted from 1.
    pub step: Option<usize>,
    /// What's wrong, with code in backticks.
    pub message: String,
}

impl LessonMistake {
    pub(super) fn new(line: Option<usize>, step: Option<usize>, message: String) -> Self {
        Self { line, column: None, step, message }
    }
}

impl From<CourseError> for LessonMistake {
    fn from(error: CourseError) -> Self {
        let (column, message) = match &error {
            CourseError::Mistake(mistake) => (Some(mistake.column), explain_mistake(mistake)),
            CourseError::Misplaced(_, reason) => (None, (*reason).to_string()),
            _ => (None, error.to_string()),
        };
        Self { line: error.line(), column, step: None, message }
    }
}

impl fmt::Display for LessonMistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.line, self.column, self.step) {
            (Some(line), Some(column), _) => write!(f, "line {line}, column {column}: ")?,
            (Some(line), None, _) => write!(f, "line {line}: ")?,
            (None, _, Some(step)) => write!(f, "step {step}: ")?,
            (None, _, None) => {}
        }
        f.write_str(&self.message)
    }
}

/// All the mistakes in a lesson, in the order of the file. There's at least one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LessonMistakes(pub Vec<LessonMistake>);

impl LessonMistakes {
    /// Fails with the sorted `mistakes`, unless there are none.
    pub(super) fn check(mut mistakes: Vec<LessonMistake>) -> Result<(), Self> {
        mistakes.sort_by_key(|mistake| (mistake.line, mistake.step));
        if mistakes.is_empty() { Ok(()) } else { Err(Self(mistakes)) }
    }
}

impl From<CourseError> for LessonMistakes {
    fn from(error: CourseError) -> Self {
        match error {
            CourseError::Several(errors) => Self(errors.into_iter().map(Into::into).collect()),
            error => Self(vec![error.into()]),
        }
    }
}

/// Writes one mistake per line.
impl fmt::Display for LessonMistakes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines: Vec<String> = self.0.iter().map(ToString::to_string).collect();
        f.write_str(&lines.join("\n"))
    }
}

impl std::error::Error for LessonMistakes {}
