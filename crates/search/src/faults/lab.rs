//! The faults with which a Go lab is searched, in the terminal and on the page.

use kvorum_sim::cluster::FaultKind;
use kvorum_sim::program::module::Part;

use crate::faults::Background;

/// The faults that the lab's tester causes, or that its random timing can.
pub const FAULTS: [FaultKind; 5] =
    [FaultKind::Partition, FaultKind::Timeout, FaultKind::Leader, FaultKind::Ask, FaultKind::Kill];

/// The lab's tests have up to seven nodes, but a larger cluster only makes a search slower.
pub const MAX_NODES: u32 = 5;

/// The faults of one part.
pub fn faults(part: Part) -> Vec<FaultKind> {
    let fits = |kind: &FaultKind| match kind {
        FaultKind::Kill => part.needs_disk(),
        FaultKind::Ask => part.serves_clients(),
        _ => true,
    };
    FAULTS.into_iter().filter(fits).collect()
}

impl Background {
    /// The same faults, but a leader is killed or paused only if that is among `kinds`.
    #[must_use]
    pub fn only_with(self, kinds: &[FaultKind]) -> Self {
        let [kills, pauses] = [FaultKind::Kill, FaultKind::Pause].map(|kind| kinds.contains(&kind));
        Self { kills, pauses, ..self }
    }

    /// The same faults in a network that never duplicates a message, like the lab's.
    #[must_use]
    pub const fn without_duplicates(self) -> Self {
        Self { duplicate: false, ..self }
    }
}
