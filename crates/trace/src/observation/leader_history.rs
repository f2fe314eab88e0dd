//! The changes of leader up to the instant that an observation shows.

use super::Observation;
use crate::knowledge::Phases;
use crate::leadership::{self, LeaderChange};
use crate::trace::System;

#[derive(Clone, Debug)]
pub struct LeaderHistory {
    /// When the trace began, in milliseconds since 1970; 0 if that is unknown.
    pub began_ms: u64,
    /// False if the lines have no times, so that those of the trace only keep them apart.
    pub has_times: bool,
    /// The oldest first. Empty unless the trace comes from logs.
    pub changes: Vec<LeaderChange>,
    pub phases: Phases,
}

impl LeaderHistory {
    pub fn of(trace: &Observation) -> Self {
        let shown = trace.events.iter().take(trace.shown().taken() - trace.first());
        let (changes, phases) = match trace.system() {
            System::Logs => leadership::history(shown.map(|event| &**event)),
            _ => Default::default(),
        };
        let about = &trace.last.cluster.about;
        let has_times = !about.engine.contains(leadership::WITHOUT_TIMES);
        Self { began_ms: about.began_ms, has_times, changes, phases }
    }
}
