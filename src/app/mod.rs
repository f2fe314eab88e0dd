//! The root component, which renders the [`AppState`] and connects it to the browser.
//!
//! The only state that this component modifies is the data it derives from the `AppState` for
//! rendering. It passes plain, cheaply compared values to its children, so Yew can skip the ones
//! that haven't changed.

mod caption;
mod class;
pub(crate) mod commands;
mod dialogs;
pub(crate) mod header;
mod layout;
mod overlays;
pub(crate) mod runtime;
mod slide;
mod views;

use std::rc::Rc;

use kvorum_determinism::time::Duration;
use yew::{Callback, Component, Context, ContextProvider, Html, Properties, html};

use self::runtime::announcer::region::LiveRegion;
use self::runtime::background;
use self::runtime::background::Background;
use self::runtime::sounds::Sounds;
use self::runtime::startup;
use self::views::cache::ViewCache;
use crate::app::runtime::Runtime;
use crate::browser::{clock, deferred, idle_loop, server, tab};
use crate::cluster::props::ClusterCallbacks;
use crate::features::course::guide::Guide;
use crate::features::observed::HeldMessages;
use crate::features::runs::files;
use crate::model::AppState;
use crate::ui::handles::Handles;
use crate::ui::session::Session;
use crate::ui::widgets::permit::PermissionContext;

/// How much time the space-time diagram initially shows for a real cluster, which is slower than a
/// simulated one.
const REAL_CLUSTER_SPACETIME_SPAN: Duration = Duration::from_secs(5);

/// A reason to render the app.
pub(crate) enum Message {
    /// The cluster has advanced, so the cached views are out of date.
    Refresh,
    /// It's time to show new events in the event log.
    Feed,
    /// The app's state has changed, which calls for both a refresh and a feed.
    Changed,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Properties)]
pub(crate) struct Props {
    /// Whether to save runs in the browser and to open any link in the URL.
    #[prop_or_default]
    pub(crate) saves_runs: bool,
    /// The width and height to assume for the cluster view until it has been measured.
    #[prop_or_default]
    pub(crate) initial_cluster_size: (i32, i32),
}

pub(crate) struct App {
    handles: Handles,
    runtime: Rc<Runtime>,
    background: Background,
    view_cache: ViewCache,
    live_region: LiveRegion,
    sounds: Sounds,
    guide: Guide,
    /// The messages of a real cluster that are being held while a popup shows them.
    held_messages: HeldMessages,

    // Callbacks are compared by identity. We create these only once, because new ones would make
    // their components render every time.
    cluster_callbacks: ClusterCallbacks,
    on_save: Callback<()>,
    on_settings_change: Callback<()>,

    /// The run's title, as last shown in the window's title bar.
    window_title: String,
    /// Whether the panels have ever been needed. From then on they're always rendered, so that they
    /// keep whatever the user has typed.
    has_panels: bool,
    /// Like `has_panels`, but for the code editor.
    has_editor: bool,
    /// The width and height to assume for the cluster view until it has been measured.
    initial_cluster_size: (i32, i32),
}

impl Component for App {
    type Message = Message;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        let startup_context = startup::read_context(ctx.props().saves_runs);
        let session = Session::new(AppState::new(startup_context));
        let handles = Handles::new(session.clone());
        if server::kind() == server::ServerKind::RealCluster {
            handles.choices.change(|choices| choices.spacetime_span = REAL_CLUSTER_SPACETIME_SPAN);
        }

        background::watch_deferred_module(&session, ctx.link());
        let runtime = Runtime::start(&handles, ctx.link());

        let styles = runtime.styles.clone();
        let on_settings_change = ctx.link().callback(move |()| {
            // The setting may have changed the theme, so the painter has to reread its colors.
            styles.mark_changed();
            Message::Refresh
        });

