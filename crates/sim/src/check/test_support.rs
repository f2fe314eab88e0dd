//! Set-up that the tests of several judges share.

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

/// Starts clients that send a request every `every` milliseconds. `writes` is a percentage.
pub(super) fn workload(clients: u32, keys: u32, writes: u32, every: u64) -> Action {
    let (writes, every, reads) = (percent(writes), millis(every), Consistency::Linearizable);
    Action::Clients(Some(Workload { clients, keys, writes, every, reads }))
}

/// Plays the events of the next `span`.
pub(super) fn play_for(run: &mut Run, span: Duration) {
    let until = run.cluster().now() + span;
    while run.cluster_mut().next_time().is_some_and(|next| next <= until) {
        run.step();
    }
    run.cluster_mut().rest_until(until);
}

/// The property that a judge reports as broken.
pub(super) fn property(result: Result<(), Violation>) -> Option<Property> {
    result.err().map(|violation| violation.property)
}
