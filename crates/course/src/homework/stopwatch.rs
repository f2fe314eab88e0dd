//! Measures how long a student works on a task. The page polls the stopwatch whenever the task's
//! view changes.

/// A longer gap without activity is a break, and counts only this much.
const MAX_GAP_MS: f64 = 120_000.0;

/// Time is reported in chunks of at least this length, so that the browser's storage is seldom
/// written.
const MIN_CHUNK_MS: f64 = 10_000.0;

/// Measures the time of work, without breaks.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Stopwatch {
    last_ms: Option<f64>,
    unnoted_ms: f64,
}

impl Stopwatch {
    /// Records activity at this real time. Returns the seconds of work to store, once enough have
    /// accumulated.
    pub fn look(&mut self, now_ms: f64) -> Option<u32> {
        let passed = now_ms - self.last_ms.replace(now_ms)?;
        self.unnoted_ms += passed.clamp(0.0, MAX_GAP_MS);
        if self.unnoted_ms < MIN_CHUNK_MS {
            return None;
        }
        // The cast is safe: the value is at most a little over two minutes.
        let seconds = (self.unnoted_ms / 1_000.0) as u32;
        self.unnoted_ms -= f64::from(seconds) * 1_000.0;
        Some(seconds)
    }
}
