//! Writes the file for a teacher's own challenge, based on a run and a form.
//!
//! A [`Draft`] holds the form's text as it was typed, and the actions that the teacher took in the
//! cluster become the setup script. Before the challenge can be handed out, its file has to pass
//! the same parser and the same [`check_challenge`] as the built-in challenges.

use std::rc::Rc;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::Time;
use kvorum_playground::{BadLink, Bookmark, Playground};
use kvorum_raft::SimulationVersion;
use kvorum_script::parse_command;
use kvorum_script::recording::{Instant, Recording, RunPosition, TimedAction};
use kvorum_sim::cluster::ClusterConfig;
use serde::{Deserialize, Serialize};

use crate::challenge::soundness::{SoundnessError, check_challenge};
use crate::course_file::CourseError;
use crate::course_file::challenge::{Challenge, GoalTiming, MAX_SETUP_EVENTS, Start};
use crate::course_file::lesson::Slug;

/// The IDs of teachers' own challenges start with this, so they can't collide with built-in ones.
const OWN_ID_PREFIX: &str = "own-";

/// The most characters of a title that are used in its ID.
const MAX_ID_TITLE_CHARS: usize = 50;

/// The most characters of an invalid line that an error quotes.
const MAX_QUOTED_CHARS: usize = 80;

/// The version of the storage format. Any other version is rejected.
const VERSION: u32 = 1;

/// A challenge that a teacher is still editing. Its fields may be incomplete or invalid.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draft {
    pub title: String,
    /// The task that the student reads.
    pub task: String,
    pub start: Option<DraftStart>,
    pub goals: Vec<DraftGoal>,
    pub commands: Commands,
    /// The maximum number of actions. This field and those below may be empty.
    pub limit: String,
    /// The maximum cluster time.
    pub within: String,
    /// The hints, one per line, from the weakest to the strongest.
    pub hints: String,
    /// A script that reaches the goals.
    pub solution: String,
    /// The takeaway to show once the challenge is solved.
    pub after: String,
}

/// The instant at which the student takes over, and the actions that lead up to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct DraftStart {
    pub start: Start,
    /// The cluster's digest at that instant, which the generated setup has to reproduce.
    pub digest: Digest,
}

/// One of a draft's goals, as the teacher entered it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DraftGoal {
    /// The description that people read, which may be empty if the claim is clear on its own.
    #[serde(rename = "told")]
    pub description: String,
    pub when: GoalTiming,
    /// The words that would follow `expect` in a script.
    pub claim: String,
}

/// Which commands the student may use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Commands {
    #[default]
    All,
    Only(String),
    AllBut(String),
}

/// Why a draft can't be handed out yet.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DraftError {
    /// The named part is missing.
    #[error("the challenge has no {0}")]
    Lacks(&'static str),
    /// A line of the generated file can't be parsed. The fields are the line and the reason.
    #[error("`{0}` can't be read: {1}")]
    Line(String, String),
    #[error("{0}")]
    Unplayable(CourseError),
    /// The generated setup doesn't reproduce the state that the teacher chose.
    #[error(
        "a script can't repeat an action that came between two events in the same microsecond, so \
         choose an earlier start"
    )]
    OtherStart,
    #[error("{0}")]
    Unsound(SoundnessError),
}

impl DraftStart {
    /// Uses the playground's current instant as the starting point.
    pub fn here(playground: &Playground) -> Self {
        let position = playground.spot().position;
        let mut recording = playground.recording().clone();
        recording.actions.truncate(position.done);
        Self { start: Start::from_playground(recording, playground), digest: playground.digest() }
    }

    /// Returns a script that leads from this starting point to the playground's current instant, or
    /// `None` if that instant is earlier or belongs to another run.
    pub fn lines_to(&self, playground: &Playground) -> Option<String> {
        let from = self.start.position;
        let to = playground.spot().position;
        let recording = playground.recording();
        let setup = &self.start.recording;

        let is_same_run = setup.cluster_config == recording.cluster_config
            && recording.actions.get(..from.done) == Some(&setup.actions[..]);
        let is_at_or_after_start = to >= from && to.done >= from.done;
        (is_same_run && is_at_or_after_start).then(|| script_between(recording, from, to))
    }
}

