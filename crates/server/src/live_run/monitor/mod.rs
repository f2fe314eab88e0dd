//! Follows the store's keys in real time, to end watches and to expire keys.
//!
//! The simulated clock can't time either of those, because it stops when the store is idle and
//! races during a batch. Both modes therefore show their cluster to a [`Monitor`] after each batch:
//!
//! - [`changes`] works out which keys have changed, and remembers that for a while.
//! - [`watchers`] holds the watches that are waiting, and [`responder`] sends their responses.
//! - [`expiries`] times the lifetimes, and produces the requests that end them.

mod changes;
mod expiries;
mod responder;
mod watchers;

use std::time::Duration;

use kvorum_api::{ApiResponse, LiveRequest, Watch};
use kvorum_raft::store::Store;
use kvorum_sim::cluster::Cluster;

use self::changes::RecentChanges;
use self::expiries::Expiries;
use self::watchers::Watchers;
use super::{Requester, reply};

#[derive(Default)]
pub(super) struct Monitor {
    changes: RecentChanges,
    /// The watches that have arrived during this batch.
    new_watches: Vec<(Watch, Requester)>,
    watchers: Watchers,
    expiries: Expiries,
}

impl Monitor {
    /// Takes note of what has happened in the cluster since the last call. Watchers don't hear of
    /// it until [`Self::show`] is called.
    pub(super) fn follow(&mut self, cluster: &Cluster) {
        let timeline = self.changes.timeline();
        self.changes.follow(cluster);
        if self.changes.timeline() != timeline {
            self.expiries.start_over();
        }

        let leader = cluster.leader().and_then(|id| cluster.machine(id)?.node());
        self.expiries.set_leader_term(leader.map(|node| node.current_term()));
    }

    /// Call this when the cluster is replaced by one that doesn't continue it.
    pub(super) fn forget_cluster(&mut self) {
        self.changes.forget_cluster();
        self.expiries.start_over();
    }

    /// The store as [`Self::follow`] last saw it.
    pub(super) fn latest_store(&self) -> &Store {
        self.changes.store()
    }

    /// Accepts a watch, which begins at the next call to [`Self::show`].
    pub(super) fn add_watch(&mut self, watch: Watch, requester: Requester) {
        self.new_watches.push((watch, requester));
    }

    pub(super) fn has_new_watches(&self) -> bool {
        !self.new_watches.is_empty()
    }

    pub(super) fn reject_new_watches(&mut self, response: &ApiResponse) {
        for (_, requester) in self.new_watches.drain(..) {
            reply(requester, response.clone());
        }
    }

    /// Whether the keys have changed since the waiting watchers were last shown them.
    pub(super) fn has_news_for_watchers(&self) -> bool {
        self.watchers.are_behind(&self.changes)
    }

    /// Responds to the watches for which `store` has news, and lets the others wait. It must be a
    /// state that a crash can't undo, and that has every write that was acknowledged so far.
    pub(super) fn show(&mut self, store: Store) {
        self.watchers.advance_to(store, &self.changes);
        for (watch, requester) in self.new_watches.drain(..) {
            self.watchers.add(watch, requester, &self.changes);
        }
    }

    /// Advances the real clock. `elapsed` must have been measured after the last call to
    /// [`Self::follow`], or a key could expire early.
    pub(super) fn tick(&mut self, elapsed: Duration) {
        self.expiries.tick(elapsed, self.changes.store());
        self.watchers.end_waits();
    }

    /// How often every key has been given its full lifetime again.
    pub(super) fn lifetime_restarts(&self) -> u64 {
        self.expiries.restart_count
    }

    /// Whether [`Self::take_due_expiry`] has work to do right now.
    pub(super) fn has_due_expiry(&mut self) -> bool {
        self.expiries.is_ready()
    }

    /// Returns a request that removes some of the keys whose time is up, if there are any.
    pub(super) fn take_due_expiry(&mut self) -> Option<(LiveRequest, Requester)> {
        self.expiries.take_due(self.changes.store())
    }

    /// Whether a key's time is up while there's no leader. The cluster has to run to elect one.
    pub(super) fn awaits_election(&self) -> bool {
        self.expiries.awaits_election()
    }
}
