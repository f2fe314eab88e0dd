//! The commands that a playground accepts.
//!
//! [`Input`] lists the commands, and `InputClass` groups them into categories. When the playground
//! rejects an input, it returns a [`Problem`] that explains why.

use std::fmt;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_raft::store::ClientId;
use kvorum_raft::{Behavior, NodeId};
use kvorum_script::recording::{Instant, Recording, TimedAction};
use kvorum_script::{AliasError, Command, Mistake, Question, WaitTimeout, parse_script};
use kvorum_sim::cluster::{Action, ActionError, Operation};
use kvorum_sim::program::Failure;

use crate::formats::Archive;
use crate::history::{Introduction, Limit, Program};
use crate::permission::Permission;
use crate::view::{Landmark, Speed, Spot};

/// An input of the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// Performs an action.
    Act(Action),
    /// Performs several actions as one, which are undone together. Actions that are refused are
    /// skipped.
    Together(Vec<Action>),
    /// Sends a request from outside the page, as a separate client. It never starts a branch.
    /// [`Playground::take_outside_answers`](crate::Playground::take_outside_answers)
    /// returns its result.
    Outside {
        ticket: Ticket,
        operation: Operation,
        via: Option<NodeId>,
        /// `None` picks a free client.
        client: Option<ClientId>,
    },
    /// Executes a script command. For a request or a wait, plays until it ends, and then pauses.
    Follow(Command),
    /// Lets time pass.
    Play,
    Pause,
    /// Handles exactly one event, and pauses.
    Step,
    /// Goes back by one event, and pauses.
    StepBack,
    /// Goes to this instant, and pauses there.
    Seek(Time),
    /// Goes to the end of what was played.
    SeekEnd,
    /// Returns to a position, and pauses there.
    Return(Spot),
    /// Undoes the last action, by a new branch that starts just before it.
    Undo,
    /// Starts a branch at this instant, without the current branch's future. At the end of a branch
    /// it changes nothing.
    Fork,
    /// Goes to the first such landmark after this instant, and pauses. If none was played yet, time
    /// passes until one comes, for at most a minute of cluster time.
    Next(Landmark),
    /// Goes to the last such landmark before this instant, and pauses.
    Previous(Landmark),
    /// Switches to another branch, at the instant where the user left it.
    Branch(usize),
    Rename(usize, String),
    /// Deletes a branch that is not shown. Branches that forked from it stay.
    Delete(usize),
    /// Sets the title and the note that are shared with the run.
    Introduce(Introduction),
    /// Compares another branch with the one that is shown, or stops comparing.
    Compare(Option<usize>),
    /// Pins the instant that is shown, so that others are compared with it, or removes the pin.
    Pin(bool),
    /// Pauses, and finds the causes of a fact at the current instant. Each `Advance` computes a
    /// piece of the answer.
    Why(Question),
    /// Finds the last instant from which a broken property could still be avoided by the rules,
    /// goes there, and pauses.
    Bisect(&'static str),
    /// Opens a stored or shared run at the instant at which it was left. The run is played up to
    /// there in pieces while real time advances. Until then nothing else changes, and changes of
    /// the current run are refused.
    /// [`Playground::opening_id`](crate::Playground::opening_id) returns the id that
    /// the run will have.
    Open(Box<Archive>),
    /// Does nothing: `Open` also opens a run that diverges from its recording.
    #[deprecated(since = "0.3.0", note = "`Open` opens every run")]
    OpenByTime,
    /// Plays the branch again with this program, up to the same instant, in pieces while real time
    /// advances. If the branch has no program, a new cluster begins with it.
    Program(Program),
    /// Cancels a long-running operation: opening a run, a long seek, a wait, or a script.
    GiveUp,
    /// Starts, updates or ends the mirroring of another playground.
    Mirror(MirrorUpdate),
    /// Changes the playback speed.
    Speed(Speed),
    /// Restricts the actions in this run; `None` allows all again.
    Permit(Option<Permission>),
    /// Reports that this much real time has passed.
    Advance(RealTime),
    /// A line typed into the console, or a script of several lines.
    Console(String),
    /// Replaces the run by a new cluster.
    Restart {
        nodes: u32,
        seed: u64,
    },
}

