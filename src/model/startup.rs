//! What a page starts from: its address, its server, and what the tab and the browser remember.

use kvorum_determinism::rng::Rng;
use kvorum_playground::director::seed_with_one_candidate;
use kvorum_playground::{Input, Playground, Speed};
use kvorum_render::format::address::{StartOptions, parameter};
use kvorum_sim::cluster::Action;

use crate::features::course::homework::state::HomeworkState;
use crate::model::editor::Editor;
use crate::model::guide::activity::{Activity, Upcoming};
use crate::model::layout::appearance::Appearance;
use crate::model::layout::screen::{Mode, Screen};
use crate::model::run::origin::Origin;
use crate::model::run::saving::{Saving, TabRun};
use crate::model::{AppState, RunStamp};

/// The values that the page keeps in the browser's storage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum StorageKey {
    /// The saved run that belongs to this tab.
    Run,
    /// The last such run that was the user's own, under a plain address.
    OwnRun,
    /// Present while a run of the course replaces the user's own.
    Away,
    /// The link that this tab has opened last.
    Link,
    /// The actions that no saved run contains.
    Unsaved,
    /// This tab's position in a lesson, a challenge or a recording.
    Guide,
    /// The student's results in this tab's latest lesson.
    Quiz,
    /// This tab's position in the plan of a lecture.
    Plan,
    TabMode,
    /// The view in the middle, the tab beside it, and the inspected node.
    View,
    /// The run that the page offers to go back to.
    Previous,
    /// A participant's random id, client number, last answer and private copy of the cluster.
    Participant,
    Client,
    Answer,
    Copy,
    /// The id of the channel to this tab's second window.
    Windows,
    /// The blackboard: whether it is open and each answer hidden, then its text.
    Board,
    /// The board that was put on the stage last.
    StagedBoard,
    /// The key and the value in the request bar, a line each.
    Typed,
    /// Present once the host has closed the invitation to the class.
    Invited,
    /// The practice set that this tab is working on.
    Practice,
    Mode,
    /// The user's name in a class and on homework.
    Name,
    /// The exercise of *Build it* that was worked on last.
    Exercise,
    /// The link of the assignment that was opened last.
    Assignment,
    /// Present while the user keeps the log table hidden.
    HidesLogTable,
    /// The results of practice problems.
    PracticeProgress,
}

impl StorageKey {
    /// Each key with its name in the storage, in the order of the variants.
    pub(crate) const ALL: [(Self, &str); 27] = [
        (Self::Run, "kvorum-run"),
        (Self::OwnRun, "kvorum-own-run"),
        (Self::Away, "kvorum-away"),
        (Self::Link, "kvorum-link"),
        (Self::Unsaved, "kvorum-unsaved"),
        (Self::Guide, "kvorum-guide"),
        (Self::Quiz, "kvorum-quiz"),
        (Self::Plan, "kvorum-plan"),
        (Self::TabMode, "kvorum-mode-of-tab"),
        (Self::View, "kvorum-view"),
        (Self::Previous, "kvorum-previous"),
        (Self::Participant, "kvorum-participant"),
        (Self::Client, "kvorum-client"),
        (Self::Answer, "kvorum-answered"),
        (Self::Copy, "kvorum-copy"),
        (Self::Windows, "kvorum-windows"),
        (Self::Board, "kvorum-board"),
        (Self::StagedBoard, "kvorum-staged-board"),
        (Self::Typed, "kvorum-typed"),
        (Self::Invited, "kvorum-invited"),
        (Self::Practice, "kvorum-practice"),
        (Self::Mode, "kvorum-mode"),
        (Self::Name, "kvorum-name"),
        (Self::Exercise, "kvorum-stage"),
        (Self::Assignment, "kvorum-assignment"),
        (Self::HidesLogTable, "kvorum-hides-logs"),
        (Self::PracticeProgress, "kvorum-practice-progress"),
    ];

