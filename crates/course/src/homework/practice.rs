//! Lets a practice set be assigned and submitted as homework.
//!
//! An assignment names its set with a reserved ID, and each student solves the variant of that set
//! that belongs to their name. A submission holds the student's responses but no score, because the
//! grader generates the problems again and checks them itself.

use std::fmt;

use kvorum_determinism::digest::Digest;
use kvorum_practice::{Error, Kinds, ProblemSet, Response};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::course_file::lesson::Slug;
use crate::homework::names::could_be_same_person;
use crate::homework::{MAX_FIELD_CHARS, Part, SubmittedWork, Work};

/// The percentage of a set's problems that must be correct for the set to count as passed. Only the
/// first response to each problem counts, so requiring all of them would be too harsh.
pub const PASSING_PERCENT: u32 = 75;

/// Tells a student what it takes to pass a set with this many problems.
pub fn pass_mark_message(problems: u32) -> String {
    let needed = (problems * PASSING_PERCENT).div_ceil(100);
    format!("To pass, you need at least {PASSING_PERCENT}% correct ({needed} of {problems}).")
}

/// How many problems of a practice set were answered correctly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Score {
    pub correct: u32,
    pub problems: u32,
}

impl Score {
    pub fn has_passed(self) -> bool {
        u64::from(self.correct) * 100 >= u64::from(self.problems * PASSING_PERCENT)
    }

    /// Tells a student whether their attempt passes.
    pub fn verdict(self) -> String {
        if self.has_passed() {
            "This attempt passes.".to_string()
        } else {
            format!("This attempt doesn't pass. {}", pass_mark_message(self.problems))
        }
    }
}

impl fmt::Display for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {} correct", self.correct, self.problems)
    }
}

/// Short seeds keep a set's ID readable in the gradebook's exports.
const MAX_SEED: u64 = 999_999;

/// A practice set that can be part of an assignment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AssignedSet {
    id: Slug,
    problems: ProblemSet,
}

impl AssignedSet {
    /// Derives the set's seed from `seed_text`. Use different text for each assignment, or else a
    /// student's answers to one will also count toward the other.
    pub fn new(kinds: Kinds, count: u32, seed_text: &str) -> Result<Self, Error> {
        let seed = Digest::of(seed_text.as_bytes()).0 % (MAX_SEED + 1);
        let problems = ProblemSet::new(kinds, count, seed)?;
        let id = Slug::new(&problems.to_slug()?).ok_or(Error::DamagedSlug)?;
        Ok(Self { id, problems })
    }

    /// Parses the ID of a practice set. Returns `None` if it doesn't have the reserved prefix.
    pub fn parse(id: &str) -> Option<Result<Self, Error>> {
        let problems = ProblemSet::from_slug(id)?;
        let id = Slug::new(id)?;
        Some(problems.map(|problems| Self { id, problems }))
    }

    /// The set, if this part is one. A set has no [`file`](Part::file).
    pub fn from_part(part: &Part) -> Option<Self> {
        match part {
            Part::Known(id) => Self::parse(id.as_str())?.ok(),
            Part::Own(_) => None,
        }
    }

    pub fn to_part(&self) -> Part {
        Part::Known(self.id.clone())
    }

    pub fn id(&self) -> &Slug {
        &self.id
    }

    /// The set that all the students' variants are derived from.
    pub fn problems(&self) -> ProblemSet {
        self.problems
    }

    pub fn title(&self) -> String {
        self.problems.title()
    }

    /// An estimate that allows two minutes for solving each problem and reading its feedback.
    pub fn minutes(&self) -> usize {
        2 * self.problems.count() as usize
    }
}

/// A student's responses to their variant of an assigned set. It has no [`Score`], which only
/// grading adds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PracticeSubmission {
    pub set: AssignedSet,
    /// The name that the attempt was started under. The student may have corrected it since.
    pub name: String,
    /// The random number that identifies this attempt, or 0 if the set doesn't have attempts.
    pub attempt: u32,
    /// The seed of the problems that were answered. The grader checks that it belongs to `name`.
    pub seed: u64,
    /// The responses in the order of the problems. The list may be shorter than the set.
    pub responses: Vec<Option<Response>>,
}

