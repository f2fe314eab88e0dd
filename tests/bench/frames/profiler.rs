//! Measures, from inside a page, how long its scripts run between one frame and the next.
//!
//! Before the page's own scripts run, we wrap the functions that schedule timers, animation frames,
//! and promise callbacks, so that each callback is timed. The browser's own counters are printed
//! alongside ours, to show whether we missed anything.

use std::fmt;
use std::time::Duration;

use driver::Page;
use serde_json::{Value, json};
use thirtyfour::error::WebDriverResult;
use tokio::time::sleep;

/// Adds up the time spent in callbacks from the start of each frame to the start of the next. A
/// page's clock is only accurate to 0.1 ms, but it rounds randomly, so the errors average out.
const TIME_CALLBACKS: &str = "(() => {
    const scriptTimes = [];
    let currentFrame = -1;
    let spent = 0;

    // Only the outermost callback is timed, so that nested ones don't count twice.
    let depth = 0;
    const timed = callback => (...args) => {
        const startedAt = depth++ ? 0 : performance.now();
        try {
            return callback(...args);
        } finally {
            if (!--depth) spent += performance.now() - startedAt;
        }
    };

    for (const name of ['setTimeout', 'setInterval', 'queueMicrotask']) {
        const schedule = window[name];
        window[name] = (callback, ...rest) => schedule.call(window, timed(callback), ...rest);
    }

    const { then } = Promise.prototype;
    Promise.prototype.then = function (...args) {
        return then.apply(this, args.map(arg => typeof arg === 'function' ? timed(arg) : arg));
    };

    const requestFrame = window.requestAnimationFrame;
    window.requestAnimationFrame = callback => requestFrame.call(window, now => {
        if (currentFrame !== now) {
            if (currentFrame >= 0) scriptTimes.push(spent);
            currentFrame = now;
            spent = 0;
        }
        timed(callback)(now);
    });

    window.takeScriptTimes = () => scriptTimes.splice(0);
})()";

/// Returns the script times of the frames since it was last run.
const TAKE_SCRIPT_TIMES: &str = "return window.takeScriptTimes()";

/// Installs the profiler in every page that's opened from now on.
pub(super) async fn install(page: &Page) -> WebDriverResult<()> {
    page.driver().cdp().send_raw("Performance.enable", json!({})).await?;
    page.add_init_script(TIME_CALLBACKS).await
}

/// The work that the page did in a series of frames.
#[derive(Debug)]
pub(super) struct FrameProfile {
    /// The script time of each frame, in ascending order.
    script_ms: Vec<f64>,
    /// A frame needs one layout. Any others were forced by scripts.
    layouts_per_frame: f64,
    /// The mean script time per frame, according to the browser.
    browser_script_ms: f64,
    /// The mean time per frame for all work on the main thread, including styles, layout, and
    /// painting.
    main_thread_ms: f64,
}

impl FrameProfile {
    pub(super) async fn record(page: &Page, duration: Duration) -> WebDriverResult<Self> {
        // Discard the earlier frames.
        page.run_js(TAKE_SCRIPT_TIMES).await?;

        let before = BrowserCounters::read(page).await?;
        sleep(duration).await;
        let after = BrowserCounters::read(page).await?;

        let mut script_ms: Vec<f64> =
            page.driver().execute(TAKE_SCRIPT_TIMES, Vec::new()).await?.convert()?;
        script_ms.sort_unstable_by(f64::total_cmp);

        let frame_count = script_ms.len() as f64;
        let per_frame = |name: &str| (after.get(name) - before.get(name)) / frame_count;
        Ok(Self {
            script_ms,
            layouts_per_frame: per_frame("LayoutCount"),
            browser_script_ms: per_frame("ScriptDuration") * 1_000.0,
            main_thread_ms: per_frame("TaskDuration") * 1_000.0,
        })
    }

    /// Returns a percentile of the script time, rounded to 0.1 ms, or NaN if there were no frames.
    pub(super) fn percentile_ms(&self, percent: usize) -> f64 {
        let index = (self.script_ms.len() * percent).div_ceil(100).saturating_sub(1);
        let exact_ms = self.script_ms.get(index).copied().unwrap_or(f64::NAN);
        (exact_ms * 10.0).round() / 10.0
    }
}

impl fmt::Display for FrameProfile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { script_ms, layouts_per_frame, browser_script_ms, main_thread_ms } = self;
        let mean_ms = script_ms.iter().sum::<f64>() / script_ms.len() as f64;

        write!(f, "{} frames; scripts: median {} ms, ", script_ms.len(), self.percentile_ms(50))?;
        write!(f, "p95 {} ms, longest {} ms, ", self.percentile_ms(95), self.percentile_ms(100))?;
        write!(f, "mean {mean_ms:.2} ms (the browser counts {browser_script_ms:.2} ms), ")?;
        write!(f, "{layouts_per_frame:.2} layouts and {main_thread_ms:.2} ms of all work a frame")
    }
}

/// The browser's performance counters at one moment. Durations are in seconds.
struct BrowserCounters {
    response: Value,
}

impl BrowserCounters {
    async fn read(page: &Page) -> WebDriverResult<Self> {
        let response = page.driver().cdp().send_raw("Performance.getMetrics", json!({})).await?;
        Ok(Self { response })
    }

    /// Returns a counter's value, or NaN if the browser doesn't report it.
    fn get(&self, name: &str) -> f64 {
        let mut metrics = self.response["metrics"].as_array().into_iter().flatten();
        let metric = metrics.find(|metric| metric["name"] == name);
        metric.and_then(|metric| metric["value"].as_f64()).unwrap_or(f64::NAN)
    }
}
