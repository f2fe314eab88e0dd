//! The changes of leader up to the instant that an observation shows.

use super::Observation;
use crate::format::System;
use crate::format::time_precision::Resolution;
use crate::leadership::beliefs::Phases;
use crate::leadership::{self, LeaderChange};

#[derive(Clone, Debug)]
pub struct LeaderHistory {
    /// When the trace began, in milliseconds since 1970; 0 if that is unknown.
    pub began_ms: u64,
    pub resolution: Resolution,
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
        Self { began_ms: about.began_ms, resolution: Resolution::of(about), changes, phases }
    }
}
