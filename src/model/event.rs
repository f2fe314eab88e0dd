//! The inputs and outputs of `AppState::update`.
//!
//! An [`Event`] reports something that the user or the browser did, and an [`Effect`] asks the
//! runtime to do something in response.

use std::rc::Rc;

use kvorum_course::{Lesson, Talk, Weakness};
use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::RealTime;
use kvorum_hub_protocol::{FromParticipant, PageMessage, ToParticipant};
use kvorum_playground::director::Demonstration;
use kvorum_playground::{Input, Program};
use kvorum_practice::{ProblemSet, Response};
use kvorum_raft::NodeId;
use kvorum_script::Question;
use kvorum_trace::HubCommand;

use crate::features::blackboard::state::BoardEvent;
use crate::features::class::state::WindowEvent;
use crate::features::course::homework::state::HomeworkEvent;
use crate::features::practice::state::PracticeEvent;
use crate::features::timeline::state::TimelineMessage;
use crate::model::class::Followers;
use crate::model::class::participant::ParticipantEvent;
use crate::model::editor::EditorEvent;
use crate::model::guide::activity::GuidePosition;
use crate::model::guide::request::GuideRequest;
use crate::model::hub::HubEvent;
use crate::model::keys::Shortcut;
use crate::model::layout::appearance::AppearanceMessage;
use crate::model::layout::main_view::{Highlight, MainViewMessage, PopupChange};
use crate::model::layout::panels::PanelMessage;
use crate::model::notice::Notice;
use crate::model::run::observed::ObservedEvent;
use crate::model::run::origin::Opening;
use crate::model::run::programs::ProgramEvent;
use crate::model::run::saving::{StorageEvent, StoredRun, TabRun};
use crate::model::startup::StorageKey;

