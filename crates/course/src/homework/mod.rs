//! Homework: an assignment that a teacher gives out, and the answer that a student hands in. Both
//! are links; Kvorum sends nothing itself.
//!
//! An answer is a recording with the digest of the challenge's text. It is graded by replaying it,
//! so it can't claim a result that its run does not reach. The answer to an exercise has a program
//! instead (`programs.rs`), and the answer to a practice set has responses (`practice.rs`).

pub(crate) mod effort;
pub(crate) mod names;
mod old_digests;
pub(crate) mod practice;
mod programs;
pub(super) mod solutions;
pub(crate) mod stopwatch;

use std::fmt;
use std::rc::Rc;

use kvorum_determinism::digest::Digest;
use kvorum_playground::formats::packed::{UnpackError, fragment, pack, unpack};
use kvorum_playground::{BadLink, Bookmark};
use kvorum_raft::UnknownBehavior;
use kvorum_script::has_program;
use kvorum_script::recording::{Recording, RunPosition};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::catalog::Entry;
use crate::challenge::grading::{Grade, Grading, GradingError, SolutionPoint};
use crate::course_file::challenge::Challenge;
use crate::course_file::lesson::Slug;
use crate::course_file::{CourseError, CourseFile};
use crate::homework::practice::AssignedSet;
use crate::walkthrough::Talk;

/// The prefixes of the URL fragments of an assignment and of an answer.
pub const ASSIGNMENT_MARK: &str = "assignment=";
pub const ANSWER_MARK: &str = "answer=";

/// The version of both link formats.
const VERSION: &str = "1";

/// The maximum number of parts of an assignment, and the maximum length of a name or a note, in
/// characters.
pub const MAX_ASSIGNMENT_PARTS: usize = 40;
const MAX_NOTE_CHARS: usize = 300;

/// The fragment of the first link to an assignment or an answer in a text.
pub fn homework_in(text: &str) -> Option<String> {
    [ASSIGNMENT_MARK, ANSWER_MARK].into_iter().find_map(|mark| fragment(text, mark))
}

/// Whether a challenge is one of the course. A teacher's own challenge is not, even if it reuses
/// such an id.
fn is_built_in(challenge: &Challenge) -> bool {
    Entry::named(challenge.id().as_str()).is_some_and(|entry| entry.text == challenge.text)
}

/// An assignment that a teacher gives out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    pub title: String,
    /// The teacher's free text, such as the deadline.
    pub note: String,
    pub parts: Vec<Part>,
    /// Whether the page shows the solution of a part only to a student who has solved it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub locks_solutions: bool,
}

/// A lesson, a challenge, an exercise, or a practice set of an assignment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Part {
    /// The id of a built-in one.
    Known(Slug),
    /// The full text of a teacher's own file.
    Own(String),
}

/// A student's submission: the run that solved a challenge, or an attempt at it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The student's name, as typed; may be empty.
    pub name: String,
    pub challenge: Slug,
    /// The digest of the challenge's text.
    pub digest: Digest,
    /// The number of hints taken; self-reported.
    pub hints: usize,
    /// Whether the student saw the solution first; self-reported.
    pub watched: bool,
    /// How long the student worked; self-reported. Older answers lack it.
    pub minutes: Option<u32>,
    /// The run, up to where the challenge was solved.
    pub run: Bookmark,
    /// The whole challenge, if it is not one of the course. For a practice set, the student's
    /// responses as JSON.
    pub own: Option<String>,
}

/// Why a text is not a valid assignment or answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BadHomework {
    /// The text contains no such link.
    NoLink,
    /// Its version is not supported.
    Version(String),
    /// It is longer than such a link can be.
    TooLong,
    /// A part is missing or was changed.
    Damaged,
    /// It was made by a newer version, whose behavior is not known here.
    Newer(UnknownBehavior),
    /// There is no such lesson or challenge here.
    Unknown(String),
    /// A lesson or challenge in it can't be read.
    Unplayable(CourseError),
    /// The answer was made for another text of the challenge.
    OtherText,
    /// The challenge is not part of the assignment.
    NotAssigned,
    /// The answer embeds its own challenge with a program, which could run arbitrarily long.
    OwnProgram,
    /// The run in it can't be graded.
    Ungradable(GradingError),
}

