//! Shares the [`Roster`] of named programs among the requests, and publishes it to the tabs.
//!
//! It also watches each key that a program holds, because a program that was killed or frozen gets
//! no response that would show that its key has expired.
#![expect(clippy::disallowed_methods, reason = "programs hold their keys in real time")]

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use kvorum_api::roster::{RequestId, Roster};
use kvorum_api::{RealClient, Route, Watch, WatchTarget};
use kvorum_playground::view::labels::operation_label;
use kvorum_raft::store::{ClientId, Key, Revision};
use kvorum_sim::cluster::Operation;
use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::{Reply, Store};

const PUBLISH_INTERVAL: Duration = Duration::from_millis(100);

/// How long to wait before watching a held key again, if the cluster couldn't serve the watch.
const WATCH_RETRY_DELAY: Duration = Duration::from_secs(1);

/// A handle to the server's list of named programs.
#[derive(Clone, Default)]
pub(crate) struct RealClients(Arc<Shared>);

#[derive(Default)]
struct Shared {
    roster: Mutex<Roster>,
    /// Wakes the publisher, which sleeps while the roster is empty.
    arrival: Notify,
    reports: watch::Sender<Vec<RealClient>>,
}

/// A request in progress. If the client disconnects, this is dropped without a response.
struct PendingRequest<'a> {
    clients: &'a RealClients,
    id: RequestId,
}

impl Drop for PendingRequest<'_> {
    fn drop(&mut self) {
        self.clients.roster().end_request(self.id, Instant::now());
    }
}

impl RealClients {
    fn roster(&self) -> MutexGuard<'_, Roster> {
        // The roster only decides what cards say, so a panic there shouldn't fail later requests.
        self.0.roster.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the reports for a tab. If there are any programs, the first is ready at once.
    pub(crate) fn subscribe(&self) -> watch::Receiver<Vec<RealClient>> {
        let mut reports = self.0.reports.subscribe();
        if !reports.borrow().is_empty() {
            reports.mark_changed();
        }
        reports
    }

    /// Passes a request from the program `name` to the store, and takes note of how it goes.
    pub(super) async fn respond(&self, store: &impl Store, name: &str, route: Route) -> Reply {
        let Some(id) = self.roster().begin_request(name, &route, Instant::now()) else {
            return store.respond(route, None).await;
        };
        let _pending = PendingRequest { clients: self, id };
        self.0.arrival.notify_one();

        let client = self.sender_for(store, id.client).await;
        let response = store.respond(route.clone(), client).await;
        self.roster().record_response(id, &route, &response.head(), Instant::now());
        response
    }

    /// Returns `client` if the store lets it send a program's requests.
    async fn sender_for(&self, store: &impl Store, client: ClientId) -> Option<ClientId> {
        let is_reserved = self.roster().is_reserved(client);
        if !is_reserved {
            let first_index = store.reserve_client(client).await?;
            self.roster().set_first_index(client, first_index);
            // A tab that got the request first would describe it without the name.
            self.publish_report();
        }
        Some(client)
    }

    /// Keeps the reports up to date for as long as `serving` runs.
    pub(crate) async fn publish_during<T>(
        self,
        store: impl Store,
        serving: impl Future<Output = T>,
    ) -> T {
        tokio::select! {
            result = serving => result,
            never = self.publish(store) => match never {},
        }
    }

    async fn publish(&self, store: impl Store) -> Infallible {
        // Each task is in a set of its own, because dropping a set ends its tasks.
        let mut watches = BTreeMap::<(Key, Revision), JoinSet<()>>::new();
        loop {
            let now = Instant::now();
            self.roster().drop_idle(now);
            self.roster().follow_lifetime_restarts(store.lifetime_restarts(), now);
            let held_keys = self.roster().keys_to_watch(now);

            // A finished watch may be needed again, because *Undo* can give a key its revision back.
            watches.retain(|hold, task| held_keys.contains(hold) && task.try_join_next().is_none());
            for hold in held_keys {
                let watch = || self.clone().watch_hold(store.clone(), hold.clone());
                watches.entry(hold.clone()).or_insert_with(|| JoinSet::from_iter([watch()]));
            }

            self.publish_report();
            let is_empty = self.0.reports.borrow().is_empty();
            if is_empty {
                self.0.arrival.notified().await;
            }
            sleep(PUBLISH_INTERVAL).await;
        }
    }

    fn publish_report(&self) {
        // Holding the lock keeps an older report from replacing a newer one.
        let roster = self.roster();
        let report = roster.report(operation_label, Instant::now());
        if *self.0.reports.borrow() != report {
            self.0.reports.send_replace(report);
        }
    }

    /// Waits until `key` no longer has `revision`, and marks it as lost.
    async fn watch_hold(self, store: impl Store, (key, revision): (Key, Revision)) {
        let target = WatchTarget::Key(key.clone());
        let watch = Watch { target, seen: Some(revision), wait: Operation::MAX_WAIT };
        loop {
            match store.respond(Route::Watch(watch.clone()), None).await.head().revision {
                Some(current) if current != revision => break,
                _ => sleep(WATCH_RETRY_DELAY).await,
            }
        }
        self.roster().mark_lost(&key, revision, Instant::now());
    }
}
