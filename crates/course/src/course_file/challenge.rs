//! A challenge: its parts, how they're assembled from a file, and how its setup script is run.

use std::rc::Rc;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::text::counts::grouped;
use kvorum_determinism::time::{Duration, RealTime};
use kvorum_playground::{Input, Permission, Playground, Speed};
use kvorum_raft::SimulationVersion;
use kvorum_script::recording::{Recording, RunPosition};
use kvorum_script::{Claim, Command};
use kvorum_sim::cluster::ClusterConfig;
use serde::{Deserialize, Serialize};

use crate::course_file::directives::Directive;
use crate::course_file::error::Errors;
use crate::course_file::header::{Header, parse_header};
use crate::course_file::lesson::{Heading, Slug};
use crate::course_file::lines::{ANY_CLUSTER, Line, Lines};
use crate::course_file::{CourseError, CourseFile};
use crate::playthrough::RecordingReplay;

/// The most events that a setup script may simulate, which is less than a second of work.
pub(crate) const MAX_SETUP_EVENTS: u64 = 150_000;

/// A task in which the student has to reach some goals in a prepared cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Challenge {
    pub heading: Heading,
    pub cluster_config: ClusterConfig,
    /// The instructions for the student.
    pub task: String,
    /// Notes for the teacher.
    pub notes: Vec<String>,
    /// The script that prepares the cluster before the student begins.
    pub set_up: Script,
    pub goals: Vec<Goal>,
    /// The commands that the student may use, or `None` if all are allowed.
    pub permission: Option<Permission>,
    /// The maximum number of actions.
    pub limit: Option<usize>,
    /// The maximum simulated time, counted from the end of the setup.
    pub within: Option<Duration>,
    /// The hints, from the gentlest to the most revealing.
    pub hints: Vec<String>,
    pub solution: Script,
    /// The number of actions in the challenge's own solution.
    pub par: usize,
    /// The whole file.
    pub text: String,
}

/// One of the conditions for solving a challenge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Goal {
    /// The description that the student sees.
    pub description: String,
    pub when: GoalTiming,
    pub claim: Claim,
}

/// When a goal must hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GoalTiming {
    /// At the instant at which the challenge is solved.
    Now,
    /// At least once since the student began.
    Once,
    /// At no instant since the student began.
    Never,
}

/// Selected lines of a file, padded with empty lines so that errors report the file's line numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Script(String);

impl Script {
    /// Appends `line` so that it has the same line number, counted from 1, as in the file.
    fn push_line(&mut self, line_number: usize, line: &str) {
        if self.0.is_empty() {
            // Line 1 is the file's title. A placeholder for it also ensures that the script has
            // several lines, because a one-line script doesn't wait for responses.
            self.0.push_str("#\n");
        }

        let next_line_number = self.0.lines().count() + 1;
        self.0.push_str(&"\n".repeat(line_number.saturating_sub(next_line_number)));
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

/// The point in a run where the setup ends and the student takes over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Start {
    /// The actions up to the start.
    pub recording: Recording,
    pub simulation_version: SimulationVersion,
    pub position: RunPosition,
}

impl Start {
    /// Uses the playground's current position as the start. `recording` must lead to that position.
    pub(crate) fn from_playground(recording: Recording, playground: &Playground) -> Self {
        Self {
            recording,
            simulation_version: playground.simulation_version(),
            position: playground.spot().position,
        }
    }

    /// Whether `run` uses the same cluster as this start and begins with the same actions.
    pub(crate) fn is_start_of(&self, run: &Recording) -> bool {
        run.cluster_config == self.recording.cluster_config
            && run.actions.starts_with(&self.recording.actions)
    }