pub(crate) enum Event {
    /// The first event: opens what the address or the tab asks for.
    Start,
    /// An input of the user. A refusal becomes a notice.
    Input(Input),
    /// An input of the user from a form, which shows a refusal itself: see [`Effect::Refused`].
    Try(Input),
    /// An input that the user has not asked for, such as an update of a mirror.
    Background(Input),
    Key(Shortcut),
    /// Closes the topmost popup, sheet or notice. Only the styles know whether a sheet is shown.
    Escape {
        has_sheet: bool,
    },
    Guide(GuideRequest),
    /// Shows what led to a part of this node's state.
    Why(NodeId, Question),
    /// Explains the caption in a few sentences, or closes them. If it has none, this is
    /// [`Event::Why`].
    ShortWhy(NodeId, Question),
    Demonstrate(Demonstration),
    /// Returns from a copy to the live store and gives the store its majority back.
    RepairStore,
    Appearance(AppearanceMessage),
    Panels(PanelMessage),
    MainView(MainViewMessage),
    Timeline(TimelineMessage),
    /// Shows a notice, or takes the last one away.
    Notice(Option<Notice>),
    /// The user has read the notice.
    Dismiss,
    /// The user agrees to take acknowledged writes back.
    Confirmed,
    Open(Box<Opening>),
    /// Opens the run or the trace in a link.
    Link(String),
    /// Keeps a component's text in the browser's storage.
    Store(StorageKey, String),
    Board(BoardEvent),
    Editor(EditorEvent),
    Homework(HomeworkEvent),
    Practice(PracticeEvent),
    /// This much real time has passed on a visible page.
    Tick(RealTime),
    /// There is time for another piece of [work](super::Page::has_work).
    Work,
    /// Time to save the run and to inform peers. Comes ten times a second, and less often to a
    /// hidden page, with the milliseconds since the page was opened.
    Upkeep(f64),
    Visibility(Visibility),
    /// The deferred module has loaded, or has failed to.
    Deferred {
        is_loaded: bool,
    },
    Programs(ProgramEvent),
    Storage(StorageEvent),
    Hub(HubEvent),
    Participant(ParticipantEvent),
    Window(WindowEvent),
    Observed(ObservedEvent),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Visibility {
    #[default]
    Visible,
    /// The browser may end a hidden page without another event.
    Hidden,
    /// The page is unloaded, or is put into the browser's cache for *Back*.
    Gone,
    /// The page has come back from that cache.
    Restored,
}

macro_rules! events_from {
    ($($variant:ident($content:ty)),*) => {$(
        impl From<$content> for Event {
            fn from(content: $content) -> Self {
                Self::$variant(content.into())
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
    Visibility(Visibility),
    Programs(ProgramEvent),
    Storage(StorageEvent),
    Hub(HubEvent),
    Participant(ParticipantEvent),
    Window(WindowEvent),
    Observed(ObservedEvent)
);

impl Event {
    /// The event to handle later in place of this one. A form then no longer waits for an answer,
    /// so a notice shows a refusal.
    pub(crate) fn postponed(self) -> Self {
        match self {
            Self::Try(input) => Self::Input(input),
            event => event,
        }
    }

    /// Whether the event always changes what is shown. The others come too often, and ask for a
    /// render themselves.
    pub(super) fn is_visible(&self) -> bool {
        use Event::{Background, Deferred, Start, Storage, Tick, Upkeep, Visibility, Work};
        use Event::{Hub, Observed, Participant, Window};
        let is_of_time = matches!(self, Start | Tick(_) | Work | Upkeep(_) | Visibility(_));
        let is_of_peer = matches!(self, Hub(_) | Participant(_) | Window(_) | Observed(_));
        let is_of_storage = matches!(self, Storage(_) | Self::Store(..));
        let is_background = matches!(self, Background(_) | Deferred { .. });
        !(is_of_time || is_of_peer || is_of_storage || is_background)
    }
}

pub(crate) enum Effect {
    /// Renders now. Without this effect, the frame loop notices a change of the cluster within a
    /// few frames.
    Render,
    /// Why the input of an [`Event::Try`] was refused.
    Refused(String),
    /// Another run is shown, so what was said about the last one no longer holds.
    NewRun,
    /// Focuses the element with this selector, once it is rendered.
    Focus(String),
    /// The user has opened the guide, which the browser's *Back* should close.
    EnterGuide,
    /// The guide has closed: if it had the focus, the button *Lessons* gets it.
    LeaveGuide,
    Popup(PopupChange),
    /// Marks this item in all views, as if the pointer were over it.
    Point(Option<Highlight>),
    /// The editor has to follow the run, or another exercise or file.
    SyncEditor,
    NextTheme,
    /// Writes or removes a value of the browser's storage.
    Store(StorageKey, Option<String>),
    /// Removes a trace from the address, so that a reload does not bring it back.
    UnlinkTrace,

    /// Loads the deferred module. After a failure, only an event that waits for it tries again.
    LoadDeferred {
        is_awaited: bool,
    },
    /// Loads the JavaScript engine. Answered by [`ProgramEvent::Engine`]: at once, and at the end.
    LoadEngine,
    /// Fetches the Go modules that the run needs, and then those of its other branches.
    FetchModules {
        needed: Vec<Digest>,
        of_branches: Vec<Digest>,
    },
    /// Searches for a counterexample to this weakness of a program.
    Search(Program, &'static Weakness),

    /// Opens the database, and looks this run up. Answered by [`StorageEvent::Opened`] and
    /// [`StorageEvent::Found`].
    OpenStorage(Option<TabRun>),
    /// Answered by [`StorageEvent::Written`].
    Save(Rc<StoredRun>),
    /// Deletes the idle and the oldest runs, but not the one with this id.
    Tidy(String),
    /// Replaces the backup, which the next start moves into the database.
    Backup(Vec<Rc<StoredRun>>),

    /// Reconnects to the hub, or to the page that this one follows. Answered by [`HubEvent`]s or
    /// [`ParticipantEvent`]s.
    Connect,
    Disconnect,
    ToHub(PageMessage),
    /// Sends the host's view to its followers, if it has changed or they have none yet.
    ShareFocus {
        with: Followers,
        is_first: bool,
    },
    /// The hub has made this page the player of the live run.
    Joined,
    /// The player has lost its hub, so a new tab should continue with its run.
    NoteLostTab,
    /// A command for the real cluster.
    ToCluster(HubCommand),
    ToHost(FromParticipant),
    /// Listens on the broadcast channel with this id. Answered by [`WindowEvent::Heartbeat`]s.
    ListenToWindows(String),
    OpenWindow(String),
    ToWindows(ToParticipant),

    /// Finds the talk that this tab was in before the reload or, without a position, the one in the
    /// address.
    FindTalk(Option<GuidePosition>),
    /// A lesson begins; `None` for a recording. Removes any other talk from the address.
    BeginsLesson(Option<Lesson>),
    KeepTalk(Rc<Talk>),
    /// Puts the talk with this text into the address.
    LinkTalk(String),
    /// Saves the response to the problem at this position of an assigned set.
    SavePracticeResponse(ProblemSet, usize, Response),
}
