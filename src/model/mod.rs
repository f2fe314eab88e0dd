//! The app's state and the function that updates it.
//!
//! Start reading at [`AppState::update`]. It takes an [`Event`] from the user or the browser and
//! returns a list of [`Effect`]s for the runtime to carry out. This module never accesses the
//! browser or a clock, so the native tests in `src/tests/model` can run it through thousands of
//! event sequences.
//!
//! Components manage their own local state, such as the text in a field, whether a menu is open, or
//! the progress of an export. `AppState` is saved through effects, but some data is written to
//! storage directly. This applies to walkthroughs (see `src/ui/stored_value.rs`), drafts, keys, and
//! settings. The students' records are the only storage that the model itself reads and writes (see
//! `features/student.rs`).
//!
//! Mutually exclusive states are represented by four enums:
//!
//! | Enum | Defined in | What it tracks |
//! |---|---|---|
//! | `Origin` | `run/origin.rs` | Where the run on screen came from |
//! | `Activity` | `guide/activity.rs` | What the user is doing with that run |
//! | `Connection` | `features/class/` | Whether a participant is still following the class |
//! | `RunOwner` | `server/` | Who is running the server's cluster |
//!
//! Starting a new run resets the first two to `Origin::Own` and `Activity::Free`. `RunOwner` is
//! separate from `Origin` because a tab can display a trace while it continues to run the server's
//! cluster.
//!
//! # Adding state
//!
//! 1. Add a field or variant to the model, and update it in response to an `Event`.
//! 2. If the browser needs to do something as a result, return an `Effect` and handle it in
//!    `src/app/runtime/mod.rs`. Both `Event` and `Effect` are defined in `event.rs`.
//! 3. Add a step that triggers your event to the tests in `src/tests/model/`, which run user
//!    actions in random order.
//!
//! If the state belongs to a single feature and doesn't decide which run is shown, let that feature
//! own it instead (see "How a feature owns its state" in `ARCHITECTURE.md`).

mod address;
pub(crate) mod event;
pub(crate) mod explore;
pub(crate) mod features;
pub(crate) mod guide;
mod idle;
pub(crate) mod keys;
pub(crate) mod layout;
pub(crate) mod link_scope;
pub(crate) mod notice;
pub(crate) mod run;
pub(crate) mod server;
pub(crate) mod startup;

use std::fmt::Display;

use kvorum_determinism::rng::Rng;
use kvorum_playground::view::Remark;
use kvorum_playground::{Playground, RunId};
use kvorum_render::format::sentences::sentence;

use event::Visibility;
use features::blackboard::from_board::LoadedBoard;
use features::blackboard::state::Blackboard;
use features::class::participant::Participant;
use features::editor::Editor;
use features::homework::state::HomeworkState;
use features::practice::state::{Practice, PracticeView};
use features::programs::Programs;
use features::second_window::state::SecondWindow;
use features::slide::Slide;
use features::student::Student;
use guide::activity::{Activity, Upcoming};
use guide::lecture::PlanPosition;
use layout::appearance::Appearance;
use layout::main_view::{MainView, Note};
use layout::panels::Panels;
use layout::timeline::Timeline;
use notice::Notice;
use run::origin::Origin;
use run::previous::PreviousRun;
use run::saving::Saving;
use server::ServerSession;
use startup::{StartupContext, StorageKey};

pub(crate) use event::{Effect, Event};
pub(crate) use features::programs::LoadState;

/// Random seeds have at most six digits, so that they're easy to say aloud.
const MAX_RANDOM_SEED: u64 = 999_999;

/// The state of the whole app. Only [`AppState::update`] has mutable access to it, so it's safe for
/// other code to read its fields directly.
pub(crate) struct AppState {
    /// The URL, server, and stored values that the app started with.
    pub(crate) startup: StartupContext,
    pub(crate) playground: Playground,
    /// Where the run on screen came from.
    origin: Origin,
    /// What the user is doing with that run.
    pub(crate) activity: Activity,
    upcoming: Upcoming,
    /// The part of a lecture plan that was started most recently.
    pub(crate) plan: Option<PlanPosition>,
    /// The position after the last part of a plan that has just ended, so that the teacher can go
    /// back to its homework.
    plan_end: Option<PlanPosition>,
    /// The run that the one on screen replaced, kept so that the user can go back to it.
    previous: Option<PreviousRun>,
    /// The place in a demonstration whose run was closed, in case that run is opened again.
    interrupted_story: Option<String>,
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
    pub(crate) student: Student,
    notice: Option<Notice>,
    /// The events that can't be handled yet, in order. See [`run::pending_events`].
    pending_events: Vec<Event>,
    /// The event that the user was last asked to confirm. See [`run::confirmation`].
    unconfirmed_event: Option<Event>,
    /// Whether the deferred module has loaded. It contains the code that isn't needed for the app's
    /// first screen.
    pub(crate) has_deferred: bool,
    pub(crate) programs: Programs,
    saving: Saving,
    pub(crate) server: ServerSession,
    /// Present if this tab follows a class's host or another window.
    participant: Option<Participant>,
    pub(crate) second_window: SecondWindow,
    /// Present if the app is embedded as a slide.
    slide: Option<Box<Slide>>,
    /// Generates new seeds and IDs.
    rng: Rng,
    /// The time of the last [`Event::Upkeep`].
    now_ms: f64,
    last_stamp: RunStamp,
    /// The effects that the current event has produced so far.
    effects: Vec<Effect>,
}

