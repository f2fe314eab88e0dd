//! Builds the initial state from the URL, the kind of server, and the values in browser storage.

use std::rc::Rc;

use kvorum_course::Records;
use kvorum_determinism::rng::Rng;
use kvorum_playground::director::seed_with_one_candidate;
use kvorum_playground::{Input, Playground, Speed};
use kvorum_render::format::address::{StartOptions, parameter};
use kvorum_sim::cluster::Action;

use crate::model::features::editor::Editor;
use crate::model::features::homework::state::HomeworkState;
use crate::model::features::slide::Slide;
use crate::model::guide::activity::{Activity, Upcoming};
use crate::model::layout::appearance::Appearance;
use crate::model::layout::screen::{Mode, Screen};
use crate::model::run::origin::Origin;
use crate::model::run::saving::{Saving, TabRun};
use crate::model::{AppState, MAX_RANDOM_SEED, RunStamp};

/// The query parameters that choose what the app starts with.
const CONTENT_PARAMETERS: [&str; 9] =
    ["seed", "paused", "embed", "lesson", "challenge", "stage", "logs", "raft", "practice"];

/// Whether a query asks for something specific, such as a seed or a lesson.
pub(crate) fn has_content_parameter(query: &str) -> bool {
    CONTENT_PARAMETERS.iter().any(|name| parameter(query, name).is_some())
}

/// The keys of the values that the app keeps in the browser's storage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum StorageKey {
    /// The saved run that belongs to this tab.
    Run,
    /// The user's own latest run, which a URL that doesn't ask for specific content returns to.
    OwnRun,
    /// Present while a lesson's or challenge's run has replaced the user's own.
    Away,
    /// The link that this tab opened most recently.
    Link,
    /// The actions that aren't in any saved run yet.
    Unsaved,
    /// This tab's position in a lesson, challenge, or recording.
    Guide,
    /// The student's results in this tab's latest lesson.
    Quiz,
    /// This tab's position in a lecture plan.
    Plan,
    /// This tab's place in a demonstration with clients.
    Demonstration,
    /// This tab's mode.
    TabMode,
    /// The main view, the tab beside it, the inspected node, and whether projector mode is on.
    View,
    /// The run that the user can go back to.
    Previous,
    /// A participant's random ID. The browser's tabs share it, so that they get one vote in all.
    Participant,
    /// A participant's client number.
    Client,
    /// A participant's latest answer to a question.
    Answer,
    /// A participant's private copy of the cluster.
    Copy,
    /// The ID of the channel to this tab's second window.
    Windows,
    /// The blackboard's text, whether it's open, and which answers are hidden.
    Board,
    /// The board that was most recently loaded into a cluster.
    LoadedBoard,
    /// The key and value in the request bar, on separate lines.
    Typed,
    /// Present once the host has closed the invitation to the class.
    Invited,
    /// The practice set that this tab is working on.
    Practice,
    /// The ID of the record of this tab's student.
    Student,
    /// Present while the open challenge shows its own solution.
    ShownSolution,
    /// The mode for new tabs.
    Mode,
    /// The user's name in a class.
    Name,
    /// The *Build it* exercise that the user worked on most recently.
    Exercise,
    /// The link to the most recently opened assignment.
    Assignment,
    /// Present while the user keeps the log table hidden.
    HidesLogTable,
}

