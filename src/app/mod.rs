//! The root component, which renders the [`AppState`] and connects it to the browser.
//!
//! The only state that this component modifies is the data it derives from the `AppState` for
//! rendering. It passes plain, cheaply compared values to its children, so Yew can skip the ones
//! that haven't changed.

pub(crate) mod announcer;
mod background;
mod caption;
mod class;
mod cluster_view;
pub(crate) mod commands;
mod dialogs;
pub(crate) mod header;
mod keyboard;
mod layout;
mod main_view;
pub(crate) mod notices;
pub(crate) mod painter;
mod placeholders;
pub(crate) mod projector;
mod runtime;
mod sounds;
pub(crate) mod startup;
pub(crate) mod try_next;
pub(crate) mod view_cache;
pub(crate) mod view_switcher;
mod warm_up;

use std::rc::Rc;

use kvorum_determinism::time::Duration;
use yew::{Callback, Component, Context, ContextProvider, Html, Properties, html};

use crate::app::announcer::Announcer;
use crate::app::background::Background;
use crate::app::runtime::Runtime;
use crate::app::sounds::Sounds;
use crate::app::view_cache::ViewCache;
use crate::browser::{deferred, idle_loop, page};
use crate::cluster::props::ClusterCallbacks;
use crate::features::course::guide::Guide;
use crate::features::observed::HeldMessages;
use crate::features::runs::files;
use crate::model::AppState;
use crate::model::layout::main_view::ViewMode;
use crate::model::layout::screen::Drawer;
use crate::ui::handles::Handles;
use crate::ui::session::Session;
use crate::ui::widgets::permit::PermissionContext;

pub(crate) enum Message {
    /// The cluster has moved on.
    Refresh,
    /// It is time to show new sentences.
    Feed,
    /// The page has changed: both of the above.
    Changed,
    NewRun,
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

pub(crate) struct App {
    handles: Handles,
    runtime: Rc<Runtime>,
    background: Background,
    view_cache: ViewCache,
    announcer: Announcer,
    sounds: Sounds,
    guide: Guide,
    holding: HeldMessages,
    /// The callbacks of components that render often. They are kept, because a callback equals only
    /// itself.
    on_stage: ClusterCallbacks,
    on_save: Callback<()>,
    on_settings: Callback<()>,
    /// The title of the run, which is also the window's title.
    title: String,
    /// Whether the panels and the editor were ever needed. From then on they are rendered, and so
    /// keep what was typed.
    has_panels: bool,
    has_code: bool,
    /// The size of the stage until it is measured.
    unmeasured: (i32, i32),
}

impl Component for App {
    type Message = Message;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        let session = Session::new(AppState::new(startup::read(ctx.props().saves_runs)));
        let handles = Handles::new(session.clone());
        if page::server_kind() == page::ServerKind::Real {
            // A real cluster is slower than a simulated one.
            handles.choices.change(|choices| choices.spacetime = Duration::from_secs(5));
        }
        background::await_deferred(&session, ctx.link());
        let runtime = Runtime::start(&handles, ctx.link());
        let styles = runtime.styles.clone();
        let mut app = Self {
            background: Background::listen(&handles),
            view_cache: ViewCache::default(),
            announcer: Announcer::default(),
            sounds: Sounds::default(),
            guide: Guide::new(session.clone()),
            holding: HeldMessages::default(),
            on_stage: ClusterCallbacks::new(&session),
            on_save: Callback::from(move |()| files::save(&session, &session.playground().title())),
            on_settings: ctx.link().callback(move |()| {
                styles.note();
                Message::Refresh
            }),
            title: String::new(),
            has_panels: false,
            has_code: false,
            unmeasured: ctx.props().stage,
            runtime,
            handles,
        };
        app.follow_page();
        app
    }

    fn update(&mut self, _ctx: &Context<Self>, message: Message) -> bool {
        if matches!(message, Message::NewRun) {
            self.announcer.reset();
        }
        if !matches!(message, Message::Feed) {
            self.follow_page();
        }
        if !matches!(message, Message::Refresh) {
            self.feed();
        }
        if self.session().page().is_followed() {
            self.runtime.connections.focus.replace(self.host_focus());
        }
        true
    }

    fn rendered(&mut self, ctx: &Context<Self>, is_first: bool) {
        // The render may have changed what the frames have to draw.
        idle_loop::wake();
        if is_first {
            self.background.run(ctx.link(), &self.handles, self.runtime.styles.clone());
        }
    }

    fn view(&self, _ctx: &Context<Self>) -> Html {
        let page = self.session().page();
        let permitted: PermissionContext = page.shown().permission().cloned();
        html! {
            <ContextProvider<PermissionContext> context={permitted}>
                { self.page(&page) }
            </ContextProvider<PermissionContext>>
        }
    }

    fn destroy(&mut self, _ctx: &Context<Self>) {
        self.session().attach(None);
    }
}

impl App {
    fn session(&self) -> &Session {
        &self.handles.session
    }

    /// Passes new events on to the event log and screen readers.
    fn feed(&mut self) {
        let session = &self.handles.session;
        if session.page().is_live() {
            self.holding.follow(session);
        }
        self.view_cache.feed += 1;
        self.announcer.follow(&*session.shown(), &self.view_cache.view, page::now());
    }

    /// Derives from the page what is rendered, heard and drawn.
    fn follow_page(&mut self) {
        self.guide.look();
        let session = &self.handles.session;
        let page = session.page();
        let (screen, view_mode) = (&page.appearance.screen, page.main_view.view_mode);
        let other = if view_mode == ViewMode::SplitView { page.other_view() } else { None };
        self.view_cache.take(page.shown(), other.map(|view| (view, page.other_requests())));
        self.view_cache.keys =
            kvorum_playground::card_keys(&page.playground).filter(|_| page.observation().is_none());
        self.view_cache.failed_checks = match page.observation() {
            Some(_) => Vec::new(),
            None => kvorum_playground::failed_checks(&page.playground),
        };
        if let Some(beat) = page.appearance.explained() {
            self.view_cache.beat = Some(beat.clone());
        }
        self.sounds.listen(page.shown(), self.view_cache.leader(), page::now());
        // Closed dialogs have work to do too: they count the answers of a class.
        self.has_panels |= page.panels.dialog.is_some()
            || !screen.shows_only_the_stage()
            || page.hub.class().is_some();
        self.has_code |= page.shows_code() && deferred::is_loaded();
        if self.has_panels || !view_mode.is_stage() || self.view_cache.leader().is_some() {
            deferred::ask();
        }
        let title = page.observation().map_or(page.playground.introduction().title(), |_| "");
        if title != self.title {
            page::set_window_title(title);
            self.title = title.to_string();
        }
        let clock = self.view_cache.view.clock;
        let span = page.timeline.span(clock.now, clock.end);
        self.handles.frame.change(|rendered| {
            rendered.span = span;
            rendered.has_view = !view_mode.is_stage();
            let has_details = screen.has_tabs() && screen.mode.has(Drawer::Details);
            rendered.tells_story = !has_details
                && screen.embed.is_none()
                && view_mode.is_stage()
                && !span.hides_some(clock.end);
        });
    }
}