impl fmt::Display for BadHomework {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoLink => write!(f, "this is neither an assignment nor a submission"),
            Self::Version(version) => {
                write!(
                    f,
                    "this link has version {version}, but only version {VERSION} is supported"
                )
            }
            Self::TooLong => write!(f, "this link is too long to be an assignment or a submission"),
            Self::Damaged => {
                write!(f, "this link is damaged: some of it is missing or was changed")
            }
            Self::Newer(unknown) => unknown.fmt(f),
            Self::Unknown(id) => match AssignedSet::parse(id) {
                Some(Err(kvorum_practice::Error::UnknownVersion(version))) => write!(
                    f,
                    "this practice set needs version {version} of the problem generator; try a \
                     newer release of Kvorum"
                ),
                Some(Err(_)) => write!(f, "the ID of the practice set `{id}` is invalid"),
                _ => write!(f, "there is no lesson or challenge `{id}` here"),
            },
            Self::Unplayable(why) => why.fmt(f),
            Self::OtherText => {
                write!(f, "this submission is for a different version of the challenge")
            }
            Self::NotAssigned => write!(f, "this challenge is not part of the assignment"),
            Self::OwnProgram => write!(
                f,
                "this submission includes a challenge that runs a program; grade it with your \
                 assignment"
            ),
            Self::Ungradable(why) => why.fmt(f),
        }
    }
}

impl std::error::Error for BadHomework {}

impl From<UnpackError> for BadHomework {
    fn from(unpackable: UnpackError) -> Self {
        match unpackable {
            UnpackError::NoMark => Self::NoLink,
            UnpackError::Version(version) => Self::Version(version),
            UnpackError::TooLong => Self::TooLong,
            UnpackError::Damaged => Self::Damaged,
        }
    }
}

impl Part {
    /// The same part without the private notes of a talk.
    #[must_use]
    pub fn without_notes(self) -> Self {
        let Self::Own(text) = &self else { return self };
        match Talk::parse(text) {
            Ok(talk) if talk.steps.iter().any(|step| !step.notes.is_empty()) => {
                Self::Own(talk.without_notes().to_string())
            }
            _ => self,
        }
    }

    /// The lesson or challenge.
    pub fn file(&self) -> Result<CourseFile, BadHomework> {
        let text = match self {
            Self::Known(id) => {
                let entry = Entry::named(id.as_str());
                entry.ok_or_else(|| BadHomework::Unknown(id.to_string()))?.text
            }
            Self::Own(text) => text,
        };
        CourseFile::parse(text).map_err(BadHomework::Unplayable)
    }
}

impl Assignment {
    /// The index of the part with this id.
    pub fn place_of(&self, id: &Slug) -> Option<usize> {
        let is_it = |part: &Part| match part {
            Part::Known(known) => known == id,
            Part::Own(_) => part.file().is_ok_and(|file| file.heading().id == *id),
        };
        self.parts.iter().position(is_it)
    }

    /// Whether the solution of this task is locked.
    pub fn locks(&self, id: &Slug) -> bool {
        self.locks_solutions && self.place_of(id).is_some()
    }

    /// The fragment of a URL, without the `#`.
    pub fn to_fragment(&self) -> String {
        pack(ASSIGNMENT_MARK, VERSION, &serde_json::to_string(self).unwrap_or_default())
    }

    /// Reads a link, or only its fragment.
    pub fn parse(link: &str) -> Result<Self, BadHomework> {
        let text = unpack(ASSIGNMENT_MARK, VERSION, link)?;
        let assignment: Self = serde_json::from_str(&text).map_err(|_| BadHomework::Damaged)?;
        let words = [&assignment.title, &assignment.note];
        let is_long = words.iter().any(|words| words.chars().count() > MAX_NOTE_CHARS);
        if is_long || assignment.parts.len() > MAX_ASSIGNMENT_PARTS {
            return Err(BadHomework::TooLong);
        }
        let has_file = |part: &&Part| part.stage().is_none() && AssignedSet::of(part).is_none();
        for part in assignment.parts.iter().filter(has_file) {
            part.file()?;
        }
        Ok(assignment)
    }
}

/// The serialized fields of an answer, except for its run.
#[derive(Serialize, Deserialize)]
struct AnswerHeader {
    name: String,
    challenge: Slug,
    digest: u64,
    hints: usize,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    watched: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    minutes: Option<u32>,
    own: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    practice: Option<Value>,
}

impl Answer {
    /// The answer for a challenge that a recording has solved.
    pub fn new(
        challenge: &Challenge,
        recording: &Recording,
        solved: SolutionPoint,
        hints: usize,
    ) -> Self {
        let mut answer = Self::unsolved(challenge, recording, solved.position, hints);
        answer.run.digest = Some(solved.digest);
        answer
    }