impl StorageKey {
    /// Every key and its name in storage. The order must match the variants, which are used as
    /// indexes.
    pub(crate) const ALL: [(Self, &str); 29] = [
        (Self::Run, "kvorum-run"),
        (Self::OwnRun, "kvorum-own-run"),
        (Self::Away, "kvorum-away"),
        (Self::Link, "kvorum-link"),
        (Self::Unsaved, "kvorum-unsaved"),
        (Self::Guide, "kvorum-guide"),
        (Self::Quiz, "kvorum-quiz"),
        (Self::Plan, "kvorum-plan"),
        (Self::Demonstration, "kvorum-demonstration"),
        (Self::TabMode, "kvorum-mode-of-tab"),
        (Self::View, "kvorum-view"),
        (Self::Previous, "kvorum-previous"),
        (Self::Participant, "kvorum-participant"),
        (Self::Client, "kvorum-client"),
        (Self::Answer, "kvorum-answered"),
        (Self::Copy, "kvorum-copy"),
        (Self::Windows, "kvorum-windows"),
        (Self::Board, "kvorum-board"),
        (Self::LoadedBoard, "kvorum-staged-board"),
        (Self::Typed, "kvorum-typed"),
        (Self::Invited, "kvorum-invited"),
        (Self::Practice, "kvorum-practice"),
        (Self::Student, "kvorum-student"),
        (Self::ShownSolution, "kvorum-shown-solution"),
        (Self::Mode, "kvorum-mode"),
        (Self::Name, "kvorum-name"),
        (Self::Exercise, "kvorum-stage"),
        (Self::Assignment, "kvorum-assignment"),
        (Self::HidesLogTable, "kvorum-hides-logs"),
    ];

    pub(crate) const fn name(self) -> &'static str {
        Self::ALL[self as usize].1
    }

    /// Whether the value belongs to a single tab. If so, it's kept in session storage rather than
    /// local storage.
    pub(crate) fn is_per_tab(self) -> bool {
        match self {
            Self::Run
            | Self::OwnRun
            | Self::Away
            | Self::Link
            | Self::Unsaved
            | Self::Guide
            | Self::Quiz
            | Self::Plan
            | Self::Demonstration
            | Self::TabMode
            | Self::View
            | Self::Previous
            | Self::Client
            | Self::Copy
            | Self::Windows
            | Self::Board
            | Self::LoadedBoard
            | Self::Typed
            | Self::Invited
            | Self::Practice
            | Self::Student
            | Self::ShownSolution => true,
            Self::Participant
            | Self::Answer
            | Self::Mode
            | Self::Name
            | Self::Exercise
            | Self::Assignment
            | Self::HidesLogTable => false,
        }
    }
}

/// How this tab relates to a server or class.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Role {
    /// The app was loaded from a static host, so nobody else uses its cluster.
    #[default]
    Alone,
    /// This tab offers to run the cluster for a Kvorum server.
    Host {
        /// Proves that this tab is the class's host. It's empty if there's no class.
        token: String,
        /// Whether this tab was already the class's host before a reload.
        was_host_before_reload: bool,
        /// Whether a development server delivered the app before the Kvorum server was ready.
        is_server_starting: bool,
    },
    /// This tab mirrors the host of a class, or the window with this ID.
    Participant { window: Option<String> },
    /// This tab shows a real cluster that the server is running.
    Observer,
}

/// Everything that the model needs to know about the browser when the app starts.
#[derive(Clone, Default)]
pub(crate) struct StartupContext {
    /// The URL's query string, including the `?`.
    pub(crate) query: String,
    /// The link to a run or trace, if the URL contains one.
    pub(crate) link: Option<String>,
    /// Whether the URL contains a walkthrough.
    pub(crate) has_walkthrough: bool,
    /// Whether the URL asks for something specific, such as a seed, lesson, or shared run.
    pub(crate) asks_for_content: bool,
    /// Whether the user got here by reloading or by clicking *Back* or *Forward*.
    pub(crate) is_reload: bool,
    /// Whether this is the user's first visit.
    pub(crate) is_first_visit: bool,
    pub(crate) role: Role,
    /// Whether the app saves runs in the browser and opens links in the URL.
    pub(crate) saves_runs: bool,
    /// Whether the deferred module has already loaded.
    pub(crate) has_deferred: bool,
    pub(crate) preferred_speed: Speed,
    /// The stored values, in the order of [`StorageKey::ALL`].
    pub(crate) stored: [Option<String>; StorageKey::ALL.len()],
    /// Opens the students' records. Without it, the app keeps none.
    pub(crate) open_records: Option<Rc<dyn Fn() -> Records>>,
    /// The source of the app's random seeds and IDs.
    pub(crate) random: u64,
    pub(crate) now_ms: f64,
}

impl StartupContext {
    /// The value that was in the browser's storage when the app started.
    pub(crate) fn stored(&self, key: StorageKey) -> Option<&str> {
        self.stored[key as usize].as_deref()
    }

