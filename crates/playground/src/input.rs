//! The commands that a playground accepts.
//!
//! [`Input`] lists the commands, and `InputClass` groups them into categories. When the playground
//! rejects an input, it returns a [`Problem`] that explains why.

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_raft::store::ClientId;
use kvorum_raft::{NodeId, SimulationVersion};
use kvorum_script::recording::{Instant, Recording, RunPosition, TimedAction};
use kvorum_script::{AliasError, Command, Mistake, Question, WaitTimeout, parse_script};
use kvorum_sim::cluster::{Action, ActionError, Operation};
use kvorum_sim::program::Failure;

use crate::formats::{ArchivedBranch, SavedRun};
use crate::history::{Introduction, Limit, Program};
use crate::permission::Permission;
use crate::view::{Landmark, Speed, Spot};

/// A command for a playground, usually from the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// Performs an action.
    Act(Action),
    /// Performs several actions as a single undo step, skipping any that are rejected.
    Together(Vec<Action>),
    /// Sends a request from outside the app, using a separate client. This never starts a branch.
    /// Collect the response with
    /// [`Playground::take_outside_answers`](crate::Playground::take_outside_answers).
    Outside {
        ticket: Ticket,
        operation: Operation,
        via: Option<NodeId>,
        /// The client to send it from, or `None` to pick the least busy one.
        client: Option<ClientId>,
    },
    /// Executes a script command. If it's a request or a wait, plays until it completes and then
    /// pauses.
    Follow(Command),
    /// Resumes playback.
    Play,
    Pause,
    /// Handles exactly one event and pauses.
    Step,
    /// Rewinds by one event and pauses.
    StepBack,
    /// Jumps to the given time and pauses.
    Seek(Time),
    /// Jumps to the furthest point that has been played.
    SeekEnd,
    /// Returns to a saved position and pauses.
    Return(Spot),
    /// Undoes the last action by starting a new branch just before it.
    Undo,
    /// Starts a new branch at the current instant, leaving the recorded future behind. This does
    /// nothing at the end of a branch.
    Fork,
    /// Jumps to the next landmark of this kind and pauses. If there isn't one yet, plays for up to
    /// a minute of simulated time to find one.
    Next(Landmark),
    /// Jumps to the previous landmark of this kind and pauses.
    Previous(Landmark),
    /// Switches to another branch, at the instant where the user left it.
    Branch(usize),
    Rename(usize, String),
    /// Deletes a branch other than the current one. Branches that were forked from it are kept.
    Delete(usize),
    /// Sets the title and the note that are shared with the run.
    Introduce(Introduction),
    /// Compares another branch with the current one, or stops comparing.
    Compare(Option<usize>),
    /// Pins the current instant so that others can be compared with it, or removes the pin.
    Pin(bool),
    /// Pauses and starts looking for the causes of a fact at the current instant. Each `Advance`
    /// does part of the work.
    Why(Question),
    /// Finds the last instant at which restoring the rules would have prevented the named property
    /// from being violated. Then jumps there and pauses.
    Bisect(&'static str),
    /// Opens a saved or shared run at the instant where it was left. Each `Advance` replays part of
    /// it. Until that's finished, the current run stays on screen and can't be changed.
    /// [`Playground::opening_id`](crate::Playground::opening_id) returns the ID that the new run
    /// will have.
    Open(Box<SavedRun>),
    /// Replays the branch up to the current time with this program, doing part of the work on each
    /// `Advance`. If the branch doesn't have a program yet, starts a new cluster that runs it.
    Program(Program),
    /// Cancels a long-running operation: opening a run, a long seek, a wait, or a script.
    GiveUp,
    /// Starts, updates, or stops mirroring another playground.
    Mirror(MirrorUpdate),
    /// Changes the playback speed.
    Speed(Speed),
    /// Restricts the actions allowed in this run. `None` lifts the restriction.
    Permit(Option<Permission>),
    /// Reports that this much real time has passed.
    Advance(RealTime),
    /// A line typed into the console, or a script of several lines.
    Console(String),
    /// Replaces the run with a new cluster.
    Restart {
        nodes: u32,
        seed: u64,
    },
}

/// A category of inputs, which determines whether an input is accepted while a job is running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum InputClass {
    /// Reports that time has passed.
    Time,
    /// Changes how the run is played or viewed. No job blocks this.
    Playback,
    /// Jumps to a destination that doesn't depend on the current instant.
    Seek,
    /// Depends on the current instant.
    AtInstant,
    /// Changes the run in a way that doesn't depend on the current instant.
    EditRun,
    /// Creates or opens another run.
    NewRun,
    /// Comes from the playground that's being mirrored.
    Mirror,
}

impl Input {
    /// Creates an [`Input::Open`] from a saved run, an archive, or a bookmark.
    pub fn open(run: impl Into<SavedRun>) -> Self {
        Self::Open(Box::new(run.into()))
    }

    pub(crate) fn class(&self) -> InputClass {
        match self {
            Self::Advance(_) => InputClass::Time,
            Self::Play | Self::Pause | Self::Speed(_) | Self::Permit(_) => InputClass::Playback,
            Self::Pin(false) | Self::Compare(None) | Self::GiveUp => InputClass::Playback,
            Self::Seek(_) | Self::SeekEnd | Self::Return(_) | Self::Branch(_) => InputClass::Seek,
            Self::Act(_) | Self::Together(_) | Self::Follow(_) => InputClass::AtInstant,
            Self::Outside { .. } => InputClass::AtInstant,
            Self::Step | Self::StepBack | Self::Undo | Self::Fork => InputClass::AtInstant,
            Self::Next(_) | Self::Previous(_) => InputClass::AtInstant,
            Self::Compare(Some(_)) | Self::Pin(true) => InputClass::AtInstant,
            Self::Why(_) | Self::Bisect(_) => InputClass::AtInstant,
            Self::Rename(..) | Self::Delete(_) | Self::Introduce(_) | Self::Program(_) => {
                InputClass::EditRun
            }
            Self::Restart { .. } | Self::Open(_) => InputClass::NewRun,
            Self::Mirror(_) => InputClass::Mirror,
            Self::Console(line) => class_of_script(line),
        }
    }
}

