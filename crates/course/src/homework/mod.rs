//! Defines the [`Assignment`] that a teacher hands out and the submission, or [`SubmittedWork`], that a
//! student hands in. Both are links, because Kvorum doesn't send anything itself.
//!
//! A submission for a challenge contains a recording and the digest of the challenge's text. It's
//! graded by replaying the recording, so it can't claim a result that its run doesn't reach. A
//! submission for an exercise contains a program instead (`programs.rs`), and one for a practice
//! set contains responses (`practice.rs`).

pub(crate) mod effort;
pub mod names;
mod old_digests;
pub(crate) mod practice;
mod programs;
pub(crate) mod record;
pub(super) mod solutions;
pub(crate) mod stopwatch;

use std::borrow::Cow;
use std::fmt;
use std::rc::Rc;

use kvorum_determinism::digest::Digest;
use kvorum_playground::formats::packed::{UnpackError, fragment, pack, unpack};
use kvorum_playground::{BadLink, Bookmark, Program};
use kvorum_raft::UnknownSimulationVersion;
use kvorum_script::has_program;
use kvorum_script::recording::{LIMITS, Recording, RunPosition};
use kvorum_sim::program::Source;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::catalog::Entry;
use crate::challenge::grading::{Grade, Grading, GradingError, SolutionPoint};
use crate::course_file::challenge::Challenge;
use crate::course_file::lesson::Slug;
use crate::course_file::{CourseError, CourseFile};
use crate::exercises::Exercise;
use crate::homework::practice::{AssignedSet, PracticeSubmission};
use crate::walkthrough::Walkthrough;

/// The maximum size of a submitted file, and of an archive's unpacked contents, in bytes.
pub const MAX_SUBMISSION_BYTES: u64 = 64 << 20;

/// An online form may cut off text that is longer than this.
pub const MAX_FORM_FIELD_CHARS: usize = 4_000;

/// The prefix of an assignment's URL fragment.
pub const ASSIGNMENT_MARK: &str = "assignment=";
/// The prefix of a submission's URL fragment.
pub const ANSWER_MARK: &str = "answer=";

/// The version of both link formats.
const VERSION: &str = "1";

/// A link to an assignment with more parts than this is rejected.
pub const MAX_ASSIGNMENT_PARTS: usize = 40;

/// The maximum length of an assignment's title or note, and of a student's name.
const MAX_FIELD_CHARS: usize = 300;

/// Finds a link to an assignment in a text, or else a link to a submission, and returns its
/// fragment.
pub fn homework_in(text: &str) -> Option<String> {
    [ASSIGNMENT_MARK, ANSWER_MARK].into_iter().find_map(|mark| fragment(text, mark))
}

/// Whether a challenge is part of the course. A teacher's own challenge isn't, even if it reuses a
/// built-in ID.
fn is_built_in(challenge: &Challenge) -> bool {
    Entry::named(challenge.id().as_str()).is_some_and(|entry| entry.text == challenge.text)
}

/// An assignment that a teacher hands out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    pub title: String,
    /// The teacher's free text, such as the deadline.
    pub note: String,
    pub parts: Vec<Part>,
    /// Whether the app shows the solution of a part only to a student who has solved it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub locks_solutions: bool,
}

/// A lesson, challenge, exercise, or practice set in an assignment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Part {
    /// The ID of a built-in lesson, challenge, or exercise, or of a practice set.
    Known(Slug),
    /// The full text of a teacher's own file.
    Own(String),
}

/// A student's submission for a challenge, an exercise, or a practice set, whether or not they
/// solved it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubmittedWork {
    /// The student's name as they typed it, which may be empty.
    pub name: String,
    /// The ID of the challenge, exercise, or practice set.
    pub challenge: Slug,
    /// The number of hints taken. This is self-reported.
    pub hints: usize,
    /// Whether the student watched the solution first. This is self-reported.
    pub watched: bool,
    /// How long the student worked. This is self-reported, and older submissions lack it.
    pub minutes: Option<u32>,
    pub work: Work,
}

