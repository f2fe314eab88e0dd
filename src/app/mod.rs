//! The root component: owns the session and the UI state, and renders when either changes.
//!
//! Every child component gets plain data that is cheap to compare, so a render touches only what has changed. The UI
//! state is split into parts with their own messages: `state/page` has those that need no browser, `app/state` the
//! others. This file routes each message to its part, and handles those that concern several parts.

pub(crate) mod announcer;
mod background;
mod callbacks;
mod caption;
mod class;
mod deferred_loading;
pub(crate) mod detail_scheduler;
mod guide;
mod keyboard;
mod layout;
mod middle;
pub(crate) mod painter;
pub(crate) mod projector;
mod shortcuts;
pub(crate) mod state;
mod warm_up;

use std::rc::Rc;

use kvorum_determinism::time::Duration;
use kvorum_playground::view::Remark;
use kvorum_playground::{Input, Playground};
use yew::prelude::{Component, Context, ContextProvider, Html, Properties, html};

use crate::app::background::Background;
use crate::app::callbacks::Callbacks;
use crate::app::state::appearance::{Appearance, AppearanceMessage};
use crate::app::state::class_state::ClassState;
use crate::app::state::focus::FocusKeeper;
use crate::app::state::narrator::Narrator;
use crate::app::state::saved_run::SavedRun;
use crate::app::state::snapshot::Snapshot;
use crate::app::state::sounds::Sounds;
use crate::browser::page::ServerKind;
use crate::browser::{deferred, offline, page};
use crate::class::{ClassEvent, ClassIntent, ClassRole};
use crate::course::guide::Guide;
use crate::observed::{HeldMessages, Observer};
use crate::panels::suggestion::is_untouched;
use crate::runs::tab;
use crate::search::worker_pool::WorkerPool;
use crate::state::explore::Topic;
use crate::state::guide_request::GuideRequest;
use crate::state::handles::Handles;
use crate::state::keys::Shortcut;
use crate::state::lab_follower;
use crate::state::page::middle::{Middle, MiddleMessage, Note, ViewMode};
use crate::state::page::panels::{PanelMessage, Panels};
use crate::state::page::saved_exercise;
use crate::state::page::timeline::{Timeline, TimelineMessage};
use crate::state::playback::preferred_speed;
use crate::state::screen::{Drawer, Mode, Screen};
use crate::state::session::Session;
use crate::widgets::permit::PermissionContext;

/// The messages of the root component.
pub(crate) enum Message {
    /// Something may have changed: render.
    Refresh,
    /// The deferred module has loaded or failed to load.
    DeferredChanged,
    /// It is time to show new sentences.
    Feed,
    /// The user has changed something.
    Changed,
    /// A new cluster has started.
    Begun,
    Key(Shortcut),
    /// Escape was pressed: closes the topmost popup, sheet or notice.
    Close,
    Guide(GuideRequest),
    AskClass(ClassIntent),
    Class(ClassEvent),
    /// Explains the sentence below the stage.
    Why,
    /// Opens the counterexample of the rule at this index of the table.
    Counterexample(usize),
    Panels(PanelMessage),
    Middle(MiddleMessage),
    Timeline(TimelineMessage),
    Appearance(AppearanceMessage),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Properties)]
pub(crate) struct Props {
    /// Whether runs are saved in the browser, and links in the address are opened.
    #[prop_or_default]
    pub(crate) saves_runs: bool,
    /// The size of the stage until it is measured.
    #[prop_or_default]
    pub(crate) stage: (i32, i32),
}

/// The root component.
pub(crate) struct App {
    handles: Handles,
    callbacks: Callbacks,
    snapshot: Snapshot,
    panels: Panels,
    middle: Middle,
    timeline: Timeline,
    appearance: Appearance,
    narrator: Narrator,
    sounds: Sounds,
    focus: FocusKeeper,
    guide: Guide,
    saved_run: SavedRun,
    pool: WorkerPool,
    in_class: ClassState,
    /// The title of the run, which is also the window's title.
    title: String,
    /// The number of the last remark of the playground that was shown.
    remark: u64,
    /// The messages of a real cluster that are held so that the user can read them.
    holding: HeldMessages,
    /// Observes the hub's real cluster, if it has one.
    _observer: Option<Observer>,
    /// Whether the panels were ever needed. From then on they are rendered.
    has_panels: bool,
    /// Whether the editor was ever needed. From then on it is rendered.
    has_code: bool,
    /// Whether a lesson or a run from *Explore* has replaced a cluster that the user had changed.
    has_run_to_return_to: bool,
    /// The id or the number of the current exercise of *Build it*.
    exercise: Option<yew::AttrValue>,
    /// The topic that the dialog *Explore* shows.
    topic: Topic,
    /// The size of the stage until it is measured.
    unmeasured: (i32, i32),
    background: Background,
}

