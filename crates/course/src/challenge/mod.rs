//! What a challenge is, and how its beginning is reached. `preparation.rs` goes there in
//! pieces, `attempt.rs` is one that a visitor tries, `grading.rs` judges a
//! recording of it, `builder.rs` makes one from the facts of `facts.rs`, and `soundness.rs` checks it.

pub(super) mod attempt;
pub(super) mod builder;
pub(super) mod facts;
pub(super) mod grading;
pub(super) mod preparation;
pub(super) mod soundness;

use std::rc::Rc;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{Duration, RealTime};
use kvorum_playground::{Input, Permission, Playground, Speed};
use kvorum_raft::Behavior;
use kvorum_script::Claim;
use kvorum_script::recording::{Recording, RunPosition};
use kvorum_sim::cluster::ClusterConfig;
use serde::{Deserialize, Serialize};

use crate::directives::Directive;
use crate::file::{CourseFile, Unplayable};
use crate::{Heading, Slug};

/// The greatest number of events of a set-up: less than a second of work.
pub(super) const MOST_EVENTS: u64 = 150_000;

/// Something to reach in a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Challenge {
    pub heading: Heading,
    pub cluster_config: ClusterConfig,
    /// The task, as the visitor reads it.
    pub task: String,
    pub notes: Vec<String>,
    /// What is done before the visitor begins.
    pub set_up: Script,
    pub goals: Vec<Goal>,
    pub permission: Option<Permission>,
    /// The greatest number of actions.
    pub limit: Option<usize>,
    /// The greatest cluster time, from the visitor's beginning.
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
    pub when: When,
    pub claim: Claim,
}

/// When a goal must hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum When {
    /// At the instant at which the challenge is solved.
    Now,
    /// At any instant since the visitor began.
    Once,
    /// At no instant since then.
    Never,
}

/// Some lines of a file, at their places: a mistake names the line of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Script(String);

impl Script {
    /// Adds line `number` of the file.
    pub(super) fn add(&mut self, number: usize, line: &str) {
        if self.0.is_empty() {
            // The first line of a file is its title. A script of several lines waits for answers.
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

    /// The script.
    pub fn text(&self) -> &str {
        &self.0
    }
}

/// Where the visitor begins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Start {
    /// What was done until then, and with which behavior.
    pub recording: Recording,
    pub behavior: Behavior,
    pub position: RunPosition,
}

impl Start {
    /// The instant that a playground shows, with the recording of what was done until then.
    fn of(recording: Recording, playground: &Playground) -> Self {
        Self { recording, behavior: playground.behavior(), position: playground.spot().position }
    }
}

impl Challenge {
    /// A challenge without anything but its text.
    pub(super) fn new(text: &str, heading: Heading, cluster_config: ClusterConfig) -> Self {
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
    /// # Errors
    ///
    /// Those of [`CourseFile::parse`], or that it is a lesson.
    pub fn parse(text: &str) -> Result<Self, Unplayable> {
        match CourseFile::parse(text)? {
            CourseFile::Challenge(challenge) => Ok(Rc::unwrap_or_clone(challenge)),
            CourseFile::Lesson(_) => Err(Unplayable::Lacks("`#challenge`: it is a lesson")),
        }
    }

    pub fn id(&self) -> &Slug {
        &self.heading.id
    }

    /// The digest of the text, by which an answer says which challenge it was made for. White space at the ends of
    /// lines does not count.
    pub fn digest(&self) -> Digest {
        let lines = self.text.trim().lines().map(str::trim_end);
        Digest::of(lines.collect::<Vec<_>>().join("\n").as_bytes())
    }

    /// Takes a directive of a challenge.
    ///
    /// # Errors
    ///
    /// Why it is not allowed there.
    pub(super) fn take(&mut self, directive: Directive) -> Result<(), &'static str> {
        let is_new = match directive {
            Directive::Sentence(words) => {
                let gap = if self.task.is_empty() { "" } else { " " };
                self.task += &format!("{gap}{words}");
                true
            }
            Directive::Note(words) => {
                self.notes.push(words);
                true
            }
            Directive::Goal(goal) => {
                self.goals.push(goal);
                true
            }
            Directive::Hint(words) => {
                self.hints.push(words);
                true
            }
            Directive::Permission(permission) => self.permission.replace(permission).is_none(),
            Directive::Limit(most) => self.limit.replace(most).is_none(),
            Directive::Within(most) => self.within.replace(most).is_none(),
            _ => return Err("a challenge can't have this line here"),
        };
        if is_new { Ok(()) } else { Err("this line can appear only once") }
    }