/// The work in a submission, which depends on the kind of task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Work {
    Run(SubmittedRun),
    /// The program for an exercise, or `None` if it's missing from the link.
    Program(Option<Source>),
    /// The responses to a practice set, or the reason why they can't be read. That's not an error
    /// in the link, because the teacher should still see whose submission it is.
    Practice(Result<PracticeSubmission, kvorum_practice::Error>),
}

/// A student's attempt at a challenge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubmittedRun {
    /// The digest of the challenge's text.
    pub digest: Digest,
    /// The run, up to the point where the student solved the challenge or stopped.
    pub run: Bookmark,
    /// The full text of the challenge, if it isn't built in.
    pub custom_challenge: Option<String>,
}

/// Why a text isn't a valid assignment or submission.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BadHomework {
    /// The text contains no such link.
    NoLink,
    /// The link's format has an unsupported version.
    Version(String),
    /// The link or one of its fields exceeds a limit.
    TooLong,
    /// Some of the link is missing or was changed.
    Damaged,
    /// The run needs a simulation version that only a newer release has.
    Newer(UnknownSimulationVersion),
    /// This release has no lesson, challenge, or practice set with this ID.
    Unknown(String),
    /// A lesson or challenge in the link can't be parsed.
    Unplayable(CourseError),
    /// The submission was made for a different text of the challenge.
    OtherText,
    /// The challenge isn't part of the assignment.
    NotAssigned,
    /// The submission embeds its own challenge with a program, which could run arbitrarily long.
    OwnProgram,
    /// The submitted run can't be graded.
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
            Self::TooLong => write!(
                f,
                "this link is too long to be an assignment or a submission: the limits are \
                 {MAX_ASSIGNMENT_PARTS} parts, {MAX_FIELD_CHARS} characters in a name, title, or \
                 note, and {} characters in all",
                LIMITS.link
            ),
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
    fn from(error: UnpackError) -> Self {
        match error {
            UnpackError::NoMark => Self::NoLink,
            UnpackError::Version(version) => Self::Version(version),
            UnpackError::TooLong => Self::TooLong,
            UnpackError::Damaged => Self::Damaged,
        }
    }
}

impl Part {
    /// Removes the teacher's private notes if this part is a walkthrough that has any.
    #[must_use]
    pub fn without_notes(self) -> Self {
        let Self::Own(text) = &self else { return self };
        match Walkthrough::parse(text) {
            Ok(walkthrough) if walkthrough.steps.iter().any(|step| !step.notes.is_empty()) => {
                Self::Own(walkthrough.without_notes().to_string())
            }
            _ => self,
        }
    }

    /// Parses the part's lesson or challenge. This fails for an exercise or a practice set.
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
    /// Creates an assignment to hand out. Its solutions are locked, because a copy of one would earn
    /// full points.
    pub fn new(title: String, parts: Vec<Part>) -> Self {
        Self { title, note: String::new(), parts, locks_solutions: true }
    }

    /// Returns the index of the part with this ID.
    pub fn place_of(&self, id: &Slug) -> Option<usize> {
        let has_id = |part: &Part| match part {
            Part::Known(known) => known == id,
            Part::Own(_) => part.file().is_ok_and(|file| file.heading().id == *id),
        };
        self.parts.iter().position(has_id)
    }

    /// Whether this assignment hides the task's solution until the student has solved it.
    pub fn locks(&self, id: &Slug) -> bool {
        self.locks_solutions && self.place_of(id).is_some()
    }

    /// Encodes the assignment as a URL fragment, without the `#`.
    pub fn to_fragment(&self) -> String {
        pack(ASSIGNMENT_MARK, VERSION, &serde_json::to_string(self).unwrap_or_default())
    }