impl Component for App {
    type Message = Message;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        let beginning = page::beginning_here();
        let session = begin(beginning);
        session.on_change(ctx.link().callback(|()| Message::Changed));
        let begin_file = |file| Message::Guide(GuideRequest::Take(Rc::new(file), 1));
        session.on_file(ctx.link().callback(begin_file));
        let handles = Handles::new(session.clone());
        if page::server_kind() == ServerKind::Etcd {
            // A real cluster is slower than a simulated one.
            handles.choices.change(|choices| choices.spacetime = Duration::from_secs(5));
        }
        let (role, appearance) = (ClassRole::here(), Appearance::here());
        // Don't save a run that belongs to a class's host or to a real cluster.
        let is_real = page::server_kind() == ServerKind::Etcd && page::trace_link().is_none();
        let saves_runs =
            ctx.props().saves_runs && !matches!(role, ClassRole::Participant(_)) && !is_real;
        let saved_run = SavedRun::start(&session, saves_runs, appearance.is_embedded());
        let offers_tour = saved_run.is_listed() && !page::address_asks_for_content();
        let observer = is_real.then(|| Observer::start(&session));
        let guide = Guide::new(session.clone(), offers_tour, beginning.speed.is_some());
        let mut app = Self {
            callbacks: Callbacks::new(ctx, &session),
            snapshot: Snapshot::default(),
            panels: Panels::default(),
            middle: Middle::default(),
            timeline: Timeline::default(),
            narrator: Narrator::default(),
            sounds: Sounds::default(),
            focus: FocusKeeper::start(),
            pool: WorkerPool::new(session.clone()),
            in_class: ClassState::start(
                role,
                &handles,
                &saved_run,
                &ctx.link().callback(Message::Class),
                guide.resumes(),
            ),
            guide,
            title: String::new(),
            remark: 0,
            holding: HeldMessages::default(),
            _observer: observer,
            has_panels: page::homework_link().is_some(),
            has_code: false,
            has_run_to_return_to: false,
            topic: Topic::default(),
            exercise: saved_exercise::recall(),
            unmeasured: ctx.props().stage,
            background: Background::listen(ctx, &handles, saved_run.autosave()),
            appearance,
            saved_run,
            handles,
        };
        let link = ctx.link().clone();
        deferred::on_change(move || link.send_message(Message::DeferredChanged));
        if app.saved_run.is_listed() {
            let changed = ctx.link().callback(|()| Message::Refresh);
            deferred::when_loaded(move || offline::begin(changed));
            page::has("meta[name=kvorum-lab]").then(|| lab_follower::start(&app.handles.session));
        }
        app.take_snapshot();
        app.pool.on_found(app.callbacks.stage.clone());
        if deferred::is_loaded() {
            app.guide.begin_on_load();
            app.take_snapshot();
            app.load_deferred_if_needed();
        }
        if app.guide.has_lesson() {
            let asked = page::parameter("mode").as_deref().and_then(Mode::named);
            app.appearance.begin_lesson(!asked.is_some_and(Mode::has_drawer));
        }
        app
    }

    fn update(&mut self, ctx: &Context<Self>, message: Message) -> bool {
        let Some(message) = deferred_loading::postpone(ctx, &self.guide, message) else {
            return false;
        };
        let is_feed = matches!(message, Message::Feed);
        // `Changed` clears the note and follows the message that caused the change, so a remark must wait for it.
        let may_remark = matches!(message, Message::Changed | Message::Refresh);
        if matches!(message, Message::Feed | Message::Changed) && self.handles.session.is_live() {
            self.holding.follow(&self.handles.session, self.middle.opened());
        }
        match message {
            Message::Refresh => {}
            Message::DeferredChanged => deferred_loading::on_change(&self.handles.session),
            Message::Feed => self.feed(ctx),
            Message::Changed => {
                // The note describes the last action. Several `Changed` messages may follow that action and must not
                // clear it.
                let remark = self.handles.session.shown().remark().cloned();
                if remark.is_none_or(|known| known.number != self.remark || !known.is_latest) {
                    self.middle.update(MiddleMessage::Note(Note::default()));
                }
                self.saved_run.save_soon();
                if self.handles.session.inbox().has_program() {
                    self.open_code();
                }
                if self.handles.session.inbox().take_code_request() {
                    self.open_module_code();
                }
                self.guide.take_up_recording();
                if self.guide.take_up_challenge() {
                    // Keep the drawers that were open before the reload.
                    let mode = self.appearance.screen().mode;
                    self.appearance.begin_lesson(!mode.has_drawer());
                }
                self.feed(ctx);
            }
            Message::Begun => {
                self.reset_for_new_cluster();
                self.has_run_to_return_to = false;
            }
            Message::Key(shortcut) => self.run_shortcut_if_supported(ctx, shortcut),
            Message::Close => self.close_top(),
            Message::Guide(request) => self.on_guide_request(&request),
            Message::AskClass(ask) => self.ask_class(&ask),
            Message::Class(news) => self.on_class_event(news),
            Message::Why => self.explain_caption(),
            Message::Counterexample(place) => self.open_counterexample(place),
            Message::Panels(message) => self.update_panels(message),
            Message::Middle(message) => self.update_middle(message),
            Message::Timeline(message) => {
                let (shown, end) = (self.handles.frame.span(), self.handles.session.shown().end());
                self.timeline.update(message, shown, end);
            }
            Message::Appearance(message) => self.appearance.update(message),
        }
        if !is_feed {
            self.load_deferred_if_needed();
            self.introduce_run();
            self.take_snapshot();
            self.show_caption(ctx);
            if may_remark {
                self.show_remark();
            }
            if self.in_class.is_watched() {
                self.in_class.publish_focus(self.host_focus());
            }
        }
        true
    }

    fn rendered(&mut self, ctx: &Context<Self>, is_first: bool) {
        if is_first {
            self.background.run(ctx, &self.handles, self.appearance.styles());
        }
    }

    fn view(&self, _ctx: &Context<Self>) -> Html {
        let permitted: PermissionContext = self.handles.session.shown().permission().cloned();
        html! {
            <ContextProvider<PermissionContext> context={permitted}>{ self.page() }</ContextProvider<PermissionContext>>
        }
    }
}

