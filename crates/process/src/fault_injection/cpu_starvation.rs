//! Measures how long a storm was short of processor time, so that a missed deadline is not blamed
//! on the program.
//!
//! The machine's load says little: an idle node gets its turn at once even on a busy machine. So
//! this measures how long the nodes themselves were ready to run and had no processor. Only Linux
//! tells that; elsewhere only Kvorum's own stalls count.

use std::collections::{BTreeMap, VecDeque};
use std::fs;
use std::time::Duration;

/// A poll that takes this long shows that Kvorum itself is short of processor time.
const MIN_STALL: Duration = Duration::from_secs(1);

const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);

/// How far back a shortage explains a missed deadline: as long as a cluster usually gets to serve a
/// request.
const WINDOW: Duration = Duration::from_secs(30);

/// A shorter shortage explains no missed deadline.
pub(super) const MIN_SHORTAGE: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct Load {
    /// The sum of Kvorum's own stalls.
    pub(super) stalled: Duration,
    /// The time since the last sample.
    unsampled: Duration,
    /// How long each thread had waited at the last sample, by its id.
    waits: BTreeMap<u32, Duration>,
    /// The samples of the last [`WINDOW`], the oldest first.
    samples: VecDeque<Sample>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Sample {
    pub(super) span: Duration,
    /// The part of the span for which Kvorum or one node had no processor.
    pub(super) waited: Duration,
}

impl Load {
    /// Records a poll that took so long. `processes` returns the ids of the nodes' processes.
    pub(super) fn record_poll(&mut self, took: Duration, processes: impl FnOnce() -> Vec<u32>) {
        let stall = if took >= MIN_STALL { took } else { Duration::ZERO };
        self.stalled += stall;
        self.unsampled += took;
        if self.unsampled >= SAMPLE_INTERVAL {
            let span = std::mem::take(&mut self.unsampled);
            let waited = self.longest_wait(&processes()).max(stall).min(span);
            self.push(Sample { span, waited });
        }
    }

    /// The longest time that the threads of one node have waited since the last sample. A new
    /// thread counts from now on.
    fn longest_wait(&mut self, processes: &[u32]) -> Duration {
        let before = std::mem::take(&mut self.waits);
        let of_node = |process: &u32| {
            let waits = thread_waits(*process);
            let growth = |(id, wait): (_, &Duration)| Some(wait.saturating_sub(*before.get(id)?));
            let sum = waits.iter().filter_map(growth).sum();
            self.waits.extend(waits);
            sum
        };
        processes.iter().map(of_node).max().unwrap_or_default()
    }

    fn push(&mut self, sample: Sample) {
        self.samples.push_back(sample);
        while self.samples.iter().skip(1).map(|sample| sample.span).sum::<Duration>() >= WINDOW {
            self.samples.pop_front();
        }
    }

    /// The sum of the latest samples, if at least half of their time was spent waiting.
    pub(super) fn shortage(&self) -> Option<Sample> {
        let span = self.samples.iter().map(|sample| sample.span).sum();
        let waited = self.samples.iter().map(|sample| sample.waited).sum();
        (waited >= MIN_SHORTAGE && waited * 2 >= span).then_some(Sample { span, waited })
    }
}

/// How long each thread of a process and of its descendants has waited for a processor, by the
/// thread's id.
fn thread_waits(process: u32) -> BTreeMap<u32, Duration> {
    let mut waits = BTreeMap::new();
    let mut processes = vec![process];
    while let Some(process) = processes.pop() {
        for thread in fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten()
        {
            let read = |name| fs::read_to_string(thread.path().join(name)).unwrap_or_default();
            let id = thread.file_name().to_string_lossy().parse::<u32>().ok();
            let nanos = read("schedstat").split(' ').nth(1).and_then(|word| word.parse().ok());
            waits.extend(id.zip(nanos.map(Duration::from_nanos)));
            processes.extend(read("children").split(' ').filter_map(|pid| pid.parse::<u32>().ok()));
        }
    }
    waits
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds of waiting after phases, each with its seconds and the milliseconds of waiting
    /// in each.
    fn shortage(phases: &[(u32, u64)]) -> Option<u64> {
        let mut load = Load::default();
        for (seconds, waited) in phases {
            let sample = Sample { span: SAMPLE_INTERVAL, waited: Duration::from_millis(*waited) };
            for _ in 0..*seconds {
                load.push(sample);
            }
        }
        load.shortage().map(|shortage| shortage.waited.as_secs())
    }

    #[test]
    fn only_a_long_and_recent_shortage_counts() {
        assert_eq!(shortage(&[(300, 0), (20, 900)]), Some(18));
        assert_eq!(shortage(&[(10, 600)]), Some(6));
        assert_eq!(shortage(&[(4, 1_000)]), None);
        assert_eq!(shortage(&[(300, 400)]), None);
        assert_eq!(shortage(&[(300, 1_000), (20, 0)]), None);
    }

    #[test]
    fn kvorums_own_stalls_count_too() {
        let mut load = Load::default();
        for _ in 0..100 {
            load.record_poll(Duration::from_millis(50), Vec::new);
        }
        assert_eq!(load.shortage(), None);
        load.record_poll(Duration::from_secs(6), Vec::new);
        let [span, waited] = [11, 6].map(Duration::from_secs);
        assert_eq!(load.shortage(), Some(Sample { span, waited }));
    }
}