impl PracticeSubmission {
    /// Creates a submission for attempt 0, which is the only one in a set without attempts.
    pub fn new(set: AssignedSet, name: &str, responses: Vec<Option<Response>>) -> Self {
        Self::for_attempt(set, name, 0, responses)
    }

    /// Creates a submission for the variant that this student gets on this attempt.
    pub fn for_attempt(
        set: AssignedSet,
        name: &str,
        attempt: u32,
        responses: Vec<Option<Response>>,
    ) -> Self {
        let name = name.trim().to_string();
        let attempt = if set.problems.allows_retakes() { attempt } else { 0 };
        let seed = set.problems.variant_for_attempt(&name, attempt).seed();
        Self { set, name, attempt, seed, responses }
    }

    /// Extracts the responses from an [`SubmittedWork`]. Returns `None` if it's for another kind of task.
    pub fn from_answer(answer: &SubmittedWork) -> Option<Result<Self, Error>> {
        match &answer.work {
            Work::Practice(submission) => Some(submission.clone()),
            Work::Run(_) | Work::Program(_) => None,
        }
    }

    /// Parses the JSON that [`Self::to_json`] wrote, and checks that it fits the set.
    pub(super) fn from_json(
        set: AssignedSet,
        student: &str,
        fields: &Value,
    ) -> Result<Self, Error> {
        // Check the version first, because another version may write the other fields differently.
        let version = u32::deserialize(&fields["generator"]).map_err(|_| Error::DamagedResponse)?;
        let count = set.problems.count();
        ProblemSet::with_version(version, set.problems.kinds(), count, 0)?;

        let seed = fields["seed"].as_u64().ok_or(Error::DamagedResponse)?;
        let responses = Vec::<Option<Response>>::deserialize(&fields["responses"])
            .map_err(|_| Error::DamagedResponse)?;
        if version != set.problems.version() || responses.len() > count as usize {
            return Err(Error::DamagedResponse);
        }

        let attempt = if set.problems.allows_retakes() {
            u32::deserialize(&fields["attempt"]).map_err(|_| Error::DamagedResponse)?
        } else {
            0
        };
        let name = fields["started_as"].as_str().unwrap_or(student).to_string();
        if name.chars().count() > MAX_FIELD_CHARS {
            return Err(Error::DamagedResponse);
        }
        Ok(Self { set, name, attempt, seed, responses })
    }

    /// The problems that were answered.
    pub fn variant(&self) -> ProblemSet {
        self.set.problems.with_seed(self.seed)
    }

    /// Whether a student with this name gets the problems that were answered.
    pub fn is_variant_for(&self, name: &str) -> bool {
        self.set.problems.variant_for_attempt(name, self.attempt) == self.variant()
    }

    /// Whether the attempt was started under a name that has nothing in common with this one, so
    /// that the teacher is asked to check it.
    pub fn was_started_under_other_name(&self, name: &str) -> bool {
        !could_be_same_person(&self.name, name)
    }

    /// The number of problems that have a response.
    pub fn response_count(&self) -> usize {
        self.responses.iter().flatten().count()
    }

    /// Wraps the responses in an [`SubmittedWork`], which can be handed in as a link.
    pub fn to_answer(&self) -> SubmittedWork {
        SubmittedWork {
            name: self.name.clone(),
            challenge: self.set.id.clone(),
            hints: 0,
            watched: false,
            minutes: None,
            work: Work::Practice(Ok(self.clone())),
        }
    }

    /// The value of the `practice` key in the link of a student who now spells their name `student`.
    pub(super) fn to_json(&self, student: &str) -> Value {
        let mut fields = json!({
            "generator": self.set.problems.version(),
            "responses": self.responses,
            "seed": self.seed,
        });
        if self.set.problems.allows_retakes() {
            fields["attempt"] = self.attempt.into();
        }
        if student != self.name {
            fields["started_as"] = self.name.clone().into();
        }
        fields
    }
}