impl App {
    /// A request for a tab opens the drawers and turns the projector off, so that the tab is visible.
    fn update_panels(&mut self, message: PanelMessage) {
        if message.shows_a_tab() && self.appearance.screen().projector {
            self.appearance.update(AppearanceMessage::ToggleProjector);
        }
        if message.shows_a_tab() && !self.appearance.screen().mode.has(Drawer::Details) {
            self.appearance.update(AppearanceMessage::Mode(Mode::Study));
        }
        self.panels.update(message);
    }

    fn update_middle(&mut self, message: MiddleMessage) {
        if let MiddleMessage::View(view_mode) = message {
            let observed = self.handles.session.observed();
            if let Some(why) = observed.and_then(|it| view_mode.refuses(it.source, it.system)) {
                return self.handles.session.show_problem(why);
            }
            if view_mode == ViewMode::SplitView {
                self.handles.session.begin_twin();
            }
            self.handles.pointer.point(None);
        }
        let wants_a_pause =
            matches!(message, MiddleMessage::Open(Some(popup)) if popup.wants_a_pause());
        let change = self.middle.update(message);
        self.focus.stage_changed(change);
        if self.handles.session.is_live() {
            return self.holding.follow(&self.handles.session, self.middle.opened());
        }
        let pauses = wants_a_pause && self.handles.session.shown().is_playing();
        // Sends no `Changed` message, since the user expects the pause.
        if pauses && self.handles.session.apply_quietly(Input::Pause).is_ok() {
            let note = "Paused, so that you can read it.".to_string();
            self.middle.update(MiddleMessage::Note(note.into()));
        }
    }

    /// Resets the UI state for a new cluster.
    fn reset_for_new_cluster(&mut self) {
        // The snapshot still shows the cluster from before.
        self.has_run_to_return_to |= self.guide.shown().is_none()
            && !is_untouched(&self.snapshot.view.cuts, &self.snapshot.nodes);
        self.panels.deselect();
        self.middle.forget_opened();
        self.narrator.reset();
    }

    /// Loads the deferred module once a leader is elected, or when the user needs it.
    fn load_deferred_if_needed(&mut self) {
        // Closed dialogs have work to do too: they open homework, and count the answers of a class.
        self.has_panels |= self.panels.has_dialog()
            || !self.appearance.screen().shows_only_the_stage()
            || self.handles.session.inbox().has_homework()
            || self.in_class.hosted().is_some();
        let is_stage = self.middle.view_mode().is_stage();
        if self.has_panels || !is_stage || self.snapshot.leader().is_some() {
            deferred::ask();
        }
    }