    /// Whether this tab is the host of a class.
    pub(super) fn is_class_host(&self) -> bool {
        matches!(&self.role, Role::Host { token, .. } if !token.is_empty())
    }

    /// The value of a query parameter in the URL.
    pub(crate) fn parameter(&self, name: &str) -> Option<String> {
        parameter(&self.query, name)
    }

    /// Whether the URL's cluster takes priority over the one that a server is running. A size alone
    /// only counts on a new visit, because after a reload the server's run is the newer one.
    pub(super) fn asks_for_cluster(&self) -> bool {
        self.asks_for_content || (self.parameter("nodes").is_some() && !self.is_reload)
    }

    /// The cluster that the URL asks for. If the URL has no seed, this picks one near
    /// `fallback_seed` whose first election has a single candidate.
    pub(super) fn start_options(&self, fallback_seed: u64) -> StartOptions {
        // Choosing the seed requires the cluster's size, so the query is parsed twice.
        let nodes = StartOptions::asked_for(&self.query, || fallback_seed).nodes;
        StartOptions::asked_for(&self.query, || seed_with_one_candidate(nodes, fallback_seed))
    }

    /// Whether the app only has to show a new cluster, which it can do without waiting for the
    /// deferred module.
    pub(crate) fn can_start_without_deferred(&self) -> bool {
        let Screen { mode, projector, .. } = Appearance::from_startup(self).screen;
        let has_default_layout = mode == Mode::Watch && !projector;
        let has_work_to_restore = self.tab_run().is_some()
            || self.stored(StorageKey::Board).is_some()
            || self.stored(StorageKey::Practice).is_some();

        self.role == Role::Alone
            && !self.asks_for_content
            && !has_work_to_restore
            && has_default_layout
    }

    /// The saved run that this tab should restore, provided that the URL's query hasn't changed.
    pub(crate) fn tab_run(&self) -> Option<TabRun> {
        let key = if self.returns_home() { StorageKey::OwnRun } else { StorageKey::Run };
        TabRun::parse(self.stored(key)?, &self.query)
    }

    /// Creates a playground with the cluster, speed, and rules that the URL asks for.
    pub(super) fn new_playground(&self) -> Playground {
        let options = self.start_options(self.random % (MAX_RANDOM_SEED + 1));

        let mut inputs = vec![Input::Speed(options.speed.unwrap_or(self.preferred_speed))];
        if self.parameter("raft").as_deref() == Some("paper") {
            inputs.push(Input::Together(Action::choose_raft(true)));
        }
        if options.paused {
            inputs.push(Input::Pause);
        }

        let mut playground = Playground::new(options.nodes, options.seed);
        for input in inputs {
            // A new cluster never rejects any of these inputs.
            let _ = playground.apply(input);
        }
        playground
    }
}

impl AppState {
    /// Creates the state for an app that shows a new cluster. The first event must be
    /// [`Event::Start`](super::Event::Start).
    pub(crate) fn new(mut startup: StartupContext) -> Self {
        let screen = Screen::from_query(&startup.query);
        // The page around an embed chooses what it shows, so it must never reach a live store.
        if screen.embed.is_some() {
            startup.role = Role::Alone;
        }
        // A slide looks the same for everyone, every time.
        let mut slide = None;
        if screen.is_slide() {
            startup.stored = StartupContext::default().stored;
            startup.open_records = None;
            startup.preferred_speed = Speed::Automatic;
            slide = Some(Box::new(Slide::from_query(&startup.query)));
        }

        let playground = startup.new_playground();
        let appearance = Appearance::from_startup(&startup);
        let saving = Saving::new(&startup, &appearance.screen);
        let offers_tour =
            saving.is_enabled() && startup.is_first_visit && !startup.asks_for_content;

        Self {
            last_stamp: RunStamp { run: playground.run_id(), revision: 0, remark_number: 0 },
            playground,
            origin: Origin::Own,
            activity: Activity::Free { offers_tour },
            upcoming: Upcoming::default(),
            plan: None,
            plan_end: None,
            previous: None,
            interrupted_story: None,
            appearance,
            panels: Default::default(),
            main_view: Default::default(),
            timeline: Default::default(),
            blackboard: Default::default(),
            loaded_board: None,
            editor: Editor::new(&startup),
            homework: HomeworkState::new(startup.stored(StorageKey::Assignment)),
            practice: Default::default(),
            student: Default::default(),
            notice: None,
            pending_events: Vec::new(),
            unconfirmed_event: None,
            has_deferred: startup.has_deferred,
            programs: Default::default(),
            saving,
            server: Default::default(),
            participant: None,
            second_window: Default::default(),
            slide,
            rng: Rng::new(startup.random, 0),
            now_ms: startup.now_ms,
            effects: Vec::new(),
            startup,
        }
    }

