//! Counts the faults and writes in a search's runs. If a search injected no faults or had no writes
//! acknowledged, then finding no bugs says little about the program.

use std::collections::BTreeMap;

use kvorum_determinism::time::{Duration, Time};
use kvorum_script::recording::Recording;
use kvorum_sim::check::{Metric, Run};

use crate::faults::Fault;

/// The total faults, writes, and duration of one or more runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Activity {
    /// How many times each fault was injected (see [`Fault::injected_by`]).
    pub faults: BTreeMap<Fault, u64>,
    pub acknowledged_writes: u64,
    /// The writes that were rejected or that their clients gave up on.
    pub failed_writes: u64,
    /// The duration in simulated time.
    pub duration: Duration,
}

impl Activity {
    /// Measures a single run, given the recording of its actions.
    pub(crate) fn from_run(recording: &Recording, run: &Run) -> Self {
        let mut faults = BTreeMap::new();
        for fault in recording.actions.iter().flat_map(|timed| Fault::injected_by(&timed.action)) {
            *faults.entry(fault).or_default() += 1;
        }

        Self {
            faults,
            acknowledged_writes: run.count(Metric::AcknowledgedWrites),
            failed_writes: run.count(Metric::FailedWrites),
            duration: run.cluster().now().since(Time::ZERO),
        }
    }

    pub fn add(&mut self, other: &Self) {
        self.add_since(&Self::default(), other);
    }

    /// Adds a run that continues an earlier one. `prefix` is the activity of the part that they
    /// share, which has already been counted.
    pub(crate) fn add_since(&mut self, prefix: &Self, run: &Self) {
        for (fault, count) in &run.faults {
            let already_counted = prefix.faults.get(fault).copied().unwrap_or_default();
            *self.faults.entry(*fault).or_default() += count.saturating_sub(already_counted);
        }

        self.acknowledged_writes +=
            run.acknowledged_writes.saturating_sub(prefix.acknowledged_writes);
        self.failed_writes += run.failed_writes.saturating_sub(prefix.failed_writes);

        let added_micros = run.duration.as_micros().saturating_sub(prefix.duration.as_micros());
        self.duration = self.duration + Duration::from_micros(added_micros);
    }
}