    pub(crate) const fn name(self) -> &'static str {
        Self::ALL[self as usize].1
    }

    /// Whether the value is in session storage, which belongs to one tab, and not in local storage.
    pub(crate) fn is_of_tab(self) -> bool {
        match self {
            Self::Run
            | Self::OwnRun
            | Self::Away
            | Self::Link
            | Self::Unsaved
            | Self::Guide
            | Self::Quiz
            | Self::Plan
            | Self::TabMode
            | Self::View
            | Self::Previous
            | Self::Participant
            | Self::Client
            | Self::Answer
            | Self::Copy
            | Self::Windows
            | Self::Board
            | Self::StagedBoard
            | Self::Typed
            | Self::Invited
            | Self::Practice => true,
            Self::Mode
            | Self::Name
            | Self::Exercise
            | Self::Assignment
            | Self::HidesLogTable
            | Self::PracticeProgress => false,
        }
    }
}

/// The server or class that shares the page's cluster, if any.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Role {
    /// Nobody: the page comes from a static host.
    #[default]
    Alone,
    /// The page offers to play the hub's live run.
    Host {
        /// Proves that the page leads the class; empty where there is no class.
        token: String,
        /// Whether the page led the class before a reload.
        is_back: bool,
        /// Whether the page was served before its hub was ready.
        is_early: bool,
    },
    /// The page mirrors the host of a class, or the window with this id.
    Participant { window: Option<String> },
    /// The page shows the hub's real cluster.
    Observer,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct StartupContext {
    /// The query of the address, with its `?`.
    pub(crate) query: String,
    /// The link to a run or a trace in the address.
    pub(crate) link: Option<String>,
    /// Whether the address asks for more than any new cluster.
    pub(crate) asks_for_content: bool,
    /// Whether the page was opened by a reload, *Back* or *Forward*.
    pub(crate) is_reload: bool,
    pub(crate) is_first: bool,
    pub(crate) role: Role,
    /// Whether runs are saved in the browser, and links in the address are opened.
    pub(crate) saves_runs: bool,
    pub(crate) has_deferred: bool,
    pub(crate) preferred_speed: Speed,
    /// The stored values, in the order of [`StorageKey::ALL`].
    pub(crate) stored: [Option<String>; StorageKey::ALL.len()],
    pub(crate) random: u64,
    pub(crate) now_ms: f64,
}

impl StartupContext {
    pub(crate) fn stored(&self, key: StorageKey) -> Option<&str> {
        self.stored[key as usize].as_deref()
    }

    pub(super) fn leads_class(&self) -> bool {
        matches!(&self.role, Role::Host { token, .. } if !token.is_empty())
    }

    pub(crate) fn parameter(&self, name: &str) -> Option<String> {
        parameter(&self.query, name)
    }

    /// The cluster that the address asks for; without a seed, it gets one near `seed`.
    pub(super) fn start_options(&self, seed: u64) -> StartOptions {
        let nodes = StartOptions::asked_for(&self.query, || seed).nodes;
        StartOptions::asked_for(&self.query, || seed_with_one_candidate(nodes, seed))
    }

    /// Whether the page starts by only showing a new cluster, which does not need the deferred
    /// module.
    pub(crate) fn is_plain(&self) -> bool {
        let Screen { mode, projector, .. } = Appearance::of(self).screen;
        self.role == Role::Alone
            && !self.asks_for_content
            && self.tab_run().is_none()
            && self.stored(StorageKey::Board).is_none()
            && self.stored(StorageKey::Practice).is_none()
            && mode == Mode::Watch
            && !projector
    }

    /// The run that this tab has saved under the same query.
    pub(crate) fn tab_run(&self) -> Option<TabRun> {
        let key = if self.returns_home() { StorageKey::OwnRun } else { StorageKey::Run };
        TabRun::parse(self.stored(key)?, &self.query)
    }
}

