//! Starts the chains of a run whose logs don't begin at index 1.
//!
//! Logs that overlap get one chain. Only a snapshot can lead over a gap between logs, so the chain
//! restarts after it. The judge compares entries from the latest snapshot on: a node may have
//! been down for millions of entries, and the earlier runs have judged those.

use std::sync::Arc;

use kvorum_determinism::sorted::SortedMap;
use kvorum_raft::{Position, count};

use super::{CommittedEntry, Invariants, Mirror, ROOT, extend, index_at};
use crate::check::window::Window;
use crate::cluster::Cluster;

impl Invariants {
    pub(in crate::check) fn inheriting(cluster: &Cluster) -> Self {
        let mut disks: Vec<_> =
            cluster.servers().map(|server| (server.id(), server.disk().durable())).collect();
        disks.sort_by_key(|(_, disk)| disk.log.first_index());
        let mut judge = Self::default();
        let mut chains = SortedMap::new();
        for (node, disk) in &disks {
            let base = count(disk.log.first_index().previous());
            let base_chain =
                disk.log.base().map_or(ROOT, |base| *chains.or_insert_with(base, || ROOT));
            let mut chain = base_chain;
            for (place, entry) in (base..).zip(disk.log.entries()) {
                chain = extend(chain, entry);
                chains
                    .or_insert_with(Position { term: entry.term, index: index_at(place) }, || {
                        chain
                    });
            }
            let mirror = Mirror { base, base_chain, compacted_on_disk: base, ..Mirror::default() };
            judge.mirrors.insert(*node, mirror);
        }
        let snapshots = disks.iter().flat_map(|(_, disk)| &disk.snapshot);
        let latest = snapshots.map(|snapshot| snapshot.about.last).max_by_key(|last| last.index);
        let Some(latest) = latest else { return judge };
        let first = latest.index.get() - 1;
        judge.entries.first = Window::starting_at(first);
        judge.stores = Window::starting_at(first);
        judge.committed = Window::starting_at(first);
        let term = disks.iter().map(|(_, disk)| disk.current_term).max().unwrap_or_default();
        if let Some(slot) = judge.committed.slot(first) {
            *slot = chains.get(&latest).map(|&chain| CommittedEntry { chain, term });
        }
        chains.retain(|position, _| position.index <= latest.index);
        judge.inherited = Arc::new(chains);
        judge
    }
}