    /// Parses a link or its fragment, and checks that every lesson and challenge in it is valid.
    pub fn parse(link: &str) -> Result<Self, BadHomework> {
        let text = unpack(ASSIGNMENT_MARK, VERSION, link)?;
        let assignment: Self = serde_json::from_str(&text).map_err(|_| BadHomework::Damaged)?;

        let is_too_long = |text: &str| text.chars().count() > MAX_FIELD_CHARS;
        if is_too_long(&assignment.title)
            || is_too_long(&assignment.note)
            || assignment.parts.len() > MAX_ASSIGNMENT_PARTS
        {
            return Err(BadHomework::TooLong);
        }

        let has_file =
            |part: &&Part| part.exercise().is_none() && AssignedSet::from_part(part).is_none();
        for part in assignment.parts.iter().filter(has_file) {
            part.file()?;
        }
        Ok(assignment)
    }
}

/// The serialized fields of a submission, except for its run.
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
    #[serde(rename = "own")]
    custom_challenge: Option<String>,
    /// The responses to a practice set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    practice: Option<Value>,
}

impl SubmittedWork {
    /// Creates the submission for a recording that solves a challenge.
    pub fn new(
        challenge: &Challenge,
        recording: &Recording,
        solved: SolutionPoint,
        hints: usize,
    ) -> Self {
        let mut answer = Self::unsolved(challenge, recording, solved.position, hints);
        if let Work::Run(work) = &mut answer.work {
            work.run.digest = Some(solved.digest);
        }
        answer
    }

    /// Creates the submission of a student who got as far as `end` without solving the challenge.
    pub fn unsolved(
        challenge: &Challenge,
        recording: &Recording,
        end: RunPosition,
        hints: usize,
    ) -> Self {
        let run =
            Bookmark { done: Some(end.done), ..Bookmark::new(recording.clone(), end.instant) };
        let custom_challenge = (!is_built_in(challenge)).then(|| challenge.text.clone());
        Self {
            name: String::new(),
            challenge: challenge.id().clone(),
            hints,
            watched: false,
            minutes: None,
            work: Work::Run(SubmittedRun { digest: challenge.digest(), run, custom_challenge }),
        }
    }

    /// The attempt, if this is a submission for a challenge.
    pub fn submitted_run(&self) -> Option<&SubmittedRun> {
        match &self.work {
            Work::Run(work) => Some(work),
            Work::Program(_) | Work::Practice(_) => None,
        }
    }