    /// Passes new events on to the event log, screen readers and the caption.
    fn feed(&mut self, ctx: &Context<Self>) {
        self.snapshot.feed += 1;
        let playground = self.handles.session.shown();
        self.narrator.listen(&*playground, &self.snapshot.view, page::now());
        drop(playground);
        self.update_caption(ctx);
    }

    /// Shows or hides the caption when the mode changes. The caption replaces a note that has no button.
    fn show_caption(&mut self, ctx: &Context<Self>) {
        let is_shown = self.appearance.screen().has_caption();
        if self.narrator.has_caption() != is_shown {
            if is_shown && self.middle.note().compare.is_none() {
                self.middle.update(MiddleMessage::Note(Note::default()));
            }
            self.update_caption(ctx);
        }
    }

    fn update_caption(&mut self, ctx: &Context<Self>) {
        if !self.appearance.screen().has_caption() {
            return self.narrator.hide_caption();
        }
        let (now, link) = (page::now(), ctx.link().clone());
        let on_due = move || background::render_apart(&link, Message::Feed);
        self.narrator.write_caption(&*self.handles.session.shown(), now, on_due);
    }

    /// Shows the playground's remark on the user's last action: in the caption if there is one, else as a note over the
    /// stage. A remark that offers a branch to compare with is always a note.
    fn show_remark(&mut self) {
        let remark = self.handles.session.shown().remark().cloned();
        let number = remark.as_ref().map_or(0, |remark| remark.number);
        if std::mem::replace(&mut self.remark, number) == number {
            return;
        }
        let Some(Remark { text, kept_in, .. }) = remark else { return };
        if kept_in.is_none() && self.appearance.screen().has_caption() {
            self.narrator.say_in_caption(text, page::now());
        } else {
            self.middle.update(MiddleMessage::Note(Note { text, compare: kept_in }));
        }
    }

    /// Introduces a shared run, unless the page is embedded, and sets the window's title.
    fn introduce_run(&mut self) {
        if !self.appearance.is_embedded() {
            self.handles.session.introduce_shared();
        }
        let playground = self.handles.session.look();
        let is_seen = self.handles.session.observed().is_none();
        let title = if is_seen { playground.introduction().title() } else { "" };
        if title != self.title {
            page::set_window_title(title);
            self.title = title.to_string();
        }
    }

    /// Takes a new snapshot of the playground, and updates the state that depends on it.
    fn take_snapshot(&mut self) {
        let is_other_seen = self.middle.view_mode() == ViewMode::SplitView;
        let other = is_other_seen.then(|| self.handles.session.other_view()).flatten();
        self.snapshot.take(&*self.handles.session.shown(), other);
        let leader = self.snapshot.leader();
        self.sounds.listen(&*self.handles.session.shown(), leader, page::now());
        self.guide.look();
        let follows = self.in_class.follows();
        if follows && !self.appearance.has_lesson() {
            self.appearance.begin_lesson(true);
        } else if !follows && !self.guide.has_lesson() {
            self.appearance.end_lesson();
        }
        self.has_code |= self.shows_code() && deferred::is_loaded();
        let clock = self.snapshot.view.clock;
        let span = self.timeline.span(clock.now, clock.end);
        let has_view = !self.middle.view_mode().is_stage();
        // Beside drawers, and once the user has zoomed, the timeline has its scale.
        let tells_story = self.appearance.screen().shows_only_the_stage()
            && !has_view
            && !span.hides_some(clock.end);
        self.handles.frame.change(|rendered| {
            (rendered.span, rendered.has_view, rendered.tells_story) =
                (span, has_view, tells_story);
        });
        let change = {
            let playground = self.handles.session.shown();
            let is_in_flight = |id| playground.message(id).is_some();
            self.middle.close_what_is_gone(|node| self.snapshot.has(node), is_in_flight)
        };
        self.focus.stage_changed(change);
    }
}

/// Whether the page starts by only showing a new cluster, which does not need the deferred module.
pub(crate) fn starts_without_deferred() -> bool {
    page::server_kind() == ServerKind::Nothing
        && !page::address_asks_for_content()
        && !["follow", "projector"].into_iter().any(page::has_parameter)
        && !tab::has_saved_run()
        && Screen::here().mode == Mode::Watch
}

fn begin(beginning: page::StartOptions) -> Session {
    let mut playground = Playground::new(beginning.nodes, beginning.seed);
    let speed = Input::Speed(beginning.speed.unwrap_or_else(preferred_speed));
    let pause = beginning.paused.then_some(Input::Pause);
    for input in [speed].into_iter().chain(pause) {
        // The playground never refuses a speed or a pause.
        let _ = playground.apply(input);
    }
    Session::new(playground)
}
