//! The contents of a challenge's file, and the code that runs its setup.

use std::rc::Rc;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{Duration, RealTime};
use kvorum_playground::{Input, Permission, Playground, Speed};
use kvorum_raft::Behavior;
use kvorum_script::Claim;
use kvorum_script::recording::{Recording, RunPosition};
use kvorum_sim::cluster::ClusterConfig;
use serde::{Deserialize, Serialize};

use crate::course_file::directives::Directive;
use crate::course_file::lesson::{Heading, Slug};
use crate::course_file::{CourseError, CourseFile};
use crate::playthrough::Playthrough;

/// The maximum number of events of a set-up: less than a second of work.
pub(crate) const MAX_SET_UP_EVENTS: u64 = 150_000;

/// A goal for the visitor to reach in a prepared cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Challenge {
    pub heading: Heading,
    pub cluster_config: ClusterConfig,
    /// The task, as the visitor reads it.
    pub task: String,
    pub notes: Vec<String>,
    /// The script that runs before the visitor begins.
    pub set_up: Script,
    pub goals: Vec<Goal>,
    pub permission: Option<Permission>,
    /// The maximum number of actions.
    pub limit: Option<usize>,
    /// The maximum cluster time, counted from the visitor's start.
    pub within: Option<Duration>,
    /// From weak to strong.
    pub hints: Vec<String>,
    pub solution: Script,
    /// The number of actions of the solution.
    pub par: usize,
    /// The whole file.
    pub text: String,
}

/// A part of the goal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Goal {
    /// The text for people.
    pub told: String,
    pub when: GoalTiming,
    pub claim: Claim,
}

/// When a goal must hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GoalTiming {
    /// At the instant at which the challenge is solved.
    Now,
    /// At any instant since the visitor began.
    Once,
    /// At no instant since then.
    Never,
}

/// Selected lines of a file, padded with empty lines so that errors report the file's line numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Script(String);

impl Script {
    /// Adds line `number` of the file.
    pub(crate) fn add(&mut self, number: usize, line: &str) {
        if self.0.is_empty() {
            // Line 1 is the file's title. Padding it also makes the script multi-line, and only
            // those wait for answers.
            self.0.push_str("#\n");
        }
        let have = self.0.lines().count();
        self.0.push_str(&"\n".repeat(number.saturating_sub(have + 1)));
        self.0.push_str(line);
        self.0.push('\n');
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn text(&self) -> &str {
        &self.0
    }
}

/// Where the visitor begins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Start {
    /// The actions up to the start.
    pub recording: Recording,
    pub behavior: Behavior,
    pub position: RunPosition,
}

impl Start {
    /// The playground's current instant, with the recording that leads to it.
    pub(crate) fn of(recording: Recording, playground: &Playground) -> Self {
        Self { recording, behavior: playground.behavior(), position: playground.spot().position }
    }

    /// Whether a run has the same cluster, and begins with the same actions.
    pub(crate) fn is_start_of(&self, run: &Recording) -> bool {
        run.cluster_config == self.recording.cluster_config
            && run.actions.starts_with(&self.recording.actions)
    }

    pub(crate) fn replay(&self) -> Playthrough {
        Playthrough::at(&self.recording, self.behavior, self.position)
    }
}

impl Challenge {
    /// An empty challenge, for the parser to fill in.
    pub(crate) fn new(text: &str, heading: Heading, cluster_config: ClusterConfig) -> Self {
        Self {
            heading,
            cluster_config,
            task: String::new(),
            notes: Vec::new(),
            set_up: Script::default(),
            goals: Vec::new(),
            permission: None,
            limit: None,
            within: None,
            hints: Vec::new(),
            solution: Script::default(),
            par: 0,
            text: text.to_string(),
        }
    }

    /// Reads a challenge's file.
    ///
    /// Fails like [`CourseFile::parse`], and if the file is a lesson.
    pub fn parse(text: &str) -> Result<Self, CourseError> {
        match CourseFile::parse(text)? {
            CourseFile::Challenge(challenge) => Ok(Rc::unwrap_or_clone(challenge)),
            CourseFile::Lesson(_) => Err(CourseError::Lacks("`#challenge`: it is a lesson")),
        }
    }

    pub fn id(&self) -> &Slug {
        &self.heading.id
    }