    /// Replays the setup outside of any playground, and stops where the student takes over.
    pub(crate) fn replay(&self) -> RecordingReplay {
        RecordingReplay::up_to(&self.recording, self.simulation_version, self.position)
    }
}

impl Challenge {
    /// Creates an empty challenge for the parser to fill in.
    fn new(text: &str, heading: Heading, cluster_config: ClusterConfig) -> Self {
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

    /// Parses a challenge's file.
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

    /// Hashes the file's text, which ties a submission to this version of the challenge. Whitespace
    /// around the text and at the ends of lines is ignored.
    pub fn digest(&self) -> Digest {
        let lines = self.text.trim().lines().map(str::trim_end);
        Digest::of(lines.collect::<Vec<_>>().join("\n").as_bytes())
    }

    /// Stores a directive's value. Fails with the reason if the directive doesn't belong in a
    /// challenge, or if it's repeated but may appear only once.
    fn add_directive(&mut self, directive: Directive) -> Result<(), &'static str> {
        let mut is_duplicate = false;
        match directive {
            Directive::Sentence(sentence) => {
                if !self.task.is_empty() {
                    self.task.push(' ');
                }
                self.task.push_str(&sentence);
            }
            Directive::Note(note) => self.notes.push(note),
            Directive::Goal(goal) => self.goals.push(goal),
            Directive::Hint(hint) => self.hints.push(hint),
            Directive::Permission(permission) => {
                is_duplicate = self.permission.replace(permission).is_some();
            }
            Directive::Limit(actions) => is_duplicate = self.limit.replace(actions).is_some(),
            Directive::Within(duration) => is_duplicate = self.within.replace(duration).is_some(),
            _ => return Err("a challenge can't have this line here"),
        }
        if is_duplicate { Err("this line can appear only once") } else { Ok(()) }
    }

    /// Starts a new run with the playground's simulation version, runs the whole setup in it, and
    /// pauses where the student takes over.
    ///
    /// Fails if a line of the setup fails, or if the setup takes too long.
    pub fn play_set_up(&self, playground: &mut Playground) -> Result<Start, CourseError> {
        let set_up = self.begin_setup(playground)?;
        while !set_up.advance(playground)? {}
        Ok(self.finish_setup(playground))
    }

    /// Starts a new run and its setup script. Run the returned playback to its end, and then call
    /// [`Self::finish_setup`].
    pub(crate) fn begin_setup(
        &self,
        playground: &mut Playground,
    ) -> Result<ChallengeScriptRunner, CourseError> {
        playground.start_new_cluster(self.cluster_config, Some(playground.simulation_version()));
        apply(playground, Input::Pause)?;
        ChallengeScriptRunner::begin(&self.set_up, playground)
    }