    /// The run in the submission's link. Every link has one, even if its task isn't a challenge.
    pub fn run(&self) -> Cow<'_, Bookmark> {
        match &self.work {
            Work::Run(work) => Cow::Borrowed(&work.run),
            Work::Program(_) | Work::Practice(_) => {
                Cow::Owned(programs::carrier_run(self.trial().as_ref()))
            }
        }
    }

    /// Encodes the submission as a URL fragment, without the `#`. The packed text consists of a
    /// line of JSON followed by the run.
    pub fn to_fragment(&self) -> String {
        let practice = match &self.work {
            Work::Practice(Ok(submission)) => Some(submission.to_json(&self.name)),
            Work::Run(_) | Work::Program(_) | Work::Practice(Err(_)) => None,
        };
        let submitted_run = self.submitted_run();
        let header = AnswerHeader {
            name: self.name.clone(),
            challenge: self.challenge.clone(),
            digest: submitted_run.map_or(0, |work| work.digest.0),
            hints: self.hints,
            watched: self.watched,
            minutes: self.minutes,
            custom_challenge: submitted_run.and_then(|work| work.custom_challenge.clone()),
            practice,
        };

        let header = serde_json::to_string(&header).unwrap_or_default();
        pack(ANSWER_MARK, VERSION, &format!("{header}\n{}", self.run().to_text()))
    }

    /// Parses a link or its fragment. This doesn't check the challenge or replay the run.
    pub fn parse(link: &str) -> Result<Self, BadHomework> {
        let text = unpack(ANSWER_MARK, VERSION, link)?;
        let (header, run) = text.split_once('\n').ok_or(BadHomework::Damaged)?;
        let AnswerHeader {
            name,
            challenge,
            digest,
            hints,
            watched,
            minutes,
            custom_challenge,
            practice,
        } = serde_json::from_str(header).map_err(|_| BadHomework::Damaged)?;
        if name.chars().count() > MAX_FIELD_CHARS {
            return Err(BadHomework::TooLong);
        }

        let run = Bookmark::from_text(run).map_err(|error| match error {
            BadLink::Newer(unknown) => BadHomework::Newer(unknown),
            _ => BadHomework::Damaged,
        })?;

        // A teacher's own challenge may reuse the ID of an exercise or look like a practice set.
        let work = if custom_challenge.is_none()
            && let Some(set) = AssignedSet::parse(challenge.as_str())
        {
            let fields = practice.unwrap_or_default();
            Work::Practice(set.and_then(|set| PracticeSubmission::from_json(set, &name, &fields)))
        } else if custom_challenge.is_none() && Exercise::of(&challenge).is_some() {
            Work::Program(Program::of(&run.recording).map(|program| program.source))
        } else {
            Work::Run(SubmittedRun { digest: Digest(digest), run, custom_challenge })
        };
        Ok(Self { name, challenge, hints, watched, minutes, work })
    }

    /// Returns a bookmark that opens the run at the point where it was solved.
    pub fn to_watch(&self) -> Bookmark {
        let mut run = self.run().into_owned();
        // Opening a run honors `done` only if more actions follow at the same instant, so drop the
        // later actions.
        if let Some(done) = run.done.take() {
            run.recording.actions.truncate(done);
        }
        run
    }

    /// Loads the challenge that this submission was made for.
    ///
    /// Fails if the challenge is unknown or invalid, if its text is different in this release, or
    /// if it's embedded in the submission and runs a program.
    pub fn challenge(&self) -> Result<Rc<Challenge>, BadHomework> {
        let custom_challenge =
            self.submitted_run().and_then(|work| work.custom_challenge.as_deref());
        let text = match (custom_challenge, Entry::named(self.challenge.as_str())) {
            (Some(custom_challenge), _) => custom_challenge,
            (None, Some(entry)) => entry.text,
            (None, None) => return Err(BadHomework::Unknown(self.challenge.to_string())),
        };
        let challenge = Challenge::parse(text).map_err(BadHomework::Unplayable)?;

        self.check_text(&challenge)?;
        if custom_challenge.is_some() && has_program(challenge.set_up.text()) {
            return Err(BadHomework::OwnProgram);
        }
        Ok(Rc::new(challenge))
    }

    /// Checks that the submission was made for this challenge, in its current wording or an
    /// accepted earlier one.
    pub fn check_text(&self, challenge: &Challenge) -> Result<(), BadHomework> {
        let digest = self.submitted_run().ok_or(BadHomework::OtherText)?.digest;
        let digest_matches =
            challenge.digest() == digest || old_digests::had_digest(challenge, digest);
        if digest_matches && *challenge.id() == self.challenge {
            Ok(())
        } else {
            Err(BadHomework::OtherText)
        }
    }

    /// Starts grading the run, so that the caller can replay it a little at a time. Pass the result
    /// to [`Self::confirm`].
    pub fn grading(&self, challenge: &Rc<Challenge>) -> Result<Grading, BadHomework> {
        Grading::for_submitted_run(challenge, &self.run()).map_err(BadHomework::Ungradable)
    }

    /// Rejects a grade if the replay solved the challenge, but with a different digest than the
    /// submission claims.
    pub fn confirm(&self, grade: Grade) -> Result<Grade, BadHomework> {
        match grade.solved {
            Some(solved) if Some(solved.digest) != self.run().digest => {
                Err(BadHomework::Ungradable(GradingError::Diverged))
            }
            _ => Ok(grade),
        }
    }

    /// Replays and grades the whole run in one call, whereas [`Self::grading`] works incrementally.
    ///
    /// Both look only at this one run of a challenge. To grade any kind of task, and to compare a
    /// submission with the rest of the class, use the `grading` crate.
    pub fn grade(&self, challenge: &Rc<Challenge>) -> Result<Grade, BadHomework> {
        let grade = self.grading(challenge)?.finish().map_err(BadHomework::Ungradable)?;
        self.confirm(grade)
    }
}
