//! Measures how long a student works on a task. The app reports activity to the stopwatch whenever
//! the task's view changes.

/// A longer gap between activities is treated as a break, and only this much of it counts as work.
const MAX_GAP_MS: f64 = 120_000.0;

/// Time is reported in chunks of at least this length, so that the app rarely has to write to the
/// browser's storage.
const MIN_CHUNK_MS: f64 = 10_000.0;

/// Adds up a student's working time, leaving out breaks.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Stopwatch {
    last_activity_ms: Option<f64>,
    unreported_ms: f64,
}

impl Stopwatch {
    /// Records activity at the real time `now_ms`. Once enough work has accumulated, returns the
    /// number of seconds to add to the student's total.
    pub fn look(&mut self, now_ms: f64) -> Option<u32> {
        let previous_ms = self.last_activity_ms.replace(now_ms)?;
        let gap_ms = now_ms - previous_ms;
        self.unreported_ms += gap_ms.clamp(0.0, MAX_GAP_MS);
        if self.unreported_ms < MIN_CHUNK_MS {
            return None;
        }

        // The cast is safe because the value is at most a little over two minutes.
        let seconds = (self.unreported_ms / 1_000.0) as u32;
        self.unreported_ms -= f64::from(seconds) * 1_000.0;
        Some(seconds)
    }
}
