//! The keyboard shortcuts.
//!
//! They are a plain table, so that the dialogs that list them and the listener that handles them
//! can't disagree.

pub(crate) mod keymap;
pub(crate) mod press;
pub(crate) mod shortcuts;

use kvorum_playground::view::{NodeView, RoleView, Status};
use kvorum_practice::Kinds;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;

use crate::features::course::homework::state::HomeworkDialog;
use crate::model::explore::Topic;
use crate::model::layout::main_view::ViewMode;

/// The command of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shortcut {
    PlayOrPause,
    Step,
    StepBack,
    End,
    Undo,
    Next,
    Previous,
    Closer,
    Wider,
    Share,
    Runs,
    Branches,
    Faster,
    Slower,
    AutomaticSpeed,
    AddNode,
    Heal,
    Messages,
    Key,
    Console,
    Events,
    Inspector,
    Checks,
    Theme,
    /// The card of a node, which then has keys of its own.
    Node(NodeId),
    Leader,
    RestartLeader,
    ReviveAll,
    Search,
    Commands,
    /// Opens the next drawer, or closes all.
    Mode,
    /// To the mode Code; it has no key.
    Code,
    Projector,
    Spotlight,
    Settings,
    Help,
    View(ViewMode),
    Pin,
    /// Both branches of the counterexample at this index of the table, side by side; it has no key.
    Counterexample(usize),
    /// The lesson or the challenge of this id; it has no key.
    Course(&'static str),
    /// The lesson or the story of this id, at this step; it has no key.
    LessonStep(&'static str, usize),
    /// All lessons and challenges.
    Lessons,
    /// The dialog *Explore*, at the topic that was shown last; it has no key.
    Explore,
    /// The dialog *Explore* at this topic; it has no key.
    Topic(Topic),
    /// The exercise of *Build it* with this id; it has no key.
    Exercise(&'static str),
    /// The table that compares the protocols; it has no key.
    CompareProtocols,
    /// Starts a practice set of these kinds, or opens the practice menu. It has no key.
    Practice(Option<Kinds>),
    /// The dialog for a class; it has no key.
    Class,
    /// A dialog of homework; it has no key.
    Homework(HomeworkDialog),
    /// A new cluster like the first one; it has no key.
    StartOver,
    /// Switches between the default Raft and that of the paper; it has no key.
    Paper,
    /// Holds all timers and messages, or lets them go on; it has no key.
    ByHand,
    /// The blackboard, with the figure at this index of the list or as it was left; it has no key.
    Blackboard(Option<usize>),
    /// The dialog for a new cluster of any size and seed; it has no key.
    NewCluster,
    /// Back to the cluster that something has replaced; it has no key.
    Back,
    /// Makes this page the one that terminals use; it has no key.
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

    /// Whether the command also works with an observed cluster: a real one, or a recording of one.
    pub(crate) fn is_for_observed(self) -> bool {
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
    /// In a field that takes text: letters belong to it.
    Text,
    /// On a choice that only the space bar changes, or in an open menu.
    Choice,
    /// On something that Enter presses.
    Pressable,
    /// On a control that arrow keys change, such as a slider.
    Adjustable,
    /// Anywhere else.
    Elsewhere,
}

/// A row of [`KEYS`].
#[derive(Clone, Copy)]
pub(crate) struct DefaultBinding {
    /// The keys as the browser names them.
    pub(crate) keys: &'static [&'static str],
    /// The keys as the user reads them.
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

/// The default keys in the order of the dialog. [`Keymap`](keymap::Keymap) has those of this user.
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

/// The command of a key on a node's focused card.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum NodeKey {
    Act(Action),
    Inspect,
    Menu,
    /// To the next card, or the one before.
    Next,
    Previous,
    /// The key does not apply to the node in its current state, and must not act as a global
    /// shortcut either.
    Nothing,
}

/// The keys of a card, as the dialog lists them.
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

/// The command of a key on this node's card, if it has one.
pub(crate) fn node_key(key: &str, node: &NodeView) -> Option<NodeKey> {
    let (id, is_up) = (node.id, node.status == Status::Running);
    let follows = is_up && node.role != Some(RoleView::Leader);
    Some(match key {
        "k" if node.status == Status::Down => NodeKey::Act(Action::Restart(id)),
        "k" => NodeKey::Act(Action::Kill(id)),
        "p" if node.status == Status::Paused => NodeKey::Act(Action::Resume(id)),
        "p" if is_up => NodeKey::Act(Action::Pause(id)),
        "t" if follows => NodeKey::Act(Action::Timeout(id)),
        "l" if follows => NodeKey::Act(Action::Transfer(id)),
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
