//! Keyboard shortcuts.
//!
//! The default keys are defined in one table so that the dialogs that list them always agree with
//! the listener that handles them.
//!
//! # Adding a shortcut
//!
//! Add a `Shortcut` variant and a `KEYS` entry, and handle the shortcut in `shortcuts.rs`. To help
//! people find it in the command palette, add search terms to `shortcut_synonyms` in
//! `src/app/commands/list.rs`.

pub(crate) mod keymap;
pub(crate) mod press;
pub(crate) mod shortcuts;

use kvorum_playground::director::Demonstration;
use kvorum_playground::view::{NodeView, RoleView, Status};
use kvorum_practice::Kinds;
use kvorum_raft::{NodeId, Rule};
use kvorum_sim::cluster::Action;

use crate::model::explore::Topic;
use crate::model::features::homework::state::HomeworkDialog;
use crate::model::layout::main_view::ViewMode;

/// A command that a key, the command palette, or a button can run. Only the ones listed in [`KEYS`]
/// have a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shortcut {
    PlayOrPause,
    Step,
    StepBack,
    End,
    Undo,
    /// Jumps to the next marker on the timeline.
    Next,
    /// Jumps to the previous marker on the timeline.
    Previous,
    /// Zooms in on the timeline.
    Closer,
    /// Zooms out of the timeline.
    Wider,
    Share,
    Runs,
    Branches,
    Faster,
    Slower,
    AutomaticSpeed,
    AddNode,
    AddClient,
    Demonstrate(Demonstration),
    Heal,
    Messages,
    /// Focuses the form for setting or getting a key.
    Key,
    Console,
    Events,
    Inspector,
    Checks,
    Theme,
    /// Focuses a node's card, which has shortcuts of its own.
    Node(NodeId),
    Leader,
    RestartLeader,
    ReviveAll,
    Search,
    Commands,
    /// Opens the next drawer, or closes all.
    Mode,
    /// Switches to Code mode.
    Code,
    Projector,
    Spotlight,
    Settings,
    Help,
    View(ViewMode),
    Pin,
    /// Shows both branches of the counterexample at this index, side by side.
    Counterexample(usize),
    /// Replays the run on screen, side by side with one in which this rule is never switched.
    CompareRule(Rule),
    /// Starts the lesson or challenge with this ID.
    Course(&'static str),
    /// Starts the lesson or story with this ID at this step.
    LessonStep(&'static str, usize),
    /// Opens the list of lessons and challenges.
    Lessons,
    /// Opens the *Explore* dialog at the most recently viewed topic.
    Explore,
    /// Opens the *Explore* dialog at this topic.
    Topic(Topic),
    /// Opens the *Build it* exercise with this ID.
    Exercise(&'static str),
    /// Opens the table that compares the protocols.
    CompareProtocols,
    /// Starts a practice set with these kinds of problems, or opens the practice menu.
    Practice(Option<Kinds>),
    /// Opens the class dialog.
    Class,
    /// Opens one of the homework dialogs.
    Homework(HomeworkDialog),
    /// Starts a new cluster like the initial one.
    StartOver,
    /// Switches between the default Raft and the paper's version.
    Paper,
    /// Toggles manual mode, which holds all timers and messages.
    ByHand,
    /// Opens the blackboard with the figure at this index, or as the user left it.
    Blackboard(Option<usize>),
    /// Opens the dialog for starting a cluster with any size and seed.
    NewCluster,
    /// Returns to the cluster that was most recently replaced.
    Back,
    /// Makes this the tab that HTTP clients use.
    TakeOver,
}

impl Shortcut {
    /// Whether the command makes sense while practice mode covers the cluster.
    pub(crate) fn works_in_practice(self) -> bool {
        matches!(
            self,
            Self::Commands
                | Self::Lessons
                | Self::Explore
                | Self::Topic(_)
                | Self::Practice(_)
                | Self::Homework(_)
                | Self::Class
                | Self::Settings
                | Self::Help
                | Self::Theme
                | Self::Projector
                | Self::Spotlight
        )
    }

    /// Whether the command also works on a real cluster or a recording of one.
    pub(crate) fn works_on_real_cluster(self) -> bool {
        !matches!(
            self,
            Self::Runs
                | Self::Branches
                | Self::Pin
                | Self::Counterexample(_)
                | Self::Course(_)
                | Self::LessonStep(..)
                | Self::Lessons
                | Self::Explore
                | Self::Topic(_)
                | Self::Exercise(_)
                | Self::CompareProtocols
                | Self::Class
                | Self::Code
                | Self::Homework(_)
                | Self::StartOver
                | Self::Paper
                | Self::ByHand
                | Self::Blackboard(_)
                | Self::Back
        )
    }
}

/// Where the focus was when a key was pressed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Focus {
    /// In a text field, which needs every key for typing.
    Text,
    /// On a control that the space bar operates, such as a checkbox, a button, or a menu item.
    Choice,
    /// On something that only Enter activates, such as a link or a button that was just clicked.
    Pressable,
    /// On a control that the arrow keys adjust, such as a slider.
    Adjustable,
    /// Anywhere else.
    Elsewhere,
}

/// A row of [`KEYS`].
#[derive(Clone, Copy)]
pub(crate) struct DefaultBinding {
    /// The keys, as the browser names them. Stored custom bindings use the first one to identify
    /// the command, so changing it would discard them.
    pub(crate) keys: &'static [&'static str],
    /// The keys, as they're shown to the user.
    pub(crate) label: &'static str,
    pub(crate) shortcut: Shortcut,
    pub(crate) description: &'static str,
}

