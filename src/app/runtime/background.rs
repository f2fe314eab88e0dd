//! Background tasks that run for as long as the app is open.
//!
//! These tasks advance the simulated clock, draw animation frames, and listen for keyboard, file,
//! and pointer events.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_events::{EventListener, EventListenerOptions};
use js_sys::Reflect;
use wasm_bindgen_futures::spawn_local;
use web_sys::EventTarget;
use yew::html::Scope;

use crate::app::overlays::projector;
use crate::app::runtime::painter::Painter;
use crate::app::runtime::{keyboard, warm_up};
use crate::app::{App, Message};
use crate::browser::focus_guard::FocusGuard;
use crate::browser::idle_loop::{self, IdleLoop, Schedule};
use crate::browser::style_changes::StyleChanges;
use crate::browser::{
    clock, deferred, dom, focus, forms, go, history, offline, print, tab, task, url,
};
use crate::cluster::animation::detail_scheduler::{Detail, DetailScheduler};
use crate::cluster::animation::frame_scheduler::{FrameScheduler, FrameTask};
use crate::cluster::animation::ticker;
use crate::features::programs::lab_follower;
use crate::features::runs::files;
use crate::features::shared::student;
use crate::model::Event;
use crate::model::event::Visibility;
use crate::model::features::practice::state::{PracticeEvent, PracticeView};
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::ui::frame_context::FrameContext;
use crate::ui::handles::Handles;
use crate::ui::session::Session;

/// How often the app saves its run and reports it to the server.
const UPKEEP_INTERVAL_MS: i32 = 100;

/// The browser events that wake up the idle loops. Components react to some of them without telling
/// the session, such as by highlighting whatever is under the pointer.
const WAKING_EVENTS: [&str; 12] = [
    "click",
    "focusin",
    "focusout",
    "input",
    "keydown",
    "pointerdown",
    "pointermove",
    "pointerout",
    "pointerup",
    "resize",
    "scroll",
    "wheel",
];

/// Owns the background tasks, which stop when this is dropped.
pub(crate) struct Background {
    _listeners: Vec<EventListener>,
    _focus_guard: Option<FocusGuard>,
    /// `None` until after the first render.
    loops: Option<[IdleLoop; 3]>,
}

impl Background {
    /// Installs the global event listeners. Call this before the first render, because the browser
    /// may deliver a key press in the middle of it.
    pub(crate) fn listen(handles: &Handles) -> Self {
        let mut listeners = files::listen(&handles.session);
        listeners.extend(projector::move_spotlight_with_pointer());
        listeners.extend(keyboard::listen(handles));
        listeners.extend(forms::submit_despite_sandbox().into_iter().flatten());
        listeners.extend(listen_for_visibility(&handles.session).into_iter().flatten());
        listeners.extend(listen_for_back_button(handles.session.clone()));
        listeners.extend(print::listen().into_iter().flatten());
        listeners.extend(wake_on_input().into_iter().flatten());

        Self { _listeners: listeners, _focus_guard: FocusGuard::watch(), loops: None }
    }

    /// Starts the upkeep timer, the ticker, and the frame loop. Call this after the first render.
    pub(crate) fn start_loops(
        &mut self,
        app: &Scope<App>,
        handles: &Handles,
        styles: StyleChanges,
    ) {
        let upkeep = start_upkeep(handles.session.clone());
        let ticker = ticker::start(handles.session.clone());
        let frames = FrameLoop::start(app.clone(), handles, styles);
        self.loops = Some([ticker, frames, upkeep]);
    }
}

/// Starts a timer that sends [`Event::Upkeep`] whenever the app has periodic work to do, such as
/// saving its run.
fn start_upkeep(session: Session) -> IdleLoop {
    let is_needed = {
        let session = session.clone();
        move || session.state().needs_upkeep()
    };
    let on_tick = move |now_ms| session.send(Event::Upkeep(now_ms));

    IdleLoop::start(Schedule::EveryMs(UPKEEP_INTERVAL_MS), Box::new(is_needed), Box::new(on_tick))
}

