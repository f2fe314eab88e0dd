//! Lists the leader changes up to the moment that an observation shows.

use super::Observation;
use crate::format::System;
use crate::format::time_precision::TimePrecision;
use crate::leadership::beliefs::Phases;
use crate::leadership::{self, LeaderChange};

/// The leader changes in a trace, along with what's needed to display their times.
#[derive(Clone, Debug)]
pub struct LeaderHistory {
    /// The trace's start time in milliseconds since the Unix epoch, or 0 if it's unknown.
    pub began_ms: u64,
    pub resolution: TimePrecision,
    /// The changes, oldest first.
    pub changes: Vec<LeaderChange>,
    pub phases: Phases,
}

impl LeaderHistory {
    /// Finds the leader changes up to the shown moment. The history is empty unless the trace was
    /// imported from logs.
    pub fn of(trace: &Observation) -> Self {
        let shown_count = trace.shown().event_count() - trace.dropped_event_count();
        let shown_events = trace.events.iter().take(shown_count);
        let (changes, phases) = match trace.system() {
            System::Logs => leadership::changes_and_phases(shown_events.map(|event| &**event)),
            _ => Default::default(),
        };

        let info = &trace.latest.cluster.system_info;
        Self {
            began_ms: info.began_ms,
            resolution: TimePrecision::from_system_info(info),
            changes,
            phases,
        }
    }
}
