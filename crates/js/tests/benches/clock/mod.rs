//! Measures the current thread's CPU time, which other work on the machine barely affects.

use std::time::Instant;

/// Counts CPU time on Linux, and elapsed time elsewhere.
pub(crate) struct Stopwatch {
    started_at: Instant,
    cpu_seconds_at_start: Option<f64>,
}

impl Stopwatch {
    #[expect(clippy::disallowed_methods, reason = "a benchmark has to read the real clock")]
    pub(crate) fn start() -> Self {
        Self { started_at: Instant::now(), cpu_seconds_at_start: thread_cpu_seconds() }
    }

    pub(crate) fn elapsed_seconds(&self) -> f64 {
        match (thread_cpu_seconds(), self.cpu_seconds_at_start) {
            (Some(now), Some(start)) => now - start,
            _ => self.started_at.elapsed().as_secs_f64(),
        }
    }
}

/// Returns the CPU time that this thread has used, or `None` if the system doesn't report it.
fn thread_cpu_seconds() -> Option<f64> {
    let schedstat = std::fs::read_to_string("/proc/thread-self/schedstat").ok()?;
    let nanoseconds: f64 = schedstat.split(' ').next()?.parse().ok()?;
    Some(nanoseconds / 1e9)
}