/// A summary of the run after an event. [`AppState::reconcile`] compares consecutive stamps to see
/// what changed.
#[derive(Clone, Copy)]
struct RunStamp {
    run: RunId,
    revision: u64,
    /// The number of the playground's latest remark, or 0 if there isn't one.
    remark_number: u64,
}

impl AppState {
    /// Applies an event to the state and returns the effects for the runtime to carry out.
    pub(crate) fn update(&mut self, event: Event) -> Vec<Effect> {
        self.handle_or_queue(event);
        self.reconcile();
        std::mem::take(&mut self.effects)
    }

    /// Handles an event without queuing it. If other clients use this cluster and the event could
    /// harm them, the user has to confirm it first.
    fn handle(&mut self, event: Event) {
        if !self.server.is_served_here() && !self.shows_live_etcd() {
            self.dispatch(event);
        } else if let Some(harmless_event) = self.require_confirmation(event) {
            self.dispatch(harmless_event);
        }
    }

    /// Passes an event to the part of the model that's responsible for it.
    fn dispatch(&mut self, event: Event) {
        if event.always_needs_render() {
            self.emit(Effect::Render);
        }
        if self.practice.is_open() && event.leaves_practice() {
            self.close_practice();
        }
        let acts_in_slide = self.slide.is_some() && event.is_action();

        match event {
            Event::Start => self.start(),
            Event::Input(input) => self.apply_or_notify(input),
            Event::Try(input) => {
                if let Err(reason) = self.apply_for_user(input) {
                    self.emit(Effect::Refused(reason));
                }
            }
            Event::Background(input) => {
                // The user didn't ask for this input, so an error would only confuse them.
                let _ = self.apply(input);
            }
            Event::Key(shortcut) => self.run_shortcut(shortcut),
            Event::Escape { has_sheet } => self.close_topmost(has_sheet),
            Event::Guide(request) => self.on_guide_request(request),
            Event::Why(node, question) => self.explain(node, question),
            Event::ShortWhy(node, question) => self.explain_briefly(node, question),
            Event::Demonstrate(demonstration) => self.start_demonstration(demonstration),
            Event::Story(story_move) => self.move_story(story_move),
            Event::NewCluster(config, setup) => self.start_new_cluster(config, setup),
            Event::RepairStore => self.repair_store(),
            Event::Appearance(message) => self.change_appearance(message),
            Event::Panels(message) => self.change_panels(message),
            Event::MainView(message) => self.change_main_view(message),
            Event::Timeline(message) => {
                let now = self.shown().now();
                let end = self.shown().end();
                self.timeline.update(message, self.timeline.span(now, end), end);
            }
            Event::Notice(notice) => self.notice = notice,
            Event::Dismiss => self.dismiss_notice(),
            Event::Confirmed => self.confirm(),
            Event::Open(opening) => self.open_run(*opening),
            Event::Link(link) => self.open_link(link),
            Event::Store(key, text) => self.store(key, Some(text)),
            Event::Board(event) => self.on_board_event(event),
            Event::Editor(event) => self.on_editor_event(event),
            Event::Homework(event) => self.on_homework_event(event),
            Event::Practice(event) => self.on_practice_event(event),
            Event::Student(event) => self.on_student_event(event),
            Event::Slide(command) => self.on_slide_command(command),
            Event::Tick(_) if self.is_hidden_slide() => {}
            Event::Tick(elapsed) => self.advance(elapsed),
            Event::Work => self.do_challenge_work(),
            Event::Upkeep(now_ms) => self.on_upkeep(now_ms),
            Event::Visibility(visibility) => self.on_visibility_change(visibility),
            Event::Deferred { is_loaded } => self.on_deferred(is_loaded),
            Event::Programs(event) => self.on_program_event(event),
            Event::Storage(event) => self.on_storage_event(event),
            Event::Server(event) => self.on_server_event(event),
            Event::Participant(event) => self.on_participant_event(event),
            Event::Window(event) => self.on_window_event(event),
            Event::Observed(event) => self.on_observed_event(event),
        }

        if acts_in_slide {
            self.on_action_in_slide();
        }
    }

    /// Does the periodic work: saving the run, and updating the server and other windows.
    fn on_upkeep(&mut self, now_ms: f64) {
        self.now_ms = now_ms;
        self.save_if_due();
        self.tick_server_session();

        if self.participant.is_some() {
            self.tick_participant();
        } else if self.second_window.is_open() {
            self.update_windows();
        }
    }

    /// Reacts to the tab being hidden, closed, or shown again. A participant has its own handler,
    /// because it neither saves the run nor serves it to HTTP clients.
    fn on_visibility_change(&mut self, visibility: Visibility) {
        if self.participant.is_some() {
            self.on_participant_visibility_change(visibility);
        } else {
            self.save_on_visibility_change(visibility);
            self.on_host_visibility_change(visibility);
        }
    }

