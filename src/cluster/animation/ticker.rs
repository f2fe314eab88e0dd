//! Advances the simulated clock as real time passes in the browser.
//!
//! The pump uses a timer instead of animation frames so that the cluster's speed doesn't depend on
//! the screen's refresh rate. It doesn't advance the cluster while the tab is hidden, and it never
//! makes up the missed time. The timer itself stops while the app is idle.

use kvorum_determinism::time::RealTime;

use crate::browser::idle_loop::{IdleLoop, Schedule};
use crate::browser::page;
use crate::model::Event;
use crate::ui::session::Session;

/// Decides how much real time a tick is worth.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Pacer {
    last: Option<f64>,
}

impl Pacer {
    /// A tick that comes later than this after the one before counts as one frame.
    pub(crate) const MAX_GAP_MS: f64 = 250.0;
    /// One frame.
    pub(crate) const FRAME: RealTime = RealTime::from_micros(16_667);

    /// The real time that a tick at `now_ms` advances by, if any.
    pub(crate) fn tick(&mut self, now_ms: f64, hidden: bool) -> Option<RealTime> {
        if hidden {
            self.last = None;
            return None;
        }
        let passed = now_ms - self.last.replace(now_ms)?;
        if passed <= 0.0 {
            return None;
        }
        if passed > Self::MAX_GAP_MS {
            return Some(Self::FRAME);
        }
        // Between 0 and 250,000, so the cast is safe.
        Some(RealTime::from_micros((passed * 1_000.0).round() as u64))
    }
}

/// A little longer than a frame of most screens, so that hardly any frame has the work of two
/// ticks.
const INTERVAL_MS: i32 = 17;
/// The time that one tick may spend on a long job. The rest of the frame is for drawing.
const BUSY_MS: f64 = 10.0;
/// The larger budget while a run is being opened, when only a progress bar is drawn. Short enough
/// for *Cancel* to respond.
const OPENING_MS: f64 = 30.0;

/// Advances the session's cluster until the result is dropped.
pub(crate) fn start(session: Session) -> IdleLoop {
    let watched = session.clone();
    let is_needed = move || watched.page().needs_ticks();
    let mut pacer = Pacer::default();
    let mut is_starting = true;
    let tick = move |began: f64| {
        // Wait while input on the prerendered picture is passed on: it applies to the instant shown
        // (`assets/picture.js`).
        is_starting = is_starting && page::has("[data-starting]");
        let is_opening = || session.playground().opening_id().is_some();
        if is_starting && !is_opening() {
            return;
        }
        let Some(passed) = pacer.tick(began, page::is_hidden()) else { return };
        session.send(Event::Tick(passed));
        let budget = if is_opening() { OPENING_MS } else { BUSY_MS };
        while session.page().is_busy() && page::now() - began < budget {
            session.send(Event::Tick(passed));
        }
        while session.page().has_work() && page::now() - began < BUSY_MS {
            session.send(Event::Work);
        }
    };
    IdleLoop::start(Schedule::EveryMs(INTERVAL_MS), Box::new(is_needed), Box::new(tick))
}