/// Wakes up the idle loops on any user input, until the listeners are dropped.
fn wake_on_input() -> Option<[EventListener; WAKING_EVENTS.len()]> {
    let window = dom::window()?;

    // The capture phase also sees events that don't bubble or that a component stops.
    let options = EventListenerOptions::run_in_capture_phase();
    let listen =
        |name| EventListener::new_with_options(&window, name, options, |_| idle_loop::wake());
    Some(WAKING_EVENTS.map(listen))
}

fn listen_for_back_button(session: Session) -> Option<EventListener> {
    history::on_back(move || {
        // The earlier history entry may name an exercise that the user has since moved on from.
        url::replace_query(&session.state().startup.query);
        go_back(&session)
    })
}

/// Handles the browser's *Back* button by closing the topmost dialog, or else by leaving practice
/// mode or the lesson. Returns `false` if there was nothing to close or leave.
fn go_back(session: &Session) -> bool {
    if dom::exists("dialog:modal") {
        focus::close_modal();
        return true;
    }

    let practice_view = session.state().practice.view;
    if practice_view != PracticeView::Closed {
        let is_watching = practice_view == PracticeView::Watching;
        session.send(if is_watching { PracticeEvent::Continue } else { PracticeEvent::Exit });
        return true;
    }

    let is_guided = matches!(
        session.state().activity,
        Activity::Tour(_) | Activity::Lesson(_) | Activity::Challenge(_)
    );
    if !is_guided {
        return false;
    }

    session.send(GuideRequest::Leave);
    // If the lesson replaced the user's own cluster, bring that cluster back.
    if session.state().can_go_back() {
        session.send(Shortcut::Back);
    }
    true
}

/// Reports whether the tab is visible, both now and whenever that changes.
fn listen_for_visibility(session: &Session) -> Option<[EventListener; 3]> {
    let listen = |target: &EventTarget, name: &'static str, visibility: fn() -> Visibility| {
        let session = session.clone();
        EventListener::new(target, name, move |event| {
            // `pageshow` also fires on an ordinary load or reload, which doesn't restore anything.
            if name == "pageshow" && !is_restored_from_cache(event) {
                return;
            }

            // Browsers throttle the timers of a hidden tab, so the app's clock has to catch up.
            session.send(Event::Upkeep(clock::now_ms()));
            session.send(visibility());
        })
    };

    let window = dom::window()?;
    let document = dom::document()?;
    session.send(current_visibility());

    Some([
        listen(&document, "visibilitychange", current_visibility),
        listen(&window, "pagehide", || Visibility::Gone),
        listen(&window, "pageshow", || Visibility::Restored),
    ])
}

fn current_visibility() -> Visibility {
    if tab::is_hidden() { Visibility::Hidden } else { Visibility::Visible }
}

/// Whether a `pageshow` event means that the page came out of the browser's back/forward cache.
fn is_restored_from_cache(pageshow: &web_sys::Event) -> bool {
    Reflect::get(pageshow, &"persisted".into()).is_ok_and(|persisted| persisted.is_truthy())
}

/// Notifies the app when the deferred WebAssembly module has loaded or failed to load.
pub(crate) fn watch_deferred_module(session: &Session, app: &Scope<App>) {
    deferred::on_failure({
        let session = session.clone();
        move || session.send(Event::Deferred { is_loaded: false })
    });

    let session = session.clone();
    let app = app.clone();
    deferred::when_loaded(move || on_deferred_loaded(&session, &app));
}

/// Starts the features that had to wait for the deferred WebAssembly module.
#[inline(never)]
fn on_deferred_loaded(session: &Session, app: &Scope<App>) {
    go::install();
    student::watch_other_tabs(session.clone());
    session.send(Event::Deferred { is_loaded: true });

    // Open any homework, run, or trace that came with the page.
    files::open_homework_at_startup(session);
    #[cfg(feature = "extras")]
    spawn_local(crate::features::runs::opening::open_embedded_content(session.clone()));

    if session.state().lists_runs() {
        // Cache the app for offline use, and render a notice when a new version is ready.
        offline::start(app.callback(|()| Message::Refresh));
        if dom::exists("meta[name=kvorum-lab]") {
            lab_follower::start(session);
        }
    }

    app.send_message(Message::Refresh);
}

