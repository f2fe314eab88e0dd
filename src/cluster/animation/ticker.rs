//! Advances the simulated clock as real time passes in the browser.
//!
//! The ticker uses a timer instead of animation frames so that the cluster's speed doesn't depend
//! on the screen's refresh rate. It doesn't advance the cluster while the tab is hidden, and it
//! never makes up the missed time. The timer itself stops while the app is idle.

use kvorum_determinism::time::RealTime;

use crate::browser::idle_loop::{IdleLoop, Schedule};
use crate::browser::{clock, dom, tab};
use crate::model::Event;
use crate::ui::session::Session;

/// Measures the real time between ticks, leaving out long gaps.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Pacer {
    last_tick_ms: Option<f64>,
}

impl Pacer {
    /// A longer gap between ticks counts as a single frame, so the cluster doesn't jump ahead.
    pub(crate) const MAX_GAP_MS: f64 = 250.0;
    /// The duration of one frame at 60 Hz.
    pub(crate) const FRAME: RealTime = RealTime::from_micros(16_667);

    /// Records a tick and returns the real time to advance by. Returns `None` if no time has
    /// passed, if the tab is hidden, or if this is the first tick since it became visible.
    pub(crate) fn tick(&mut self, now_ms: f64, is_tab_hidden: bool) -> Option<RealTime> {
        if is_tab_hidden {
            self.last_tick_ms = None;
            return None;
        }

        let previous_tick_ms = self.last_tick_ms.replace(now_ms)?;
        let elapsed_ms = now_ms - previous_tick_ms;
        if elapsed_ms <= 0.0 {
            return None;
        }
        if elapsed_ms > Self::MAX_GAP_MS {
            return Some(Self::FRAME);
        }

        // The value is between 0 and 250,000, so the cast is safe.
        Some(RealTime::from_micros((elapsed_ms * 1_000.0).round() as u64))
    }
}

/// Slightly longer than a frame on most screens, so that two ticks rarely land in the same frame.
const TICK_INTERVAL_MS: i32 = 17;
/// How long one tick may spend on a long-running job. The rest of the frame is left for drawing.
const WORK_BUDGET_MS: f64 = 10.0;
/// The budget while a run is being opened. It's larger because there's only a progress bar to draw,
/// but still short enough for *Stop* to respond.
const OPENING_BUDGET_MS: f64 = 30.0;

/// Starts the timer that advances the session's cluster. It runs until the result is dropped.
pub(crate) fn start(session: Session) -> IdleLoop {
    let needs_ticks = {
        let session = session.clone();
        move || session.state().needs_ticks()
    };

    let mut pacer = Pacer::default();
    let mut is_starting = true;
    let tick = move |now_ms: f64| {
        // At startup, `assets/startup/picture.js` replays any input that the prerendered page
        // received. That input applies to the instant that was shown, so the clock has to wait for
        // it.
        is_starting = is_starting && dom::exists("[data-starting]");
        if is_starting && !is_opening_run(&session) {
            return;
        }

        if let Some(elapsed) = pacer.tick(now_ms, tab::is_hidden()) {
            advance(&session, elapsed, now_ms);
        }
    };

    IdleLoop::start(Schedule::EveryMs(TICK_INTERVAL_MS), Box::new(needs_ticks), Box::new(tick))
}

/// Advances the cluster by one tick, and then works on any long-running jobs until the tick's time
/// budget is used up.
fn advance(session: &Session, elapsed: RealTime, tick_start_ms: f64) {
    session.send(Event::Tick(elapsed));

    let spent_ms = || clock::now_ms() - tick_start_ms;

    // A job such as opening a run takes one step per tick, so send extra ticks to speed it up.
    let budget_ms = if is_opening_run(session) { OPENING_BUDGET_MS } else { WORK_BUDGET_MS };
    while session.state().is_busy() && spent_ms() < budget_ms {
        session.send(Event::Tick(elapsed));
    }

    // Other work, such as grading a challenge, doesn't need any time to pass.
    while session.state().has_challenge_work() && spent_ms() < WORK_BUDGET_MS {
        session.send(Event::Work);
    }
}

fn is_opening_run(session: &Session) -> bool {
    session.playground().opening_id().is_some()
}
