//! The app's state and the function that updates it.
//!
//! Start reading at [`AppState::update`]. It takes an [`Event`] from the user or the browser and
//! returns a list of [`Effect`]s for the runtime to carry out. This module never accesses the
//! browser or a clock, so the native tests in `src/tests/model` can run it through thousands of
//! event sequences.
//!
//! Components manage their own local state, such as the text in a field, whether a menu is open, or
//! the progress of an export. The `AppState` saves its state through effects, but some data is written
//! to storage directly. This applies to course progress and walkthroughs (see
//! `src/ui/stored_value.rs`), as well as drafts, exercises, keys, and settings.
//!
//! Mutually exclusive states are represented by four enums:
//!
//! | Enum | Defined in | What it tracks |
//! |---|---|---|
//! | `Origin` | `origin.rs` | Where the run on screen came from |
//! | `Activity` | `activity.rs` | What the user is doing with that run |
//! | `Connection` | `class/` | Whether a participant is still following the class |
//! | `Player` | `hub/` | Who is running the server's cluster |
//!
//! Starting a new run resets the first two to `Origin::Own` and `Activity::Free`. `Player` is
//! separate from `Origin` because a tab can display a trace while it continues to run the server's
//! cluster.

pub(crate) mod class;
pub(crate) mod editor;
pub(crate) mod event;
pub(crate) mod explore;
pub(crate) mod guide;
pub(crate) mod hosts;
pub(crate) mod hub;
mod idle;
pub(crate) mod keys;
pub(crate) mod layout;
pub(crate) mod link_scope;
pub(crate) mod notice;
pub(crate) mod run;
pub(crate) mod startup;

use std::fmt::Display;

use kvorum_determinism::rng::Rng;
use kvorum_playground::view::Remark;
use kvorum_playground::{Playground, RunId, branch_to_compare};
use kvorum_render::format::sentences::sentence;

use crate::features::blackboard::state::Blackboard;
use crate::features::class::state::Windows;
use crate::features::course::homework::state::HomeworkState;
use crate::features::practice::state::{Practice, PracticeView};
use crate::features::timeline::state::Timeline;
use class::participant::Participant;
use editor::Editor;
use guide::activity::{Activity, Upcoming};
use guide::lecture::PlanPosition;
use hub::ServerSession;
use layout::appearance::Appearance;
use layout::main_view::{MainView, Note};
use layout::panels::Panels;
use notice::Notice;
use run::from_board::LoadedBoard;
use run::origin::Origin;
use run::previous::PreviousRun;
use run::programs::Programs;
use run::saving::Saving;
use startup::{StartupContext, StorageKey};

pub(crate) use event::{Effect, Event};
pub(crate) use run::programs::LoadState;

/// Only [`AppState::update`] gets it as `&mut`, so everybody else can just read its fields.
pub(crate) struct AppState {
    pub(crate) visit: StartupContext,
    pub(crate) playground: Playground,
    /// Where the shown run comes from.
    origin: Origin,
    /// What the user does with it.
    pub(crate) activity: Activity,
    upcoming: Upcoming,
    /// The part of a lecture's plan that was begun last.
    pub(crate) plan: Option<PlanPosition>,
    previous: Option<PreviousRun>,
    pub(crate) appearance: Appearance,
    pub(crate) panels: Panels,
    pub(crate) main_view: MainView,
    pub(crate) timeline: Timeline,
    pub(crate) blackboard: Blackboard,
    /// The board that was most recently loaded into a cluster.
    loaded_board: Option<LoadedBoard>,
    pub(crate) editor: Editor,
    pub(crate) homework: HomeworkState,
    pub(crate) practice: Practice,
    notice: Option<Notice>,
    /// The events that can't be handled yet, in their order (`waiting.rs`).
    waiting: Vec<Event>,
    /// The event that the user was last asked about (`take_back.rs`).
    unconfirmed: Option<Event>,
    /// Whether the part of the page's code that loads later is there.
    pub(crate) has_deferred: bool,
    pub(crate) programs: Programs,
    saving: Saving,
    pub(crate) hub: ServerSession,
    /// Present if the page follows another one.
    participant: Option<Participant>,
    pub(crate) windows: Windows,
    /// For new seeds and ids.
    rng: Rng,
    /// The time of the last [`Event::Upkeep`].
    now_ms: f64,
    settled: RunStamp,
    /// The effects of the event that is being handled.
    effects: Vec<Effect>,
}

/// The state of the run after an event, by which [`AppState::reconcile`] notices the next one's changes.
#[derive(Clone, Copy)]
struct RunStamp {
    run: RunId,
    revision: u64,
    /// The number of the last remark, or 0.
    remark: u64,
}

impl AppState {
    pub(crate) fn update(&mut self, event: Event) -> Vec<Effect> {
        self.handle_or_queue(event);
        self.reconcile();
        std::mem::take(&mut self.effects)
    }

    fn handle(&mut self, event: Event) {
        let event =
            if self.hub.is_served_here() { self.require_confirmation(event) } else { Some(event) };
        if let Some(event) = event {
            self.dispatch(event);
        }
    }