/// Draws the animations on every frame, and asks Yew to render when the cluster has changed.
struct FrameLoop {
    app: Scope<App>,
    session: Session,
    frame: FrameContext,
    /// `None` if there's no document to draw on.
    painter: Option<Rc<RefCell<Painter>>>,
    frame_scheduler: FrameScheduler,
    detail_scheduler: DetailScheduler,
    /// Whether the previous frame asked for a render.
    just_rendered: bool,
}

impl FrameLoop {
    /// Starts the frame loop, which runs until the returned handle is dropped.
    fn start(app: Scope<App>, handles: &Handles, styles: StyleChanges) -> IdleLoop {
        let painter =
            Painter::new(handles.clone(), styles).map(|painter| Rc::new(RefCell::new(painter)));
        if let Some(painter) = &painter {
            spawn_local(warm_up::warm_up(Rc::clone(painter)));
        }

        let mut frame_loop = Self {
            app,
            session: handles.session.clone(),
            frame: handles.frame.clone(),
            painter,
            frame_scheduler: FrameScheduler::default(),
            detail_scheduler: DetailScheduler::default(),
            just_rendered: false,
        };

        let session = handles.session.clone();
        let is_needed = move || session.state().needs_ticks();
        let on_frame = move |now_ms| frame_loop.on_frame(now_ms);
        IdleLoop::start(Schedule::Frames, Box::new(is_needed), Box::new(on_frame))
    }

    /// Draws one animation frame, and then schedules a render if one is due.
    fn on_frame(&mut self, now_ms: f64) {
        let is_playing = self.session.shown().is_playing();
        let details = self.detail_scheduler.frame(now_ms, is_playing, self.just_rendered);
        if !shows_current_roles(&self.session, &self.frame) {
            self.render_and_then_draw(now_ms, details);
            return;
        }

        if let Some(painter) = &self.painter {
            painter.borrow_mut().draw_frame(now_ms, details);
        }

        let revision = self.session.shown().revision();
        let task = self.frame_scheduler.frame(now_ms, revision, is_playing);
        self.just_rendered = task != FrameTask::History;
        match task {
            FrameTask::Feed => self.schedule_render(Message::Feed),
            FrameTask::Refresh => self.schedule_render(Message::Refresh),
            FrameTask::History => self.schedule_detail(),
        }
    }

    /// Updates the cards within this frame, however slow the device is. Otherwise, a card could
    /// still say "Candidate" while the node is seen sending a leader's messages.
    fn render_and_then_draw(&mut self, now_ms: f64, details: &'static [Detail]) {
        self.frame_scheduler.record_urgent_refresh(now_ms, self.session.shown().revision());
        self.just_rendered = false;

        // After a pause, the event log has to catch up before the play button changes.
        if !self.session.shown().is_playing() {
            self.app.send_message(Message::Feed);
        }
        self.app.send_message(Message::Refresh);

        // Yew renders in a microtask, so this one runs after it and before the browser paints.
        let Some(painter) = self.painter.clone() else { return };
        let session = self.session.clone();
        let frame = self.frame.clone();
        spawn_local(async move {
            // If Yew has put off its work until a later task, the messages have to wait with it.
            if shows_current_roles(&session, &frame) {
                painter.borrow_mut().draw_frame(now_ms, details);
            }
        });
    }

    /// Renders the app in a separate browser task, so that it doesn't delay the current frame.
    fn schedule_render(&self, message: Message) {
        let app = self.app.clone();
        task::run_later(move || app.send_message(message));

        // A slow phone would block for too long if the layout shared a task with the render or the
        // next frame. On faster devices, leaving it to the next frame saves a layout.
        if self.detail_scheduler.is_behind() {
            task::run_later(dom::force_layout);
        }
    }

    /// On a device that's dropping frames, draws one secondary animation, such as the clock, in the
    /// gap before the next frame.
    fn schedule_detail(&mut self) {
        let Some(detail) = self.detail_scheduler.after_frame() else { return };
        let Some(painter) = self.painter.clone() else { return };

        task::run_later(move || {
            painter.borrow_mut().draw_detail(detail);
            dom::force_layout();
        });
    }
}

/// Whether the last render showed every node's current role, term, and status.
fn shows_current_roles(session: &Session, frame: &FrameContext) -> bool {
    frame.borrow().roles == session.shown().roles()
}
