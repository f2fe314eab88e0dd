//! Counts the faults and writes in the runs of a search. A search without faults, or without
//! answers, has tested little.

use std::collections::BTreeMap;

use kvorum_determinism::time::{Duration, Time};
use kvorum_script::recording::Recording;
use kvorum_sim::check::{Metric, Run};

use crate::faults::Fault;

/// The faults and the writes of some runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Activity {
    /// The faults that have happened, with their counts ([`Fault::injected_by`]).
    pub faults: BTreeMap<Fault, u64>,
    pub acknowledged_writes: u64,
    /// The writes that were refused, or whose clients gave up.
    pub failed_writes: u64,
    /// The duration in cluster time.
    pub lasted: Duration,
}

impl Activity {
    pub(crate) fn of(recording: &Recording, run: &Run) -> Self {
        let mut faults = BTreeMap::new();
        for fault in recording.actions.iter().flat_map(|timed| Fault::injected_by(&timed.action)) {
            *faults.entry(fault).or_default() += 1;
        }
        Self {
            faults,
            acknowledged_writes: run.count(Metric::AcknowledgedWrites),
            failed_writes: run.count(Metric::FailedWrites),
            lasted: run.cluster().now().since(Time::ZERO),
        }
    }

    pub fn add(&mut self, other: &Self) {
        self.add_since(&Self::default(), other);
    }

    /// Adds a run whose beginning, with the activity `earlier`, was already added.
    pub(crate) fn add_since(&mut self, earlier: &Self, run: &Self) {
        for (fault, count) in &run.faults {
            let known = earlier.faults.get(fault).copied().unwrap_or_default();
            *self.faults.entry(*fault).or_default() += count.saturating_sub(known);
        }
        self.acknowledged_writes +=
            run.acknowledged_writes.saturating_sub(earlier.acknowledged_writes);
        self.failed_writes += run.failed_writes.saturating_sub(earlier.failed_writes);
        let micros = run.lasted.as_micros().saturating_sub(earlier.lasted.as_micros());
        self.lasted = self.lasted + Duration::from_micros(micros);
    }
}