    /// The digest of the text, which ties an answer to this version of the challenge. Ignores
    /// trailing whitespace.
    pub fn digest(&self) -> Digest {
        let lines = self.text.trim().lines().map(str::trim_end);
        Digest::of(lines.collect::<Vec<_>>().join("\n").as_bytes())
    }

    /// Applies a directive.
    ///
    /// Fails if a challenge can't have the directive, or can have it only once.
    pub(crate) fn take(&mut self, directive: Directive) -> Result<(), &'static str> {
        let mut is_repeated = false;
        match directive {
            Directive::Sentence(words) => {
                let gap = if self.task.is_empty() { "" } else { " " };
                self.task += &format!("{gap}{words}");
            }
            Directive::Note(words) => self.notes.push(words),
            Directive::Goal(goal) => self.goals.push(goal),
            Directive::Hint(words) => self.hints.push(words),
            Directive::Permission(new) => is_repeated = self.permission.replace(new).is_some(),
            Directive::Limit(max) => is_repeated = self.limit.replace(max).is_some(),
            Directive::Within(max) => is_repeated = self.within.replace(max).is_some(),
            _ => return Err("a challenge can't have this line here"),
        }
        if is_repeated { Err("this line can appear only once") } else { Ok(()) }
    }

    /// Replaces the playground's run with the set-up, keeping its behavior, and pauses where the
    /// visitor begins.
    ///
    /// Fails if a line of the set-up fails, or if the set-up takes too long.
    pub fn play_set_up(&self, playground: &mut Playground) -> Result<Start, CourseError> {
        let set_up = self.begin_set_up(playground)?;
        while !set_up.go_on(playground)? {}
        Ok(self.end_set_up(playground))
    }

    /// Begins a new run and the set-up in it.
    pub(crate) fn begin_set_up(
        &self,
        playground: &mut Playground,
    ) -> Result<ScriptPlayback, CourseError> {
        playground.start_new_cluster(self.cluster_config, Some(playground.behavior()));
        apply(playground, Input::Pause)?;
        ScriptPlayback::begin(&self.set_up, playground)
    }

    /// Applies the challenge's permissions after the set-up, and returns the visitor's start.
    pub(crate) fn end_set_up(&self, playground: &mut Playground) -> Start {
        // This input can't be refused.
        let _ = playground.apply(Input::Permit(self.permission.clone()));
        Start::of(playground.recording().clone(), playground)
    }
}

/// A script that is played incrementally at top speed.
#[derive(Debug)]
pub(crate) struct ScriptPlayback {
    /// The event count at which the script is aborted.
    max_events: u64,
}

impl ScriptPlayback {
    /// Starts the script, and runs the lines that take no cluster time.
    fn begin(script: &Script, playground: &mut Playground) -> Result<Self, CourseError> {
        let max_events = playground.instant().events + MAX_SET_UP_EVENTS;
        if !script.is_empty() {
            let _ = playground.apply(Input::Speed(Speed::UNBOUNDED));
            apply(playground, Input::Console(script.text().to_string()))?;
        }
        Ok(Self { max_events })
    }

    /// Plays the next batch of events. Returns whether the script has ended, which pauses the
    /// playground.
    ///
    /// Fails if a line fails, or if the script takes too long.
    pub(crate) fn go_on(&self, playground: &mut Playground) -> Result<bool, CourseError> {
        if playground.script_progress().is_none() {
            return Ok(true);
        }
        // A broken property pauses the run, but the script has to continue.
        if !playground.is_playing() {
            apply(playground, Input::Play)?;
        }
        apply(playground, Input::Advance(RealTime::from_micros(1)))?;
        if playground.instant().events > self.max_events {
            let _ = playground.apply(Input::GiveUp);
            return Err(CourseError::SetUp("it takes too long".to_string()));
        }
        Ok(playground.script_progress().is_none())
    }
}

fn apply(playground: &mut Playground, input: Input) -> Result<(), CourseError> {
    playground.apply(input).map_err(|problem| CourseError::SetUp(problem.to_string()))
}

/// Plays a script at the highest speed to its end, and pauses there.
pub(crate) fn play(script: &Script, playground: &mut Playground) -> Result<(), CourseError> {
    let set_up = ScriptPlayback::begin(script, playground)?;
    while !set_up.go_on(playground)? {}
    Ok(())
}