impl AppState {
    /// A page that shows a new cluster. Its first event must be
    /// [`Event::Start`](super::Event::Start).
    pub(crate) fn new(visit: StartupContext) -> Self {
        let start = visit.start_options(visit.random % 1_000_000);
        let mut playground = Playground::new(start.nodes, start.seed);
        let mut inputs = vec![Input::Speed(start.speed.unwrap_or(visit.preferred_speed))];
        if visit.parameter("raft").as_deref() == Some("paper") {
            inputs.push(Input::Together(Action::choose_raft(true)));
        }
        if start.paused {
            inputs.push(Input::Pause);
        }

        for input in inputs {
            // A new cluster refuses none of these.
            let _ = playground.apply(input);
        }
        let appearance = Appearance::of(&visit);
        let saving = Saving::of(&visit, &appearance.screen);
        let offers_tour = saving.is_on() && visit.is_first && !visit.asks_for_content;
        Self {
            settled: RunStamp { run: playground.run_id(), revision: 0, remark: 0 },
            playground,
            origin: Origin::Own,
            activity: Activity::Free { offers_tour },
            upcoming: Upcoming::default(),
            plan: None,
            previous: None,
            appearance,
            panels: Default::default(),
            main_view: Default::default(),
            timeline: Default::default(),
            blackboard: Default::default(),
            loaded_board: None,
            editor: Editor::of(&visit),
            homework: HomeworkState::new(visit.stored(StorageKey::Assignment)),
            practice: Default::default(),
            notice: None,
            waiting: Vec::new(),
            unconfirmed: None,
            has_deferred: visit.has_deferred,
            programs: Default::default(),
            saving,
            hub: Default::default(),
            participant: None,
            windows: Default::default(),
            rng: Rng::new(visit.random, 0),
            now_ms: visit.now_ms,
            effects: Vec::new(),
            visit,
        }
    }

    /// Opens the link in the address, or else this tab's run from before the reload, and resumes
    /// its lesson.
    pub(super) fn start(&mut self) {
        if self.visit.returns_home() {
            self.return_home();
        }
        let visit = &self.visit;
        let is_back = visit.is_reload && visit.stored(StorageKey::Link) == visit.link.as_deref();
        let link = visit.link.clone().filter(|_| !is_back || !self.saving.is_on());
        let saved = visit.tab_run().filter(|_| link.is_none() && self.saving.is_on());
        let has_saved = saved.is_some();
        if !visit.is_reload && visit.role != Role::Observer {
            self.store(StorageKey::TabMode, None);
        }
        if !self.visit.is_reload {
            self.store(StorageKey::Typed, None);
            self.store(StorageKey::Plan, None);
        }
        if has_saved && self.visit.is_reload {
            self.recall_view();
        }
        if !has_saved {
            self.set_away(false);
        }
        self.begin_loading(saved);
        if self.has_deferred {
            self.start_with_deferred(link, has_saved);
        }
        self.recall_unsaved();
    }

    /// Whatever is more than a new cluster to watch starts with the deferred module.
    #[inline(never)]
    fn start_with_deferred(&mut self, link: Option<String>, has_saved: bool) {
        if self.visit.role == Role::Observer {
            self.observe_live();
        } else if matches!(self.visit.role, Role::Participant { .. }) {
            self.join_class();
        } else if has_saved && self.visit.is_reload {
            self.recall_way_back();
        } else if let Some(link) = link
            && self.opens_links()
        {
            self.open_link(link);
        }
        self.start_blackboard();
        self.resume_plan();
        let resumes = self.start_guide(has_saved);
        self.join_hub(resumes);
        self.resume_windows();
        self.start_practice();
    }

    /// A page that follows a class or a real cluster opens no runs.
    pub(super) fn opens_links(&self) -> bool {
        self.visit.saves_runs && matches!(self.visit.role, Role::Alone | Role::Host { .. })
    }
}
