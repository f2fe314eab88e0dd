//! Practice sets as homework.
//!
//! An assignment names its set with a reserved ID, and each student solves the variant of that set
//! that belongs to their name. A submission holds the student's responses but no score, because the
//! grader generates the problems again and checks them itself.
//!
//! [`Answer`] is a released type and can't gain a field, so it keeps the responses as JSON in
//! `own`. In a link, they have their own key, `practice`, which older releases ignore.

use kvorum_determinism::digest::Digest;
use kvorum_playground::Bookmark;
use kvorum_practice::{Error, Kinds, ProblemSet, Response, SLUG_PREFIX};
use kvorum_script::recording::{Instant, Recording};
use kvorum_sim::cluster::ClusterConfig;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::course_file::lesson::Slug;
use crate::homework::{Answer, Part};

/// Short seeds keep a set's ID readable in the gradebook's exports.
const MAX_SEED: u64 = 999_999;

/// A practice set that can be part of an assignment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AssignedSet {
    id: Slug,
    set: ProblemSet,
}

impl AssignedSet {
    /// Derives the set's seed from `seed_text`. Use different text for each assignment, or else a
    /// student's answers to one will also count toward the other.
    pub fn new(kinds: Kinds, count: u32, seed_text: &str) -> Result<Self, Error> {
        let seed = Digest::of(seed_text.as_bytes()).0 % (MAX_SEED + 1);
        let set = ProblemSet::new(kinds, count, seed)?;
        Ok(Self { id: Slug::new(&set.to_slug()?).ok_or(Error::DamagedSlug)?, set })
    }

    /// Returns `None` if the ID doesn't have the prefix of a practice set.
    pub(crate) fn parse(id: &str) -> Option<Result<Self, Error>> {
        let set = ProblemSet::from_slug(id)?;
        let id = Slug::new(id)?;
        Some(set.map(|set| Self { id, set }))
    }

    /// The set, if this part is one. A set has no [`file`](Part::file).
    pub fn of(part: &Part) -> Option<Self> {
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
        self.set
    }

    pub fn title(&self) -> String {
        self.set.title()
    }

    /// An estimate that allows two minutes for solving each problem and reading its feedback.
    pub fn minutes(&self) -> usize {
        2 * self.set.count() as usize
    }
}

/// A student's responses to their variant of an assigned set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PracticeSubmission {
    pub set: AssignedSet,
    pub name: String,
    /// The random number that identifies this attempt, or 0 if the set doesn't have attempts.
    pub attempt: u32,
    /// The seed of the problems that were answered. The grader checks that it belongs to `name`.
    pub seed: u64,
    /// The responses in the order of the problems. The list may be shorter than the set.
    pub responses: Vec<Option<Response>>,
}

impl PracticeSubmission {
    pub fn new(set: AssignedSet, name: &str, responses: Vec<Option<Response>>) -> Self {
        Self::for_attempt(set, name, 0, responses)
    }

    pub fn for_attempt(
        set: AssignedSet,
        name: &str,
        attempt: u32,
        responses: Vec<Option<Response>>,
    ) -> Self {
        let name = name.trim().to_string();
        let attempt = if set.set.has_attempts() { attempt } else { 0 };
        let seed = set.set.variant_for_attempt(&name, attempt).seed();
        Self { set, name, attempt, seed, responses }
    }

    /// Reads the submission in an answer. Returns `None` if the answer is for another kind of task.
    pub fn of(answer: &Answer) -> Option<Result<Self, Error>> {
        if !is_practice(answer) {
            return None;
        }
        let set = AssignedSet::parse(answer.challenge.as_str())?;
        Some(set.and_then(|set| Self::read(set, answer)))
    }

    fn read(set: AssignedSet, answer: &Answer) -> Result<Self, Error> {
        let work = work_in(answer).ok_or(Error::DamagedResponse)?;
        // The version comes first because another version may write the other fields differently.
        let version = u32::deserialize(&work["generator"]).map_err(|_| Error::DamagedResponse)?;
        let (kinds, count) = (set.set.kinds(), set.set.count());
        ProblemSet::with_version(version, kinds, count, 0)?;
        let seed = work["seed"].as_u64().ok_or(Error::DamagedResponse)?;
        let responses = Vec::<Option<Response>>::deserialize(&work["responses"])
            .map_err(|_| Error::DamagedResponse)?;
        if version != set.set.version() || responses.len() > count as usize {
            return Err(Error::DamagedResponse);
        }

        let attempt = if set.set.has_attempts() {
            u32::deserialize(&work["attempt"]).map_err(|_| Error::DamagedResponse)?
        } else {
            0
        };
        Ok(Self { set, name: answer.name.clone(), attempt, seed, responses })
    }

    /// The problems that were answered.
    pub fn variant(&self) -> ProblemSet {
        self.set.set.with_seed(self.seed)
    }

    /// Whether a student with this name gets the problems that were answered.
    pub fn is_variant_for(&self, name: &str) -> bool {
        self.set.set.variant_for_attempt(name, self.attempt) == self.variant()
    }

    pub fn answered(&self) -> usize {
        self.responses.iter().flatten().count()
    }

    pub fn to_answer(&self) -> Answer {
        let mut work = json!({
            "generator": self.set.set.version(),
            "responses": self.responses,
            "seed": self.seed,
        });
        if self.set.set.has_attempts() {
            work["attempt"] = self.attempt.into();
        }

        // Every answer has a run, so this one gets an empty run that any release can read.
        let cluster_config = ClusterConfig { nodes: 1, seed: 0 };
        let recording = Recording { cluster_config, actions: Vec::new() };
        Answer {
            name: self.name.clone(),
            challenge: self.set.id.clone(),
            digest: Digest(0),
            hints: 0,
            watched: false,
            minutes: None,
            run: Bookmark { behavior: None, ..Bookmark::new(recording, Instant::default()) },
            own: Some(work.to_string()),
        }
    }
}

/// A teacher's own challenge may have an ID that starts with the reserved prefix, but its text is
/// never a JSON object.
fn is_practice(answer: &Answer) -> bool {
    answer.challenge.as_str().starts_with(SLUG_PREFIX)
        && answer.own.as_ref().is_none_or(|own| own.starts_with('{'))
}

/// The value of the `practice` key in the answer's link.
pub(super) fn work_in(answer: &Answer) -> Option<Value> {
    serde_json::from_str(answer.own.as_ref().filter(|_| is_practice(answer))?).ok()
}