    /// Restricts the playground to the commands that the challenge allows, and returns the point
    /// where the student takes over.
    pub(crate) fn finish_setup(&self, playground: &mut Playground) -> Start {
        // This input can't be rejected.
        let _ = playground.apply(Input::Permit(self.permission.clone()));
        Start::from_playground(playground.recording().clone(), playground)
    }
}

/// Assembles a challenge from a file's lines. The commands above `#solution` are its setup, and
/// those below are its solution.
pub(super) fn parse_challenge(text: &str, lines: Lines<'_>, errors: &mut Errors) -> Challenge {
    let (Header { heading, cluster }, body) = parse_header(text, lines.numbered, errors);
    if let Some(line) = cluster.filter(|line| line.simulation_version.is_some()) {
        let reason = "a challenge always uses the newest simulation version, so remove `behavior`";
        errors.add_misplaced(line.number, reason);
    }
    let mut challenge = Challenge::new(text, heading, cluster.map_or(ANY_CLUSTER, |it| it.config));

    let mut in_solution = false;
    for (number, line) in body {
        match line {
            Line::Command(command, _) if !is_allowed_in_challenge(&command) => {
                errors.add_misplaced(number, "a challenge can't have this command here");
            }
            Line::Command(command, source) if in_solution => {
                challenge.solution.push_line(number, source);
                challenge.par += count_actions(&command);
            }
            Line::Command(_, source) => challenge.set_up.push_line(number, source),
            Line::Directive(Directive::Solution) if !in_solution => in_solution = true,
            Line::Directive(Directive::Challenge) => {}
            Line::Directive(directive) => {
                if let Err(reason) = challenge.add_directive(directive) {
                    errors.add_misplaced(number, reason);
                }
            }
        }
    }

    // One of the lines with an error may have been meant as the goal or the task.
    if errors.is_empty() {
        if challenge.goals.is_empty() {
            errors.add(CourseError::Lacks("`#goal`"));
        }
        if challenge.task.is_empty() {
            errors.add(CourseError::Lacks("task: a line that begins with `#:`"));
        }
    }
    challenge
}

/// Whether a challenge's setup or solution may contain this command.
fn is_allowed_in_challenge(command: &Command) -> bool {
    match command {
        Command::At { events, .. } => events.is_none(),
        Command::Repeat(repeat) => repeat.commands.iter().all(is_allowed_in_challenge),
        Command::Cluster(..)
        | Command::Logs(_)
        | Command::Why(_)
        | Command::Help
        | Command::Curl(_) => false,
        _ => true,
    }
}

/// Counts the actions in a command, for a challenge's par. An unresolved command counts as one.
fn count_actions(command: &Command) -> usize {
    match command {
        Command::Act { .. } | Command::At { .. } | Command::Unresolved(_) => 1,
        Command::Together(actions) => actions.len(),
        Command::Repeat(repeat) => repeat.all().map(count_actions).sum(),
        _ => 0,
    }
}

/// Runs a challenge's setup or solution at full speed, one batch of events per call, so that the
/// app stays responsive. Unlike a lesson's `Player`, it has no steps and never waits for the user.
/// Unlike a `RecordingReplay`, it executes a script in a playground instead of replaying a
/// recording.
#[derive(Debug)]
pub(crate) struct ChallengeScriptRunner {
    /// The event count at which the script is aborted.
    max_events: u64,
}

impl ChallengeScriptRunner {
    /// Starts the script, and runs its first lines up to one that takes simulated time.
    fn begin(script: &Script, playground: &mut Playground) -> Result<Self, CourseError> {
        let max_events = playground.instant().events + MAX_SETUP_EVENTS;
        if !script.is_empty() {
            let _ = playground.apply(Input::Speed(Speed::UNBOUNDED));
            apply(playground, Input::Console(script.text().to_string()))?;
        }
        Ok(Self { max_events })
    }

    /// Simulates the next batch of events, and returns whether the script has ended. The playground
    /// pauses when it does.
    ///
    /// Fails if a line fails, or if the script takes too long.
    pub(crate) fn advance(&self, playground: &mut Playground) -> Result<bool, CourseError> {
        if playground.script_progress().is_none() {
            return Ok(true);
        }

        // A violated property pauses the run, but the script has to continue.
        if !playground.is_playing() {
            apply(playground, Input::Play)?;
        }
        apply(playground, Input::Advance(RealTime::from_micros(1)))?;
        if playground.instant().events > self.max_events {
            let _ = playground.apply(Input::GiveUp);
            let reason = format!("it takes more than {} events", grouped(MAX_SETUP_EVENTS));
            return Err(CourseError::SetUp(reason));
        }
        Ok(playground.script_progress().is_none())
    }
}

/// Applies an input, and reports a rejection as a failed setup.
fn apply(playground: &mut Playground, input: Input) -> Result<(), CourseError> {
    playground.apply(input).map_err(|problem| CourseError::SetUp(problem.to_string()))
}

/// Runs a whole script at full speed, and pauses at its end.
pub(crate) fn run_script(script: &Script, playground: &mut Playground) -> Result<(), CourseError> {
    let playback = ChallengeScriptRunner::begin(script, playground)?;
    while !playback.advance(playground)? {}
    Ok(())
}
