//! Timers and animation-frame loops that stop while the app is idle.
//!
//! A loop stops once [`wake`] hasn't been called for a while and its owner doesn't need it. Call
//! [`wake`] after any change that a loop has to notice. It's cheap, so call it when in doubt.
//!
//! The frame loop is written by hand because `gloo-render` 0.2 creates a closure for each frame and
//! adds 18 KB (brotli) to the download.

use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};

use wasm_bindgen::JsCast;
use wasm_bindgen::prelude::Closure;

use crate::browser::{clock, dom};

thread_local! {
    static LOOPS: RefCell<Vec<Weak<Shared>>> = const { RefCell::new(Vec::new()) };
}

/// Restarts the loops that have stopped, and keeps all loops running for a while.
pub(crate) fn wake() {
    LOOPS.with_borrow(|loops| {
        for shared in loops.iter().filter_map(Weak::upgrade) {
            shared.quiet.set(QuietPeriod::default());
            shared.schedule();
        }
    });
}

/// When a loop runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Schedule {
    /// In every animation frame. A hidden tab gets no frames.
    Frames,
    EveryMs(i32),
}

/// A callback that repeats, except while the app is idle, until this is dropped.
pub(crate) struct IdleLoop(Rc<Shared>);

struct Shared {
    schedule: Schedule,
    callback: Closure<dyn FnMut(Option<f64>)>,
    /// The ID of the interval or the requested frame, or `None` while the loop is stopped.
    handle: Cell<Option<i32>>,
    quiet: Cell<QuietPeriod>,
}

impl IdleLoop {
    /// Repeatedly calls `on_tick` with the time in milliseconds. The loop never stops while
    /// `is_needed` returns true.
    pub(crate) fn start(
        schedule: Schedule,
        is_needed: Box<dyn Fn() -> bool>,
        mut on_tick: Box<dyn FnMut(f64)>,
    ) -> Self {
        let shared = Rc::new_cyclic(|weak: &Weak<Shared>| {
            let weak = weak.clone();
            // The browser passes the time to frames, but not to timers.
            let callback = Closure::new(move |frame_ms: Option<f64>| {
                let now_ms = frame_ms.unwrap_or_else(clock::now_ms);
                on_tick(now_ms);
                if let Some(shared) = weak.upgrade() {
                    shared.continue_or_stop(now_ms, &*is_needed);
                }
            });
            Shared { schedule, callback, handle: Cell::default(), quiet: Cell::default() }
        });

        LOOPS.with_borrow_mut(|loops| {
            loops.retain(|other| other.strong_count() > 0);
            loops.push(Rc::downgrade(&shared));
        });
        shared.schedule();
        Self(shared)
    }
}

impl Drop for IdleLoop {
    fn drop(&mut self) {
        self.0.cancel();
    }
}

impl Shared {
    /// Decides after each run whether the loop runs again, or stops because the app is idle.
    fn continue_or_stop(&self, now_ms: f64, is_needed: &dyn Fn() -> bool) {
        let mut quiet = self.quiet.get();
        let should_stop = quiet.record_run(now_ms, is_needed);
        self.quiet.set(quiet);

        if should_stop {
            self.cancel();
        } else if self.schedule == Schedule::Frames {
            // Unlike an interval, each frame has to be requested.
            self.handle.set(None);
            self.schedule();
        }
    }

    /// Requests the next frame or starts the interval, unless the loop is already running.
    fn schedule(&self) {
        if self.handle.get().is_some() {
            return;
        }
        let Some(window) = dom::window() else { return };

        let callback = self.callback.as_ref().unchecked_ref();
        let handle = match self.schedule {
            Schedule::Frames => window.request_animation_frame(callback),
            Schedule::EveryMs(ms) => {
                window.set_interval_with_callback_and_timeout_and_arguments_0(callback, ms)
            }
        };
        self.handle.set(handle.ok());
    }

    fn cancel(&self) {
        let (Some(handle), Some(window)) = (self.handle.take(), dom::window()) else { return };
        match self.schedule {
            Schedule::Frames => {
                // Canceling a frame that has already run is harmless.
                let _ = window.cancel_animation_frame(handle);
            }
            Schedule::EveryMs(_) => window.clear_interval_with_handle(handle),
        }
    }
}

/// Measures how long a loop has been running since the last [`wake`].
#[derive(Clone, Copy, Debug, Default)]
struct QuietPeriod {
    since_ms: Option<f64>,
    runs: u32,
}

impl QuietPeriod {
    /// Long enough for the canvas animations to end and for the autosave, which can take a second.
    const MIN_MS: f64 = 2_000.0;
    /// A change takes several frames to reach the screen, even if the browser stalls between them.
    const MIN_RUNS: u32 = 10;

    /// Counts a run of the loop and returns whether the loop should stop.
    fn record_run(&mut self, now_ms: f64, is_needed: &dyn Fn() -> bool) -> bool {
        self.runs += 1;
        let quiet_ms = now_ms - *self.since_ms.get_or_insert(now_ms);
        if quiet_ms < Self::MIN_MS || self.runs < Self::MIN_RUNS {
            return false;
        }
        *self = Self::default();
        !is_needed()
    }
}

#[cfg(test)]
mod tests {
    use super::QuietPeriod;

    /// The number of runs after which a loop stops, if it does within 1,000.
    fn runs_until_stop(gap_ms: f64, is_needed: bool) -> Option<u32> {
        let mut quiet = QuietPeriod::default();
        (1..=1_000).find(|run| quiet.record_run(f64::from(*run) * gap_ms, &|| is_needed))
    }

    #[test]
    fn a_loop_stops_after_two_quiet_seconds_unless_it_is_needed() {
        // At 20 ms per run, the 101st comes two seconds after the first.
        assert_eq!(runs_until_stop(20.0, false), Some(101));
        assert_eq!(runs_until_stop(20.0, true), None);
    }

    #[test]
    fn a_stalled_browser_still_gets_enough_frames_to_show_a_change() {
        // Each gap alone is longer than the quiet period.
        assert_eq!(runs_until_stop(5_000.0, false), Some(QuietPeriod::MIN_RUNS));
    }
}