/// How an input relates to the current run, which decides whether it is accepted while a job runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum InputClass {
    /// Time passes.
    Time,
    /// It changes how the run is played or viewed, and is accepted at any time.
    Playback,
    /// It seeks to an instant that does not depend on the current one.
    Seeks,
    /// It applies to the instant that is shown.
    AtInstant,
    /// It changes the run, whatever instant is shown.
    OfRun,
    /// It starts another run, or starts to open one.
    BeginsRun,
    /// It comes from the playground that is mirrored.
    Mirrors,
}

impl Input {
    pub(crate) fn class(&self) -> InputClass {
        match self {
            Self::Advance(_) => InputClass::Time,
            Self::Play | Self::Pause | Self::Speed(_) | Self::Permit(_) => InputClass::Playback,
            Self::Pin(false) | Self::Compare(None) | Self::GiveUp => InputClass::Playback,
            Self::Seek(_) | Self::SeekEnd | Self::Return(_) | Self::Branch(_) => InputClass::Seeks,
            Self::Act(_) | Self::Together(_) | Self::Follow(_) => InputClass::AtInstant,
            Self::Outside { .. } => InputClass::AtInstant,
            Self::Step | Self::StepBack | Self::Undo | Self::Fork => InputClass::AtInstant,
            Self::Next(_) | Self::Previous(_) => InputClass::AtInstant,
            Self::Compare(Some(_)) | Self::Pin(true) => InputClass::AtInstant,
            Self::Why(_) | Self::Bisect(_) => InputClass::AtInstant,
            Self::Rename(..) | Self::Delete(_) | Self::Introduce(_) | Self::Program(_) => {
                InputClass::OfRun
            }
            Self::Restart { .. } | Self::Open(_) => InputClass::BeginsRun,
            #[expect(deprecated, reason = "programs from before have it")]
            Self::OpenByTime => InputClass::Playback,
            Self::Mirror(_) => InputClass::Mirrors,
            Self::Console(line) => class_of(line),
        }
    }
}

/// The input class of a line or a script, decided by its first command.
fn class_of(text: &str) -> InputClass {
    let commands = parse_script(text).unwrap_or_default();
    match commands.first() {
        Some((_, Command::Cluster(..))) => InputClass::BeginsRun,
        None | Some((_, Command::Help)) => InputClass::Playback,
        Some(_) => InputClass::AtInstant,
    }
}

/// The caller's id for a request, returned with its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// A message to a playground that mirrors another one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MirrorUpdate {
    /// The source shows this run, or this branch of its run.
    Run(Recording, Behavior),
    /// The source has appended these actions.
    Actions(Vec<TimedAction>),
    /// The source's current position.
    Position {
        instant: Instant,
        /// The number of actions performed so far, if more actions of the same instant follow.
        done: Option<usize>,
        /// The cluster's digest there.
        digest: Digest,
        playing: bool,
        speed: Speed,
    },
    /// Stops mirroring: this playground takes the run over from the instant that is shown.
    End,
}

