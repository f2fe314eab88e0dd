//! The parts of a parsed lesson, along with the heading and the ID that challenges have too.

use std::fmt;

use kvorum_playground::Input;
use kvorum_playground::view::Subject;
use kvorum_raft::SimulationVersion;
use kvorum_raft::store::ClientId;
use kvorum_script::Claim;
use kvorum_sim::cluster::{ActorName, Cluster, ClusterConfig};
use kvorum_sim::program::engine;
use serde::{Deserialize, Serialize};

use crate::course_file::subject::{Show, guess_subject};
use crate::course_file::{CourseError, CourseFile};

/// The stable id of a lesson, a challenge or a chapter: lowercase letters, digits and hyphens.
/// Progress, URLs and homework refer to it, so the order of the course can change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Slug(String);

impl Slug {
    const MAX_LEN: usize = 60;

    /// Returns `None` if `text` is empty, is too long, or contains a character that isn't allowed.
    pub fn new(text: &str) -> Option<Self> {
        let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        let has_valid_length = (1..=Self::MAX_LEN).contains(&text.len());
        (has_valid_length && text.chars().all(is_allowed)).then(|| Self(text.to_string()))
    }

    /// Stands in for an ID or a chapter that's missing or malformed.
    pub(super) fn placeholder() -> Self {
        Self("-".to_string())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Formats the slug for display, so that `growing-old` becomes `Growing old`.
    pub fn as_heading(&self) -> String {
        let words = self.0.replace('-', " ");
        let mut chars = words.chars();
        let Some(first) = chars.next() else { return String::new() };
        first.to_ascii_uppercase().to_string() + chars.as_str()
    }
}

impl fmt::Display for Slug {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl TryFrom<String> for Slug {
    type Error = &'static str;
    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::new(&text).ok_or("a name can have only lowercase letters, digits and hyphens")
    }
}

impl From<Slug> for String {
    fn from(slug: Slug) -> Self {
        slug.0
    }
}

/// The heading of a lesson or a challenge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heading {
    pub title: String,
    /// A one-sentence summary.
    pub about: String,
    pub id: Slug,
    pub chapter: Slug,
    /// Whether the questions have the same outcomes with any seed.
    pub any_seed: bool,
    /// The takeaways, each a sentence or two.
    pub after: Vec<String>,
}

/// A parsed lesson, which is a cluster and the steps to run on it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lesson {
    pub heading: Heading,
    pub cluster_config: ClusterConfig,
    /// The lesson always runs with this version, so that an upgrade can't make its captions false.
    pub simulation_version: SimulationVersion,
    /// The commands above the first step, which have already run when the lesson opens.
    pub setup: Vec<Input>,
    /// There is always at least one step.
    pub steps: Vec<LessonStep>,
}

impl Lesson {
    /// Parses a lesson's file.
    ///
    /// Fails like [`CourseFile::parse`], and if the file is a challenge.
    pub fn parse(text: &str) -> Result<Self, CourseError> {
        match CourseFile::parse(text)? {
            CourseFile::Lesson(lesson) => Ok(lesson),
            CourseFile::Challenge(_) => Err(CourseError::IS_CHALLENGE),
        }
    }

    /// The simulation version of a file whose `cluster` line doesn't name one. Such files were
    /// written for version 4, so this must not follow the newest version.
    pub(crate) fn unstated_version() -> SimulationVersion {
        SimulationVersion::numbered(4).unwrap_or_default()
    }

    /// The inputs of the setup and of every step, in order.
    pub(crate) fn inputs(&self) -> impl Iterator<Item = &Input> {
        self.setup.iter().chain(self.steps.iter().flat_map(|step| &step.inputs))
    }

    /// Whether the lesson loads a program into the nodes, which requires an engine to run it.
    pub fn has_program(&self) -> bool {
        self.inputs().any(|input| matches!(input, Input::Follow(command) if command.is_program()))
    }

    /// Whether the lesson can't run yet, because it has a program and no engine is installed.
    pub fn needs_engine(&self) -> bool {
        engine().is_none() && self.has_program()
    }
}

/// A step of a lesson: a sentence, or a question.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LessonStep {
    /// The sentence that is shown, or the question.
    pub sentence: String,
    /// The possible answers, or `None` if the step isn't a question. Exactly one should come true.
    pub choices: Option<Vec<Choice>>,
    /// The explanation of the outcome, shown once the outcome is known.
    pub because: Option<String>,
    /// Notes for the teacher.
    pub notes: Vec<String>,
    /// The `#show` directive. Use [`Self::subject`], which also covers steps without one.
    pub show: Option<Show>,
    /// The actions and waits, in order. In a question they run after the answer.
    pub inputs: Vec<Input>,
}

impl LessonStep {
    /// The parts of the cluster view that the step is about, apart from [`Self::clients_in`].
    pub fn subject(&self) -> Subject {
        match &self.show {
            Some(show) => show.subject.clone(),
            None => guess_subject(&self.sentence),
        }
    }

    /// The names of the clients whose cards the step is about.
    pub fn client_names(&self) -> &[ActorName] {
        self.show.as_ref().map_or(&[], |show| &show.client_names)
    }

    /// The IDs that those clients have in `cluster`, leaving out any that it doesn't have.
    pub fn clients_in(&self, cluster: &Cluster) -> Vec<ClientId> {
        let actors = self.client_names().iter().filter_map(|name| cluster.actor_named(name));
        actors.map(|actor| actor.id).collect()
    }
}

/// An answer to a question.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice {
    pub label: String,
    /// The condition that holds at the end of the step if this answer is right.
    pub claim: Claim,
    /// The explanation for a student who picks this answer and is wrong.
    pub feedback: Option<String>,
}
