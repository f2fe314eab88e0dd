//! The recently used keys that the nodes' cards show. They're collected separately from the view,
//! which includes only the first keys of each store.

use kvorum_raft::NodeId;
use kvorum_raft::store::TtlClock;

use crate::history::playback::Playback;
use crate::history::recent_keys::{MAX_ROWS, RecentKeys};
use crate::projection::values::comparable_value;
use crate::view::LifetimeView;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CardKeys {
    pub recent: RecentKeys,
    /// The keys that a lesson's step is about, which come before the recent ones.
    pub discussed: Vec<String>,
    /// A node, a key, and the key's value there, for each recent key and each node that has a
    /// store. Values are shortened the same way as in a view.
    pub values: Vec<(NodeId, String, Option<String>)>,
    /// A node, a key, and the key's revision there, for those of `values` that expire.
    pub expiring: Vec<(NodeId, String, u64)>,
}

impl CardKeys {
    /// Looks up the most recently used keys in every node's store.
    #[inline(never)]
    pub(crate) fn of(playback: &Playback) -> Self {
        let cluster = playback.run.cluster();
        let mut keys = Self::default();
        match playback.recent_keys.latest() {
            // While a workload is running, keep only one key and leave the other rows for its keys.
            Some(latest) if cluster.workload().is_some() => keys.recent.record(latest),
            _ => keys.recent = playback.recent_keys.clone(),
        }

        for machine in cluster.machines() {
            let Some(store) = machine.store() else { continue };
            for key in keys.recent.in_rows(MAX_ROWS) {
                let value = store.get(key).map(|value| comparable_value(value.as_str()));
                keys.values.push((machine.id(), key.to_string(), value));

                if let Some(stored) = store.stored(key).filter(|stored| stored.lifetime.is_some()) {
                    keys.expiring.push((machine.id(), key.to_string(), stored.revision.0));
                }
            }
        }
        keys
    }
}

/// How much remains of the lifetimes of the keys on the cards. Only a leader times them.
#[inline(never)]
pub(super) fn lifetimes(playback: &Playback) -> Vec<LifetimeView> {
    let cluster = playback.run.cluster();
    let mut lifetimes = Vec::new();

    for machine in cluster.machines().filter(|machine| machine.leads().is_some()) {
        let Some(store) = machine.store() else { continue };
        if store.expiring_keys(TtlClock::Simulated) == 0 {
            continue;
        }

        lifetimes.extend(playback.recent_keys.in_rows(MAX_ROWS).filter_map(|key| {
            let total = store.stored(key)?.ttl()?.duration().as_micros();
            let left = cluster.lifetime_left(machine.id(), key)?.as_micros();
            Some(LifetimeView {
                node: machine.id(),
                key: key.clone(),
                left: left as f32 / total as f32,
            })
        }));
    }
    lifetimes
}
