//! Remembers which keys were recently written or deleted.
//!
//! A deleted key leaves no trace in the store, so without this, a watch on a prefix couldn't tell
//! whether it has missed a deletion.

use std::collections::VecDeque;

use kvorum_api::served_store;
use kvorum_raft::Index;
use kvorum_raft::store::{Key, Revision, Store};
use kvorum_sim::cluster::Cluster;

/// A watcher only has to bridge the time between one response and its next request.
const MAX_CHANGES: usize = 10_000;

#[derive(Default)]
pub(super) struct RecentChanges {
    store: Store,
    applied_index: Option<Index>,
    /// Each key with the revision at which it changed, oldest first.
    changes: VecDeque<(Revision, Key)>,
    /// `changes` has every change after this revision.
    complete_after: Revision,
    /// Counts how often the cluster was replaced or rewound.
    timeline: u64,
    /// The highest revision of any earlier timeline. One up to this may mean some other state.
    last_abandoned_revision: Option<Revision>,
    is_replaced: bool,
}

impl RecentChanges {
    pub(super) fn store(&self) -> &Store {
        &self.store
    }

    pub(super) fn timeline(&self) -> u64 {
        self.timeline
    }

    pub(super) fn forget_cluster(&mut self) {
        self.is_replaced = true;
    }

    pub(super) fn follow(&mut self, cluster: &Cluster) {
        let served = served_store(cluster);
        let applied_index = served.map(|(index, _)| index);
        if applied_index == self.applied_index && !self.is_replaced {
            return;
        }

        let previous_revision = self.store.revision();
        self.store = served.map(|(_, store)| store.clone()).unwrap_or_default();
        let is_rewound =
            applied_index < self.applied_index || self.store.revision() < previous_revision;
        self.applied_index = applied_index;

        if self.is_replaced || is_rewound {
            self.is_replaced = false;
            self.timeline += 1;
            self.last_abandoned_revision =
                self.last_abandoned_revision.max(Some(previous_revision));
            return self.forget_changes();
        }

        let Some(changes) = cluster.keys_changed_between(previous_revision, self.store.revision())
        else {
            return self.forget_changes();
        };
        self.changes.extend(changes.cloned());

        let excess = self.changes.len().saturating_sub(MAX_CHANGES);
        if let Some((revision, _)) = self.changes.drain(..excess).next_back() {
            self.complete_after = revision;
        }
    }

    fn forget_changes(&mut self) {
        self.changes.clear();
        self.complete_after = self.store.revision();
    }

    /// The keys that changed after revision `from`, up to and including `to`. Returns `None` if the
    /// memory doesn't go back that far.
    pub(super) fn between(
        &self,
        from: Revision,
        to: Revision,
    ) -> Option<impl Iterator<Item = &Key>> {
        if from < self.complete_after {
            return None;
        }

        let first = self.changes.partition_point(|(revision, _)| *revision <= from);
        let changes = self.changes.range(first..).take_while(move |(revision, _)| *revision <= to);
        Some(changes.map(|(_, key)| key))
    }

    /// Whether a client that saw revision `seen` may have missed a change under `prefix` by the
    /// time of `current`.
    pub(super) fn may_have_missed(&self, prefix: &str, seen: Revision, current: Revision) -> bool {
        if seen == current {
            return false;
        }
        if seen > current || Some(seen) <= self.last_abandoned_revision {
            return true;
        }

        // A revision that this store has skipped is from before a backup was restored.
        let is_known = seen == self.complete_after
            || self.changes.binary_search_by_key(&seen, |(revision, _)| *revision).is_ok();
        if !is_known {
            return true;
        }

        self.between(seen, current)
            .is_none_or(|mut keys| keys.any(|key| key.as_str().starts_with(prefix)))
    }
}