    fn dispatch(&mut self, event: Event) {
        if event.is_visible() {
            self.emit(Effect::Render);
        }
        if self.practice.is_open() && event.leaves_practice() {
            self.close_practice();
        }
        match event {
            Event::Start => self.start(),
            Event::Input(input) => self.apply_or_notify(input),
            Event::Try(input) => {
                if let Err(why) = self.apply_for_user(input) {
                    self.emit(Effect::Refused(why));
                }
            }
            // Nobody waits for an answer.
            Event::Background(input) => {
                let _ = self.apply(input);
            }
            Event::Key(shortcut) => self.run_shortcut(shortcut),
            Event::Escape { has_sheet } => self.close_top(has_sheet),
            Event::Guide(request) => self.on_guide_request(request),
            Event::Why(node, question) => self.explain(node, question),
            Event::ShortWhy(node, question) => self.explain_briefly(node, question),
            Event::Demonstrate(demonstration) => self.start_demonstration(demonstration),
            Event::RepairStore => self.repair_store(),
            Event::Appearance(message) => self.change_appearance(message),
            Event::Panels(message) => self.change_panels(message),
            Event::MainView(message) => self.change_main_view(message),
            Event::Timeline(message) => {
                let (now, end) = (self.shown().now(), self.shown().end());
                self.timeline.update(message, self.timeline.span(now, end), end);
            }
            Event::Notice(notice) => self.notice = notice,
            Event::Dismiss => self.dismiss(),
            Event::Confirmed => self.confirm(),
            Event::Open(opening) => self.open_run(*opening),
            Event::Link(link) => self.open_link(link),
            Event::Store(key, text) => self.store(key, Some(text)),
            Event::Board(event) => self.on_board_event(event),
            Event::Editor(event) => self.on_editor_event(event),
            Event::Homework(event) => self.on_homework_event(event),
            Event::Practice(event) => self.on_practice_event(event),
            Event::Tick(real) => self.advance(real),
            Event::Work => self.work(),
            Event::Upkeep(now_ms) => {
                self.now_ms = now_ms;
                self.save_if_due();
                self.keep_hub_informed();
                if self.participant.is_some() {
                    self.keep_following();
                } else if self.windows.is_open() {
                    self.update_windows();
                }
            }
            Event::Visibility(visibility) if self.participant.is_some() => {
                self.follow_for(visibility)
            }
            Event::Visibility(visibility) => {
                self.save_for(visibility);
                self.hand_over_for(visibility);
            }
            Event::Deferred { is_loaded } => self.on_deferred(is_loaded),
            Event::Programs(event) => self.on_program_event(event),
            Event::Storage(event) => self.on_storage_event(event),
            Event::Hub(event) => self.on_hub_event(event),
            Event::Participant(event) => self.on_participant_event(event),
            Event::Window(event) => self.on_window_event(event),
            Event::Observed(event) => self.on_observed_event(event),
        }
    }

    /// Restores what must hold between any two events, whichever part of the state the last one has
    /// changed.
    fn reconcile(&mut self) {
        let was_loading = self.is_placeholder_run();
        loop {
            self.reconcile_origin();
            if self.hub.exists() {
                self.reconcile_hub();
            }
            if !self.release_next() {
                break;
            }
        }
        let remark = self.shown().remark().map_or(0, |remark| remark.number);
        let run = self.playground.run_id();
        let revision = self.shown().revision();
        let before = self.settled;
        self.settled = RunStamp { run, revision, remark };
        if run != before.run {
            if !was_loading {
                self.panels.selected = None;
            }
            self.main_view.forget_opened();
            self.emit(Effect::NewRun);
        }
        if revision != before.revision {
            self.close_what_is_gone();
        }
        self.reconcile_activity(revision != before.revision);
        if self.activity.is_course() || run != before.run && !was_loading {
            self.set_away(self.activity.is_course());
        }
        self.follow_lesson();
        if self.shows_code() || self.editor.is_synced() {
            self.reconcile_editor();
        }
        if self.practice.view != PracticeView::Closed {
            self.reconcile_practice();
        }
        if remark != before.remark {
            self.show_remark();
        }
    }

    /// Shows the playground's remark on the user's last action in the caption. A remark that offers
    /// a branch to compare with, or that has no caption to go to, is a note over the stage.
    fn show_remark(&mut self) {
        let Some(Remark { text, .. }) = self.shown().remark().cloned() else { return };
        let compare = branch_to_compare(&self.playground);
        self.emit(Effect::Render);
        if compare.is_none() && self.appearance.has_caption() {
            self.playground.say(text);
        } else {
            self.main_view.note = Note { text, compare };
        }
    }

    fn emit(&mut self, effect: Effect) {
        let is_render = |effect: &Effect| matches!(effect, Effect::Render);
        if !is_render(&effect) || !self.effects.iter().any(is_render) {
            self.effects.push(effect);
        }
    }

    fn focus(&mut self, selector: &str) {
        self.emit(Effect::Focus(selector.into()));
    }

    fn store(&mut self, key: StorageKey, value: Option<String>) {
        self.emit(Effect::Store(key, value));
    }

    /// The last notice until the user has read it, or else the standing one of a page that
    /// terminals don't reach.
    pub(crate) fn notice(&self) -> Option<Notice> {
        self.notice.clone().or_else(|| self.hub.notice())
    }

    fn dismiss(&mut self) {
        if self.notice.take().is_none() {
            self.hub.dismiss_notice();
        }
    }

    fn show_notice(&mut self, notice: Notice) {
        self.notice = Some(notice);
        self.emit(Effect::Render);
    }

    fn show_problem(&mut self, text: impl Into<String>) {
        self.show_notice(Notice::problem(text));
    }

    fn show_error(&mut self, error: &dyn Display) {
        self.show_problem(sentence(&error.to_string()));
    }

    /// A seed that is short enough to say aloud.
    fn random_seed(&mut self) -> u64 {
        self.rng.range(0..=999_999)
    }

    fn random_id(&mut self) -> String {
        format!("{:016x}", self.rng.range(0..=u64::MAX))
    }
}
