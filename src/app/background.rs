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

use crate::app::painter::Painter;
use crate::app::{App, Message, keyboard, projector, warm_up};
use crate::browser::focus_guard::FocusGuard;
use crate::browser::idle_loop::{self, IdleLoop, Schedule};
use crate::browser::style_changes::StyleChanges;
use crate::browser::{deferred, focus, go, history, offline, page, print};
use crate::cluster::animation::detail_scheduler::DetailScheduler;
use crate::cluster::animation::frame_scheduler::{FrameScheduler, FrameTask};
use crate::cluster::animation::ticker;
use crate::features::practice::state::{PracticeEvent, PracticeView};
use crate::features::programs::lab_follower;
use crate::features::runs::files;
use crate::model::Event;
use crate::model::event::Visibility;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::ui::handles::Handles;
use crate::ui::session::Session;

/// How often the page saves its run and tells the hub of it, in milliseconds.
const UPKEEP_INTERVAL_MS: i32 = 100;

/// The browser events that restart the loops. Components react to some of them without telling the
/// session, such as by highlighting whatever is under the pointer.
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

/// Owns the background work, which stops when this is dropped.
pub(super) struct Background {
    _listeners: Vec<EventListener>,
    _focus_guard: Option<FocusGuard>,
    running: Option<[IdleLoop; 3]>,
}

impl Background {
    /// Installs the listeners before the first render: the browser may deliver a key in the middle
    /// of it.
    pub(super) fn listen(handles: &Handles) -> Self {
        let mut listeners = files::listen(&handles.session);
        listeners.extend(projector::follow_pointer());
        listeners.extend(keyboard::listen(handles));
        listeners.extend(follow_visibility(&handles.session).into_iter().flatten());
        listeners.extend(follow_back(handles.session.clone()));
        listeners.extend(print::listen().into_iter().flatten());
        listeners.extend(wake_on_input().into_iter().flatten());
        Self { _listeners: listeners, _focus_guard: FocusGuard::watch(), running: None }
    }

    /// Starts the clocks and the frame loop. Call it after the first render.
    pub(super) fn run(&mut self, app: &Scope<App>, handles: &Handles, styles: StyleChanges) {
        let upkeep = start_upkeep(handles.session.clone());
        let pump = ticker::start(handles.session.clone());
        self.running = Some([pump, start_frames(app.clone(), handles, styles), upkeep]);
    }
}

fn start_upkeep(session: Session) -> IdleLoop {
    let watched = session.clone();
    IdleLoop::start(
        Schedule::EveryMs(UPKEEP_INTERVAL_MS),
        Box::new(move || watched.page().needs_upkeep()),
        Box::new(move |now| session.send(Event::Upkeep(now))),
    )
}

fn wake_on_input() -> Option<[EventListener; WAKING_EVENTS.len()]> {
    let window = page::window()?;
    // The capture phase also sees events that don't bubble or that a component stops.
    let options = EventListenerOptions::run_in_capture_phase();
    let listen =
        |name| EventListener::new_with_options(&window, name, options, |_| idle_loop::wake());
    Some(WAKING_EVENTS.map(listen))
}

/// *Back* closes the topmost dialog, or else leaves practice mode or the lesson.
fn follow_back(session: Session) -> Option<EventListener> {
    history::on_back(move || {
        if page::has("dialog:modal") {
            focus::close_modal();
            return true;
        }
        let view = session.page().practice.view;
        if view != PracticeView::Closed {
            let is_watching = view == PracticeView::Watching;
            session.send(if is_watching { PracticeEvent::Continue } else { PracticeEvent::Exit });
            return true;
        }
        let is_guided = matches!(
            session.page().activity,
            Activity::Tour(_) | Activity::Lesson(_) | Activity::Challenge(_)
        );
        if is_guided {
            session.send(GuideRequest::Leave);
            if session.page().offers_way_back() {
                session.send(Shortcut::Back);
            }
        }
        is_guided
    })
}

fn follow_visibility(session: &Session) -> Option<[EventListener; 3]> {
    let on = |target: &EventTarget, name: &'static str, visibility: fn() -> Visibility| {
        let session = session.clone();
        EventListener::new(target, name, move |event| {
            // A page that is reloaded gets `pageshow` too.
            let is_from_cache =
                || Reflect::get(event, &"persisted".into()).is_ok_and(|flag| flag.is_truthy());
            if name != "pageshow" || is_from_cache() {
                // A hidden page gets little upkeep, so its clock is behind.
                session.send(Event::Upkeep(page::now()));
                session.send(visibility());
            }
        })
    };
    let now = || if page::is_hidden() { Visibility::Hidden } else { Visibility::Visible };
    let (window, document) = page::window().zip(page::document())?;
    session.send(now());
    Some([
        on(&document, "visibilitychange", now),
        on(&window, "pagehide", || Visibility::Gone),
        on(&window, "pageshow", || Visibility::Restored),
    ])
}

/// Starts what needs the deferred module, as soon as that is there.
pub(super) fn await_deferred(session: &Session, app: &Scope<App>) {
    let failing = session.clone();
    deferred::on_failure(move || failing.send(Event::Deferred { is_loaded: false }));
    let (session, app) = (session.clone(), app.clone());
    deferred::when_loaded(move || take_deferred(&session, &app));
}

#[inline(never)]
fn take_deferred(session: &Session, app: &Scope<App>) {
    go::install();
    session.send(Event::Deferred { is_loaded: true });
    files::open_homework(session);
    spawn_local(files::open_packed(session.clone()));
    if session.page().lists_runs() {
        offline::begin(app.callback(|()| Message::Refresh));
        if page::has("meta[name=kvorum-lab]") {
            lab_follower::start(session);
        }
    }
    app.send_message(Message::Refresh);
}

/// Starts the frame loop: each frame draws the animations, and requests a render if the playground
/// has changed.
fn start_frames(link: Scope<App>, handles: &Handles, styles: StyleChanges) -> IdleLoop {
    let session = handles.session.clone();
    let painter =
        Painter::new(handles.clone(), styles).map(|painter| Rc::new(RefCell::new(painter)));
    if let Some(painter) = &painter {
        spawn_local(warm_up::warm_up(Rc::clone(painter)));
    }
    let mut scheduler = FrameScheduler::default();
    let (mut pace, mut is_rendered) = (DetailScheduler::default(), false);
    let watched = session.clone();
    let is_needed = move || watched.page().needs_ticks();
    let frame = move |now: f64| {
        let is_playing = session.shown().is_playing();
        if let Some(painter) = &painter {
            painter.borrow_mut().frame(now, pace.frame(now, is_playing, is_rendered));
        }
        let message = match scheduler.frame(now, session.shown().revision(), is_playing) {
            FrameTask::Feed => Some(Message::Feed),
            FrameTask::Refresh => Some(Message::Refresh),
            FrameTask::History => None,
        };
        is_rendered = message.is_some();
        if let Some(message) = message {
            let link = link.clone();
            page::in_next_task(move || link.send_message(message));
            if pace.is_behind() {
                // Any two of render, layout and frame together would block a slow phone for too
                // long, so each gets a task. Elsewhere the browser lays the render out together
                // with the next frame, which saves a layout.
                page::in_next_task(page::lay_out);
            }
        } else if let Some((painter, detail)) = painter.clone().zip(pace.after_frame()) {
            page::in_next_task(move || {
                painter.borrow_mut().draw(detail);
                page::lay_out();
            });
        }
    };
    IdleLoop::start(Schedule::Frames, Box::new(is_needed), Box::new(frame))
}
