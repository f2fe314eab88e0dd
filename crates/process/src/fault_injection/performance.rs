//! The measurements that the Gossip Glomers challenges are graded on, as Maelstrom defines them.

use std::fmt;
use std::time::Duration;

use kvorum_determinism::text::counts::grouped;

#[derive(Clone, Debug, Default)]
pub struct Performance {
    /// The number of messages exchanged between nodes or with services. This is `None` for etcd.
    pub server_messages: Option<u64>,
    pub(super) requests: u64,
    /// The time from a request to its successful response.
    pub latency: Option<Quantiles>,
    /// For broadcast, the time from a message's acknowledgment to the start of the last read that
    /// lacks it.
    pub stable_latency: Option<Quantiles>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quantiles {
    pub median: Duration,
    pub p95: Duration,
    pub p99: Duration,
    pub max: Duration,
}

impl Performance {
    /// Returns the mean number of server messages per request, if both were counted.
    pub fn messages_per_operation(&self) -> Option<f64> {
        if self.requests == 0 {
            return None;
        }
        Some(self.server_messages? as f64 / self.requests as f64)
    }
}

impl Quantiles {
    /// Computes the quantiles of `samples`, or returns `None` if there are no samples.
    pub(super) fn of(mut samples: Vec<Duration>) -> Option<Self> {
        samples.sort_unstable();
        let max = *samples.last()?;
        let [median, p95, p99] = [50, 95, 99].map(|percent| samples[samples.len() * percent / 100]);
        Some(Self { median, p95, p99, max })
    }
}

impl fmt::Display for Quantiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [median, p95, p99, max] = [self.median, self.p95, self.p99, self.max]
            .map(|latency| grouped(latency.as_millis() as u64));
        write!(f, "median {median} ms, p95 {p95} ms, p99 {p99} ms, max {max} ms")
    }
}

/// Writes one line for each measurement that's available.
impl fmt::Display for Performance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some((mean, total)) = self.messages_per_operation().zip(self.server_messages) {
            writeln!(f, "messages per operation: {mean:.2} ({} between servers)", grouped(total))?;
        }
        if let Some(latency) = &self.latency {
            writeln!(f, "response latency: {latency}")?;
        }
        if let Some(latency) = &self.stable_latency {
            writeln!(f, "stable latency: {latency}")?;
        }
        Ok(())
    }
}