/// Why an input was refused. `Display` gives a sentence for the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Problem {
    /// The cluster refuses the action.
    Refused(ActionError),
    /// The line can't be parsed.
    Mistake(Mistake),
    /// An expectation typed into the console is not met.
    Unmet(String),
    /// A name such as `leader` matches no node at the moment.
    Nobody(AliasError),
    /// A script's wait timed out.
    Waited(WaitTimeout),
    /// A script's `curl` request is malformed. Holds the body of the HTTP answer.
    BadRequest(String),
    /// A problem in a script, with its line number, counted from 1.
    InScript(usize, Box<Self>),
    /// Another script is still being run.
    ScriptRuns,
    /// A script has a `cluster` line after others.
    LateCluster(usize),
    /// The time of an `at` line has already passed.
    IsOver,
    /// The line has an event count, which only recordings may have.
    Recorded,
    /// There is no action to undo.
    NothingToUndo,
    /// There is no such branch.
    NoBranch,
    /// The name is empty.
    NoName,
    /// There is no such landmark before this instant.
    NoneBefore(Landmark),
    /// No such landmark is known, and some marks there were dropped.
    NotKept(Landmark),
    /// No such landmark came within the time that was searched.
    NoneAfter(Landmark),
    /// Never returned: a run that diverges from its recording is opened anyway.
    #[deprecated(since = "0.3.0", note = "`Input::Open` opens every run")]
    Diverged,
    /// A seek or a rerun is in progress.
    Seeking,
    /// Another run is being opened.
    Opening,
    /// The run to be opened has no branch.
    NothingToOpen,
    /// The run to be opened has a program, but no engine is installed.
    NeedsEngine,
    /// The engine rejects the program.
    Program(Failure),
    /// The playground mirrors another one, so it is read-only.
    IsMirror,
    /// A request from outside came while the past is shown.
    ShowsPast,
    /// A request from outside came while playback is paused.
    StandsStill,
    /// The action is not allowed in this run.
    NotPermitted(Permission),
    /// A limit was reached beyond which the run could not be saved or shared.
    Full(Limit),
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Refused(refused) => refused.fmt(f),
            Self::Mistake(mistake) => mistake.fmt(f),
            Self::Unmet(how) => write!(f, "not as expected: {how}"),
            Self::Nobody(nobody) => nobody.fmt(f),
            Self::Waited(in_vain) => in_vain.fmt(f),
            Self::BadRequest(answer) => answer.fmt(f),
            Self::InScript(line, problem) => write!(f, "line {line}: {problem}"),
            Self::ScriptRuns => {
                write!(f, "a script is still running; stop it or wait for it to finish")
            }
            Self::LateCluster(line) => {
                write!(f, "line {line}: `cluster` is only allowed as the first command in a script")
            }
            Self::IsOver => write!(f, "this run is already past that time"),
            Self::Recorded => write!(
                f,
                "lines with an event count only work in a recording; open the recording as a file \
                 instead"
            ),
            Self::NothingToUndo => write!(f, "there's nothing to undo"),
            Self::NoBranch => write!(f, "that branch doesn't exist"),
            Self::NoName => write!(f, "a branch name can't be empty"),
            Self::NoneBefore(landmark) => write!(f, "there was no {landmark} before this point"),
            Self::NotKept(landmark) => write!(
                f,
                "no {landmark} was found because a long branch keeps only its most recent \
                 markers, but you can still jump to any earlier time"
            ),
            Self::NoneAfter(landmark) => {
                write!(f, "there was no {landmark} in the next minute of simulated time")
            }
            #[expect(deprecated, reason = "programs from before have it")]
            Self::Diverged => write!(
                f,
                "this run can't be replayed to the point where it was saved; it was either edited \
                 or created by another version of Kvorum"
            ),
            Self::Seeking => write!(
                f,
                "Kvorum is still jumping to another point in the run; stop it or wait for it \
                 to finish"
            ),
            Self::Opening => write!(f, "a run is still loading; stop it or wait for it to finish"),
            Self::IsMirror => write!(
                f,
                "you're watching a cluster that runs in another window; make your own copy to \
                 change it"
            ),
            Self::ShowsPast => write!(
                f,
                "external requests can't run while the app is showing the past; jump to the end of \
                 the timeline and try again"
            ),
            Self::StandsStill => {
                write!(f, "the cluster is paused; click Play in the app and try again")
            }
            Self::NotPermitted(permission) => permission.fmt(f),
            Self::Full(limit) => limit.fmt(f),
            Self::NothingToOpen => write!(f, "it doesn't contain a run that Kvorum can open"),
            Self::NeedsEngine => write!(
                f,
                "this run uses a custom program, but no program engine is installed; open it \
                 in the app, or run `kvorum replay LINK_OR_FILE` in a terminal"
            ),
            Self::Program(failure) => failure.fmt(f),
        }
    }
}

impl std::error::Error for Problem {}

impl From<Limit> for Problem {
    fn from(limit: Limit) -> Self {
        Self::Full(limit)
    }
}