const fn bind(
    keys: &'static [&'static str],
    label: &'static str,
    shortcut: Shortcut,
    description: &'static str,
) -> DefaultBinding {
    DefaultBinding { keys, label, shortcut, description }
}

/// The default keys, in the order that the dialog lists them. [`Keymap`](keymap::Keymap) adds the
/// user's custom ones.
pub(crate) const KEYS: [DefaultBinding; 46] = [
    bind(&[" "], "Space", Shortcut::PlayOrPause, "Play or pause"),
    bind(&[".", "ArrowRight"], ". or →", Shortcut::Step, "Step forward one event"),
    bind(&[",", "ArrowLeft"], ", or ←", Shortcut::StepBack, "Step back one event"),
    bind(&["n"], "n", Shortcut::End, "Jump to latest"),
    bind(&["u"], "u or Ctrl+Z", Shortcut::Undo, "Undo your last action"),
    bind(&["]"], "]", Shortcut::Next, "Jump to the next marker"),
    bind(&["["], "[", Shortcut::Previous, "Jump to the previous marker"),
    bind(&["z"], "z", Shortcut::Closer, "Zoom in on the timeline"),
    bind(&["Z"], "Shift+z", Shortcut::Wider, "Zoom out of the timeline"),
    bind(&["+", "="], "+", Shortcut::Faster, "Faster"),
    bind(&["-", "_"], "-", Shortcut::Slower, "Slower"),
    bind(
        &["0"],
        "0",
        Shortcut::AutomaticSpeed,
        "Auto speed: slow down while messages are in flight",
    ),
    bind(&["a"], "a", Shortcut::AddNode, "Add a node"),
    bind(&["h"], "h", Shortcut::Heal, "Heal: restore all links"),
    bind(&["m"], "m", Shortcut::Messages, "Inspect, drop, delay, or deliver messages in flight"),
    bind(&["k"], "k", Shortcut::Key, "Set or get a key"),
    bind(&["/", "c"], "/ or c", Shortcut::Console, "Go to the console"),
    bind(&["e"], "e", Shortcut::Events, "Show the events"),
    bind(&["i"], "i", Shortcut::Inspector, "Show the inspector"),
    bind(&["j"], "j", Shortcut::Checks, "Show the checks"),
    bind(&["b"], "b", Shortcut::Branches, "Show this run's branches"),
    bind(&["s"], "s", Shortcut::Share, "Share this run"),
    bind(&["r"], "r", Shortcut::Runs, "Show saved runs"),
    bind(&["v"], "v", Shortcut::View(ViewMode::Cluster), "Show the cluster"),
    bind(&["y"], "y", Shortcut::View(ViewMode::SplitView), "Show two branches side by side"),
    bind(&["K"], "Shift+k", Shortcut::View(ViewMode::Data), "Show the data on every node"),
    bind(&["w"], "w", Shortcut::View(ViewMode::Logs), "Show all logs, aligned by index"),
    bind(&["d"], "d", Shortcut::View(ViewMode::Spacetime), "Show the space-time diagram"),
    bind(
        &["o"],
        "o",
        Shortcut::View(ViewMode::Clients),
        "Show client operations and an order that explains their results",
    ),
    bind(&["C"], "Shift+c", Shortcut::View(ViewMode::Charts), "Show the charts"),
    bind(
        &["D"],
        "Shift+d",
        Shortcut::View(ViewMode::Difference),
        "Show the differences between two states",
    ),
    bind(
        &["x"],
        "x",
        Shortcut::View(ViewMode::Rules),
        "Show the rules and search for counterexamples",
    ),
    bind(&["P"], "Shift+p", Shortcut::Pin, "Pin this moment to compare it with others"),
    bind(
        &["1", "2", "3", "4", "5", "6", "7", "8", "9"],
        "1 to 9",
        Shortcut::Node(NodeId(0)),
        "Go to a node's card (n1 to n9) to use its shortcuts",
    ),
    bind(&["g"], "g", Shortcut::Leader, "Go to the leader's card"),
    bind(&["R"], "Shift+r", Shortcut::RestartLeader, "Kill the leader and restart it"),
    bind(&["B"], "Shift+b", Shortcut::ReviveAll, "Restart and resume all nodes"),
    bind(&["f"], "f", Shortcut::Search, "Search the events"),
    bind(&[":"], ": or Ctrl+K", Shortcut::Commands, "Search for an answer or a command"),
    bind(&["L"], "Shift+l", Shortcut::Lessons, "Lessons and challenges"),
    bind(&["q"], "q", Shortcut::Mode, "Open Faults, then Details, then close both"),
    bind(&["p"], "p", Shortcut::Projector, "Projector mode: larger text and fewer controls"),
    bind(&["l"], "l", Shortcut::Spotlight, "Put a spotlight on the pointer"),
    bind(&["t"], "t", Shortcut::Theme, "Colors: switch between light, dark, and system"),
    bind(
        &["S"],
        "Shift+s",
        Shortcut::Settings,
        "Settings: colors, motion, text size, sounds, and shortcuts",
    ),
    bind(&["?"], "?", Shortcut::Help, "Legend and keyboard shortcuts"),
];

