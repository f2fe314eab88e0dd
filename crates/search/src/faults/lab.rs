//! The faults that `kvorum test` and the app inject when they search for bugs in a Go lab.

use kvorum_sim::cluster::FaultKind;
use kvorum_sim::program::module::Part;

use crate::faults::BackgroundFaults;

/// The faults that the lab's tester causes, either on purpose or through its random timing.
pub const FAULTS: [FaultKind; 5] =
    [FaultKind::Partition, FaultKind::Timeout, FaultKind::Leader, FaultKind::Ask, FaultKind::Kill];

/// The lab's tests have up to seven nodes, but a larger cluster only makes a search slower.
pub const MAX_NODES: u32 = 5;

/// Returns the faults that a solution to this part of the lab has to tolerate.
pub fn faults_for_part(part: Part) -> Vec<FaultKind> {
    let applies_to_part = |kind: &FaultKind| match kind {
        FaultKind::Kill => part.needs_disk(),
        FaultKind::Ask => part.serves_clients(),
        _ => true,
    };
    FAULTS.into_iter().filter(applies_to_part).collect()
}

impl BackgroundFaults {
    /// Allows other faults, such as attacks on the leader, to kill or pause a node only if that
    /// kind of fault is in `kinds`.
    #[must_use]
    pub fn limit_kills_and_pauses_to(self, kinds: &[FaultKind]) -> Self {
        let kills = kinds.contains(&FaultKind::Kill);
        let pauses = kinds.contains(&FaultKind::Pause);
        Self { kills, pauses, ..self }
    }

    /// Turns off message duplication, because the lab's network never duplicates a message.
    #[must_use]
    pub const fn without_duplicates(self) -> Self {
        Self { duplicate: false, ..self }
    }
}
