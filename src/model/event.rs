//! The inputs and outputs of `AppState::update`.
//!
//! An [`Event`] reports something that the user or the browser did, and an [`Effect`] asks the
//! runtime to do something in response.

use std::rc::Rc;

use kvorum_course::demonstrations::Move;
use kvorum_course::{Lesson, Walkthrough, Weakness};
use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::RealTime;
use kvorum_playground::director::Demonstration;
use kvorum_playground::{Input, Program};
use kvorum_raft::NodeId;
use kvorum_script::Question;
use kvorum_server_protocol::{FromPage, FromParticipant, ToParticipant};
use kvorum_sim::cluster::ClusterConfig;
use kvorum_trace::ServerCommand;

use crate::model::features::blackboard::state::BoardEvent;
use crate::model::features::class::Followers;
use crate::model::features::class::participant::ParticipantEvent;
use crate::model::features::editor::EditorEvent;
use crate::model::features::homework::state::HomeworkEvent;
use crate::model::features::observed::ObservedEvent;
use crate::model::features::practice::state::PracticeEvent;
use crate::model::features::programs::ProgramEvent;
use crate::model::features::second_window::state::{FromWindow, WindowEvent};
use crate::model::features::slide::SlideCommand;
use crate::model::features::student::StudentEvent;
use crate::model::guide::activity::GuidePosition;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::layout::appearance::AppearanceMessage;
use crate::model::layout::main_view::{Highlight, MainViewMessage, PopupChange};
use crate::model::layout::panels::PanelMessage;
use crate::model::layout::timeline::TimelineMessage;
use crate::model::notice::Notice;
use crate::model::run::inputs::is_action;
use crate::model::run::origin::Opening;
use crate::model::run::saving::{StorageEvent, StoredRun, TabRun};
use crate::model::server::ServerEvent;
use crate::model::startup::StorageKey;

pub(crate) enum Event {
    /// The first event. It opens whatever the URL asks for, or restores this tab's run.
    Start,
    /// An input from the user. If it's rejected, a notice explains why.
    Input(Input),
    /// An input from a form that displays its own errors. See [`Effect::Refused`].
    Try(Input),
    /// An input that the user didn't ask for, such as an update to a mirrored run.
    Background(Input),
    Key(Shortcut),
    /// Closes the topmost popup, sheet, or notice. The event has to say whether a sheet is visible,
    /// because that depends on the CSS.
    Escape {
        has_sheet: bool,
    },
    Guide(GuideRequest),
    /// Shows what caused a part of this node's state.
    Why(NodeId, Question),
    /// Toggles a short explanation of the caption. If the caption doesn't have one, this acts like
    /// [`Event::Why`].
    ShortWhy(NodeId, Question),
    Demonstrate(Demonstration),
    /// Moves through the demonstration with clients that's in progress.
    Story(Move),
    /// Replaces the cluster with a new one, and then applies an input that sets it up, if any. It's
    /// a single event so that the setup can't reach the old cluster while the user is being asked.
    NewCluster(ClusterConfig, Option<Box<Input>>),
    /// Returns from a private copy to the live store, and restores the store's majority.
    RepairStore,
    Appearance(AppearanceMessage),
    Panels(PanelMessage),
    MainView(MainViewMessage),
    Timeline(TimelineMessage),
    /// Shows a notice, or removes the current one.
    Notice(Option<Notice>),
    /// The user dismissed the notice.
    Dismiss,
    /// The user agreed to go ahead in the confirmation dialog.
    Confirmed,
    Open(Box<Opening>),
    /// Opens the run or trace that's encoded in a link.
    Link(String),
    /// Saves a component's text in the browser's storage.
    Store(StorageKey, String),
    Board(BoardEvent),
    Editor(EditorEvent),
    Homework(HomeworkEvent),
    Practice(PracticeEvent),
    Student(StudentEvent),
    Slide(SlideCommand),
    /// This much real time has passed while the tab was visible.
    Tick(RealTime),
    /// There's time for another slice of [background work](super::AppState::has_work).
    Work,
    /// It's time to save the run and update peers. This arrives ten times a second, or less often
    /// in a hidden tab, and carries the milliseconds since the app was opened.
    Upkeep(f64),
    Visibility(Visibility),
    /// The deferred module has either loaded or failed to load.
    Deferred {
        is_loaded: bool,
    },
    Programs(ProgramEvent),
    Storage(StorageEvent),
    Server(ServerEvent),
    Participant(ParticipantEvent),
    Window(WindowEvent),
    Observed(ObservedEvent),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Visibility {
    #[default]
    Visible,
    /// The tab is in the background, where the browser may discard it without another event.
    Hidden,
    /// The page is being unloaded or moved to the browser's back/forward cache.
    Gone,
    /// The page was restored from the back/forward cache.
    Restored,
}

/// Implements `From` for each listed payload, so that callers don't have to wrap it in an event.
macro_rules! events_from {
    ($($variant:ident($payload:ty)),*) => {$(
        impl From<$payload> for Event {
            fn from(payload: $payload) -> Self {
                Self::$variant(payload.into())
            }
        }
    )*};
}

events_from!(
    Input(Input),
    Key(Shortcut),
    Guide(GuideRequest),
    Demonstrate(Demonstration),
    Appearance(AppearanceMessage),
    Panels(PanelMessage),
    MainView(MainViewMessage),
    Timeline(TimelineMessage),
    Notice(Notice),
    Board(BoardEvent),
    Editor(EditorEvent),
    Homework(HomeworkEvent),
    Practice(PracticeEvent),
    Student(StudentEvent),
    Slide(SlideCommand),
    Visibility(Visibility),
    Programs(ProgramEvent),
    Storage(StorageEvent),
    Server(ServerEvent),
    Participant(ParticipantEvent),
    Window(WindowEvent),
    Observed(ObservedEvent)
);

impl Event {
    /// Converts an event so that it can be handled later. By then, a form is no longer waiting for
    /// the result of its input, so any error has to appear in a notice.
    pub(crate) fn postponed(self) -> Self {
        match self {
            Self::Try(input) => Self::Input(input),
            event => event,
        }
    }

