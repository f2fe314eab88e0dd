//! The timing and the limits of a server, and the rules that it keeps.

use kvorum_determinism::time::Duration;

use super::behavior::Behavior;
use super::invariants::Lapses;
use super::rules::{Rule, Rules};

/// The timing and the limits of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The behavior that the run was made with.
    pub behavior: Behavior,
    /// The shortest election timeout.
    pub election_timeout_min: Duration,
    /// The longest election timeout (paper, section 5.2: chosen randomly from a fixed interval).
    pub election_timeout_max: Duration,
    /// How often an idle leader sends heartbeats.
    pub heartbeat_interval: Duration,
    /// The most entries in one AppendEntries.
    pub max_batch: usize,
    /// The most entries that a follower may be sent beyond those it has acknowledged.
    pub max_in_flight: u64,
    /// The most bytes of a snapshot in one InstallSnapshot.
    pub snapshot_chunk: usize,
    /// The clock drift that leases allow for, in percent; less than 100.
    pub clock_drift_percent: u8,
    /// Which rules are in force.
    pub rules: Rules,
    /// Which rules were ever off, and whether a disk lost data: invariants that rest on those are
    /// not asserted any more.
    pub lapses: Lapses,
}

impl Default for Settings {
    fn default() -> Self {
        Self::of(Behavior::NEWEST)
    }
}

impl Settings {
    /// The settings with which a cluster of this behavior begins: the paper's timing (section 9.3
    /// recommends 150 to 300 ms).
    pub fn of(behavior: Behavior) -> Self {
        Self {
            behavior,
            election_timeout_min: Duration::from_millis(150),
            election_timeout_max: Duration::from_millis(300),
            heartbeat_interval: behavior.heartbeat_interval(),
            max_batch: 64,
            max_in_flight: 256,
            snapshot_chunk: 1_024,
            clock_drift_percent: 10,
            rules: Rules::default(),
            lapses: Lapses::default(),
        }
    }

    /// How long a lease lasts.
    pub fn lease(&self) -> Duration {
        let full = self.election_timeout_min;
        if !self.rules.on(Rule::LeaseDrift) {
            return full;
        }
        let drift = u64::from(self.clock_drift_percent.min(99));
        Duration::from_micros(full.as_micros() * (100 - drift) / (100 + drift))
    }
}