/// What a key does while a node's card has the focus.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum NodeKey {
    Act(Action),
    Inspect,
    Menu,
    /// Focuses the next card.
    Next,
    /// Focuses the previous card.
    Previous,
    /// The key doesn't apply to the node in its current state, but it shouldn't trigger a global
    /// shortcut either.
    Nothing,
}

/// The labels and descriptions of a card's keys, for the dialog that lists them.
pub(crate) const NODE_KEYS: [(&str, &str); 9] = [
    ("k", "Kill or restart the node"),
    ("p", "Pause or resume the node"),
    ("t", "Trigger an election timeout"),
    ("l", "Make the node the leader"),
    ("s", "Take a snapshot"),
    ("x", "Remove the node from the cluster"),
    ("m", "Open the actions menu"),
    ("Enter", "Inspect the node"),
    ("↑ or ↓", "Go to the previous or next card"),
];

/// What a key does on this node's card. Returns `None` for keys that cards don't use.
pub(crate) fn node_key(key: &str, node: &NodeView) -> Option<NodeKey> {
    let id = node.id;
    let is_running = node.status == Status::Running;
    let can_become_leader = is_running && node.role != Some(RoleView::Leader);

    Some(match key {
        "k" if node.status == Status::Down => NodeKey::Act(Action::Restart(id)),
        "k" => NodeKey::Act(Action::Kill(id)),
        "p" if node.status == Status::Paused => NodeKey::Act(Action::Resume(id)),
        "p" if is_running => NodeKey::Act(Action::Pause(id)),
        "t" if can_become_leader => NodeKey::Act(Action::Timeout(id)),
        "l" if can_become_leader => NodeKey::Act(Action::Transfer(id)),
        "s" if node.status != Status::Down => NodeKey::Act(Action::Snapshot(id)),
        "x" => NodeKey::Act(Action::Remove(id)),
        "m" => NodeKey::Menu,
        "Enter" => NodeKey::Inspect,
        "ArrowDown" => NodeKey::Next,
        "ArrowUp" => NodeKey::Previous,
        "p" | "t" | "l" | "s" => NodeKey::Nothing,
        _ => return None,
    })
}
