//! The work that goes on as long as the page is there: cluster time passes, frames are drawn, and the page listens to
//! keys, files and the pointer.

use gloo_events::EventListener;
use gloo_timers::future::TimeoutFuture;
use wasm_bindgen_futures::spawn_local;
use yew::prelude::Context;

use crate::app::pace::Pace;
use crate::app::painter::Painter;
use crate::app::{App, Message, keyboard, projector};
use crate::browser::frame::FrameLoop;
use crate::browser::style_changes::StyleChanges;
use crate::runs::autosave::Autosave;
use crate::runs::files;
use crate::state::frame_scheduler::{Due, FrameScheduler};
use crate::state::handles::Handles;
use crate::state::pump::Pump;

/// The handles of that work, which ends when they are dropped.
pub(super) struct Background {
    _listeners: Vec<EventListener>,
    running: Option<(Pump, FrameLoop)>,
}

impl Background {
    /// Listens from before the first rendering: the browser may deliver a key between its parts.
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

    /// Starts time and frames, once the page is rendered.
    pub(super) fn run(&mut self, ctx: &Context<App>, handles: &Handles, styles: StyleChanges) {
        self.running =
            Some((Pump::start(handles.session.clone()), start_frames(ctx, handles, styles)));
    }
}

/// Starts the frame loop: each frame draws what moves, and asks for a rendering if the playground has changed.
fn start_frames(ctx: &Context<App>, handles: &Handles, styles: StyleChanges) -> FrameLoop {
    let (link, session) = (ctx.link().clone(), handles.session.clone());
    let mut painter = Painter::new(handles.clone(), styles);
    let mut scheduler = FrameScheduler::default();
    let (mut pace, mut is_rendered) = (Pace::default(), false);
    FrameLoop::start(move |now| {
        let is_playing = session.shown().is_playing();
        if let Some(painter) = &mut painter {
            painter.frame(now, pace.frame(now, is_playing, is_rendered));
        }
        let message = match scheduler.frame(now, session.revision(), is_playing) {
            Due::Feed => Some(Message::Feed),
            Due::Refresh => Some(Message::Refresh),
            Due::History => None,
        };
        is_rendered = message.is_some();
        if let Some(message) = message {
            // A task of its own: together with the layout of its result, a rendering would block a slow phone for too long.
            let link = link.clone();
            spawn_local(async move {
                TimeoutFuture::new(0).await;
                link.send_message(message);
            });
        }
    })
}
