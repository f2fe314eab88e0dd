//! Parses the file of a lesson or a challenge.
//!
//! Both are scripts with extra meaning in their comments, which are called directives. Parsing has
//! three passes: `lines.rs` classifies each line, `header.rs` takes out the parts that every file
//! has, and `steps.rs` or `challenge.rs` assembles the rest. No pass stops at an error, so that an
//! author can fix them all at once.
//!
//! `directives.rs` parses a single directive, and `lesson.rs` and `challenge.rs` define the
//! results.

pub(crate) mod challenge;
pub(crate) mod directives;
mod error;
mod header;
pub(crate) mod lesson;
mod lines;
pub(crate) mod steps;
pub(crate) mod subject;

use std::rc::Rc;

use kvorum_determinism::time::Duration;
use kvorum_playground::Archive;

use self::challenge::{Challenge, parse_challenge};
use self::directives::{Directive, parse_directive};
pub use self::error::CourseError;
use self::error::Errors;
pub(crate) use self::header::heading_line;
use self::lesson::{Heading, Lesson};
use self::lines::parse_lines;
use self::steps::{LessonDraft, parse_lesson};

const MAX_FILE_BYTES: usize = 65_536;
const MAX_STEPS: usize = 200;

/// The most simulated time that a lesson's `wait TIME` lines may add up to. To jump to a step, the
/// app has to simulate all of the earlier waits at once.
pub(crate) const MAX_TOTAL_WAIT: Duration = Duration::from_secs(600);

/// The placeholder for a required text that is still empty.
pub(crate) const BLANK: &str = "…";

/// A parsed lesson or challenge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CourseFile {
    Lesson(Lesson),
    Challenge(Rc<Challenge>),
}

impl CourseFile {
    /// Whether `text` looks like a lesson or a challenge rather than a plain script, even if it
    /// wouldn't parse.
    pub fn is_meant(text: &str) -> bool {
        let is_saved_run = Archive::is_meant(text);
        text.lines().any(|line| {
            let Some(comment) = line.trim_start().strip_prefix('#') else { return false };

            // The notes in a saved run look like captions, so they don't count.
            let starts_step =
                !is_saved_run && (comment.starts_with(':') || comment.starts_with("predict "));
            starts_step
                || comment.trim_end() == "challenge"
                || matches!(parse_directive(line), Ok(Some(Directive::Id(_))))
        })
    }

    /// Whether `text` has a `#challenge` line, even if it wouldn't parse.
    pub fn is_challenge(text: &str) -> bool {
        parse_lines(text, &mut Errors::default()).is_ok_and(|lines| lines.is_challenge())
    }

    /// Parses `text` as a challenge if it has a `#challenge` line, and as a lesson otherwise.
    ///
    /// The error covers every malformed or misplaced line, and every missing part. To find the
    /// mistakes that only show when a lesson runs, use [`check_lesson`](crate::check_lesson).
    pub fn parse(text: &str) -> Result<Self, CourseError> {
        let mut errors = Errors::default();
        let lines = parse_lines(text, &mut errors)?;

        let file = if lines.is_challenge() {
            Self::Challenge(Rc::new(parse_challenge(text, lines, &mut errors)))
        } else {
            Self::Lesson(parse_lesson(text, lines, &mut errors).lesson)
        };
        errors.into_result().map(|()| file)
    }

    pub fn heading(&self) -> &Heading {
        match self {
            Self::Lesson(lesson) => &lesson.heading,
            Self::Challenge(challenge) => &challenge.heading,
        }
    }
}

/// Parses as much of a lesson as possible, and returns it together with the file's errors. Fails
/// only if the text is too long or is a challenge.
pub(crate) fn parse_draft(text: &str) -> Result<(LessonDraft, Vec<CourseError>), CourseError> {
    let mut errors = Errors::default();
    let lines = parse_lines(text, &mut errors)?;
    if lines.is_challenge() {
        return Err(CourseError::IS_CHALLENGE);
    }

    let draft = parse_lesson(text, lines, &mut errors);
    Ok((draft, errors.into_sorted()))
}