    /// The answer of a student who came as far as `end`, and did not solve the challenge.
    pub fn unsolved(
        challenge: &Challenge,
        recording: &Recording,
        end: RunPosition,
        hints: usize,
    ) -> Self {
        let run =
            Bookmark { done: Some(end.done), ..Bookmark::new(recording.clone(), end.instant) };
        Self {
            name: String::new(),
            challenge: challenge.id().clone(),
            digest: challenge.digest(),
            hints,
            watched: false,
            minutes: None,
            run,
            own: (!is_built_in(challenge)).then(|| challenge.text.clone()),
        }
    }

    /// The fragment of a URL, without the `#`.
    pub fn to_fragment(&self) -> String {
        let practice = practice::work_in(self);
        let head = AnswerHeader {
            name: self.name.clone(),
            challenge: self.challenge.clone(),
            digest: self.digest.0,
            hints: self.hints,
            watched: self.watched,
            minutes: self.minutes,
            own: self.own.clone().filter(|_| practice.is_none()),
            practice,
        };
        let head = serde_json::to_string(&head).unwrap_or_default();
        pack(ANSWER_MARK, VERSION, &format!("{head}\n{}", self.run.to_text()))
    }

    /// Reads a link, or only its fragment.
    pub fn parse(link: &str) -> Result<Self, BadHomework> {
        let text = unpack(ANSWER_MARK, VERSION, link)?;
        let (head, run) = text.split_once('\n').ok_or(BadHomework::Damaged)?;
        let AnswerHeader { name, challenge, digest, hints, watched, minutes, own, practice } =
            serde_json::from_str(head).map_err(|_| BadHomework::Damaged)?;
        let own = own.or_else(|| practice.filter(Value::is_object).map(|work| work.to_string()));
        if name.chars().count() > MAX_NOTE_CHARS {
            return Err(BadHomework::TooLong);
        }
        let run = Bookmark::from_text(run).map_err(|bad| match bad {
            BadLink::Newer(unknown) => BadHomework::Newer(unknown),
            _ => BadHomework::Damaged,
        })?;
        Ok(Self { name, challenge, digest: Digest(digest), hints, watched, minutes, run, own })
    }

    /// The run, to be opened where it was solved.
    pub fn to_watch(&self) -> Bookmark {
        let mut run = self.run.clone();
        // Opening a run honors `done` only if more actions follow at the same instant, so drop the
        // later actions.
        if let Some(done) = run.done.take() {
            run.recording.actions.truncate(done);
        }
        run
    }

    /// The challenge that it was made for.
    ///
    /// Fails if the challenge is unknown or invalid, has a different text here, or is embedded and
    /// runs a program.
    pub fn challenge(&self) -> Result<Rc<Challenge>, BadHomework> {
        let text = match (&self.own, Entry::named(self.challenge.as_str())) {
            (Some(own), _) => own,
            (None, Some(entry)) => entry.text,
            (None, None) => return Err(BadHomework::Unknown(self.challenge.to_string())),
        };
        let challenge = Challenge::parse(text).map_err(BadHomework::Unplayable)?;
        self.check_text(&challenge)?;
        if self.own.is_some() && has_program(challenge.set_up.text()) {
            return Err(BadHomework::OwnProgram);
        }
        Ok(Rc::new(challenge))
    }

    /// Checks that the answer was made for this text of the challenge.
    pub fn check_text(&self, challenge: &Challenge) -> Result<(), BadHomework> {
        let is_same =
            challenge.digest() == self.digest || old_digests::had_digest(challenge, self.digest);
        if is_same && *challenge.id() == self.challenge {
            Ok(())
        } else {
            Err(BadHomework::OtherText)
        }
    }

    /// Starts to replay and grade the run.
    pub fn grading(&self, challenge: &Rc<Challenge>) -> Result<Grading, BadHomework> {
        Grading::of(challenge, &self.run).map_err(BadHomework::Ungradable)
    }

    /// Checks that the replay solved the challenge with the digest that the answer claims.
    pub fn confirm(&self, graded: Grade) -> Result<Grade, BadHomework> {
        match graded.solved {
            Some(solved) if Some(solved.digest) != self.run.digest => {
                Err(BadHomework::Ungradable(GradingError::Diverged))
            }
            _ => Ok(graded),
        }
    }

    /// Plays the run again and grades it.
    pub fn grade(&self, challenge: &Rc<Challenge>) -> Result<Grade, BadHomework> {
        let graded = self.grading(challenge)?.finish().map_err(BadHomework::Ungradable)?;
        self.confirm(graded)
    }
}