    /// Makes the parts of the state consistent with each other again. This runs after every event,
    /// so a handler doesn't need to know what else depends on the part that it changes.
    fn reconcile(&mut self) {
        let was_placeholder = self.is_placeholder_run();
        self.drain_ready_events();
        if self.slide.is_some() {
            self.reconcile_slide();
        }

        let before = self.last_stamp;
        self.last_stamp = self.run_stamp();
        let run_changed = self.last_stamp.run != before.run;
        let revision_changed = self.last_stamp.revision != before.revision;
        let has_new_remark = self.last_stamp.remark_number != before.remark_number;

        // When a placeholder gives way to the run that was loading, the user hasn't switched runs.
        let switched_runs = run_changed && !was_placeholder;
        if switched_runs {
            self.panels.selected = None;
        }
        if run_changed {
            self.main_view.discard_popup();
            self.emit(Effect::NewRun);
        }
        if revision_changed {
            self.close_stale_popup();
        }

        self.reconcile_activity(revision_changed);
        if self.activity.is_course() {
            self.set_away(true);
        } else if switched_runs {
            self.set_away(false);
        }
        self.reconcile_lesson_mode();

        // These checks look redundant, but the functions are in the deferred module, and startup
        // must not wait for it.
        if self.is_editor_open() || self.editor.is_synced() {
            self.reconcile_editor();
        }
        if self.practice.view != PracticeView::Closed {
            self.reconcile_practice();
        }
        if self.student.has_opened_records() {
            self.report_record_problem();
        }

        if has_new_remark {
            self.show_remark();
        }
    }

    /// Handles queued events until the queue is empty or its first event has to keep waiting. Any
    /// event can start or finish loading a run, so the loading state is updated before each one.
    fn drain_ready_events(&mut self) {
        loop {
            self.resume_story();
            self.reconcile_origin();
            if self.server.exists() {
                self.reconcile_server();
            }

            let handled_event = self.handle_next_pending();
            if !handled_event {
                break;
            }
        }
    }

    fn run_stamp(&self) -> RunStamp {
        RunStamp {
            run: self.playground.run_id(),
            revision: self.shown().revision(),
            remark_number: self.shown().remark().map_or(0, |remark| remark.number),
        }
    }

    /// Shows the playground's feedback on the user's last action. It normally goes in the caption,
    /// but it appears as a note over the cluster if it offers a branch to compare with or if the
    /// caption is hidden.
    fn show_remark(&mut self) {
        let Some(Remark { text, .. }) = self.shown().remark().cloned() else { return };
        let other_branch = self.playground.branch_to_compare();

        self.emit(Effect::Render);
        if other_branch.is_none() && self.appearance.has_caption() {
            self.playground.say(text);
        } else {
            self.main_view.note = Note { text, compare: other_branch };
        }
    }

    /// Adds an effect to the result of the current update. One render per update is enough, so any
    /// further ones are dropped. So is anything with which a slide would touch the viewer's work.
    fn emit(&mut self, effect: Effect) {
        if self.slide.is_some() && effect.uses_storage() {
            return;
        }

        let is_render = |effect: &Effect| matches!(effect, Effect::Render);
        if is_render(&effect) && self.effects.iter().any(is_render) {
            return;
        }
        self.effects.push(effect);
    }

    /// Moves the keyboard focus to the element that matches a CSS selector.
    fn focus(&mut self, selector: &str) {
        self.emit(Effect::Focus(selector.into()));
    }

    /// Writes a value to the browser's storage, or removes the key if `value` is `None`.
    fn store(&mut self, key: StorageKey, value: Option<String>) {
        self.emit(Effect::Store(key, value));
    }

    /// The notice to display. The latest one takes priority until it's dismissed. After that, the
    /// server connection may have its own, such as when HTTP clients are using another cluster.
    pub(crate) fn notice(&self) -> Option<Notice> {
        self.notice.clone().or_else(|| self.server.notice())
    }

    /// Dismisses whichever notice [`AppState::notice`] is displaying.
    fn dismiss_notice(&mut self) {
        if self.notice.is_some() {
            self.notice = None;
        } else {
            self.server.dismiss_notice();
        }
    }

    fn show_notice(&mut self, notice: Notice) {
        self.notice = Some(notice);
        self.emit(Effect::Render);
    }

    fn show_problem(&mut self, text: impl Into<String>) {
        self.show_notice(Notice::problem(text));
    }

    /// Shows an error as a notice, formatted as a complete sentence.
    fn show_error(&mut self, error: &dyn Display) {
        self.show_problem(sentence(&error.to_string()));
    }

    /// Draws a seed that's short enough to say aloud.
    fn random_seed(&mut self) -> u64 {
        self.rng.range(0..=MAX_RANDOM_SEED)
    }

    /// Draws an ID of 16 hexadecimal digits.
    fn random_id(&mut self) -> String {
        format!("{:016x}", self.rng.range(0..=u64::MAX))
    }
}