/// Serializes a starting point in the same format as a link to a run.
impl From<DraftStart> for String {
    fn from(DraftStart { start, digest }: DraftStart) -> Self {
        let Start { recording, simulation_version, position } = start;
        let bookmark = Bookmark {
            simulation_version: simulation_version.named(),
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
        let Bookmark { recording, simulation_version, shown, done, digest, .. } =
            Bookmark::from_text(&text)?;
        let (digest, done) = digest.zip(done).ok_or(BadLink::Damaged)?;
        let position = RunPosition { instant: shown, done };
        let simulation_version = simulation_version.unwrap_or(SimulationVersion::FIRST);
        Ok(Self { start: Start { recording, simulation_version, position }, digest })
    }
}

/// Returns a script that repeats a recording's actions from `from`, and then waits until `to`.
fn script_between(recording: &Recording, from: RunPosition, to: RunPosition) -> String {
    let mut script = String::new();
    let mut now = from.instant;
    for TimedAction { when, action } in &recording.actions[from.done..to.done] {
        let line = action.to_string();
        if *when == now {
            // An `at` line would let all events of this instant happen before the action. Use a
            // plain line instead, with `&` if the command accepts it, so that no time passes.
            let background_line = format!("{line} &");
            let can_run_in_background = matches!(parse_command(&background_line), Ok(Some(_)));
            script += if can_run_in_background { &background_line } else { &line };
        } else {
            script += &format!("at {} {line}", when.at.since(Time::ZERO));
        }
        script.push('\n');
        now = *when;
    }

    if to.instant.at > now.at {
        script += &format!("wait {}\n", to.instant.at.since(now.at));
    }
    script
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

    /// Parses the output of [`Draft::to_text`], unless it's damaged or from another version.
    pub fn parse(text: &str) -> Option<Self> {
        let DraftFile { kvorum_draft, draft } = serde_json::from_str(text).ok()?;
        (kvorum_draft == VERSION).then_some(draft)
    }

    /// Generates the challenge's file, with placeholders for a missing title, summary, or cluster.
    pub fn file_text(&self) -> String {
        let start = self.start.as_ref().map(|chosen| &chosen.start);
        let cluster = start.map(|start| start.recording.cluster_config);
        let ClusterConfig { nodes, seed } = cluster.unwrap_or(ClusterConfig { nodes: 5, seed: 1 });
        let title = one_line_or(&self.title, "A challenge");
        let summary = one_line_or(&self.task, "A challenge.");
        let id = id_from_title(&title);

        let mut text = format!("# {title}\n# {summary}\n");
        text += &format!("#id {id}\n#chapter own\n#challenge\ncluster {nodes} seed {seed}\n");
        if let Some(start) = start {
            text += &script_between(&start.recording, RunPosition::default(), start.position);
        }

        let mut add_directive = |name: &str, value: &str| {
            let value = one_line(value);
            if !value.is_empty() {
                text += &format!("#{name} {value}\n");
            }
        };
        add_directive(":", &self.task);
        for goal in &self.goals {
            add_directive("goal", &goal.directive_text());
        }
        match &self.commands {
            Commands::All => {}
            Commands::Only(commands) => add_directive("allow", commands),
            Commands::AllBut(commands) => add_directive("forbid", commands),
        }
        add_directive("limit", &self.limit);
        add_directive("within", &self.within);
        for hint in self.hints.lines() {
            add_directive("hint", hint);
        }
        add_directive("after", &self.after);

        if !self.solution.trim().is_empty() {
            text += &format!("#solution\n{}\n", self.solution.trim());
        }
        text
    }

    /// Builds the challenge, and runs the same checks as for the built-in ones.
    pub fn finish(&self) -> Result<Rc<Challenge>, DraftError> {
        let start = self.start.as_ref().ok_or(DraftError::Lacks("start"))?;
        self.check_required_fields()?;
        let challenge = self.parse_file()?;

        // A script can't repeat every run exactly, so make sure that it reaches the chosen state.
        let mut playground = Playground::new(1, 1);
        challenge.play_set_up(&mut playground).map_err(DraftError::Unplayable)?;
        if playground.digest() != start.digest {
            return Err(DraftError::OtherStart);
        }

        let challenge = Rc::new(challenge);
        check_challenge(&challenge).map_err(DraftError::Unsound)?;
        Ok(challenge)
    }

    /// Fails with the name of the first required field that's still blank.
    fn check_required_fields(&self) -> Result<(), DraftError> {
        let is_blank = |text: &str| text.trim().is_empty();
        for (is_missing, name) in [
            (is_blank(&self.title), "title"),
            (is_blank(&self.task), "task description"),
            (self.goals.is_empty(), "goal"),
            (is_blank(&self.solution), "solution"),
        ] {
            if is_missing {
                return Err(DraftError::Lacks(name));
            }
        }
        Ok(())
    }

    /// Generates the challenge's file and parses it. A syntax error quotes the offending line,
    /// because the teacher filled in a form and wouldn't recognize a line number.
    fn parse_file(&self) -> Result<Challenge, DraftError> {
        let text = self.file_text();
        Challenge::parse(&text).map_err(|error| match error.into_first() {
            CourseError::Mistake(mistake) => {
                let line = text.lines().nth(mistake.line - 1).unwrap_or_default();
                let quote = line.chars().take(MAX_QUOTED_CHARS).collect();
                DraftError::Line(quote, kvorum_script::explain_mistake(&mistake))
            }
            other => DraftError::Unplayable(other),
        })
    }
}

impl DraftGoal {
    /// Returns the text that follows `#goal` in the challenge's file.
    fn directive_text(&self) -> String {
        let when = match self.when {
            GoalTiming::Now => "now",
            GoalTiming::Once => "once",
            GoalTiming::Never => "never",
        };
        let claim = one_line(&self.claim);

        // `::` separates the description from the claim, so the description can't contain it.
        let mut description = one_line(&self.description);
        while description.contains("::") {
            description = description.replace("::", ":");
        }

        if description.is_empty() {
            format!("{when} {claim}")
        } else {
            format!("{description} :: {when} {claim}")
        }
    }
}

/// Trims `text`, and replaces each run of whitespace, including line breaks, with a single space.
fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Like [`one_line`], but returns `fallback` if `text` is blank.
fn one_line_or(text: &str, fallback: &str) -> String {
    let line = one_line(text);
    if line.is_empty() { fallback.to_string() } else { line }
}

/// Derives a challenge's ID from its title. For example, "Two leaders!" becomes `own-two-leaders`.
fn id_from_title(title: &str) -> Slug {
    let keep_or_blank = |c: char| if c.is_ascii_alphanumeric() { c } else { ' ' };
    let ascii_title: String = title.to_lowercase().chars().map(keep_or_blank).collect();
    let words = ascii_title.split_whitespace().collect::<Vec<_>>().join("-");

    // A title in a non-Latin script leaves no words, so use its digest instead.
    let name = if words.is_empty() { Digest::of(title.as_bytes()).to_string() } else { words };

    let short: String = name.to_lowercase().chars().take(MAX_ID_TITLE_CHARS).collect();
    Slug::new(&format!("{OWN_ID_PREFIX}{}", short.trim_end_matches('-'))).unwrap_or_else(|| {
        unreachable!("{short} has only letters, digits and hyphens");
    })
}

/// Whether a challenge can start at `instant` without exceeding the event limit for a setup.
pub fn is_early_enough(instant: Instant) -> bool {
    instant.events <= MAX_SETUP_EVENTS
}
