//! The challenge builder: generates the file of a teacher's own challenge from a run and a form.
//!
//! A [`Draft`] holds the form's text as typed. The ordinary file parser and [`check_challenge`]
//! validate it.
//!
//! The actions that the teacher has done in the cluster become `at` lines. A challenge can be given
//! out only after it has passed the checks for the challenges of the course.

use std::fmt;
use std::rc::Rc;

use kvorum_determinism::digest::Digest;
use kvorum_playground::{BadLink, Bookmark, Playground};
use kvorum_raft::Behavior;
use kvorum_script::parse_command;
use kvorum_script::recording::{Instant, Recording, RunPosition, TimedAction};
use kvorum_sim::cluster::ClusterConfig;
use serde::{Deserialize, Serialize};

use crate::challenge::soundness::{SoundnessError, check_challenge};
use crate::course_file::CourseError;
use crate::course_file::challenge::{Challenge, GoalTiming, Start};
use crate::course_file::lesson::Slug;

/// The id prefix of teachers' own challenges, which prevents collisions with the built-in ones.
const OWN_ID_PREFIX: &str = "own-";

/// The version of the storage format; other versions are refused.
const VERSION: u32 = 1;

/// A challenge that is being made.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draft {
    pub title: String,
    /// The task, as the visitor reads it.
    pub task: String,
    pub start: Option<DraftStart>,
    pub goals: Vec<DraftGoal>,
    pub commands: Commands,
    /// The maximum number of actions. This field and those below may be empty.
    pub limit: String,
    /// The maximum cluster time.
    pub within: String,
    /// One per line, from weak to strong.
    pub hints: String,
    /// The lines that reach the goal.
    pub solution: String,
    /// The takeaway.
    pub after: String,
}

/// The instant at which a visitor begins, and the actions that lead to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct DraftStart {
    pub start: Start,
    pub digest: Digest,
}

/// A part of the goal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DraftGoal {
    /// The text for people; empty if the claim is clear by itself.
    pub told: String,
    pub when: GoalTiming,
    /// The words after `expect`.
    pub claim: String,
}

/// Which commands a visitor may use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Commands {
    #[default]
    All,
    Only(String),
    AllBut(String),
}

/// Why a challenge can't be given out yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DraftError {
    /// The named part is missing.
    Lacks(&'static str),
    /// A line of the file can't be read: the line, and why.
    Line(String, String),
    Unplayable(CourseError),
    /// The lines of the set-up lead to another state than the one that was chosen.
    OtherStart,
    Unsound(SoundnessError),
}

impl fmt::Display for DraftError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Lacks(what) => write!(f, "the challenge has no {what}"),
            Self::Line(line, why) => write!(f, "`{line}` can't be read: {why}"),
            Self::Unplayable(why) => why.fmt(f),
            Self::OtherStart => write!(
                f,
                "an action came between two events in the same microsecond, which no script can \
                 repeat: choose an earlier start"
            ),
            Self::Unsound(why) => why.fmt(f),
        }
    }
}

impl std::error::Error for DraftError {}

impl DraftStart {
    /// The playground's current instant.
    pub fn here(playground: &Playground) -> Self {
        let position = playground.spot().position;
        let mut recording = playground.recording().clone();
        recording.actions.truncate(position.done);
        Self { start: Start::of(recording, playground), digest: playground.digest() }
    }

    /// The script lines that lead from this start to the playground's current instant; `None` if
    /// that instant is earlier or belongs to another run.
    pub fn lines_to(&self, playground: &Playground) -> Option<String> {
        let (from, to) = (self.start.position, playground.spot().position);
        let recording = playground.recording();
        let own = &self.start.recording;
        let goes_on = own.cluster_config == recording.cluster_config
            && recording.actions.get(..from.done) == Some(&own.actions[..])
            && to >= from
            && to.done >= from.done;
        goes_on.then(|| lines(recording, from, to))
    }
}

/// Stores the beginning as the text of a link.
impl From<DraftStart> for String {
    fn from(DraftStart { start, digest }: DraftStart) -> Self {
        let Start { recording, behavior, position } = start;
        let bookmark = Bookmark {
            behavior: behavior.named(),
            done: Some(position.done),
            digest: Some(digest),
            ..Bookmark::new(recording, position.instant)
        };
        bookmark.to_text()
    }
}

impl TryFrom<String> for DraftStart {
    type Error = BadLink;
    fn try_from(text: String) -> Result<Self, Self::Error> {
        let Bookmark { recording, behavior, shown, done, digest, .. } = Bookmark::from_text(&text)?;
        let (digest, done) = digest.zip(done).ok_or(BadLink::Damaged)?;
        let position = RunPosition { instant: shown, done };
        let behavior = behavior.unwrap_or(Behavior::FIRST);
        Ok(Self { start: Start { recording, behavior, position }, digest })
    }
}

/// The script lines that repeat the actions between two positions of a run.
fn lines(recording: &Recording, from: RunPosition, to: RunPosition) -> String {
    let (mut text, mut here) = (String::new(), from.instant);
    for TimedAction { when, action } in &recording.actions[from.done..to.done] {
        let line = action.to_string();
        if *when == here {
            // With `at`, all events of that instant would happen before the action.
            let background = format!("{line} &");
            let can_wait = matches!(parse_command(&background), Ok(Some(_)));
            text += if can_wait { &background } else { &line };
        } else {
            text += &format!("at {} {line}", when.at.since(kvorum_determinism::time::Time::ZERO));
        }
        text.push('\n');
        here = *when;
    }
    if to.instant.at > here.at {
        text += &format!("wait {}\n", to.instant.at.since(here.at));
    }
    text
}