/// Classifies a console line or a script by its first command.
fn class_of_script(text: &str) -> InputClass {
    let commands = parse_script(text).unwrap_or_default();
    match commands.first() {
        Some((_, Command::Cluster(..))) => InputClass::NewRun,
        None | Some((_, Command::Help)) => InputClass::Playback,
        Some(_) => InputClass::AtInstant,
    }
}

/// An ID that the caller chooses for a request, and gets back with the response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// A message to a mirror from its source, which is the playground being mirrored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MirrorUpdate {
    /// The source has switched to this run, or to this branch of its run.
    Run(Recording, SimulationVersion),
    /// The source has appended these actions.
    Actions(Vec<TimedAction>),
    /// The source is comparing the first of these branches, which is the mirrored one, with the
    /// second. This lasts until the next [`Self::Run`].
    Comparison(Box<[ArchivedBranch; 2]>),
    /// The source has pinned this position of the mirrored branch, or has no pin.
    Pin(Option<RunPosition>),
    /// The source's current position.
    Position {
        instant: Instant,
        /// The number of actions performed so far. It's only needed if more actions are recorded at
        /// the same instant.
        done: Option<usize>,
        /// The cluster's digest at that position.
        digest: Digest,
        playing: bool,
        speed: Speed,
    },
    /// Stops mirroring. The mirror continues on its own from the instant that it's showing.
    End,
}

/// The reason why an input was rejected. `Display` formats it as a message for the user.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Problem {
    /// The cluster rejected the action.
    #[error("{0}")]
    Refused(ActionError),
    /// The line can't be parsed.
    #[error("{0}")]
    Mistake(Mistake),
    /// An `expect` command in the console failed.
    #[error("not as expected: {0}")]
    Unmet(String),
    /// An alias such as `leader` doesn't match any node right now.
    #[error("{0}")]
    NoSuchNode(AliasError),
    /// A script's wait timed out.
    #[error("{0}")]
    WaitTimedOut(WaitTimeout),
    /// A script's `curl` request is malformed. Contains the body of the HTTP response.
    #[error("{0}")]
    BadRequest(String),
    /// A problem in a script, along with its 1-based line number.
    #[error("line {0}: {1}")]
    InScript(usize, Box<Self>),
    /// Another script is still running.
    #[error("a script is still running; stop it or wait for it to finish")]
    ScriptRuns,
    /// The `cluster` command on this line isn't the first command in its script.
    #[error("line {0}: `cluster` is only allowed as the first command in a script")]
    LateCluster(usize),
    /// The time given in an `at` line has already passed.
    #[error("this run is already past that time")]
    IsOver,
    /// The line has an event count, which is only allowed in recordings.
    #[error(
        "lines with an event count only work in a recording; open the recording as a file instead"
    )]
    Recorded,
    /// There is no action to undo.
    #[error("there's nothing to undo")]
    NothingToUndo,
    /// There is no such branch.
    #[error("that branch doesn't exist")]
    NoBranch,
    /// The new branch name is empty.
    #[error("a branch name can't be empty")]
    NoName,
    /// There is no such landmark before this instant.
    #[error("there was no {0} before this point")]
    NoneBefore(Landmark),
    /// The landmark wasn't found, but it may be among the old timeline markers that were discarded.
    #[error(
        "no {0} was found because a long branch keeps only its most recent markers, but you can \
         still jump to any earlier time"
    )]
    NotKept(Landmark),
    /// No such landmark occurred within the time that was searched.
    #[error("there was no {0} in the next minute of simulated time")]
    NoneAfter(Landmark),
    /// A seek or a rerun is in progress.
    #[error(
        "Kvorum is still jumping to another point in the run; stop it or wait for it to finish"
    )]
    Seeking,
    /// Another run is being opened.
    #[error("a run is still loading; stop it or wait for it to finish")]
    Opening,
    /// The run being opened has no branches.
    #[error("it doesn't contain a run that Kvorum can open")]
    NothingToOpen,
    /// The run uses a custom program, but no engine is installed to run it.
    #[error(
        "this run uses a custom program, but no program engine is installed; open it in the app, \
         or run `kvorum replay LINK_OR_FILE` in a terminal"
    )]
    NeedsEngine,
    /// The engine rejected the program.
    #[error("{0}")]
    Program(Failure),
    /// The playground is read-only because it's mirroring another one.
    #[error(
        "you're watching a cluster that runs in another window; make your own copy to change it"
    )]
    IsMirror,
    /// An external request arrived while the playground was showing the past.
    #[error(
        "external requests can't run while the app is showing the past; jump to the end of the \
         timeline and try again"
    )]
    ShowsPast,
    /// An external request arrived while playback was paused.
    #[error("the cluster is paused; click Play in the app and try again")]
    StandsStill,
    /// The action is not allowed in this run.
    #[error("{0}")]
    NotPermitted(Permission),
    /// The run has reached a limit beyond which it couldn't be saved or shared.
    #[error("{0}")]
    Full(Limit),
}

impl From<Limit> for Problem {
    fn from(limit: Limit) -> Self {
        Self::Full(limit)
    }
}
