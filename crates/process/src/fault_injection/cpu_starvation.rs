//! Detects when a run is short of CPU time, so that a timeout isn't blamed on the program.
//!
//! The machine's load average says little, because a mostly idle node is scheduled promptly even on
//! a busy machine. Instead, this module measures how long the nodes' threads were ready to run but
//! had no CPU. Only Linux reports that, so on other systems only Kvorum's own stalls count.

use std::collections::{BTreeMap, VecDeque};
use std::fs;
use std::time::Duration;

/// If a poll takes this long, Kvorum itself must have been short of CPU time.
const MIN_STALL: Duration = Duration::from_secs(1);

const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);

/// How far back to look for a shortage. This matches the usual timeout for serving a request.
const WINDOW: Duration = Duration::from_secs(30);

/// Less waiting than this isn't enough to explain a timeout.
pub(super) const MIN_SHORTAGE: Duration = Duration::from_secs(5);

/// Keeps track of how long Kvorum and the nodes have had to wait for a CPU.
#[derive(Default)]
pub(super) struct CpuMonitor {
    /// The sum of Kvorum's own stalls.
    pub(super) stalled: Duration,
    /// The time since the last sample.
    unsampled: Duration,
    /// Each thread's total waiting time as of the last sample, by thread ID.
    waits: BTreeMap<u32, Duration>,
    /// The samples that cover the last [`WINDOW`], oldest first.
    samples: VecDeque<Sample>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Sample {
    pub(super) span: Duration,
    /// How much of the span Kvorum or the worst-affected node spent waiting for a CPU.
    pub(super) waited: Duration,
}

impl CpuMonitor {
    /// Records how long one pass of the polling loop took, and takes a sample if one is due.
    pub(super) fn record_poll(
        &mut self,
        elapsed: Duration,
        process_ids: impl FnOnce() -> Vec<u32>,
    ) {
        let stall = if elapsed >= MIN_STALL { elapsed } else { Duration::ZERO };
        self.stalled += stall;

        self.unsampled += elapsed;
        if self.unsampled >= SAMPLE_INTERVAL {
            let span = std::mem::take(&mut self.unsampled);
            let waited = self.measure_longest_wait(&process_ids()).max(stall).min(span);
            self.push(Sample { span, waited });
        }
    }

    /// Adds up how long each node's threads have waited since the last sample, and returns the
    /// largest total. A new thread isn't counted until the next sample.
    fn measure_longest_wait(&mut self, process_ids: &[u32]) -> Duration {
        let previous_waits = std::mem::take(&mut self.waits);
        let mut longest = Duration::ZERO;
        for &process_id in process_ids {
            let mut node_wait = Duration::ZERO;
            for (thread_id, wait) in thread_waits(process_id) {
                if let Some(previous) = previous_waits.get(&thread_id) {
                    node_wait += wait.saturating_sub(*previous);
                }
                self.waits.insert(thread_id, wait);
            }
            longest = longest.max(node_wait);
        }
        longest
    }

    /// Adds a sample, and drops the oldest ones as long as the rest still cover [`WINDOW`].
    fn push(&mut self, sample: Sample) {
        self.samples.push_back(sample);
        while self.samples.iter().skip(1).map(|sample| sample.span).sum::<Duration>() >= WINDOW {
            self.samples.pop_front();
        }
    }

    /// Returns the total of the recent samples if the waiting could explain a timeout, which takes
    /// at least [`MIN_SHORTAGE`] and at least half of the sampled time.
    pub(super) fn shortage(&self) -> Option<Sample> {
        let span = self.samples.iter().map(|sample| sample.span).sum();
        let waited = self.samples.iter().map(|sample| sample.waited).sum();
        (waited >= MIN_SHORTAGE && waited * 2 >= span).then_some(Sample { span, waited })
    }
}

/// Reads from `/proc` how long each thread of a process and its descendants has waited for a CPU.
/// The keys are thread IDs.
fn thread_waits(process_id: u32) -> BTreeMap<u32, Duration> {
    let mut waits = BTreeMap::new();
    let mut unvisited = vec![process_id];
    while let Some(process_id) = unvisited.pop() {
        let Ok(threads) = fs::read_dir(format!("/proc/{process_id}/task")) else { continue };
        for thread in threads.flatten() {
            let read = |name| fs::read_to_string(thread.path().join(name)).unwrap_or_default();

            // The second field of `schedstat` is the time spent on a run queue, in nanoseconds.
            let thread_id = thread.file_name().to_string_lossy().parse::<u32>().ok();
            let nanos = read("schedstat").split(' ').nth(1).and_then(|field| field.parse().ok());
            if let (Some(thread_id), Some(nanos)) = (thread_id, nanos) {
                waits.insert(thread_id, Duration::from_nanos(nanos));
            }

            unvisited.extend(read("children").split(' ').filter_map(|id| id.parse::<u32>().ok()));
        }
    }
    waits
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the reported shortage in seconds. Each phase is a length in seconds, and the
    /// milliseconds spent waiting for a CPU during each of those seconds.
    fn shortage_after(phases: &[(u32, u64)]) -> Option<u64> {
        let mut monitor = CpuMonitor::default();
        for (seconds, waited) in phases {
            let sample = Sample { span: SAMPLE_INTERVAL, waited: Duration::from_millis(*waited) };
            for _ in 0..*seconds {
                monitor.push(sample);
            }
        }
        monitor.shortage().map(|shortage| shortage.waited.as_secs())
    }

    #[test]
    fn only_a_long_and_recent_shortage_counts() {
        assert_eq!(shortage_after(&[(300, 0), (20, 900)]), Some(18));
        assert_eq!(shortage_after(&[(10, 600)]), Some(6));

        // The wait is under 5 seconds.
        assert_eq!(shortage_after(&[(4, 1_000)]), None);

        // The wait is under half of the time.
        assert_eq!(shortage_after(&[(300, 400)]), None);

        // Most of the last 30 seconds were fine.
        assert_eq!(shortage_after(&[(300, 1_000), (20, 0)]), None);
    }

    #[test]
    fn a_stall_in_kvorum_itself_counts_as_a_shortage() {
        let mut monitor = CpuMonitor::default();

        // Five seconds of normal polls.
        for _ in 0..100 {
            monitor.record_poll(Duration::from_millis(50), Vec::new);
        }
        assert_eq!(monitor.shortage(), None);

        // One poll that takes six seconds.
        monitor.record_poll(Duration::from_secs(6), Vec::new);
        let [span, waited] = [11, 6].map(Duration::from_secs);
        assert_eq!(monitor.shortage(), Some(Sample { span, waited }));
    }
}