/// The storage format of a draft.
#[derive(Serialize, Deserialize)]
struct DraftFile {
    kvorum_draft: u32,
    draft: Draft,
}

impl Draft {
    /// Serializes the draft for the browser's storage.
    pub fn to_text(&self) -> String {
        let file = DraftFile { kvorum_draft: VERSION, draft: self.clone() };
        serde_json::to_string(&file).unwrap_or_default()
    }

    /// Parses the output of [`Draft::to_text`]; `None` if it is damaged or of another version.
    pub fn parse(text: &str) -> Option<Self> {
        let DraftFile { kvorum_draft, draft } = serde_json::from_str(text).ok()?;
        (kvorum_draft == VERSION).then_some(draft)
    }

    /// The text of the challenge's file.
    pub fn file_text(&self) -> String {
        let start = self.start.as_ref().map(|beginning| &beginning.start);
        let cluster = start.map(|start| start.recording.cluster_config);
        let ClusterConfig { nodes, seed } = cluster.unwrap_or(ClusterConfig { nodes: 5, seed: 1 });
        let title = or(one_line(&self.title), "A challenge");
        let task = one_line(&self.task);
        let mut text = format!("# {title}\n# {}\n", or(task.clone(), "A challenge."));
        text +=
            &format!("#id {}\n#chapter own\n#challenge\ncluster {nodes} seed {seed}\n", id(&title));
        if let Some(start) = start {
            let beginning = RunPosition::default();
            text += &lines(&start.recording, beginning, start.position);
        }
        let mut add = |name: &str, words: &str| {
            let words = one_line(words);
            if !words.is_empty() {
                text += &format!("#{name} {words}\n");
            }
        };
        add(":", &task);
        for goal in &self.goals {
            add("goal", &goal.line());
        }
        match &self.commands {
            Commands::All => {}
            Commands::Only(words) => add("allow", words),
            Commands::AllBut(words) => add("forbid", words),
        }
        add("limit", &self.limit);
        add("within", &self.within);
        for hint in self.hints.lines() {
            add("hint", hint);
        }
        add("after", &self.after);
        if !self.solution.trim().is_empty() {
            text += &format!("#solution\n{}\n", self.solution.trim());
        }
        text
    }

    /// Builds the challenge, and runs the same checks as for the built-in ones.
    pub fn finish(&self) -> Result<Rc<Challenge>, DraftError> {
        let beginning = self.start.as_ref().ok_or(DraftError::Lacks("start"))?;
        let is_empty = |words: &str| words.trim().is_empty();
        for (is_missing, what) in [
            (is_empty(&self.title), "title"),
            (is_empty(&self.task), "sentence that says what to reach"),
            (self.goals.is_empty(), "goal"),
            (is_empty(&self.solution), "solution"),
        ] {
            if is_missing {
                return Err(DraftError::Lacks(what));
            }
        }
        let text = self.file_text();
        let challenge = Challenge::parse(&text).map_err(|why| match why {
            CourseError::Mistake(mistake) => {
                let line = text.lines().nth(mistake.line - 1).unwrap_or_default();
                DraftError::Line(
                    line.chars().take(80).collect(),
                    kvorum_script::explain_mistake(&mistake),
                )
            }
            why => DraftError::Unplayable(why),
        })?;
        let mut playground = Playground::new(1, 1);
        challenge.play_set_up(&mut playground).map_err(DraftError::Unplayable)?;
        if playground.digest() != beginning.digest {
            return Err(DraftError::OtherStart);
        }
        let challenge = Rc::new(challenge);
        check_challenge(&challenge).map_err(DraftError::Unsound)?;
        Ok(challenge)
    }
}

impl DraftGoal {
    fn line(&self) -> String {
        let when = match self.when {
            GoalTiming::Now => "now",
            GoalTiming::Once => "once",
            GoalTiming::Never => "never",
        };
        // `::` separates the description from the claim.
        let told = one_line(&self.told).replace("::", ":");
        let told = if told.is_empty() { told } else { format!("{told} :: ") };
        format!("{told}{when} {}", one_line(&self.claim))
    }
}

fn one_line(words: &str) -> String {
    words.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn or(words: String, other: &str) -> String {
    if words.is_empty() { other.to_string() } else { words }
}

/// An id from a title: `own-two-leaders`.
fn id(title: &str) -> Slug {
    let letter = |letter: char| if letter.is_ascii_alphanumeric() { letter } else { ' ' };
    let plain: String = title.to_lowercase().chars().map(letter).collect();
    let words = plain.split_whitespace().collect::<Vec<_>>().join("-");
    // A title in a non-Latin script leaves no words.
    let words = if words.is_empty() { Digest::of(title.as_bytes()).to_string() } else { words };
    let short: String = words.to_lowercase().chars().take(50).collect();
    Slug::new(&format!("{OWN_ID_PREFIX}{}", short.trim_end_matches('-'))).unwrap_or_else(|| {
        unreachable!("{short} has only letters, digits and hyphens");
    })
}

/// Whether a challenge can start at this instant without exceeding the event limit of a set-up.
pub fn is_early_enough(instant: Instant) -> bool {
    instant.events <= crate::course_file::challenge::MAX_SET_UP_EVENTS
}