    /// Whether this is an input with which the user acts on the cluster.
    pub(super) fn is_action(&self) -> bool {
        matches!(self, Self::Input(input) | Self::Try(input) if is_action(input))
    }

    /// Whether this event always needs a render. The other events arrive too often for that, so
    /// their handlers request a render when they need one.
    pub(super) fn always_needs_render(&self) -> bool {
        use Event::{Background, Deferred, Start, Storage, Tick, Upkeep, Visibility, Work};
        use Event::{Observed, Participant, Server, Window};

        let is_from_runtime = matches!(self, Start | Tick(_) | Work | Upkeep(_) | Visibility(_));
        let is_from_peer = matches!(self, Server(_) | Participant(_) | Window(_) | Observed(_));
        let is_about_storage = matches!(
            self,
            Storage(_)
                | Self::Store(..)
                | Self::Student(StudentEvent::Update(_) | StudentEvent::StorageChanged)
        );
        let is_background = matches!(self, Background(_) | Deferred { .. });
        !(is_from_runtime || is_from_peer || is_about_storage || is_background)
    }
}

pub(crate) enum Effect {
    /// Renders immediately. Without this effect, it can take a few frames for a change in the
    /// cluster to appear.
    Render,
    /// Tells a form why the input in its [`Event::Try`] was rejected.
    Refused(String),
    /// A different run is on screen, so the view and the event log are both out of date.
    NewRun,
    /// Focuses the element that matches this selector, once it has been rendered.
    Focus(String),
    /// The user opened the guide, so the browser's *Back* button should close it.
    EnterGuide,
    /// The guide closed. If it had the focus, the focus moves to the *Lessons* button.
    LeaveGuide,
    Popup(PopupChange),
    /// Highlights this item in every view, as if the pointer were over it.
    Highlight(Option<Highlight>),
    /// Tells the editor that the run, exercise, or file has changed.
    SyncEditor,
    NextTheme,
    /// Writes a value to the browser's storage, or removes it.
    Store(StorageKey, Option<String>),
    /// Removes a trace from the URL, so that reloading doesn't bring it back.
    UnlinkTrace,
    /// Replaces the URL's query, without loading anything.
    ReplaceQuery(String),
    /// The slide has opened its content, and can take [`SlideCommand`]s.
    SlideReady,

    /// Loads the deferred module. A failed download is only retried if `is_awaited` is true, which
    /// means that an event is waiting for it.
    LoadDeferred {
        is_awaited: bool,
    },
    /// Loads the JavaScript engine. The runtime sends a [`ProgramEvent::Engine`] when loading
    /// starts and another when it ends.
    LoadEngine,
    /// Fetches the Go modules that the current branch needs, and then those for the other branches.
    FetchModules {
        needed: Vec<Digest>,
        for_all_branches: Vec<Digest>,
    },
    /// Searches for a counterexample that exposes this weakness in a program.
    Search(Program, &'static Weakness),

    /// Opens the database and looks up this run. The runtime responds with [`StorageEvent::Opened`]
    /// and [`StorageEvent::Found`].
    OpenStorage(Option<TabRun>),
    /// Writes a run to the database. The runtime responds with [`StorageEvent::Written`].
    Save(Rc<StoredRun>),
    /// Deletes idle runs and the oldest runs, except for the one with this ID.
    PruneSavedRuns(String),
    /// Deletes the saved runs with these lineages.
    DeleteSavedRuns(Vec<String>),
    /// Replaces the backup, which is moved into the database the next time the app starts.
    Backup(Vec<Rc<StoredRun>>),

    /// Connects to the server, or to the window that this one follows. The runtime responds with
    /// [`ServerEvent`]s or [`ParticipantEvent`]s.
    Connect,
    Disconnect,
    ToServer(FromPage),
    /// Sends the host's view to its followers if it has changed or if they don't have it yet.
    ShareFocus {
        with: Followers,
        is_first: bool,
    },
    /// The server chose this tab to run or display its live cluster.
    Joined,
    /// This tab lost the server while running its cluster, so a new tab should resume the run.
    NoteLostTab,
    /// Sends a command to the real cluster.
    ToCluster(ServerCommand),
    ToHost(FromParticipant),
    /// Listens on the broadcast channel with this ID. The runtime responds with
    /// [`WindowEvent::Heartbeat`]s.
    ListenToWindows(String),
    OpenWindow(String),
    ToWindows(ToParticipant),
    /// Sends a message from this second window to the tab that opened it.
    ToOpener(FromWindow),

    /// Finds the walkthrough that this tab was in before a reload. Without a position, it finds the
    /// one in the URL.
    FindWalkthrough(Option<GuidePosition>),
    /// A lesson is starting, so any other walkthrough has to be removed from the URL. This is
    /// `None` if what's starting isn't a lesson, such as a recording.
    BeginsLesson(Option<Lesson>),
    SaveWalkthrough(Rc<Walkthrough>),
    /// Puts the walkthrough with this text in the URL.
    LinkWalkthrough(String),
}

impl Effect {
    /// Whether this reads or changes what the browser has stored, apart from saved runs.
    pub(super) fn uses_storage(&self) -> bool {
        matches!(self, Self::Store(..) | Self::SaveWalkthrough(_))
    }
}
