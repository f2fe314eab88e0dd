//! Work that runs for the lifetime of the page: advancing cluster time, drawing frames, and listening for keys, files
//! and the pointer.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_events::EventListener;
use wasm_bindgen_futures::spawn_local;
use yew::html::Scope;
use yew::prelude::Context;

use crate::app::detail_scheduler::DetailScheduler;
use crate::app::painter::Painter;
use crate::app::{App, Message, keyboard, projector, warm_up};
use crate::browser::frame_loop::FrameLoop;
use crate::browser::page;
use crate::browser::style_changes::StyleChanges;
use crate::runs::autosave::Autosave;
use crate::runs::files;
use crate::state::frame_scheduler::{FrameScheduler, FrameTask};
use crate::state::handles::Handles;
use crate::state::pump::Pump;

/// Owns the background work, which stops when this is dropped.
pub(super) struct Background {
    _listeners: Vec<EventListener>,
    running: Option<(Pump, FrameLoop)>,
}

impl Background {
    /// Installs the listeners before the first render: the browser may deliver a key in the middle of it.
    pub(super) fn listen(
        ctx: &Context<App>,
        handles: &Handles,
        autosave: Option<&Autosave>,
    ) -> Self {
        let mut listeners = files::listen(&handles.session, autosave.cloned());
        listeners.extend(projector::follow_pointer());
        listeners.extend(keyboard::listen(ctx, &handles.keys));
        Self { _listeners: listeners, running: None }
    }

    /// Starts the clock and the frame loop. Call it after the first render.
    pub(super) fn run(&mut self, ctx: &Context<App>, handles: &Handles, styles: StyleChanges) {
        self.running =
            Some((Pump::start(handles.session.clone()), start_frames(ctx, handles, styles)));
    }
}

/// Starts the frame loop: each frame draws the animations, and requests a render if the playground has changed.
fn start_frames(ctx: &Context<App>, handles: &Handles, styles: StyleChanges) -> FrameLoop {
    let (link, session) = (ctx.link().clone(), handles.session.clone());
    let painter = Painter::new(handles.clone(), styles).map(|it| Rc::new(RefCell::new(it)));
    if let Some(painter) = &painter {
        spawn_local(warm_up::warm_up(Rc::clone(painter)));
    }
    let mut scheduler = FrameScheduler::default();
    let (mut pace, mut is_rendered) = (DetailScheduler::default(), false);
    FrameLoop::start(move |now| {
        let is_playing = session.shown().is_playing();
        if let Some(painter) = &painter {
            painter.borrow_mut().frame(now, pace.frame(now, is_playing, is_rendered));
        }
        let message = match scheduler.frame(now, session.revision(), is_playing) {
            FrameTask::Feed => Some(Message::Feed),
            FrameTask::Refresh => Some(Message::Refresh),
            FrameTask::History => None,
        };
        is_rendered = message.is_some();
        if let Some(message) = message {
            render_apart(&link, message);
        } else if let Some((painter, detail)) = painter.clone().zip(pace.after_frame()) {
            page::in_next_task(move || {
                painter.borrow_mut().draw(detail);
                page::lay_out();
            });
        }
    })
}

/// Renders in one task and lays out the result in another: any two of render, layout and frame together would block a
/// slow phone for too long. Both tasks are queued now, so that no frame comes between them.
pub(super) fn render_apart(link: &Scope<App>, message: Message) {
    let link = link.clone();
    page::in_next_task(move || link.send_message(message));
    page::in_next_task(page::lay_out);
}