        let mut app = Self {
            background: Background::listen(&handles),
            view_cache: ViewCache::default(),
            live_region: LiveRegion::new(ctx.link().callback(|()| Message::Refresh)),
            sounds: Sounds::default(),
            guide: Guide::new(session.clone()),
            held_messages: HeldMessages::default(),
            cluster_callbacks: ClusterCallbacks::new(&session),
            on_save: Callback::from(move |()| {
                files::download_run(&session, &session.playground().title())
            }),
            on_settings_change,
            window_title: String::new(),
            has_panels: false,
            has_editor: false,
            initial_cluster_size: ctx.props().initial_cluster_size,
            runtime,
            handles,
        };
        app.refresh();
        app
    }

    fn update(&mut self, _ctx: &Context<Self>, message: Message) -> bool {
        match message {
            Message::Refresh => self.refresh(),
            Message::Feed => self.publish_new_events(),
            Message::Changed => {
                self.refresh();
                self.publish_new_events();
            }
        }

        // A feed leaves the cached view out of date.
        if !matches!(message, Message::Feed) {
            self.live_region.update(&self.handles.session.state(), &self.view_cache.view);
        }

        // Record what's on screen for a class or a second window that's following this tab.
        if self.session().state().is_followed() {
            self.runtime.connections.focus.replace(self.host_focus());
        }
        true
    }

    fn rendered(&mut self, ctx: &Context<Self>, is_first_render: bool) {
        // The render may have changed what the frame loop has to draw.
        idle_loop::wake();

        if is_first_render {
            self.background.start_loops(ctx.link(), &self.handles, self.runtime.styles.clone());
        }
    }

    fn view(&self, _ctx: &Context<Self>) -> Html {
        let state = self.session().state();
        let permission: PermissionContext = state.shown().permission().cloned();

        html! {
            <ContextProvider<PermissionContext> context={permission}>
                { self.layout(&state) }
            </ContextProvider<PermissionContext>>
        }
    }

    fn destroy(&mut self, _ctx: &Context<Self>) {
        // Detach the runtime, so that no more effects are performed.
        self.session().set_effect_handler(None);
    }
}

impl App {
    fn session(&self) -> &Session {
        &self.handles.session
    }

    /// Passes the cluster's new events on to the event log.
    fn publish_new_events(&mut self) {
        let session = &self.handles.session;
        if session.state().is_live() {
            self.held_messages.sync_with_popup(session);
        }

        // The event log renders again whenever this counter changes.
        self.view_cache.feed += 1;
    }

    /// Brings everything that's derived from the app's state up to date for the next render.
    fn refresh(&mut self) {
        self.guide.refresh();

        {
            let state = self.handles.session.state();
            self.view_cache.update(&state);
            self.sounds.update(state.shown(), self.view_cache.leader(), clock::now_ms());
        }

        self.enable_needed_parts();
        self.update_window_title();
        self.update_frame_context();
    }

    /// Starts rendering the panels and the editor once they're needed, and requests the deferred
    /// module that contains their code.
    fn enable_needed_parts(&mut self) {
        let state = self.handles.session.state();

        // A class needs the dialogs even while they're closed, because they count its answers.
        let needs_panels = state.panels.dialog.is_some()
            || !state.appearance.screen.shows_only_the_cluster()
            || state.server.class().is_some();
        if needs_panels {
            self.has_panels = true;
        }
        if state.is_editor_open() && deferred::is_loaded() {
            self.has_editor = true;
        }

        // Even if nothing needs the module yet, start loading it once the first election is over.
        let shows_other_view = !state.main_view.view_mode.is_cluster();
        if self.has_panels || shows_other_view || self.view_cache.leader().is_some() {
            deferred::request();
        }
    }

    /// Shows the title of the simulated run in the window's title bar, if it has changed.
    fn update_window_title(&mut self) {
        let state = self.handles.session.state();
        let is_simulated = state.observation().is_none();
        let title = if is_simulated { state.playground.introduction().title() } else { "" };

        if title != self.window_title {
            tab::set_title(title);
            self.window_title = title.to_string();
        }
    }

    /// Tells the frame loop which view is showing and how to draw the timeline.
    fn update_frame_context(&self) {
        let state = self.session().state();
        let screen = &state.appearance.screen;
        let shows_cluster = state.main_view.view_mode.is_cluster();
        let clock = self.view_cache.view.clock;
        let span = state.timeline.span(clock.now, clock.end);

        // The simplified timeline labels the key moments instead of showing a scale. It's only for
        // users who are watching the whole run without looking at any details.
        let is_zoomed = span.hides_some(clock.end);
        let has_simple_timeline =
            shows_cluster && !screen.shows_details() && !is_zoomed && screen.embed.is_none();

        self.handles.frame.change(|frame| {
            frame.roles = state.shown().roles();
            frame.span = span;
            frame.shows_other_view = !shows_cluster;
            frame.has_simple_timeline = has_simple_timeline;
        });
    }
}
