//! How long a student works on a task. The page looks at the stopwatch whenever it shows something new of the task.

/// A longer time in which nothing happened was a break, and counts only this much, in milliseconds.
const LONGEST_THOUGHT_MS: f64 = 120_000.0;

/// Time is noted in pieces of at least this length, so that the browser's storage is seldom written.
const PIECE_MS: f64 = 10_000.0;

/// Measures the time of work, without breaks.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Stopwatch {
    last_ms: Option<f64>,
    unnoted_ms: f64,
}

impl Stopwatch {
    /// Something happened at this time of the viewer's clock. Returns the seconds of work to note, if some are due.
    pub fn look(&mut self, now_ms: f64) -> Option<u32> {
        let passed = now_ms - self.last_ms.replace(now_ms)?;
        self.unnoted_ms += passed.clamp(0.0, LONGEST_THOUGHT_MS);
        if self.unnoted_ms < PIECE_MS {
            return None;
        }
        // Little more than two minutes at most: it fits.
        let seconds = (self.unnoted_ms / 1_000.0) as u32;
        self.unnoted_ms -= f64::from(seconds) * 1_000.0;
        Some(seconds)
    }
}
