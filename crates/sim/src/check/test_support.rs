//! Helpers shared by the checkers' tests.

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_raft::Index;

use super::{Property, Run, Violation};
use crate::cluster::{Action, Consistency, Workload};

pub(super) fn index(number: u64) -> Index {
    Index::new(number).unwrap()
}

pub(super) fn millis(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

pub(super) fn percent(percent: u32) -> Chance {
    Chance::from_ppm(percent * 10_000).unwrap()
}

/// Returns an action that starts clients, which send writes and linearizable reads at a fixed
/// interval.
pub(super) fn workload(clients: u32, keys: u32, write_percent: u32, interval_ms: u64) -> Action {
    Action::Clients(Some(Workload {
        clients,
        keys,
        writes: percent(write_percent),
        every: millis(interval_ms),
        reads: Consistency::Linearizable,
    }))
}

/// Advances the run by `duration`, handling every event along the way.
pub(super) fn run_for(run: &mut Run, duration: Duration) {
    let until = run.cluster().now() + duration;
    while run.cluster_mut().next_time().is_some_and(|next| next <= until) {
        run.step();
    }
    run.cluster_mut().rest_until(until);
}

/// Returns the property that a checker reported as violated, if any.
pub(super) fn property(result: Result<(), Violation>) -> Option<Property> {
    result.err().map(|violation| violation.property)
}