    /// Plays up to where the visitor begins, in place of the run that is shown and with its behavior, and pauses there.
    ///
    /// # Errors
    ///
    /// Names the line of the set-up that can't be done, or says that it takes too long.
    pub fn play_set_up(&self, playground: &mut Playground) -> Result<Start, Unplayable> {
        let set_up = self.begin_set_up(playground)?;
        while !set_up.go_on(playground)? {}
        Ok(self.end_set_up(playground))
    }

    /// Begins a new run and the set-up in it.
    ///
    /// # Errors
    ///
    /// As [`Challenge::play_set_up`].
    fn begin_set_up(&self, playground: &mut Playground) -> Result<Playing, Unplayable> {
        playground.found(self.cluster_config, Some(playground.behavior()));
        let paused = playground.apply(Input::Pause);
        paused.map_err(|problem| Unplayable::SetUp(problem.to_string()))?;
        Playing::begin(&self.set_up, playground)
    }

    /// The set-up is played: the visitor begins here.
    fn end_set_up(&self, playground: &mut Playground) -> Start {
        // No permission is refused.
        let _ = playground.apply(Input::Permit(self.permission.clone()));
        Start::of(playground.recording().clone(), playground)
    }
}

/// A script that is being played at the highest speed, in pieces.
#[derive(Debug)]
pub(super) struct Playing {
    /// The greatest number of events that it may come to.
    most: u64,
}

impl Playing {
    /// Does what needs no time.
    ///
    /// # Errors
    ///
    /// Names the line that can't be done.
    fn begin(script: &Script, playground: &mut Playground) -> Result<Self, Unplayable> {
        let most = playground.instant().events + MOST_EVENTS;
        if !script.is_empty() {
            let _ = playground.apply(Input::Speed(Speed::UNBOUNDED));
            let begun = playground.apply(Input::Console(script.text().to_string()));
            begun.map_err(|problem| Unplayable::SetUp(problem.to_string()))?;
        }
        Ok(Self { most })
    }

    /// Goes on by a piece. Returns whether the script has come to its end, where the playground pauses.
    ///
    /// # Errors
    ///
    /// Names the line that can't be done, or says that it takes too long.
    fn go_on(&self, playground: &mut Playground) -> Result<bool, Unplayable> {
        if playground.script_progress().is_none() {
            return Ok(true);
        }
        let failed = |problem: kvorum_playground::Problem| Unplayable::SetUp(problem.to_string());
        // A run pauses where a property breaks, and the script waits for more.
        if !playground.is_playing() {
            playground.apply(Input::Play).map_err(failed)?;
        }
        playground.apply(Input::Advance(RealTime::from_micros(1))).map_err(failed)?;
        if playground.instant().events > self.most {
            let _ = playground.apply(Input::GiveUp);
            return Err(Unplayable::SetUp("it takes too long".to_string()));
        }
        Ok(playground.script_progress().is_none())
    }
}

/// Plays a script at the highest speed to its end, and pauses there.
///
/// # Errors
///
/// Names the line that can't be done, or says that it takes too long.
pub(super) fn play(script: &Script, playground: &mut Playground) -> Result<(), Unplayable> {
    let set_up = Playing::begin(script, playground)?;
    while !set_up.go_on(playground)? {}
    Ok(())
}