    /// Opens the link in the URL. If there isn't one, restores this tab's saved run and resumes its
    /// lesson.
    pub(super) fn start(&mut self) {
        if self.startup.returns_home() {
            self.return_home();
        }

        let link = self.link_to_open();
        if self.is_following_new_link(link.is_some()) {
            self.forget_guide_position();
        }

        let saved_run =
            if link.is_none() && self.saving.is_enabled() { self.startup.tab_run() } else { None };
        let has_saved_run = saved_run.is_some();

        if !self.startup.is_reload {
            self.clear_reload_state();
        } else if has_saved_run {
            self.restore_view();
        }
        if !has_saved_run {
            self.set_away(false);
        }

        self.begin_loading(saved_run);
        if self.has_deferred {
            self.start_with_deferred(link, has_saved_run);
        }
        self.recover_unsaved_actions();

        if let Some(slide) = &mut self.slide {
            slide.has_read_url = true;
        }
    }

    /// The link in the URL, unless this tab opened and saved it before a reload. In that case, the
    /// saved run is better, because it includes what the user has done since.
    fn link_to_open(&self) -> Option<String> {
        let startup = &self.startup;
        let was_already_opened =
            startup.is_reload && startup.stored(StorageKey::Link) == startup.link.as_deref();
        if was_already_opened && self.saving.is_enabled() { None } else { startup.link.clone() }
    }

    /// Whether the URL's fragment has something to open in place of the lesson that this tab was
    /// in. The stored position can't tell, because it records only the query.
    fn is_following_new_link(&self, opens_run: bool) -> bool {
        if self.startup.is_reload {
            // A tab that doesn't save its runs has to open its link again after every reload.
            return opens_run && self.saving.is_enabled();
        }
        opens_run || self.startup.has_walkthrough
    }

    /// Removes the stored values that should survive a reload but not a new visit.
    fn clear_reload_state(&mut self) {
        // A tab that shows a real cluster keeps its mode on every visit.
        if self.startup.role != Role::Observer {
            self.store(StorageKey::TabMode, None);
        }
        self.store(StorageKey::Typed, None);
        self.store(StorageKey::Plan, None);
    }

    /// Does the part of startup that needs the deferred module, which is everything beyond showing
    /// a new cluster.
    #[inline(never)]
    fn start_with_deferred(&mut self, link: Option<String>, has_saved_run: bool) {
        if self.startup.role == Role::Observer {
            self.observe_live();
        } else if matches!(self.startup.role, Role::Participant { .. }) {
            self.join_class();
        } else if has_saved_run && self.startup.is_reload {
            self.load_previous_run();
        } else if let Some(link) = link
            && self.opens_links()
        {
            self.open_link(link);
        }

        self.start_blackboard();
        self.resume_plan();
        if has_saved_run {
            self.interrupted_story = self.startup.stored(StorageKey::Demonstration).map(Into::into);
        }
        let resumes_lesson = self.start_or_resume_guide(has_saved_run);
        self.connect_to_server(resumes_lesson);
        self.resume_windows();
        self.start_practice();
    }

    /// Whether this tab can open links to runs. It can't while it follows a class or a real
    /// cluster.
    pub(super) fn opens_links(&self) -> bool {
        self.startup.saves_runs && matches!(self.startup.role, Role::Alone | Role::Host { .. })
    }
}
